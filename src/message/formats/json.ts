import type { Fault } from "../check-message.ts";
import { readJson, type JsonDocument } from "../json-document.ts";
import { parsePointer } from "../json-pointer.ts";
import { parseRfc3339 } from "../rfc3339.ts";
import { showValue } from "../show-value.ts";
import { isFault, malformed, readAs, refused, type Format, type Why } from "./format.ts";
import { keyText } from "./header-value.ts";
import { jsonField } from "./json-field.ts";
import { fieldNames, noId } from "./no-id.ts";
import { producerReader, type NamedProducer } from "./producer.ts";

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
  /** The JSON pointer to an RFC 3339 timestamp. */
  readonly timePath?: string | undefined;
  /** The JSON pointer to the tenant. Use it only if other tenants cannot write this field. */
  readonly tenantPath?: string | undefined;
}

/** Plain JSON documents with their id in a field. Throws `invalid-option`. */
export function json(options: JsonOptions): Format {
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
      const time = read(document, timeField);
      const tenant = tenantField === undefined ? delivery.tenant : read(document, tenantField);
      for (const value of [id, producer, key, type, time, tenant])
        if (isFault(value)) return refused(delivery, value);
      if (!id) return refused(delivery, missing("id", idField, id), { tenant, producer, key, type });
      if (!producer && producerField !== undefined)
        return refused(delivery, missing("producer", producerField, producer), { tenant, id, key, type });
      const date = typeof time === "string" ? parseRfc3339(time) : undefined;
      return readAs(delivery, why, { tenant, producer, id, payload: delivery.body, key, type, time: date });
    },
  };
}

interface Field {
  readonly pointer: string;
  readonly tokens: readonly string[];
}

const read = (document: JsonDocument, field: Field | undefined): string | undefined | Fault =>
  field === undefined ? undefined : jsonField(document, field.tokens, field.pointer);
