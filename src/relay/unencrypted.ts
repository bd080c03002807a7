import { showValue } from "../util/show-value.ts";
import { resendSource } from "../store/history/resend-effects.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import type { Sealer } from "../store/sealer.ts";
import type { RelayContext } from "./relay-context.ts";

/** Kept for each sealer, because each scheduled call has a new relay. `keysSince` is by `performance.now()`. */
const known = new WeakMap<Sealer, { keysSince: number; hasWarned: boolean }>();

/**
 * Warns once of an effect that was stored as plain text while the keys were in use. They have been in use since this process started,
 * or since the oldest encrypted effect that it has met.
 */
export function warnOfUnencrypted(
  { store: { sealer }, log }: Pick<RelayContext, "store" | "log">,
  destination: string,
  effects: readonly TakenMessage[],
): void {
  if (!sealer.seals) return;
  const state = known.getOrInsert(sealer, { keysSince: 0, hasWarned: false });
  const now = performance.now();
  for (const { id, producer, source, waitedMs, lacksEncryption } of effects) {
    if (state.hasWarned || source === resendSource) continue;
    if (!lacksEncryption) state.keysSince = Math.min(state.keysSince, now - waitedMs);
    else if (now - waitedMs > state.keysSince) {
      state.hasWarned = true;
      log.warn(
        `The effect ${showValue(id)} of ${showValue(producer)} for ${showValue(destination)} is not encrypted, although this relay has payloadKeys. ` +
          "Request effects with your consumer's outbox.send(tx, effect), and give every process that requests effects the same payloadKeys.",
      );
    }
  }
}
