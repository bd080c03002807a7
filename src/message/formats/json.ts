import { warnOfNames, warnOfOption } from "../../options/known-options.ts";
import type { Fault } from "../check-message.ts";
import { readJson, type JsonDocument } from "../json-document.ts";
import { parsePointer } from "../json-pointer.ts";
import { readTime, timeRule } from "../read-time.ts";
import { showValue } from "../show-value.ts";
import { isFault, malformed, readAs, refused, type Format, type Why } from "./format.ts";
import { keyText } from "./header-value.ts";
import { jsonField } from "./json-field.ts";
import { fieldNames, noId } from "./no-id.ts";
import { producerReader, type NamedProducer } from "./producer.ts";
import { noted } from "./notes.ts";
import { noTimeWarning } from "./timed.ts";

/** Which fields of a JSON document hold the parts of a message. Give either `producer` or `producerPath`. */
export type JsonOptions = JsonFields &
  (
    | (NamedProducer & { readonly producerPath?: undefined })
    | { readonly producer?: undefined; readonly producerPath: string }
  );

interface JsonFields {
  /** The JSON pointer (RFC 6901) to the id, such as `/eventId`. The id is a string or a whole number. */
  readonly idPath: string;
  /** The JSON pointer to the key. Default: the broker's key. */
  readonly keyPath?: string | undefined;
  readonly typePath?: string | undefined;
  /** The JSON pointer to a time with its zone, or a Unix time. A message with anything else there is rejected. */
  readonly timePath?: string | undefined;
  /** The JSON pointer to the tenant, which each message must have. Use it only if other tenants cannot write this field. */
  readonly tenantPath?: string | undefined;
}

/** Plain JSON documents with their id in a field. Throws `invalid-option`. */
export function json(options: JsonOptions): Format {
  warnOfNames("json: ", options, {
    idPath: true,
    producer: true,
    producerPath: true,
    keyPath: true,
    typePath: true,
    timePath: true,
    tenantPath: true,
  });
  if (options.producer !== undefined && options.producerPath !== undefined)
    warnOfOption("json: producer is ignored, because producerPath is given.");
  const field = (name: keyof JsonOptions): Field | undefined =>
    options[name] === undefined
      ? undefined
      : { pointer: options[name], tokens: parsePointer(options[name], name) };
  const idField: Field = { pointer: options.idPath, tokens: parsePointer(options.idPath, "idPath") };
  const producerField = field("producerPath");
  const producerOf = producerField === undefined ? producerReader(options) : undefined;
  const keyField = field("keyPath");
  const typeField = field("typePath");
  const timeField = field("timePath");
  const tenantField = field("tenantPath");
  const why: Why = {
    identity: `the field ${options.idPath}`,
    payload: "the whole document",
    key: options.keyPath === undefined ? "the broker's key, if there is one" : `the field ${options.keyPath}`,
    time: options.timePath === undefined ? "none" : `the field ${options.timePath}`,
  };
  return {
    name: "json",
    settings: JSON.stringify([options.producer, options.producerPath, options.tenantPath, options.timePath]),
    idTokens: idField.tokens,
    read(delivery) {
      const document = readJson(delivery.body);
      if (typeof document === "string") {
        return malformed(delivery, `The JSON document cannot be read: ${document}.`);
      }
      const missing = (what: string, { pointer, tokens }: Field, found: unknown): Fault =>
        noId(`the field ${showValue(pointer)}`, found, fieldNames(document.value, tokens), what);
      const id = read(document, idField);
      const producer = producerOf?.(delivery.channel) ?? read(document, producerField);
      const key = keyField === undefined ? keyText(delivery.key) : read(document, keyField);
      const type = read(document, typeField);
      const tenant = tenantField === undefined ? delivery.tenant : read(document, tenantField);
      for (const value of [id, producer, key, type, tenant])
        if (isFault(value)) return refused(delivery, value);
      if (!id) return refused(delivery, missing("id", idField, id), { tenant, producer, key, type });
      if (!producer && producerField !== undefined)
        return refused(delivery, missing("producer", producerField, producer), { tenant, id, key, type });
      if (!tenant && tenantField !== undefined)
        return refused(delivery, missing("tenant", tenantField, tenant), { producer, id, key, type });
      const written = timeField && writtenTime(document, timeField);
      const time = written === undefined ? undefined : readTime(written);
      const candidate = { tenant, producer, id, payload: delivery.body, key, type, time };
      if (written !== undefined && time === undefined)
        return malformed(
          delivery,
          `The field ${showValue(options.timePath)} must be ${timeRule}.`,
          candidate,
        );
      const items = readAs(delivery, why, candidate);
      if (timeField !== undefined && time === undefined)
        return noted(items, { warning: noTimeWarning(why.time) });
      if (keyField !== undefined && key === undefined)
        return noted(items, {
          warning: `A message has no key in ${why.key}, so it is handled in any order.`,
        });
      return items;
    },
  };
}

interface Field {
  readonly pointer: string;
  readonly tokens: readonly string[];
}

const read = (document: JsonDocument, field: Field | undefined): string | undefined | Fault =>
  field === undefined ? undefined : jsonField(document, field.tokens, field.pointer);

/** The text or number in a field. `undefined` if the field is missing, `null` or empty. */
function writtenTime(document: JsonDocument, { tokens }: Field): string | undefined {
  const raw = document.raw(tokens);
  if (raw === undefined) return document.ambiguous(tokens) ? "" : undefined;
  return raw === "null" || raw === '""' ? undefined : (document.text(tokens) ?? raw);
}
