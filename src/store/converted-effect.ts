// Commit 1416288 made the digest of an effect from the name of its destination, and not from that of its queue. A destination may have
// seen this digest as an idempotency key, and encrypted bodies are bound to it. So effects that it requested keep it for both.
import { identityDigest } from "../message/identity.ts";
import type { Identity } from "../message/message.ts";
import type { Claim } from "./ledger/claim.ts";

/** Marks such an effect in `waiting.fingerprint_mode`. Effects are compared by their bytes, whatever this column says. */
export const convertedEffectMode: string = "b1";

/** Begins its encrypted headers. */
export const convertedHeadersMark = "sealed-outbox:";

/** Returns the digest under which a waiting effect is sent. */
export const digestToSend = (destination: string, effect: Claim): string =>
  effect.fingerprint.mode === convertedEffectMode ? identityDigest(destination, effect) : effect.digest;

/** An identity as a row has it. */
export type EffectName = { readonly [Part in keyof Identity]?: string | undefined };

/** Returns what its encrypted body is bound to. */
export function formerOwner(
  queue: string,
  { tenant = "", producer = "", id = "" }: EffectName = {},
): { consumer: string; digest: string } {
  const destination = queue.slice(1);
  return { consumer: `outbox:${destination}`, digest: identityDigest(destination, { tenant, producer, id }) };
}
