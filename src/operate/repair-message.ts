import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError, invalidOption } from "../errors.ts";
import { schemasOfType } from "../inbox/handlers/by-type.ts";
import type { Fault } from "../message/check-message.ts";
import { createMessage } from "../message/create-message.ts";
import type { FingerprintMode } from "../message/fingerprint.ts";
import { fault, isFault } from "../message/formats/format.ts";
import { idField } from "../message/formats/json-field.ts";
import { idHeader } from "../message/formats/no-id.ts";
import { isOwn, type Hidden } from "../message/hidden.ts";
import { identityDigest } from "../message/identity.ts";
import { readJson } from "../message/json-document.ts";
import { parsePointer, pointerTree } from "../message/json-pointer.ts";
import type { Message } from "../message/message.ts";
import { validateData } from "../message/schema.ts";
import { showValue } from "../util/show-value.ts";
import { aFlag, anything, aText, checkOptions, type OptionRules } from "../util/options/option-rules.ts";
import type { Body } from "../store/sealer.ts";
import type { QuarantineEntry } from "../store/quarantine/find-entry.ts";
import type { Repair } from "../store/quarantine/repair.ts";
import type { Store } from "../store/store.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import { jsonSyntaxError } from "../message/json-syntax.ts";
import { ownOutputOf } from "../message/formats/own-output.ts";
import { parseJson } from "../util/parse-json.ts";
import { decodeUtf8, withoutByteOrderMark } from "../message/utf8.ts";
import { putBack } from "./hidden-parts.ts";

/** What to change about a quarantined message or effect. The rest stays as it arrived. */
export interface RepairInput {
  /** Strings are UTF-8; `null` is a message without a payload. */
  readonly payload?: Uint8Array | string | null | undefined;
  /** An id for a message that has none, or for the second payload of a conflict. The id of an effect never changes. */
  readonly tenant?: string | undefined;
  /** Another producer. */
  readonly producer?: string | undefined;
  /** Another id. */
  readonly id?: string | undefined;
  /** Where the message holds its id, if `id` is not given: `header:message-id`, or `field:/eventId` in a JSON payload. */
  readonly idFrom?: string | undefined;
  /** Another key. */
  readonly key?: string | undefined;
  /** Another type. */
  readonly type?: string | undefined;
  /** Headers that replace all of the original ones. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Says that you have asked the destination, and the effect has not arrived. Needed if an attempt to send it may have arrived. */
  readonly notArrived?: boolean | undefined;
}

/** The message that a repair makes checks the values. An error here would quote the payload. */
const repairRules: OptionRules<RepairInput> = {
  payload: anything,
  tenant: anything,
  producer: anything,
  id: anything,
  idFrom: aText,
  key: anything,
  type: anything,
  headers: anything,
  notArrived: aFlag,
};

/** The body that was quarantined. Throws `entry-missing` if it is gone. */
export function bodyOf({ id, body }: QuarantineEntry): Body {
  if (body !== undefined) return body;
  throw new InboxError("entry-missing", `The body of entry ${id} is gone: it was processed or deleted.`);
}

/** A repair may have moved hidden values. So if the message fails again, the placeholders of its earlier entry must not fit. */
export const versionOf = ({ id, previousId }: QuarantineEntry): string =>
  previousId === undefined ? "" : id;

/** The changes with the values that were hidden from their author. Throws `decision-needs` if such a value would be lost or shown. */
export function withHiddenValues(
  hidden: Hidden | undefined,
  entry: QuarantineEntry,
  changes: RepairInput,
): RepairInput {
  checkOptions("repair: ", changes, repairRules);
  if (!isOwn(hidden, entry)) {
    const text = `Entry ${entry.id} belongs to ${showValue(entry.consumer ?? entry.producer)}. A repair needs that consumer.`;
    throw new InboxError("decision-needs", text);
  }
  const old = bodyOf(entry);
  let { payload, headers } = changes;
  refuseIncomplete(entry, changes);
  const edited = payload instanceof Uint8Array ? decodeUtf8(payload) : payload;
  if (typeof edited === "string") {
    const original = (old.payload && decodeUtf8(old.payload)) ?? "";
    const restored = putBack(pointerTree(hidden?.redact ?? [], "redact"), edited, original, versionOf(entry));
    if (restored !== edited) payload = restored;
  }
  for (const [name, value] of Object.entries(headers ?? {})) {
    if (value !== "***") continue;
    if (!Object.hasOwn(old.headers, name))
      throw new InboxError("decision-needs", `Entry ${entry.id} has no hidden header ${showValue(name)}.`);
    headers = { ...headers, [name]: old.headers[name]! };
  }
  return { ...changes, payload, headers };
}

/** Throws `decision-needs` if the handler would get the output of a command, or the beginning of a delivery, as a whole payload. */
function refuseIncomplete(entry: QuarantineEntry, { payload: given }: RepairInput): void {
  const { payload: old } = bodyOf(entry);
  const payload = Buffer.from((given === undefined ? old : given) ?? "");
  const isOld = payload.equals(old ?? new Uint8Array());
  const refusal = (why: string): InboxError =>
    new InboxError("decision-needs", `Entry ${entry.id} cannot be repaired. ${why}`);
  if (isOld && entry.messageId !== undefined) return;
  if (isOld && entry.code === "too-large" && entry.error.includes("bytes are kept"))
    throw refusal(
      "It has only the beginning of its delivery. Read the file again with a higher limit, and discard this entry.",
    );
  const own = ownOutputOf(parseJson(withoutByteOrderMark(payload.toString())));
  if (own !== undefined && own.is !== "unmarked-export")
    throw refusal(
      'The payload is the output of a command. To print only the payload, use "quarantine show --payload".',
    );
}

/** The entry's message with the changes. Throws `decision-needs` if it still has no id, or cannot be stored. */
export function repairedMessage(entry: QuarantineEntry, changes: RepairInput): Message {
  checkOptions("repair: ", changes, repairRules);
  const arrived = arrivedIdentity(entry);
  const { payload, headers } = bodyOf(entry);
  const id = newId(entry, changes) ?? arrived.id;
  try {
    return createMessage({
      tenant: changes.tenant ?? arrived.tenant,
      // An empty producer or id fails the check of the input.
      producer: changes.producer ?? arrived.producer ?? "",
      id: id ?? "",
      payload: changes.payload === undefined ? payload : changes.payload,
      key: changes.key ?? entry.key,
      type: changes.type ?? entry.type,
      time: entry.time,
      headers: changes.headers ?? headers,
    });
  } catch (cause) {
    const text = cause instanceof InboxError ? cause.message : "The repaired message is not valid.";
    throw new InboxError("decision-needs", `Entry ${entry.id} cannot be repaired. ${text}`, { cause });
  }
}

/** The message that a repair would give, or a retry if it changes nothing. Throws as `repairedMessage` does. */
export function triedMessage(
  entry: QuarantineEntry,
  given: RepairInput,
  checks: RepairChecks | undefined,
): Message {
  const isRepair = Object.values(given).some((part) => part !== undefined);
  const { changes, time = entry.time } = routeRepair(entry, given, isRepair ? checks?.byRoute : undefined);
  return repairedMessage({ ...entry, time }, changes);
}

/** The id that a repair names, if it names one. Throws `decision-needs` if the entry does not have it. */
export const newId = (entry: QuarantineEntry, changes: RepairInput): string | undefined =>
  changes.id ?? (changes.idFrom === undefined ? undefined : idFrom(entry, changes.idFrom));

/** The id in a header or a field of an entry. Throws `decision-needs` if it is not there. */
function idFrom(entry: QuarantineEntry, place: string): string {
  const [, kind, name = ""] = /^(header|field):(.+)$/s.exec(place) ?? [];
  if (kind === undefined)
    throw invalidOption(`idFrom must be header:NAME or field:/POINTER, not ${showValue(place)}.`);
  const { headers, payload } = bodyOf(entry);
  const found = kind === "header" ? idHeader(headers, name) : idInField(payload, name);
  if (!isFault(found)) return found;
  throw new InboxError("decision-needs", `Entry ${entry.id} cannot be repaired. ${found.text}`);
}

function idInField(payload: Uint8Array | null, pointer: string): string | Fault {
  const tokens = parsePointer(pointer, "idFrom");
  const document = readJson(payload);
  if (typeof document === "string")
    return fault("malformed", `The JSON document cannot be read: ${document}.`);
  return idField(document, tokens, pointer);
}

/** Where the schemas of a repaired payload come from. */
export interface RepairChecks {
  readonly payloadSchema: StandardSchemaV1 | undefined;
  readonly handler: object | undefined;
  /** Adds what the entry's route finds in the repair. Throws `decision-needs` if the repair contradicts the route. */
  readonly byRoute?: ((changes: RepairInput) => RouteRepair) | undefined;
}

/** What the store of a consumer has as `hidden`. */
export interface HiddenWithChecks extends Hidden {
  readonly checksOf?: (store: Store, entry: QuarantineEntry) => Promise<RepairChecks>;
}

/** A repair with the parts that its route finds. */
export interface RouteRepair {
  readonly changes: RepairInput;
  /** How copies are compared with the repaired payload. Default: as with the entry's payload. */
  readonly fingerprintMode?: FingerprintMode | undefined;
  /** Replaces the entry's time. */
  readonly time?: Date | undefined;
}

/** What replaces an entry's message. Throws `decision-needs` if nothing changes, and `invalid-payload` by the schema. */
export async function repairOf(
  entry: QuarantineEntry,
  given: RepairInput,
  { payloadSchema, handler, byRoute }: RepairChecks,
): Promise<Repair> {
  const { changes, fingerprintMode = entry.fingerprintMode, time } = routeRepair(entry, given, byRoute);
  const message = repairedMessage(entry, changes);
  const { tenant, producer, id, key, type, headers, bytes: payload } = message;
  if (isSame(entry, message)) {
    const text = `The repair of entry ${entry.id} changes nothing. Retry the entry instead.`;
    throw new InboxError("decision-needs", text);
  }
  if (entry.destination !== undefined && !hasSameName(entry, message)) {
    const text = `Entry ${entry.id} is an effect. Its id cannot change, because the destination may know it already.`;
    throw new InboxError("decision-needs", text);
  }
  // An effect never reaches the handler, even if it has one of its types.
  const ofType = entry.destination === undefined ? schemasOfType(handler, type) : [];
  for (const schema of [payloadSchema, ...ofType]) {
    if (schema === undefined) continue;
    const validation = await validateData(schema, message);
    if (!validation.ok) throw validation.error;
  }
  const identity = { tenant, producer, id };
  const digest = identityDigest(queueOf(entry)!, identity);
  const fingerprint = message.fingerprint(fingerprintMode);
  const { origin, topic, isForHandler: wasForHandler } = bodyOf(entry);
  const isForHandler = type === entry.type && wasForHandler;
  return { identity, digest, key, type, headers, payload, fingerprint, origin, topic, time, isForHandler };
}

/** Refuses broken JSON first. The refusal of a route or a schema would send the operator the wrong way. */
function routeRepair(
  entry: QuarantineEntry,
  given: RepairInput,
  byRoute: RepairChecks["byRoute"],
): RouteRepair {
  const payload = typeof given.payload === "string" ? Buffer.from(given.payload) : given.payload;
  const broken = payload instanceof Uint8Array ? brokenJson(bodyOf(entry).payload, payload) : undefined;
  if (broken === undefined) return byRoute?.(given) ?? { changes: given };
  const text = `Entry ${entry.id} cannot be repaired. Its payload was JSON, and the new one is not: ${broken}.`;
  throw new InboxError("decision-needs", text);
}

/** Why a payload that replaces JSON, and is meant to be JSON, cannot be parsed. */
function brokenJson(before: Uint8Array | null, after: Uint8Array): string | undefined {
  if (before === null || Buffer.compare(before, after) === 0) return undefined;
  if (!/^\s*(?:\{\s*["}]|\[\s*[[{"\]])/.test(decodeUtf8(before) ?? "")) return undefined;
  // Also finds the bracket in UTF-16, and behind a byte order mark.
  const start = Buffer.from(after.subarray(0, 1024)).toString().replaceAll("\0", "");
  if (start.trim() !== "" && !/^[\s\ufffd]*[[{]/.test(start)) return undefined;
  const text = decodeUtf8(after);
  const isUtf16 = after.subarray(0, 4).includes(0);
  if (isUtf16) return "it is not UTF-8, but UTF-16. Save it as UTF-8";
  return text === undefined ? "it is not UTF-8" : jsonSyntaxError(text);
}

const hasSameName = (entry: QuarantineEntry, { tenant, producer, id }: Message): boolean =>
  entry.messageId === id && entry.producer === producer && entry.tenant === tenant;

function isSame(entry: QuarantineEntry, message: Message): boolean {
  const { payload, headers } = bodyOf(entry);
  const samePayload =
    payload === null || message.bytes === null
      ? payload === message.bytes
      : Buffer.compare(payload, message.bytes) === 0;
  return (
    samePayload &&
    hasSameName(entry, message) &&
    entry.key === message.key &&
    entry.type === message.type &&
    JSON.stringify(headers) === JSON.stringify(message.headers)
  );
}

/** The entry's identity, or the usable parts of what arrived in its place. */
export function arrivedIdentity(entry: QuarantineEntry): Pick<RepairInput, "tenant" | "producer" | "id"> {
  const { tenant, producer, messageId, rawIdentity } = entry;
  if (messageId !== undefined || rawIdentity === undefined) return { tenant, producer, id: messageId };
  const raw = readJson(rawIdentity);
  const part = (name: string): string | undefined =>
    typeof raw === "string" ? undefined : raw.text([name]) || undefined;
  return { tenant: part("tenant"), producer: part("producer"), id: part("id") };
}
