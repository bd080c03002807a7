import { invalidOption } from "../../errors.ts";
import { inField } from "./identified-by.ts";
import type { Fault } from "../check-message.ts";
import { readJson, type JsonDocument } from "../json-document.ts";
import { parsePointer } from "../json-pointer.ts";
import { showValue } from "../../util/show-value.ts";
import { anything, checkOptions } from "../../util/options/option-rules.ts";
import { isFault, malformed, readAs, refused, type Format, type Why } from "./format.ts";
import { keyText } from "./header-value.ts";
import { idField, jsonField } from "./json-field.ts";
import { fieldNames, noId } from "./no-id.ts";
import { withParts, type PartOptions } from "./parts.ts";
import { fieldPlace } from "./place.ts";
import { producerReader, producerRules, type NamedProducer } from "./producer.ts";

/** Which fields of a JSON document hold the parts of a message. Give either `producer` or `producerPath`. */
export type JsonOptions = JsonFields &
  (
    | (NamedProducer & {
        /** A JSON pointer to the producer's name. Give either this or `producer`. */
        readonly producerPath?: undefined;
      })
    | { readonly producer?: undefined; readonly producerPath: string }
  );

interface JsonFields extends PartOptions {
  /** The JSON pointer (RFC 6901) to the id, such as `/eventId`. The id is a string or a whole number. */
  readonly idPath: string;
  /** Short for `tenantFrom: { path }`. */
  readonly tenantPath?: string | undefined;
}

/** Plain JSON documents with their id in a field. Throws `invalid-option`. */
export function json(options: JsonOptions): Format {
  checkOptions("json: ", options, {
    ...producerRules,
    idPath: anything,
    producerPath: anything,
    tenantPath: anything,
  });
  const { idPath, producerPath, tenantPath } = options;
  if (options.producer !== undefined && producerPath !== undefined)
    throw invalidOption(
      "json: Give either producer or producerPath. If messages were applied with both, keep producerPath.",
    );
  const idTokens = parsePointer(idPath, "idPath");
  const producerOf = producerPath === undefined ? namedProducer(options) : producerField(producerPath);
  const why: Why = {
    identity: `the field ${idPath}`,
    payload: "the whole document",
    key: "the broker's key, if there is one",
    time: "none",
  };
  // The other parts are read right after the id, from the same document. Parsing it twice would halve the speed.
  let lastRead: JsonDocument | string = "";
  const format: Format = {
    name: "json",
    identifiedBy: {
      id: inField(idPath),
      producer: producerPath === undefined ? undefined : inField(producerPath),
    },
    lacksProducer: (options.producer ?? producerPath) === undefined,
    settings: JSON.stringify([
      options.producer,
      producerPath,
      options.tenantFrom ?? tenantPath,
      options.timePath ?? options.timeHeader,
    ]),
    idTokens,
    read(delivery) {
      const document = (lastRead = readJson(delivery.body));
      if (typeof document === "string") {
        return malformed(delivery, `The JSON document cannot be read: ${document}.`);
      }
      const id = idField(document, idTokens, idPath);
      const producer = producerOf(document, delivery.channel);
      if (isFault(id)) return refused(delivery, id, isFault(producer) ? {} : { producer });
      if (isFault(producer)) return refused(delivery, producer, { id });
      return readAs(delivery, why, { producer, id, payload: delivery.body, key: keyText(delivery.key) });
    },
  };
  const ownTenant = tenantPath === undefined ? undefined : fieldPlace(tenantPath, "tenantPath");
  return withParts(options, format, { documentOf: () => lastRead, ownTenant });
}

type ProducerOf = (document: JsonDocument, channel: string | undefined) => string | undefined | Fault;

function namedProducer(options: NamedProducer): ProducerOf {
  const producerOf = producerReader(options);
  return (_, channel) => producerOf(channel);
}

function producerField(pointer: string): ProducerOf {
  const tokens = parsePointer(pointer, "producerPath");
  return (document) => {
    const found = jsonField(document, tokens, pointer);
    return (
      found || noId(`the field ${showValue(pointer)}`, found, fieldNames(document.value, tokens), "producer")
    );
  };
}
