import { delayAfter } from "../util/back-off.ts";
import { errorToStore } from "../message/error-text.ts";
import type { Verdict } from "../store/effects/settle.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import { again, isRefused, isSent, refused, type Answer } from "./answer.ts";
import type { DestinationSettings } from "./destination-settings.ts";

/** How a call went. */
export interface Call {
  readonly answer: Answer;
  readonly tookMs: number;
  /** Whether the destination accepts other effects. If it does, a failure may be the fault of this one. */
  readonly healthy: boolean;
}

/** Decides what happens to an effect after its destination answered. */
export function verdictOf(
  taken: TakenMessage,
  { answer, tookMs, healthy }: Call,
  settings: DestinationSettings,
): Verdict {
  const attempt = { lease: taken.lease, position: taken.position, status: answer.status, tookMs };
  if (isSent(answer))
    return { ...attempt, action: "settle", outcome: "sent", result: resultText(answer.result) };
  const failed = { ...attempt, error: errorToStore(answer.error) };
  const quarantined = {
    ...failed,
    action: "quarantine",
    counts: true,
    holdsKey: settings.afterRefusal === "wait",
  } as const;
  if (isRefused(answer)) return { ...quarantined, outcome: "rejected", code: "destination-refused" };
  const outcome = answer.ambiguous ? "ambiguous" : "failed";
  const isOwnFault = answer.fault === "effect";
  const counts = isOwnFault && healthy;
  if (counts && taken.attempts + 1 >= settings.retry.counted.maxAttempts)
    return { ...quarantined, outcome, code: "attempts-exhausted" };
  const policy = isOwnFault ? settings.retry.counted : settings.retry.uncounted;
  const failures = taken.attempts + taken.deferrals + 1;
  return {
    ...failed,
    action: "schedule",
    outcome,
    counts,
    delayMs: Math.max(answer.pauseMs ?? 0, answer.afterMs ?? 0, delayAfter(policy, failures, Math.random)),
    code: answer.ambiguous ? "destination-unclear" : "destination-failed",
  };
}

/** For an effect whose recipient is paused. It was not sent, so this is not an attempt. */
export const postponed = ({ lease, position }: TakenMessage, delayMs: number): Verdict => ({
  lease,
  position,
  action: "schedule",
  delayMs,
});

/** For an effect that was not sent in time. */
export const expired = ({ lease, position }: TakenMessage): Verdict => ({
  lease,
  position,
  action: "settle",
  outcome: "expired",
});

/** For an effect that ended its relay as often as allowed. */
export const crashed = (
  { lease, position }: TakenMessage,
  error: Error,
  { afterRefusal }: DestinationSettings,
): Verdict => ({
  lease,
  position,
  action: "quarantine",
  outcome: "rejected",
  counts: true,
  holdsKey: afterRefusal === "wait",
  code: "crashed",
  error: error.message,
});

/** For an effect whose body cannot be decrypted. If its key may come back, it is tried again. */
export function undecipherable(taken: TakenMessage, error: Error, settings: DestinationSettings): Verdict {
  const { retryable } = error as { retryable?: unknown };
  const answer = retryable === false ? refused(error) : again(error, { fault: "destination" });
  return verdictOf(taken, { answer, tookMs: 0, healthy: true }, settings);
}

/** A result can be any value. What cannot be written as JSON is not kept. */
function resultText(result: unknown): string | undefined {
  if (result === undefined || typeof result === "string") return result;
  try {
    return JSON.stringify(result, (_key, part: unknown) => (typeof part === "bigint" ? `${part}` : part));
  } catch {
    return undefined;
  }
}
