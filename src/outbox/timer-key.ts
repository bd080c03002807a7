import { InboxError } from "../errors.ts";
import { hasStandInKey } from "../message/keyless.ts";
import type { Message } from "../message/message.ts";
import type { AskedEffect } from "../store/effects/effect.ts";
import { showValue } from "../util/show-value.ts";
import type { EffectInput } from "./effect.ts";

type Keyed = Pick<Message, "tenant" | "key">;

/** The message whose handler requests an effect, with its stored key, or the messages of a batch. */
export type KeySource = Keyed | readonly Keyed[];

/** What the checks of an effect need to know about the call that requests it. */
export type EffectCall = Pick<EffectInput, "json" | "key" | "delayMs" | "notBefore">;

/** Whether a call names a time. The effect cannot tell, because a time that has passed leaves it without a delay. */
export const isDelayed = (call: EffectCall): boolean =>
  call.delayMs !== undefined || call.notBefore !== undefined;

/**
 * Returns the key that an effect gets from its message. Only a delayed effect for a route gets one, and only if its call has no `key`.
 * Throws `invalid-effect` in a batch.
 */
export function inheritedKey(
  source: KeySource | undefined,
  effect: AskedEffect,
  call: EffectCall,
): string | undefined {
  if (source === undefined || effect.mayBePassed !== true || call.key !== undefined) return undefined;
  if (!isDelayed(call)) return undefined;
  const keyOf = (message: Keyed): string | undefined =>
    message.tenant === effect.tenant && !hasStandInKey(message) ? message.key : undefined;
  if ("tenant" in source) return keyOf(source);
  // Also if all messages have the same key: which messages meet in a batch is chance.
  if (source.some((message) => keyOf(message) !== undefined))
    throw new InboxError(
      "invalid-effect",
      `The timer ${showValue(effect.id)} needs a key, because a batch can hold messages with several keys. ` +
        "Pass key: message.key ?? null, or key: null for none.",
    );
  return undefined;
}

/** Gives an effect the key that `inheritedKey` has returned. */
export const withInheritedKey = <Effect extends AskedEffect>(
  effect: Effect,
  key: string | undefined,
): Effect => (key === undefined ? effect : { ...effect, key, inheritsKey: true });
