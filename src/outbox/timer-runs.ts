// Sets, cancels and replaces timers. A run that waits is changed in place. In any other state, `setTimer` requests a new run.
import { InboxError } from "../errors.ts";
import { identityDigest } from "../message/identity.ts";
import { cancelEffect, replaceEffect, type ChangeIn, type EffectAddress } from "../store/effects/cancel.ts";
import type { NamedEffect } from "../store/effects/effect-results.ts";
import { sendEffects } from "../store/effects/send.ts";
import { lockTimer, noteCall, readRun, type TimerRecord } from "../store/effects/timers.ts";
import { outboxProducer } from "../store/queue/earlier-messages.ts";
import { showValue } from "../util/show-value.ts";
import { withAddress } from "./check-effect.ts";
import type { Timer } from "./check-timer.ts";
import { nextSuffix } from "./timer-id.ts";

/** Who makes a call for a timer. */
export interface TimerCaller {
  readonly consumer: string;
  /** A digest of the message whose handler makes the call. It is the same for each version and correction of the consumer. */
  readonly cause?: string | undefined;
  /** A correction may cancel or replace what its original has set for the same message. */
  readonly isCorrection?: boolean | undefined;
}

const runOf = <Effect extends NamedEffect>(timer: Effect, suffix: string): Effect & EffectAddress =>
  withAddress({ ...timer, id: timer.id + suffix });

/** Makes a timer run at its time. Resolves with false if the call repeats an earlier one, and so has changed nothing. */
export async function setTimer(
  tx: ChangeIn,
  timer: Timer,
  { consumer, cause }: TimerCaller,
): Promise<boolean> {
  // A plain `send` takes no lock, so it may request the same id between the look and the request. The next round finds that effect.
  for (let round = 0; round < 3; round++) {
    const record = await lockTimer(tx, timer.digest, cause);
    if (record.earlierAnswer !== undefined) return false;
    const isRepeat = cause === undefined && record.request === timer.request;
    const placed = await placeRun(tx, timer, { record, consumer, isRepeat });
    if (placed === "repeated") return false;
    if (placed === "taken") continue;
    const { suffix } = placed;
    const run = { digest: runOf(timer, suffix).digest, suffix, request: timer.request };
    await noteCall(tx, record, { run, cause, answer: "unknown" });
    return true;
  }
  throw new InboxError(
    "effect-conflict",
    `The timer ${showValue(timer.id)} was not set, because other calls request its id at the same time. Await each call of setTimer.`,
  );
}

/** Moves the latest run, or requests a new run. Resolves with the suffix of that run. */
async function placeRun(
  tx: ChangeIn,
  timer: Timer,
  { record, consumer, isRepeat }: { record: TimerRecord; consumer: string; isRepeat: boolean },
): Promise<{ readonly suffix: string } | "repeated" | "taken"> {
  const latest = runOf(timer, record.suffix);
  const message = { ...latest, producer: outboxProducer(latest.destination, latest.producer) };
  const digests = [consumer, latest.producer].map((name) => identityDigest(name, message));
  const { state, key, hasMessage } = await readRun(tx, latest.digest, digests);
  const mayWait = state === "waiting" || (state === "unknown" && latest.mayBeBundled);
  const keepsKey = !timer.namesKey || timer.key === key;
  // Without the cause: the record of the timer has already told whether the call is a repeat.
  if (
    mayWait &&
    keepsKey &&
    !hasMessage &&
    (await replaceEffect({ ...tx, cause: undefined }, latest)) === "replaced"
  )
    return { suffix: record.suffix };
  if (isRepeat && (state === "waiting" || state === "sent")) return "repeated";
  // This also keeps an operator from retrying a run that is in quarantine.
  const found = mayWait || state === "stopped" ? await cancelEffect(tx, latest) : state;
  const suffix = found === "unknown" && !hasMessage ? "" : nextSuffix(record);
  const run = runOf(
    { ...timer, key: timer.namesKey ? timer.key : state === "waiting" ? key : timer.inheritedKey },
    suffix,
  );
  const known = await sendEffects({ store: tx.store, tx, proof: tx.proof }, [run]);
  return known.size === 0 ? { suffix } : "taken";
}

/** Makes `cancelEffect` or `replaceEffect` act on the latest run of a timer, and only once for a message. */
export const onLatestRun =
  <Effect extends EffectAddress, Answer extends string>(
    change: (tx: ChangeIn, effect: Effect) => Promise<Answer>,
    { cause, isCorrection }: TimerCaller,
  ) =>
  async (tx: ChangeIn, timer: Effect): Promise<Answer> => {
    const record = await lockTimer(tx, timer.digest, cause);
    // The message's `setTimer` would not be repeated, and neither would that of a later message. So this call would lose the timer.
    if (record.wasSet && record.earlierAnswer !== undefined && isCorrection !== true)
      return record.earlierAnswer as Answer;
    const run = runOf(timer, record.suffix);
    const answer = await change(tx, run);
    const isMoved = record.wasSet && answer === "replaced";
    const moved = isMoved ? { digest: run.digest, suffix: record.suffix, request: undefined } : undefined;
    await noteCall(tx, record, { run: moved, cause, answer });
    return answer;
  };
