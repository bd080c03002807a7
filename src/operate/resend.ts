import { invalidOption } from "../errors.ts";
import { showList, showValue } from "../util/show-value.ts";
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
import {
  amendDecision,
  amendDecisionIn,
  insertDecision,
  type Decider,
} from "../store/quarantine/decision.ts";
import { endingSoon, extendLifetimes } from "../store/queue/lifetimes.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { databaseTime } from "../store/replay/find-records.ts";
import { atMostIn, limitFields, messageFields, queueFields, timeFields, tooMany } from "./admin-fields.ts";
import { checkedDecider } from "./decider.ts";
import { retryAll } from "./retry-matching.ts";
import { ordersOf, shownItem, type ShownSet } from "./shown-set.ts";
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
  /** How many more are left out because the destination never confirmed them. `expired` includes those that still wait past their lifetime, and after a renewal it counts those that have expired since the count. See `renewForMs`. */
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
  /** The effects that may be queued. Those that only get the new lifetime are in it too, as negative numbers. */
  readonly shown: ShownSet;
}

type Search = Omit<ResendPlan, "preview" | "shown">;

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
  "One that has timed out may have arrived. It keeps its idempotency key, and goes to quarantine if retry.idempotencyWindowMs has passed.",
  "They go before the effects of their key that still wait, but after those that a relay has sent or taken meanwhile.",
];

const othersLiveOn = (count: number): string =>
  `Matching effects that have not expired yet: ${count.toLocaleString("en-US")}. They get the same lifetime if they still wait then, so that none expires behind these.`;

const partSize = 500;

const noAnswers = (): Record<ResendAnswer, number> => ({
  queued: 0,
  waiting: 0,
  erased: 0,
  expired: 0,
  reused: 0,
});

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

/** The work for one transaction. `run` resolves with an answer for each item. */
interface Part {
  readonly items: readonly bigint[];
  run(tx: Connection): Promise<readonly (ResendAnswer | "later")[]>;
}

/** Yields the parts that queue the `shown` effects. Without that set, the parts have all effects that match, and only answer. */
async function* partsOf(store: StoreCore, search: Search, shown?: ShownSet): AsyncGenerator<Part> {
  const { filter, countedAt, renewForMs } = search;
  const { destination, until } = filter;
  const isDryRun = shown === undefined;
  function chosen<Row>(all: readonly Row[], itemOf: (row: Row) => bigint): [Row[], bigint[]] {
    const rows = all.filter((row) => isDryRun || shown.has(itemOf(row)));
    return [rows, rows.map(itemOf)];
  }
  if (renewForMs === undefined)
    for await (const all of sentEffects(store, filter)) {
      const [rows, items] = chosen(all, ({ handledAt, digest }) => shownItem(handledAt.getTime(), digest));
      yield { items, run: (tx) => resendEffects(tx, rows, { destination, countedAt, isDryRun }) };
    }
  else
    for await (const all of expiredEffects(store, filter)) {
      // It is the same item whether it still waits or has entered the history.
      const [rows, items] = chosen(all, ({ digest }) => shownItem(0, digest));
      const lifetimeMs = isDryRun ? undefined : renewForMs;
      yield { items, run: (tx) => renewEffects(tx, rows, { destination, until, lifetimeMs }) };
    }
}

/** Counts the answers of a dry run, and collects the effects that can be queued. */
async function survey(
  store: StoreCore,
  search: Search,
): Promise<[Record<ResendAnswer, number>, Set<bigint>]> {
  const [counts, shown] = [noAnswers(), new Set<bigint>()];
  for await (const part of partsOf(store, search))
    for (const [at, answer] of (await transaction(store, part.run)).entries()) {
      if (answer !== "later") counts[answer]++;
      if (answer === "queued") shown.add(part.items[at]!);
    }
  return [counts, shown];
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
  const countedAt = previewedAt ?? (await databaseTime(store));
  const now = countedAt.getTime() + 1;
  const hasOwnEnd = given.until !== undefined && given.until.getTime() < now;
  const filter = { ...given, until: new Date(Math.min(now, given.until?.getTime() ?? now)) };
  const plan = { filter, countedAt, renewForMs, hasOwnEnd };
  const [{ queued: matched, ...leftOut }, shown] = await survey(store, plan);
  const isRenewal = renewForMs !== undefined;
  const alive = isRenewal && !hasOwnEnd ? await endingSoon(store, filter, renewForMs) : [];
  for (const position of alive) shown.add(shownItem(`-${position}`));
  const [{ queued, erased }] = isRenewal ? [noAnswers()] : await survey(store, { ...plan, renewForMs: 1 });
  const unsent = { expired: queued + erased, ...(await countGivenUp(store, filter)) };
  const warnings = [
    ...(isRenewal ? risksOfRenewal : risks),
    ...(alive.length > 0 ? [othersLiveOn(alive.length)] : []),
    ...histories.flatMap((history) => gapsOf(history, filter)),
  ];
  if (histories.length > 1)
    warnings.push(
      `This covers the histories of ${showList(histories.map((one) => showValue(one.consumer)))}. If you mean only one, filter by that consumer.`,
    );
  for (const other of all.filter((one) => !histories.includes(one)))
    warnings.push(
      `The consumer ${showValue(other.consumer)} has its own history of this destination, which is left out.`,
    );
  if (matched > 0 && leftOut.waiting > 0 && !isRenewal)
    warnings.push(
      "An earlier resend is still waiting. These effects are sent after it, even if they are older.",
    );
  return { ...plan, shown, preview: { matched, leftOut, unsent, warnings } };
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

/** Queues the effects of the plan. Each part commits together with the decision's count. */
async function queueShown(
  store: StoreCore,
  plan: ResendPlan,
  { decision, onProgress }: Pick<ResendOptions, "onProgress"> & { readonly decision: string },
): Promise<Pick<Resent, "queued" | "leftOut">> {
  const counts = { queued: 0, ...plan.preview.leftOut };
  for await (const part of partsOf(store, plan, plan.shown)) {
    if (part.items.length === 0) continue;
    const answers = await transaction(store, async (tx) => {
      const all = await part.run(tx);
      const queued = counts.queued + all.filter((answer) => answer === "queued").length;
      await amendDecisionIn(tx, decision, { queued });
      return all;
    });
    for (const answer of answers) counts[answer === "later" ? "reused" : answer]++;
    onProgress?.(counts.queued, plan.preview.matched);
  }
  const { queued, ...leftOut } = counts;
  return { queued, leftOut };
}

/** How many effects of a plan's set are to be queued. */
export const countToQueue = (shown: ShownSet): number => [...shown].filter((item) => item >= 0n).length;

/** Records the decision, and carries out the plan. */
export async function carryOutResend(
  store: StoreCore,
  plan: ResendPlan,
  { onProgress, ...decider }: Decider & Pick<ResendOptions, "onProgress">,
): Promise<Resent> {
  const { filter, preview, renewForMs, hasOwnEnd, shown } = plan;
  const { destination, tenant } = filter;
  const matched = countToQueue(shown);
  if (matched === 0) return { ...preview, queued: 0, decision: undefined };
  const decided = {
    kind: "resend",
    queue: destinationQueue(destination),
    subject: { ...filter, renewForMs, matched, queued: 0 },
  };
  const decision = await transaction(store, (tx) => insertDecision(tx, decider, decided));
  const alive = ordersOf(shown).flatMap((order) => (order.startsWith("-") ? order.slice(1) : []));
  // This comes first, so that a relay does not end them meanwhile.
  const extended =
    renewForMs === undefined || hasOwnEnd ? undefined : await extendLifetimes(store, alive, renewForMs);
  if (extended !== undefined) await amendDecision(store, decision, { extended });
  const done = {
    ...(await queueShown(store, plan, { decision, onProgress })),
    ...(extended !== undefined && { extended }),
  };
  // Otherwise new effects could expire in the tenant's backoff.
  if (renewForMs !== undefined && tenant) await retryAll(store, { destination, tenant }, decider);
  if (extended === undefined) return { ...preview, ...done, decision };
  const sinceCount = { ...filter, since: filter.until, until: await databaseTime(store) };
  const [{ queued: expired }] = await survey(store, { ...plan, filter: sinceCount });
  return { ...preview, ...done, unsent: { ...preview.unsent!, expired }, decision };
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
