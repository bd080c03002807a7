import type { Fault, MessageCandidate } from "../check-message.ts";
import { receiveMessage, receiveParsed, storeText } from "../create-message.ts";
import { readJson, type JsonDocument } from "../json-document.ts";
import { isRejected, type Received } from "../message.ts";
import { property } from "../property.ts";
import { rejectMessage } from "../reject-message.ts";
import { parseRfc3339 } from "../rfc3339.ts";
import { showValue } from "../../util/show-value.ts";
import { fieldNames, missingAttribute } from "./no-id.ts";

/** What the transport knows about an event. */
export interface CloudEventContext {
  /** Default `""`. From the connection or the topic, never from the event. */
  readonly tenant?: string | undefined;
  /** The broker's key, used if the event has no `partitionkey`. */
  readonly brokerKey?: string | undefined;
}

/**
 * Reads one CloudEvent in structured JSON mode (`application/cloudevents+json`). Never throws.
 *
 * - Identity: `source` and `id`, which are unique together. A numeric id is `malformed`, because converting it to text
 *   could merge ids above 2^53.
 * - Payload: the data alone, as binary mode would have carried it, so that a copy with another `traceparent` or `time` has
 *   the same fingerprint. No data and `null` are the same.
 * - Key: `partitionkey`, else the broker's key, else `subject`.
 * - Headers: the attributes, named as in HTTP binary mode (`ce-id`, `content-type`).
 *
 * A rejected message keeps the whole document.
 */
export function readCloudEvent(body: Uint8Array | string, context: CloudEventContext = {}): Received {
  const bytes = (): Uint8Array => (typeof body === "string" ? storeText(body) : body);
  const refuse = (fault: Fault, identity = {}): Received =>
    rejectMessage({ ...fault, identity: { tenant: context.tenant, ...identity }, bytes: bytes() });
  const malformed = (reason: string, identity = {}): Received =>
    refuse({ code: "malformed", text: `The CloudEvent cannot be read: ${reason}.` }, identity);

  const document = readJson(body);
  if (typeof document === "string") return malformed(document);
  if (Array.isArray(document.value)) return malformed("it is not a JSON object");
  const event = document.value as Record<string, unknown>;
  const identity = { producer: property(event, "source"), id: property(event, "id") };
  for (const name of textAttributes) {
    const value = property(event, name);
    if (value !== undefined && value !== null && typeof value !== "string") {
      return malformed(`its ${name} must be text, not ${showValue(value)}`, identity);
    }
  }
  const attribute = (name: (typeof textAttributes)[number]): string | undefined =>
    (property(event, name) as string | null | undefined) ?? undefined;
  const writtenTime = attribute("time");
  const time = writtenTime === undefined ? undefined : parseRfc3339(writtenTime);
  const specversion = property(event, "specversion");
  const wrong = wrongAttribute({ specversion, type: attribute("type"), time: writtenTime }, time);
  if (wrong !== undefined) return malformed(wrong, identity);
  const json = document.raw(["data"]);
  const payload = readData(event, json);
  if (payload === undefined) return malformed("its data_base64 is not base64, or it also has data", identity);
  const missing = missingAttribute(identity, () => fieldNames(event));
  if (missing !== undefined) return refuse(missing, identity);

  const candidate: MessageCandidate = {
    tenant: context.tenant,
    ...identity,
    payload,
    key: attribute("partitionkey") ?? context.brokerKey ?? attribute("subject"),
    type: attribute("type"),
    time,
    headers: headersOf(document, event),
  };
  const isParsed = typeof payload === "string" && payload === json;
  const received = isParsed
    ? receiveParsed({ ...candidate, payload }, event["data"])
    : receiveMessage(candidate);
  return isRejected(received) ? { ...received, bytes: bytes() } : received;
}

/** Checks what is the same in every mode. Returns what is wrong. `date`: the parsed time. */
export function wrongAttribute(
  { specversion, type, time }: { specversion: unknown; type: string | undefined; time: string | undefined },
  date: Date | undefined,
): string | undefined {
  if (specversion !== "1.0") return `its specversion must be "1.0", not ${showValue(specversion)}`;
  if (!type) return "it has no type";
  return time === undefined || date !== undefined
    ? undefined
    : `its time ${showValue(time)} is not an RFC 3339 timestamp`;
}

const textAttributes = [
  "id",
  "source",
  "type",
  "subject",
  "time",
  "datacontenttype",
  "dataschema",
  "partitionkey",
] as const;

/** The payload; `null` if there is none, `undefined` if it cannot be read. `json`: the field `data` as it is written. */
function readData(
  event: Record<string, unknown>,
  json: string | undefined,
): Uint8Array | string | null | undefined {
  const data = property(event, "data") ?? null;
  const base64 = property(event, "data_base64") ?? null;
  if (base64 !== null) return data === null ? decodeBase64(base64) : undefined;
  if (data === null) return null;
  const isText = typeof data === "string" && !isJsonType(property(event, "datacontenttype"));
  return isText ? data : json;
}

function decodeBase64(base64: unknown): Uint8Array | undefined {
  // Buffer.from skips other characters, so two different texts would give the same payload.
  if (typeof base64 !== "string" || base64.length % 4 !== 0) return undefined;
  return /^[A-Za-z0-9+/]*={0,2}$/.test(base64) ? Buffer.from(base64, "base64") : undefined;
}

/** Whether data of this content type is JSON. The default is JSON. */
function isJsonType(contentType: unknown): boolean {
  if (typeof contentType !== "string") return true;
  const [mediaType = ""] = contentType.split(";", 1);
  return /[/+]json$/i.test(mediaType.trimEnd());
}

function headersOf(document: JsonDocument, event: Record<string, unknown>): Record<string, string> {
  const headers: [string, string][] = [];
  for (const [name, value] of Object.entries(event)) {
    if (value === null || name === "data" || name === "data_base64") continue;
    // Numbers as they are written, because two large ones may be equal as doubles.
    const text = typeof value === "string" ? value : document.raw([name])!;
    headers.push([name === "datacontenttype" ? "content-type" : `ce-${name}`, text]);
  }
  return Object.fromEntries(headers);
}
