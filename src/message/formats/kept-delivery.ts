// An entry of quarantine may hold only a part of a delivery, or what a decoder made of it. A format also needs the channel and the
// broker's properties to find the same id. So a malformed delivery is kept as it came.
import { isUint8Array } from "node:util/types";
import { computeFingerprint } from "../fingerprint.ts";
import type { RejectedMessage } from "../message.ts";
import type { Origin } from "../origin.ts";
import type { RawDelivery } from "./format.ts";
import { headerTexts } from "./header-value.ts";

/** Which of a delivery's messages an entry stands for. */
export interface Part {
  readonly at: number;
  readonly of: number;
}

/** A delivery that is read again. */
export interface KeptDelivery {
  readonly delivery: RawDelivery;
  /** `undefined`: the entry stands for all of it. */
  readonly part?: Part | undefined;
}

/** Above this, only the entry's own payload is kept. */
const maxBodyBytes = 4 * 1024 * 1024;

// By the reason, which all copies of a rejected message share.
const noted = new WeakMap<RejectedMessage["rejected"], KeptDelivery>();

/** Notes the delivery that a rejected message came from. */
export function noteDelivery(
  { rejected }: RejectedMessage,
  delivery: RawDelivery,
  part: Part | undefined,
): void {
  if (rejected.code === "malformed") noted.set(rejected, { delivery, part });
}

const unreadBodies = new WeakMap<RejectedMessage["rejected"], RawDelivery["body"]>();

/** Notes that no message could be read in the delivery of a rejected message. */
export function noteUnread({ rejected }: RejectedMessage, { body }: RawDelivery): void {
  unreadBodies.set(rejected, body);
}

/** The fingerprint of the delivery that `noteUnread` has noted for a message. */
export function unreadFingerprint({ rejected }: RejectedMessage): string | undefined {
  const body = unreadBodies.get(rejected) ?? null;
  return body === null ? undefined : computeFingerprint("b", body).digest;
}

/** The noted delivery of a message as text, for `keptDelivery`. `undefined` if there is none. Never throws. */
export function deliveryText({ rejected, bytes }: RejectedMessage): string | undefined {
  const kept = noted.get(rejected);
  if (kept === undefined) return undefined;
  const { body, headers, properties, key, channel, tenant, broker } = kept.delivery;
  const whole = typeof body === "string" ? Buffer.from(body) : body;
  const isPayload = whole === null || bytes === null ? whole === bytes : Buffer.compare(whole, bytes) === 0;
  const around = { properties, key, channel, tenant, broker };
  const delivery =
    !isPayload && (whole?.byteLength ?? 0) > maxBodyBytes
      ? around
      : {
          ...around,
          headers: isPlain(headers) ? headers : headerTexts(headers),
          body: isPayload ? undefined : whole,
        };
  try {
    return JSON.stringify(
      { delivery, part: "body" in delivery && !isPayload ? kept.part : undefined },
      withBytes,
    );
  } catch {
    // A client may give properties that refer to themselves.
    return JSON.stringify({ delivery: { channel, tenant } });
  }
}

/** What quarantine has of a malformed delivery. */
export interface StoredDelivery extends Pick<RawDelivery, "body" | "headers" | "key" | "tenant" | "origin"> {
  /** What `deliveryText` wrote. Releases before 0.4.0 kept none. */
  readonly text: string | undefined;
}

/** The delivery as it came, as far as it was kept. */
export function keptDelivery({ text, ...stored }: StoredDelivery): KeptDelivery {
  if (text === undefined) return { delivery: { ...stored, channel: channelOf(stored.origin) } };
  const { delivery, part } = JSON.parse(text, toBytes) as KeptDelivery;
  return { delivery: { ...stored, key: undefined, ...delivery }, part };
}

/** The origin names the topic or the queue. NATS numbers messages in a stream, which is not the subject, and a file may have been a capture. */
const channelOf = (origin: Origin | undefined): string | undefined =>
  origin !== undefined && (origin.partition !== undefined || !/^\d+$/.test(origin.position))
    ? origin.source
    : undefined;

const isPlain = (value: unknown): boolean =>
  Array.isArray(value) ||
  (typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype);

const bytesName = ":bytes";

function withBytes(this: Record<string, unknown>, name: string, value: unknown): unknown {
  // `value` is the result of toJSON, which a Buffer has.
  const original = this[name];
  if (isUint8Array(original)) return { [bytesName]: Buffer.from(original).toString("base64") };
  return typeof value === "bigint" ? String(value) : value;
}

function toBytes(_name: string, value: unknown): unknown {
  const bytes = (value as Record<string, unknown> | null)?.[bytesName];
  return typeof bytes === "string" ? Buffer.from(bytes, "base64") : value;
}
