// Sets, cancels and replaces timers. A run that waits is changed in place. In any other state, `setTimer` requests a new run, which supersedes it.
import { InboxError } from "../errors.ts";
import { identityDigest } from "../message/identity.ts";
import { hasStandInKey } from "../message/keyless.ts";
import { timerHeader } from "../message/timer-header.ts";
import {
  cancelEffect,
  replaceEffect,
  type CancelAnswer,
  type ChangeIn,
  type EffectAddress,
  type ReplaceAnswer,
} from "../store/effects/cancel.ts";
import type { NamedEffect } from "../store/effects/effect-results.ts";
import type { NewEffect } from "../store/effects/effect.ts";
import { sendEffects } from "../store/effects/send.ts";
import {
  cancelledRequest,
  holdBackMessage,
  lockTimer,
  noteCall,
  readRun,
  type TimerNote,
  type TimerRecord,
} from "../store/effects/timers.ts";
import { outboxProducer } from "../store/queue/earlier-messages.ts";
import { showValue } from "../util/show-value.ts";
import { withAddress } from "./check-effect.ts";
import type { Timer } from "./check-timer.ts";
import { nextSuffix } from "./timer-id.ts";
import { withInheritedKey } from "./timer-key.ts";

/** Who makes a call for a timer. */
export interface TimerCaller {
  readonly consumer: string;
  /** A digest of the message whose handler makes the call. It is the same for each version and correction of the consumer. */
  readonly cause?: string | undefined;
  /** A correction may move, cancel or replace what its original has set for the same message, unless another call has come since. */
  readonly isCorrection?: boolean | undefined;
  /** Set if that message is a run of a timer: the timer's digest, and the run's suffix. */
  readonly run?: { readonly timer: string; readonly suffix: string } | undefined;
}

const runOf = <Effect extends NamedEffect>(timer: Effect, suffix: string): Effect & EffectAddress =>
  withAddress({ ...timer, id: timer.id + suffix });

const withTimerHeader = <Effect extends NewEffect>(run: Effect, timer: TimerRecord): Effect => ({
  ...run,
  headers: { ...run.headers, [timerHeader]: timer.digest },
});

/** The digests that the message of a run may have. */
function messagesOf(run: EffectAddress, consumer: string): readonly string[] {
  const message = { ...run, producer: outboxProducer(run.destination, run.producer) };
  return [consumer, run.producer].map((name) => identityDigest(name, message));
}

/** Whether the caller is a run of this timer, and another call has come since its handler began. That call counts as the later one. */
const isOvertaken = (record: TimerRecord, { run }: TimerCaller): boolean =>
  run?.timer === record.digest && record.wasSet && !record.hasCalled && record.liveSuffix !== run.suffix;

/** Whether the caller's message has had its turn. A correction gets another, unless that would undo a later call. */
const hasHadTurn = (record: TimerRecord, { isCorrection }: TimerCaller): boolean =>
  record.earlierAnswer !== undefined && !(isCorrection === true && record.isLastCaller);

/** Makes a timer run at its time. Resolves with false if the call repeats an earlier one, and so has changed nothing. */
export async function setTimer(tx: ChangeIn, timer: Timer, caller: TimerCaller): Promise<boolean> {
  const { consumer, cause } = caller;
  // A plain `send` takes no lock, so it may request the same id between the look and the request. The next round finds that effect.
  for (let round = 0; round < 3; round++) {
    const record = await lockTimer(tx, timer.digest, cause);
    if (isOvertaken(record, caller) || hasHadTurn(record, caller)) return false;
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
  const latest = withTimerHeader(runOf(timer, record.suffix), record);
  const { state, key, inheritsKey, hasMessage } = await readRun(
    tx,
    latest.digest,
    messagesOf(latest, consumer),
  );
  // A correction only moves a timer that waits. Otherwise it would run each old timer once more.
  if (record.earlierAnswer !== undefined && state !== "waiting") return "repeated";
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
  const isKeyKept =
    !timer.namesKey && (state === "waiting" || (key !== undefined && !hasStandInKey({ key })));
  const keyed = isKeyKept ? { ...timer, key, inheritsKey } : withInheritedKey(timer, timer.inheritedKey);
  const run = withTimerHeader(runOf(keyed, suffix), record);
  const known = await sendEffects({ store: tx.store, tx, proof: tx.proof }, [run]);
  return known.size === 0 ? { suffix } : "taken";
}

/** Changes the latest run of a timer. Resolves with the answer, and with the timer's new `request` if that changes. */
type RunChange<Effect, Answer> = (
  tx: ChangeIn,
  run: Effect,
  record: TimerRecord,
) => Promise<{ readonly answer: Answer; readonly changed?: { readonly request: string | undefined } }>;

/** Makes a change act on the latest run of a timer, and only once for a message. */
const onLatestRun =
  <Effect extends EffectAddress, Answer extends string>(
    caller: TimerCaller,
    change: RunChange<Effect, Answer>,
  ) =>
  async (tx: ChangeIn, timer: Effect): Promise<Answer | "already-sent"> => {
    const { cause } = caller;
    const record = await lockTimer(tx, timer.digest, cause);
    // The message's `setTimer` would not be repeated, and neither would that of a later message. So this call would lose the timer.
    if (record.wasSet && hasHadTurn(record, caller)) return record.earlierAnswer as Answer;
    if (isOvertaken(record, caller)) return "already-sent";
    const latest = runOf(timer, record.suffix);
    const { answer, changed } = await change(tx, latest, record);
    const run: TimerNote["run"] = changed && { digest: latest.digest, suffix: record.suffix, ...changed };
    await noteCall(tx, record, { run, cause, answer });
    return answer;
  };

/** `cancelEffect` for a route. If `setTimer` has set the timer, it also stops a run that has become a message. */
export const cancelTimer = (
  caller: TimerCaller,
): ((tx: ChangeIn, timer: EffectAddress) => Promise<CancelAnswer>) =>
  onLatestRun<EffectAddress, CancelAnswer>(caller, async (tx, run, { wasSet }) => {
    const ofEffect = await cancelEffect(tx, run);
    if (!wasSet || ofEffect === "cancelled") return { answer: ofEffect };
    const ofMessage = await holdBackMessage(tx, messagesOf(run, caller.consumer));
    const answer = ofMessage ?? ofEffect;
    return ofMessage === "already-sent" ? { answer } : { answer, changed: { request: cancelledRequest } };
  });

/** `replaceEffect` for a route. */
export const replaceTimer = (
  caller: TimerCaller,
): ((tx: ChangeIn, timer: NewEffect & EffectAddress) => Promise<ReplaceAnswer>) =>
  onLatestRun<NewEffect & EffectAddress, ReplaceAnswer>(caller, async (tx, run, record) => {
    const answer = await replaceEffect(tx, record.wasSet ? withTimerHeader(run, record) : run);
    return record.wasSet && answer === "replaced" ? { answer, changed: { request: undefined } } : { answer };
  });
