import { InboxError } from "../../errors.ts";
import { checkIdentity } from "../../message/check-message.ts";
import {
  computeFingerprint,
  parseFingerprintMode,
  shortened,
  type Fingerprint,
  type FingerprintMode,
} from "../../message/fingerprint.ts";
import { readTime } from "../../message/read-time.ts";
import { showValue } from "../../util/show-value.ts";
import type { SentDefaults, SentMessage } from "./sent.ts";

/** An unchecked line or row. A field that is null is missing. */
export interface SentFields {
  readonly id?: unknown;
  readonly producer?: unknown;
  readonly tenant?: unknown;
  readonly time?: unknown;
  readonly fingerprint?: unknown;
  readonly fingerprintMode?: unknown;
  readonly payload?: Uint8Array | string | undefined;
}

const sha256 = /^([0-9a-f]{64}|[0-9a-f]{32}|[0-9a-f]{16})?$/;

/** The message of a line or row, or a sentence that says why it cannot be one. Changes nothing, not even spaces. */
export function sentMessage(
  fields: SentFields,
  defaults: SentDefaults,
  payloadMode: FingerprintMode,
): SentMessage | string {
  const id = fields.id ?? undefined;
  const producer = fields.producer ?? defaults.producer;
  const tenant = fields.tenant ?? defaults.tenant ?? "";
  // A number beyond 2^53 has lost its last digits, and 1.0 has become 1.
  if (typeof id === "number")
    return `The id is the number ${id}: write it in quotes, as the consumer has it.`;
  const fault = checkIdentity({ id, producer, tenant });
  if (fault !== undefined) return fault.text;
  const time = fields.time ?? undefined;
  const parsed = typeof time === "string" || typeof time === "number" ? readTime(String(time)) : undefined;
  if (time !== undefined && parsed === undefined) {
    return `The time ${showValue(time)} must be an RFC 3339 time with a zone, such as 2026-11-30T07:31:19Z.`;
  }
  const fingerprint = fingerprintOf(fields, payloadMode);
  if (typeof fingerprint === "string") return fingerprint;
  return {
    tenant: tenant as string,
    producer: producer as string,
    id: id as string,
    fingerprint,
    time: parsed?.getTime(),
    ...(fields.payload !== undefined && { payload: fields.payload }),
  };
}

function fingerprintOf(fields: SentFields, payloadMode: FingerprintMode): Fingerprint | string | undefined {
  const digest = fields.fingerprint ?? undefined;
  if (digest === undefined) {
    return fields.payload === undefined ? undefined : computeFingerprint(payloadMode, fields.payload);
  }
  if (typeof digest !== "string" || !sha256.test(digest)) {
    return `The fingerprint ${showValue(digest)} must be a SHA-256 in 64 lower-case hex digits, or one from a ledger (32 or 16 digits), or "" for a tombstone.`;
  }
  const mode = fields.fingerprintMode ?? "b";
  try {
    if (typeof mode !== "string") throw new Error("no text");
    parseFingerprintMode(mode);
  } catch {
    return `The fingerprint mode ${showValue(mode)} must be b, j, or j- with JSON pointers.`;
  }
  return { mode: mode as FingerprintMode, digest: shortened(digest) };
}

/** The error for a line or row that cannot be a message. The whole list is refused then. */
export const refused = (source: string, place: string, why: string): InboxError =>
  new InboxError("sent-refused", `${showValue(source, 300).slice(1, -1)}, ${place}: ${why}`);
