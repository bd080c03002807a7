import type { FingerprintMode } from "../../message/fingerprint.ts";
import { ownOutputOf } from "../../message/formats/own-output.ts";
import { property, propertyText } from "../../message/property.ts";
import { parseJson } from "../../util/parse-json.ts";
import { showValue } from "../../util/show-value.ts";
import { sentMessage } from "./sent-fields.ts";
import type { SentDefaults, SentMessage } from "./sent.ts";

/** The fields of a file. A query has columns of the same names. */
export const listFields = [
  "id",
  "producer",
  "tenant",
  "time",
  "payload",
  "payload_bytes",
  "fingerprint",
  "fingerprint_mode",
] as const;

export type ListField = (typeof listFields)[number];

/** The names that fields have in a file, such as `{ id: "Payment ID" }`. `""` leaves a field out. */
export type SentColumns = { readonly [Field in ListField]?: string | undefined };

/** A line, row or item of a file. */
export interface ListRecord {
  /** Such as "line 7". */
  readonly place: string;
  /** Its fields, or a sentence that says why it has none. */
  readonly fields: Readonly<Partial<Record<ListField, unknown>>> | string;
}

/** The fields of a JSON object. */
export function objectFields(value: unknown, columns: SentColumns): ListRecord["fields"] {
  if (typeof value !== "object" || value === null || Array.isArray(value))
    return `It is ${showValue(value)}, not an object with an id.`;
  const own = columns.id === undefined ? ownOutputOf(value) : undefined;
  if (own?.is === "export") return exportedFields(value, columns);
  if (own?.is === "view" && own.command.startsWith("quarantine"))
    return `It is the output of "inbox ${own.command}", whose id is the number of an entry. Add --column id=messageId --column payload=.`;
  const fields: Partial<Record<ListField, unknown>> = {};
  for (const field of listFields) {
    const name = columns[field];
    fields[field] = property(value, name ?? field);
    if (name && fields[field] === undefined) return `It has no field ${showValue(name)}.`;
  }
  fields.fingerprint_mode ??= property(value, "fingerprintMode");
  fields.payload_bytes ??= property(value, "payloadBytes");
  return fields;
}

/** The fields of a line of `inbox quarantine list --bodies`. */
function exportedFields(event: object, columns: SentColumns): ListRecord["fields"] {
  const parts = parseJson(propertyText(event, "inboxparts") ?? "");
  const data = propertyText(event, "data_base64");
  return {
    id: property(event, "id"),
    producer: property(event, "source"),
    tenant: property(parts, "tenant") || undefined,
    time: property(event, columns.time ?? "time"),
    payload_bytes: data === undefined ? undefined : `\\x${Buffer.from(data, "base64").toString("hex")}`,
  };
}

/** The message of a record, or a sentence that says why it cannot be one. */
export function recordMessage(
  { fields }: ListRecord,
  defaults: SentDefaults,
  mode: FingerprintMode,
): SentMessage | string {
  if (typeof fields === "string") return fields;
  const { id, producer, tenant, time, fingerprint, fingerprint_mode: fingerprintMode } = fields;
  const text = fields.payload ?? undefined;
  if (text !== undefined && typeof text !== "string")
    return "The payload must be a string: the text that was sent.";
  const hex = fields.payload_bytes ?? undefined;
  if (hex !== undefined && !isBytea(hex))
    return "payload_bytes must be \\x and hex digits, as PostgreSQL prints a bytea.";
  const payload = hex === undefined ? text : Buffer.from(hex.slice(2), "hex");
  return sentMessage({ id, producer, tenant, time, fingerprint, fingerprintMode, payload }, defaults, mode);
}

const isBytea = (value: unknown): value is string =>
  typeof value === "string" && value.length % 2 === 0 && /^\\x[0-9a-f]*$/i.test(value);
