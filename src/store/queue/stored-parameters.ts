import { bodyArray, byteaArray, hexArray, nullableTextArray, textArray } from "../array.ts";
import type { Sealer } from "../sealer.ts";
import type { StoredMessage } from "./stored-message.ts";

/**
 * The parameters that carry messages with their bodies: digests, tenants, producers, ids, fingerprints, modes, keys, types,
 * times, headers, payloads, names of payload keys, origins and sources. Bodies are encrypted if the store has keys. Rejects with
 * `payload-key-missing` if no key is available: then nothing may be stored.
 */
export async function storedParameters(
  sealer: Sealer,
  consumer: string,
  messages: readonly StoredMessage[],
): Promise<readonly string[]> {
  const bodies = await Promise.all(
    messages.map((message) => sealer.seal({ consumer, digest: message.digest }, message)),
  );
  return [
    hexArray(messages.map(({ digest }) => digest)),
    textArray(messages.map(({ tenant }) => tenant)),
    textArray(messages.map(({ producer }) => producer)),
    textArray(messages.map(({ id }) => id)),
    byteaArray(messages.map(({ fingerprint }) => fingerprint.digest)),
    textArray(messages.map(({ fingerprint }) => fingerprint.mode)),
    nullableTextArray(messages.map(({ key }) => key)),
    nullableTextArray(messages.map(({ type }) => type)),
    nullableTextArray(messages.map(({ time }) => isoOf(time))),
    textArray(bodies.map(({ headers }) => headers)),
    bodyArray(bodies.map(({ payload }) => payload)),
    nullableTextArray(bodies.map(({ keyId }) => keyId)),
    nullableTextArray(messages.map(({ origin }) => origin)),
    nullableTextArray(messages.map(({ source }) => source)),
  ];
}

/** The time as text, or `undefined` if it is invalid. */
export const isoOf = (time: Date | undefined): string | undefined =>
  time === undefined || Number.isNaN(time.getTime()) ? undefined : time.toISOString();
