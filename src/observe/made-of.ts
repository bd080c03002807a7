import { hash } from "node:crypto";
import type { Message } from "../message/message.ts";
import { parseRfc3339 } from "../message/rfc3339.ts";
import { unlessThrown } from "../errors.ts";

/** What an id is made of, if it is not what a producer should choose. */
export type MadeOf = "ids-from-payload" | "ids-from-offset" | "ids-from-time";

const mostHashedBytes = 65_536;
/** By the length of the hash in bytes. Half a SHA-256 fits into a UUID. */
const hashes: Readonly<Record<number, readonly string[]>> = {
  16: ["md5", "sha256"],
  20: ["sha1"],
  32: ["sha256"],
  64: ["sha512"],
};
const nearMs = 60_000;
/** What a number of so many digits counts since 1970, in milliseconds. */
const unitMs: Readonly<Record<number, number>> = { 10: 1_000, 13: 1, 16: 1e-3, 19: 1e-6 };

/**
 * Whether an id is a hash of its payload, the position of its record, or the time. It is compared with each of them, because
 * good ids may look the same. One match can still be an accident.
 */
export function madeOf(message: Message, now: number): MadeOf | undefined {
  if (isHash(message)) return "ids-from-payload";
  if (isOffset(message)) return "ids-from-offset";
  return isTime(message, now) ? "ids-from-time" : undefined;
}

function isHash({ id, bytes }: Message): boolean {
  if (bytes === null || bytes.length > mostHashedBytes || id.length < 22 || id.length > 128) return false;
  const digest = Buffer.from(id.replaceAll("-", ""), /^[0-9a-f-]+$/i.test(id) ? "hex" : "base64");
  const fits = (name: string): boolean =>
    hash(name, bytes, "buffer").subarray(0, digest.length).equals(digest);
  // Some systems do not allow MD5.
  return unlessThrown(() => hashes[digest.length]?.some(fits)) ?? false;
}

/** Only with the partition in front: a bare number may be an order number that counts like the offsets. */
function isOffset({ id, origin }: Message): boolean {
  if (origin?.partition === undefined || !id.endsWith(origin.position)) return false;
  const numbers = id.match(/\d+/g) ?? [];
  return numbers.at(-1) === origin.position && numbers.at(-2) === String(origin.partition);
}

function isTime({ id, time }: Message, now: number): boolean {
  const unit = /^\d+$/.test(id) ? unitMs[id.length] : undefined;
  const at = unit === undefined ? parseRfc3339(id)?.getTime() : Number(id) * unit;
  return at !== undefined && [now, time?.getTime() ?? now].some((other) => Math.abs(other - at) < nearMs);
}
