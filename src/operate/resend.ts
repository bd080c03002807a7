import { InboxError, invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import {
  aFunction,
  aText,
  aWholeNumber,
  checkOptions,
  required,
  type OptionRules,
} from "../util/options/option-rules.ts";
import { transaction, type Connection, type StoreCore } from "../store/connection.ts";
import {
  destinationHistories,
  type DestinationHistory,
  type EffectHistoryOutcome,
} from "../store/history/destination-history.ts";
import { scanHistory } from "../store/history/find-history.ts";
import type { HistoryRow } from "../store/history/history-row.ts";
import { renewEffects, resendEffects, type ResendAnswer } from "../store/history/resend-effects.ts";
import { amendDecisionIn, insertDecision, type Decider } from "../store/quarantine/decision.ts";
import { extendLifetimes } from "../store/queue/lifetimes.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { databaseTime } from "../store/replay/find-records.ts";
import { atMostIn, limitFields, messageFields, queueFields, timeFields, tooMany } from "./admin-fields.ts";
import { checkedDecider } from "./decider.ts";
import { retryAll } from "./retry-matching.ts";
import { countGivenUp, expiredEffects, type EndedFilter, type Unsent } from "./unsent-effects.ts";

/** Which sent effects of a destination's history to send again. Everything that is given must match. */
export interface ResendFilter {
  /** The destination's name. */
  readonly destination: string;
  /** Only from the history of this consumer, if several share the destination. */
  readonly consumer?: string | undefined;
  /** Only of this tenant. */
  readonly tenant?: string | undefined;
  /** Only from this producer. */
  readonly producer?: string | undefined;
  /** Only the effect with this id. */
  readonly messageId?: string | undefined;
  /** Only of this type. */
  readonly type?: string | undefined;
  /** Only with this key. */
  readonly key?: string | undefined;
  /** First sent, or expired, at this time or later. */
  readonly since?: Date | undefined;
  /** First sent, or expired, before this time. */
  readonly until?: Date | undefined;
}

/**
 * The limit of a resend.
 *
 * @remarks
 * A resend records one decision. The destination's rate limit, retries and circuit breaker apply to it, and a delayed
 * effect holds up the resend of its key. If you repeat an interrupted resend, the effects that it had reached are sent
 * once more, and each key keeps its order.
 *
 * An effect that was sent stays sent for `cancel`, `replace` and `effectResults`, even if its resend fails. So the
 * commands that stop a resend answer `already-sent`.
 *
 * An erasure does not erase an effect while its resend waits, and says so. If messages share a transaction, an erasure
 * cannot tell which of them requested an effect with its own id. Name that effect with `--effect`, or search for its id
 * with `--text`.
 */
export interface ResendOptions {
  /** Nothing is queued if more effects would be. Only a dry run can do without it. */
  readonly atMost?: number | undefined;
  /** Counts, and queues nothing. Default false. */
  readonly dryRun?: boolean | undefined;
  /**
   * Sends the effects that expired unsent instead of the sent ones, with a new lifetime of this many milliseconds.
   *
   * @remarks
   * It also takes effects that still wait past their lifetime, but never those that were sent, cancelled, discarded or
   * erased. If the cleanup has deleted an effect's id, that effect goes last among those of its key.
   *
   * Without `until`, the matching effects that have not expired yet get at least the same lifetime, and count as
   * `extended`. Those that wait for their `delayMs` keep their own. If a relay holds such an effect just as its old
   * lifetime ends, the effect is still sent, but later effects of its key can go first.
   */
  readonly renewForMs?: number | undefined;
  /** Called after each part of up to 500 effects, with how many are queued so far, and how many there will be. */
  readonly onProgress?: ((queued: number, matched: number) => void) | undefined;
}

/** What a resend would do. */
export interface ResendPreview {
  /** How many effects can be sent again. */
  readonly matched: number;
  /**
   * How many more are left out. `waiting`: an earlier resend has queued them. `reused`: a later effect has their id.
   * `erased`: their payload is gone. `expired`: their lifetime has ended since they were sent.
   */
  readonly leftOut: Readonly<Record<Exclude<ResendAnswer, "queued">, number>>;
  /** How many more are left out because the destination never confirmed them. `expired` includes those that still wait past their lifetime. See `renewForMs`. */
  readonly unsent?: Readonly<Unsent> | undefined;
  /** What to know before you confirm, in sentences. */
  readonly warnings: readonly string[];
}

/** What `resend` has done. */
export interface Resent extends ResendPreview {
  /** How many effects wait for a relay now. 0 in a dry run. */
  readonly queued: number;
  /** Only of a renewal without `until`: how many more effects have got the new lifetime. They had not expired at the count. */
  readonly extended?: number | undefined;
  /** The number of the decision, if one was recorded. */
  readonly decision: string | undefined;
}

/** A preview, and its filter. That ends at the moment of the count, so effects that are sent later do not join in. */
export interface ResendPlan {
  readonly filter: EndedFilter;
  readonly renewForMs: number | undefined;
  /** Whether the user's own `until` has ended the filter. */
  readonly hasOwnEnd: boolean;
  readonly preview: ResendPreview;
  /** When the count began, by the database's clock. */
  readonly countedAt: Date;
}

const filterRules: OptionRules<ResendFilter> = {
  ...queueFields,
  ...messageFields,
  ...timeFields,
  destination: required(aText),
};

const aLifetime = aWholeNumber(1, 3_650 * 86_400_000);

const risks = [
  "The receiver gets these old events after newer ones. If it keeps the last state that it got, that state will be out of date.",
  "Each effect keeps its id and idempotency key. A provider that has forgotten the key will act again, for example by charging a card.",
  "They share their keys with live effects. If the receiver refuses one, later effects of its key may wait until you discard it.",
];

const risksOfRenewal = [
  "These effects were not meant to be sent so late, and your program may have acted on their expiry.",
  "One that has timed out may have arrived. It keeps its idempotency key, but a provider that has forgotten the key will act again.",
  "They go before the effects of their key that still wait, but after those that a relay has sent or taken meanwhile.",
];

const othersLiveOn =
  "The matching effects that have not expired yet get at least the same lifetime, so that none expires behind these.";

const partSize = 500;

const noAnswers = (): Record<ResendAnswer, number> => ({
  queued: 0,
  waiting: 0,
  erased: 0,
  expired: 0,
  reused: 0,
});

const countQueued = (answers: readonly ResendAnswer[]): number =>
  answers.filter((answer) => answer === "queued").length;

/** Yields the sent effects in parts, oldest first. A relay sends the effects of a key one after another, so that is each key's order. */
async function* sentEffects(
  store: StoreCore,
  filter: ResendFilter,
): AsyncGenerator<readonly HistoryRow<EffectHistoryOutcome>[]> {
  const steps = scanHistory<EffectHistoryOutcome>(
    store,
    { ...filter, outcome: "sent" },
    { order: "oldest-first", erased: true, mostRows: partSize },
  );
  for await (const { entries } of steps) if (entries.length > 0) yield entries.map(({ row }) => row);
}

type Part = (tx: Connection) => Promise<readonly ResendAnswer[]>;

/** Yields the work for each transaction of a resend. */
async function* partsOf(
  store: StoreCore,
  plan: Omit<ResendPlan, "preview">,
  isDryRun: boolean,
): AsyncGenerator<Part> {
  const { filter, countedAt, renewForMs } = plan;
  const { destination, until } = filter;
  if (renewForMs === undefined)
    for await (const rows of sentEffects(store, filter))
      yield (tx) => resendEffects(tx, rows, { destination, countedAt, isDryRun });
  else
    for await (const effects of expiredEffects(store, filter))
      yield (tx) =>
        renewEffects(tx, effects, { destination, until, lifetimeMs: isDryRun ? undefined : renewForMs });
}

async function countAnswers(
  store: StoreCore,
  plan: Omit<ResendPlan, "preview">,
): Promise<Record<ResendAnswer, number>> {
  const counts = noAnswers();
  for await (const part of partsOf(store, plan, true))
    for (const answer of await transaction(store, part)) counts[answer]++;
  return counts;
}

/** Counts what a resend would queue. Rejects with `invalid-option` for a wrong filter, or a destination without a history. */
export async function planResend(
  store: StoreCore,
  given: ResendFilter,
  { renewForMs, previewedAt }: { readonly renewForMs?: number | undefined; readonly previewedAt?: Date } = {},
): Promise<ResendPlan> {
  checkFilter(given);
  if (renewForMs !== undefined) aLifetime(renewForMs, "renewForMs");
  const { destination, consumer } = given;
  const all = (await destinationHistories(store)).filter((one) => one.destination === destination);
  const histories = all.filter((one) => (consumer ?? one.consumer) === one.consumer);
  if (histories.length === 0)
    throw invalidOption(
      `The destination ${showValue(destination)} has no history. It keeps its effects once you give it the option history, such as history: "30d".`,
    );
  const countedAt = await databaseTime(store);
  const now = Math.min(countedAt.getTime() + 1, previewedAt?.getTime() ?? Infinity);
  const hasOwnEnd = given.until !== undefined && given.until.getTime() < now;
  const filter = { ...given, until: new Date(Math.min(now, given.until?.getTime() ?? now)) };
  const plan = { filter, countedAt, renewForMs, hasOwnEnd };
  const { queued: matched, ...leftOut } = await countAnswers(store, plan);
  const isRenewal = renewForMs !== undefined;
  const { queued, erased } = isRenewal ? noAnswers() : await countAnswers(store, { ...plan, renewForMs: 1 });
  const unsent = { expired: queued + erased, ...(await countGivenUp(store, filter)) };
  const warnings = [
    ...(isRenewal ? risksOfRenewal : risks),
    ...(isRenewal && !hasOwnEnd ? [othersLiveOn] : []),
    ...histories.flatMap((history) => gapsOf(history, filter)),
  ];
  for (const other of all.filter((one) => !histories.includes(one)))
    warnings.push(
      `The consumer ${showValue(other.consumer)} has its own history of this destination, which is left out.`,
    );
  if (matched > 0 && leftOut.waiting > 0 && !isRenewal)
    warnings.push(
      "An earlier resend is still waiting. These effects are sent after it, even if they are older.",
    );
  return { ...plan, preview: { matched, leftOut, unsent, warnings } };
}

function checkFilter(filter: ResendFilter): void {
  checkOptions("resend: ", filter, filterRules);
  const { since, until } = filter;
  if (since !== undefined && until !== undefined && since >= until)
    throw invalidOption("resend: since must be before until.");
}

/** Says what a history lacks in the time of a filter, or holds although it should not. */
function gapsOf(
  { isOn, changedAt, deletedTo, missedErasureAt }: DestinationHistory,
  { since }: ResendFilter,
): string[] {
  const gaps: string[] = [];
  const reaches = (time: Date): boolean => since === undefined || since <= time;
  if (!isOn)
    gaps.push(`The history was turned off at ${changedAt.toISOString()}, so it lacks later effects.`);
  else if (reaches(changedAt))
    gaps.push(`The history was turned on at ${changedAt.toISOString()}, so it may lack earlier effects.`);
  if (deletedTo !== undefined && reaches(deletedTo))
    gaps.push(`The cleanup has deleted the effects up to ${deletedTo.toISOString()}.`);
  if (missedErasureAt !== undefined)
    gaps.push(
      `A release before 0.10.0 ran an erasure at ${missedErasureAt.toISOString()}, and did not reach this history. Repeat such erasures before you resend.`,
    );
  return gaps;
}

interface Run extends Pick<ResendOptions, "onProgress"> {
  readonly decision: string;
}

type Done = Pick<Resent, "queued" | "leftOut" | "extended">;

/** Queues at most as many effects as the plan has counted. Each part commits together with the decision's count. */
async function queueCounted(
  store: StoreCore,
  plan: ResendPlan,
  { decision, onProgress }: Run,
): Promise<Done> {
  const { matched } = plan.preview;
  const counts = noAnswers();
  for await (const part of partsOf(store, plan, false)) {
    const answers = await transaction(store, async (tx) => {
      const all = await part(tx);
      const queued = counts.queued + countQueued(all);
      if (queued > matched)
        throw new InboxError(
          "count-changed",
          `More than the ${matched} counted effects can be sent again by now, so the resend has stopped after ${counts.queued}.`,
        );
      await amendDecisionIn(tx, decision, { queued });
      return all;
    });
    for (const answer of answers) counts[answer]++;
    onProgress?.(counts.queued, matched);
  }
  const { queued, ...leftOut } = counts;
  return { queued, leftOut };
}

/** Renews the counted effects, and also the matching ones that were alive at the count, so that none expires behind them. */
async function renewWithOthers(
  store: StoreCore,
  plan: ResendPlan,
  { lifetimeMs, ...run }: Run & { readonly lifetimeMs: number },
): Promise<Done> {
  const { filter } = plan;
  // This comes first, so that a relay does not end them meanwhile.
  let extended = await extendLifetimes(store, filter, lifetimeMs);
  const done = await queueCounted(store, plan, run);
  // A relay has ended these since the count. They come last, because they are later in their keys.
  const meanwhile = { ...filter, since: filter.until, until: await databaseTime(store) };
  for await (const part of partsOf(store, { ...plan, filter: meanwhile }, false))
    extended += countQueued(await transaction(store, part));
  await transaction(store, (tx) => amendDecisionIn(tx, run.decision, { extended }));
  return { ...done, extended };
}

/** Records the decision, and carries out the plan. */
export async function carryOutResend(
  store: StoreCore,
  plan: ResendPlan,
  { onProgress, ...decider }: Decider & Pick<ResendOptions, "onProgress">,
): Promise<Resent> {
  const { filter, preview, renewForMs, hasOwnEnd } = plan;
  const { destination, tenant } = filter;
  const { matched } = preview;
  if (matched === 0) return { ...preview, queued: 0, decision: undefined };
  const decided = {
    kind: "resend",
    queue: destinationQueue(destination),
    subject: { ...filter, renewForMs, matched, queued: 0 },
  };
  const decision = await transaction(store, (tx) => insertDecision(tx, decider, decided));
  const done =
    renewForMs === undefined || hasOwnEnd
      ? await queueCounted(store, plan, { decision, onProgress })
      : await renewWithOthers(store, plan, { decision, onProgress, lifetimeMs: renewForMs });
  // Otherwise new effects could expire in the tenant's backoff.
  if (renewForMs !== undefined && tenant) await retryAll(store, { destination, tenant }, decider);
  return { ...preview, ...done, decision };
}

/** `Admin.resend`. */
export async function resend(
  store: StoreCore,
  { filter, options = {} }: { readonly filter: ResendFilter; readonly options?: ResendOptions },
  decider: Decider,
): Promise<Resent> {
  checkOptions("resend: ", options, { ...limitFields, renewForMs: aLifetime, onProgress: aFunction });
  const checked = checkedDecider(decider);
  const atMost = atMostIn(options, "resend needs atMost: how many effects may be sent again.");
  const plan = await planResend(store, filter, options);
  const { matched } = plan.preview;
  if (matched > atMost) throw tooMany(`${matched} effects`, atMost, "queued");
  if (options.dryRun) return { ...plan.preview, queued: 0, decision: undefined };
  return carryOutResend(store, plan, { ...checked, onProgress: options.onProgress });
}
