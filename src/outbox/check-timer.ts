import { hash } from "node:crypto";
import { InboxError } from "../errors.ts";
import { isLongerThan } from "../message/text-rules.ts";
import type { NewEffect } from "../store/effects/effect.ts";
import { showValue } from "../util/show-value.ts";
import type { TimerInput } from "./effect.ts";
import { maxTimerIdBytes } from "./timer-id.ts";
import { inheritedKey, type KeySource } from "./timer-key.ts";

/** A checked call of `setTimer`. Its `key` is the one that the call names. */
export interface Timer extends NewEffect {
  /** Whether the call names a key, or `null`. */
  readonly namesKey: boolean;
  /** The key that a new timer gets if the call names none. */
  readonly inheritedKey: string | undefined;
  /** A digest of the call's time, body, type and key. */
  readonly request: string;
}

/** Checks what `setTimer` requires beyond `send`. `effect`: the checked form of `given`. Throws `invalid-effect`. */
export function checkTimer(effect: NewEffect, given: TimerInput, source: KeySource | undefined): Timer {
  const { id, destination, fingerprint, type, key } = effect;
  const invalid = (why: string): InboxError =>
    new InboxError("invalid-effect", `The timer ${showValue(id)} cannot be set. ${why}`);
  if (effect.mayBePassed !== true)
    throw invalid(
      `The destination ${showValue(destination)} is not a route. Set the timer for a destination such as { route: "remind" }, and send from that route's handler.`,
    );
  if (given.notBefore === undefined) throw invalid("Give its time as notBefore.");
  if (isLongerThan(id, maxTimerIdBytes)) throw invalid(`Its id is over ${maxTimerIdBytes} bytes.`);
  return {
    ...effect,
    namesKey: given.key !== undefined,
    inheritedKey: inheritedKey(source, effect, given),
    request: hash("sha256", JSON.stringify([given.notBefore, fingerprint, type, key]), "hex").slice(0, 32),
  };
}
