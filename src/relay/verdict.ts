import { codeOf } from "../errors.ts";
import { delayAfter } from "../util/back-off.ts";
import { errorToStore } from "../message/error-text.ts";
import type { Verdict } from "../store/effects/settle.ts";
import { resendSource } from "../store/history/resend-effects.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import {
  again,
  codeOfFailure,
  isDoubtful,
  isGone,
  isRefused,
  isSent,
  isSlow,
  refused,
  type Answer,
} from "./answer.ts";
import { resultText } from "./client-response.ts";
import type { DestinationSettings } from "./destination-settings.ts";

/** How a call went. */
export interface Call {
  readonly answer: Answer;
  readonly tookMs: number;
  /** Whether a failure uses up an attempt. */
  readonly counts: boolean;
}

const earlierAttempt = "An earlier attempt may have arrived.";

/** Decides what happens to an effect after its destination answered. */
export function verdictOf(
  taken: TakenMessage,
  { answer, tookMs, counts }: Call,
  settings: DestinationSettings,
): Verdict {
  const { lease, position } = taken;
  const { status } = answer;
  if (isSent(answer))
    return {
      lease,
      position,
      status,
      tookMs,
      action: "settle",
      outcome: "sent",
      result: resultText(answer.result),
    };
  const failed = { lease, position, status, tookMs, error: errorToStore(answer.error) };
  const isUnclear = taken.mayHaveArrived === true || (!isRefused(answer) && answer.ambiguous);
  // A resend has arrived before, so later effects need not wait for its missing header.
  const goesOn =
    "goesOn" in answer || (taken.source === resendSource && codeOf(answer.error) === "not-stored");
  const quarantined = {
    ...failed,
    error: isUnclear ? `${earlierAttempt} ${failed.error}` : failed.error,
    action: "quarantine",
    counts: true,
    holdsKey: settings.afterRefusal === "wait" && !goesOn,
  } as const;
  if (isGone(answer))
    return {
      ...failed,
      error: quarantined.error,
      action: "settle",
      outcome: "rejected",
      code: "endpoint-gone",
    };
  if (isDoubtful(answer))
    return { ...quarantined, outcome: "ambiguous", code: "destination-unclear", error: failed.error };
  if (isRefused(answer)) return { ...quarantined, outcome: "rejected", code: "destination-refused" };
  const outcome = answer.ambiguous ? "ambiguous" : "failed";
  if (counts && taken.attempts + 1 >= settings.retry.counted.maxAttempts)
    return { ...quarantined, outcome, code: "attempts-exhausted" };
  const usual = counts || answer.fault === "effect" ? settings.retry.counted : settings.retry.uncounted;
  const policy = isSlow(answer) ? { ...usual, maxDelayMs: settings.maxSlowDelayMs } : usual;
  const failures = taken.attempts + taken.deferrals + 1;
  return {
    ...failed,
    action: "schedule",
    outcome,
    counts,
    delayMs: Math.max(answer.pauseMs ?? 0, answer.afterMs ?? 0, delayAfter(policy, failures, Math.random)),
    code: codeOfFailure(answer),
  };
}

/** For an effect whose recipient is paused. It was not sent, so this is not an attempt. */
export const postponed = ({ lease, position }: TakenMessage, delayMs: number): Verdict => ({
  lease,
  position,
  action: "schedule",
  delayMs,
});

/** For an effect that must not be sent any more. `undefined`: there is still time. */
export function tooLate(
  taken: TakenMessage,
  now: number,
  settings: DestinationSettings,
): Verdict | undefined {
  const {
    lease,
    position,
    expiresAt = Infinity,
    firstTriedAt = Infinity,
    repeatableUntil = Infinity,
  } = taken;
  if (taken.expired || now >= expiresAt) {
    const expired = { lease, position, action: "settle", outcome: "expired" } as const;
    if (taken.mayHaveArrived !== true) return expired;
    return { ...expired, code: "destination-unclear", error: earlierAttempt };
  }
  const hasElapsed = now >= firstTriedAt + settings.retry.counted.maxElapsedMs;
  if (!hasElapsed && now < repeatableUntil) return undefined;
  const why = hasElapsed
    ? "Its first attempt is longer ago than retry.maxElapsedMs."
    : "The destination may have forgotten its idempotency key, because retry.idempotencyWindowMs has passed.";
  const text = `${why} Ask the destination whether it arrived. Then use inbox quarantine settle, or retry it with --not-arrived.`;
  const error = taken.mayHaveArrived === true ? `${earlierAttempt} ${text}` : text;
  return givenUp(taken, { code: "attempts-exhausted", error }, settings);
}

/** For an effect that goes to quarantine without another call. */
export const givenUp = (
  { lease, position }: TakenMessage,
  why: { readonly code: string; readonly error: string },
  { afterRefusal }: DestinationSettings,
): Verdict => ({
  lease,
  position,
  action: "quarantine",
  outcome: "rejected",
  counts: true,
  holdsKey: afterRefusal === "wait",
  ...why,
});

/** For an effect whose body cannot be decrypted. If its key may come back, it is tried again. */
export function undecipherable(taken: TakenMessage, error: Error, settings: DestinationSettings): Verdict {
  const { retryable } = error as { retryable?: unknown };
  const answer = retryable === false ? refused(error) : again(error, { fault: "destination" });
  return verdictOf(taken, { answer, tookMs: 0, counts: false }, settings);
}
