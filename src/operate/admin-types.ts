import type { StandardSchemaV1 } from "@standard-schema/spec";
import type { Identity, Message } from "../message/message.ts";
import type { Store } from "../store/store.ts";
import type { Decider, Decision } from "../store/quarantine/decision.ts";
import type { QuarantineEntry } from "../store/quarantine/find-entry.ts";
import type { QuarantineGroup, QuarantineListOptions } from "../store/quarantine/list-quarantine.ts";
import type { DecisionKind, QuarantineFilter } from "../store/quarantine/quarantine-filter.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import type { Arrival, EntryDecider } from "../store/quarantine/unanswered.ts";
import type { WaitingFilter, WaitingListOptions, WaitingRow } from "../store/queue/list-waiting.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import type { Erased } from "../store/retention/erase.ts";
import type { ErasedEffect } from "../store/retention/stored-effects.ts";
import type { EraseSearch } from "../store/retention/find-to-erase.ts";
import type { RetentionScope } from "../store/retention/set-window.ts";
import type { Stuck } from "../store/stuck/stuck.ts";
import type { CancelAnswer } from "../store/effects/cancel.ts";
import type { CancelledMatching, CancelMatchingOptions } from "./cancel-matching.ts";
import type { CancelSearch } from "./plan-cancel.ts";
import type { EffectName } from "./effect-results.ts";
import type { ErasedMatching, EraseMatchingOptions } from "./erase-matching.ts";
import type { Explanation, ExplainRequest } from "./explain.ts";
import type { Found } from "./find.ts";
import type { GivenUp, GiveUpOptions } from "./give-up.ts";
import type { RetentionStatus } from "./retention/retention-status.ts";
import type { RepairInput } from "./repair-message.ts";
import type { WaitingPage, WaitingSearch, WaitingSearchOptions } from "./search-waiting.ts";
import type { ScheduleName } from "./schedules.ts";
import type { ScheduleStatus } from "../store/schedules/schedule-status.ts";
import type { SettleInput } from "./settle-effect.ts";
import type { RepairPreview, ShownEntry } from "./show-entry.ts";
import type { ResendFilter, ResendOptions, Resent } from "./resend.ts";
import type { EffectHistoryListOptions, HistoryListOptions } from "./show-history.ts";
import type { HistoryPage } from "../store/history/search-history.ts";
import type { ConsumerState } from "../store/consumer-states.ts";
import type { Pausable, PausedPart } from "../store/queue/part-pauses.ts";
import type { RouteStatus } from "../store/queue/route-status.ts";
import type { EffectHistoryOutcome } from "../store/history/destination-history.ts";

export interface AdminOptions {
  /**
   * `await consumer.store()`, which hides what that consumer hides, and all payloads of other consumers. Its routes check each repair.
   * With `postgres(pool)`, only credentials in headers are hidden, and a repair changes only the parts that you name.
   */
  readonly store: Store;
  /** What the payload of a repaired message must match. Default: the schema of the entry's route, with a consumer's store. */
  readonly payloadSchema?: StandardSchemaV1 | undefined;
  /** The consumer's handler. If `byType` made it, a repaired payload must also match the schema of its type. It is never called. */
  readonly handler?: object | undefined;
}

/** The entries that a decision about many covers. Only open entries can be decided about. */
export type OpenFilter = Omit<QuarantineFilter, "status">;

/** Nothing is decided unless exactly as many entries match as you expect. Count them first. */
export interface ManyDecider extends EntryDecider {
  /** How many entries you counted. */
  readonly expected: number;
}

export interface DecideManyOptions {
  /** Called after each part. */
  readonly onProgress?: ((decision: Decision) => void) | undefined;
  /** Stops after the part that is being carried out. Workers and relays carry out the rest. */
  readonly signal?: AbortSignal | undefined;
}

export interface PurgeOptions extends QueueFilter {
  /** Deletes entries that were decided about longer ago than this, in milliseconds. */
  readonly decidedBeforeMs: number;
}

export interface EraseOptions {
  /** Erases a message that is not processed yet, too. It is discarded, and never applied. Default false. */
  readonly discard?: boolean | undefined;
  /** Those of the result's `doubtfulEffects` that are the message's. An empty list says that none is. The result lists the others in `dismissedEffects`. An unknown effect is `invalid-option`, and so is another message's unless it is erased. */
  readonly effects?: readonly ErasedEffect[] | undefined;
  /** Counts what would be erased, and erases nothing. Default false. */
  readonly dryRun?: boolean | undefined;
}

/**
 * What people see and decide: for the commands, for a console, or for a page of your own. Messages and effects are handled
 * alike: a message waits for its `consumer`, an effect for its `destination`.
 */
export interface Admin {
  /** How each consumer and each destination is doing. */
  status(): Promise<readonly QueueStatus[]>;
  /** What each consumer is doing now, and when it last applied a message. */
  consumers(): Promise<readonly ConsumerState[]>;
  /** What has been failing or overdue for longer than `afterMs` (default: a minute), whatever the cause. Empty in a healthy system. */
  stuck(options?: { readonly afterMs?: number | undefined }): Promise<readonly Stuck[]>;
  /**
   * Keeps all processes of a consumer from starting handlers, within two seconds. Resolves with false if it was paused already.
   * `{ consumer, route }` pauses one route, and `{ destination }` keeps relays from sending there.
   * Rejects with `invalid-option` for a name that has never been used in this inbox.
   *
   * @remarks
   * Paused work does not count as stuck. `inbox status` and `inbox doctor` exit with 3, and `onProblem` is called once.
   * Health stays `ok`, or returns to `ok` within about 15 seconds. With many schemas, a tenant without waiting effects keeps
   * its last health status until its next effect.
   *
   * If `process` or `processBatch` cannot read the table `decision`, it proceeds with a warning. While the schema `inbox` is
   * locked, each process uses the pause state that it last read, so a process that starts during the lock does not see the
   * pause.
   */
  pause(consumer: string | Pausable, decider: Decider): Promise<boolean>;
  /** Ends one pause. Resolves with false if there was none. The pause of a consumer and that of its route are independent. */
  resume(consumer: string | Pausable, decider: Decider): Promise<boolean>;
  /** What became of a message or an effect, and what it waits for. While it waits, or with a history, it also has the redacted payload. */
  explain(request: ExplainRequest): Promise<readonly Explanation[]>;

  /**
   * Finds messages and effects by an id, or by a text in the payload of what waits or failed. Fast, so it does not look everywhere: an id is
   * found if its producer was active in the last six hours, and a key also in the history. It looks for the text for one second in
   * what is stored, and for another in the history. Redacted parts are not searched.
   */
  find(text: string): Promise<readonly Found[]>;

  /**
   * What is stored and not processed yet, in order.
   *
   * @remarks
   * `listWaiting` and `countWaiting` reject `text`, `since` and `until`. `searchWaiting` and `retryNow` take these filters.
   */
  listWaiting(options?: WaitingListOptions): Promise<readonly WaitingRow[]>;
  /** How many waiting messages and effects match. */
  countWaiting(filter?: WaitingFilter): Promise<number>;
  /**
   * Lets messages and effects that wait for their next attempt run now, records that as a decision, and resolves with how many.
   * Attempts still count, and what waits behind another message keeps waiting. An effect's `delayMs` ends only if the filter has a
   * `messageId` and matches nothing else. A handler that returned `retryIn` runs now, and may ask for a delay again.
   */
  retryNow(filter: WaitingSearch, decider?: Decider): Promise<number>;

  /** What could not be processed, newest first. */
  listQuarantine(options?: QuarantineListOptions): Promise<readonly QuarantineRow[]>;
  /** Errors that look alike, the largest group first. Default limit 100. */
  groupQuarantine(filter?: QuarantineFilter, limit?: number): Promise<readonly QuarantineGroup[]>;
  /** How many entries match. With a decision: how many of them it can reach, which is the number that it expects. */
  countQuarantine(filter?: QuarantineFilter, decision?: DecisionKind, arrival?: Arrival): Promise<number>;
  /** One entry with sensitive parts redacted; `undefined` if it does not exist. */
  show(id: string): Promise<ShownEntry | undefined>;
  /** One entry with nothing redacted; `undefined` if it does not exist. */
  entry(id: string): Promise<QuarantineEntry | undefined>;

  /**
   * Decides about one entry and resolves with the decision's id.
   * - `retry`: a worker or relay processes it again, in its old place. An effect that may have arrived longer ago than its
   *   `retry.idempotencyWindowMs` needs `notArrived`.
   * - `apply`: the same for a `late` message. It may have been applied before its id was deleted, so find out first.
   * - `discard`: it is not processed. Messages that wait behind it go on. With a `resultRoute`, an effect that may have
   *   arrived needs `notArrived`.
   *
   * Rejects with `entry-missing`, `already-decided`, `already-applied`, `already-waiting` or `decision-needs`.
   */
  decide(kind: DecisionKind, id: string, decider: EntryDecider): Promise<string>;
  /**
   * Decides about all open entries that match, and carries the decision out. Rejects with `count-changed` if more or fewer
   * match than expected. If this process ends on the way, workers and relays carry out the rest. Without `notArrived`, it leaves out
   * the effects that need it, and so does `countQuarantine`.
   */
  decideMany(
    kind: DecisionKind,
    filter: OpenFilter,
    decider: ManyDecider,
    options?: DecideManyOptions,
  ): Promise<Decision>;
  /**
   * Retries an entry with changes. The entry keeps what arrived. A placeholder from `show` keeps its hidden value, and so does a header with `"***"`.
   * Rejects as `decide` does, or with `invalid-payload`. An effect that may have arrived needs `notArrived`.
   */
  repair(id: string, changes: RepairInput, decider: Decider): Promise<string>;
  /**
   * Records what a destination says about an effect in quarantine that may have arrived, and resolves with the decision's id. The effect then counts as
   * sent or as discarded, and its `resultRoute` is told. Rejects with `entry-missing`, `already-decided` or `decision-needs`.
   */
  settle(id: string, answer: SettleInput, decider: Decider): Promise<string>;
  /** What a repair would change. Rejects if `repair` would refuse the message, and decides nothing. */
  previewRepair(id: string, changes: RepairInput): Promise<RepairPreview>;
  /** The message as a retry or a repair would process it, for a dry run. Nothing in it is redacted. */
  repairedMessage(id: string, changes?: RepairInput): Promise<Message>;
  /** The last decisions, newest first. Default limit 100. */
  decisions(limit?: number): Promise<readonly Decision[]>;

  /** How many entries `purge` would delete. */
  countPurgeable(options: PurgeOptions): Promise<number>;
  /**
   * Deletes entries that were decided about long ago, with their bodies, and resolves with how many. Ids stay, so a redelivery
   * is still recognized. Decisions stay for good, and hold in later replays.
   */
  purge(options: PurgeOptions, decider: Decider, signal?: AbortSignal): Promise<number>;

  /** How long ids are kept, and whether they are deleted in time. */
  retention(): Promise<RetentionStatus>;
  /**
   * Sets how long ids are kept, in milliseconds. What is deleted stays deleted. A process that declares a longer `windowMs` makes the
   * window longer again.
   */
  setWindow(scope: RetentionScope, windowMs: number | "forever", decider: Decider): Promise<void>;
  /** How many ids are older than a window. Scans the ledger. */
  countOlder(scope: RetentionScope, windowMs: number): Promise<number>;
  /** Records that a source will not deliver anything again, so that deleting no longer waits for it. Rejects with `source-unknown`. */
  retireSource(consumer: string, source: string, decider: Decider): Promise<void>;
  /**
   * Erases the payload of a message wherever it is kept, for good: in quarantine, in the response, in errors, and in what is kept of its
   * effects. Its id stays, so a redelivery is still recognized. Rejects with `identity-unknown`, or with `decision-needs` if it is not
   * processed yet and `discard` is not set, or if one of its effects is not sent yet. A timer that only repeats ids stays, and still runs.
   *
   * @remarks
   * With many schemas, it erases nothing in the default schema. The command tells you if a duplicate or an unreadable
   * delivery is there.
   *
   * An unreadable delivery has no id, so the command only lists such entries for you to check. One entry may hold many
   * events. To delete it, decide about it, and then purge it.
   */
  erase(consumer: string, identity: Identity, decider: Decider, options?: EraseOptions): Promise<Erased>;
  // Both overloads have the same type parameter, so that a mock or a wrapper which only knows messages still compiles.
  /** The effects in the history of a destination, newest first. */
  listHistory<Outcome extends EffectHistoryOutcome>(
    options: EffectHistoryListOptions<Outcome>,
  ): Promise<HistoryPage<Outcome>>;
  /** What routes with the option `history` have applied or ignored, newest first. The page says how far it has looked. `explain` has the payloads. */
  listHistory<Outcome extends EffectHistoryOutcome>(
    options?: HistoryListOptions | EffectHistoryListOptions<Outcome>,
  ): Promise<HistoryPage>;
  /**
   * Queues the sent effects of a destination's history again, with the same ids and bodies, in each key's order. Read the warnings of a
   * dry run first. Rejects with `count-changed` if more than `atMost` match.
   */
  resend(filter: ResendFilter, decider: Decider, options: ResendOptions): Promise<Resent>;
  /** The routes and destinations that someone has paused. `consumers` has the pauses of whole consumers. */
  pausedParts(): Promise<readonly PausedPart[]>;
  /**
   * What waits for each route of the declared consumers. Counting ends at 10,000, and `atLeast` says where it did.
   *
   * @remarks
   * Each process of a declared consumer records the names of its routes in the database, so the commands and the console
   * show routes without your module. If you give them the module, they go by its routes and `formerNames`, even before you
   * deploy it. Once a message is applied, only the history is sure to know its route.
   *
   * `inbox status` and the metrics also count up to 10,000 messages for each route, and the console up to 5,000. For
   * messages in quarantine or behind another, that limit is for all routes together, so "0+" means that a route may have
   * some. Set alerts on the consumer's metrics, which count all messages.
   */
  routes(): Promise<readonly RouteStatus[]>;
  /** The schedules of all consumers, each with its last and its next tick. Those that were ended are left out. */
  schedules(): Promise<readonly ScheduleStatus[]>;
  /**
   * Ends a schedule whose route or option you have removed, and records that as a decision. Its missed ticks never run. Resolves with
   * false if it was ended already. Rejects with `schedule-in-use` while a running process declares it, and with `invalid-option` for an
   * unknown name.
   */
  endSchedule(name: ScheduleName, decider: Decider): Promise<boolean>;
  /** Searches what waits, also by a text or a time, and shows the beginning of each payload. The page says what it has not searched. */
  searchWaiting(options?: WaitingSearchOptions): Promise<WaitingPage>;
  /** Cancels an effect that has not been sent, records that as a decision, and says whether it came in time. */
  cancel(effect: EffectName, decider: Decider): Promise<CancelAnswer>;
  /** Cancels all waiting effects that match, as one decision, and counts each answer. Rejects with `count-changed` if more than `atMost` match. */
  cancelMatching(
    search: CancelSearch,
    decider: Decider,
    options: CancelMatchingOptions,
  ): Promise<CancelledMatching>;
  /**
   * Moves the failed messages that match to quarantine, as one decision. It never takes an effect, or a message that has not failed or
   * has asked for a delay. A blocked key stays blocked until you decide about the entry. Rejects with `count-changed` if more than `atMost` match.
   */
  giveUp(search: WaitingSearch, decider: Decider, options: GiveUpOptions): Promise<GivenUp>;
  /** The consumers that have the payload, a response, an error or an effect of a message, such as an archive. `erase` reaches one consumer a call. */
  keptBy(identity: Identity): Promise<readonly string[]>;
  /**
   * Erases all messages with a text, a key or a tenant, and says what it has left. Rejects with `count-changed` if more than
   * `atMost` match.
   *
   * @remarks
   * A correction cannot read an erased message, and a redelivery does not get its stored response. A search reaches more or
   * less than the matching messages in these cases:
   * - It covers the consumer's former names and its corrections. If two events had one id before and after a rename, erasing
   *   either reaches what a correction has kept under that id. So settle the correction's quarantine before you set
   *   `discard`.
   * - An effect whose own content matches is erased, unless its producer is another consumer. An effect with an `id` from
   *   your handler also goes with its message, unless other messages shared that transaction, or its id is not kept.
   *   Then both are in `left`, until you set `effects`.
   * - An error that quotes the text is erased even if its message does not match, because one error can fail a batch. That
   *   message keeps its payload.
   * - A conflict may be another customer's event, so it is erased only if its own content matches.
   * - With `idempotent()` or `versions()`, events with the same id, producer and tenant lose their responses and errors
   *   together. A search spares the payloads of the others, unless they wait in a correction.
   * - A message that was applied without a history is found only by its response, errors, effects or tenant.
   * - Encrypted bytes in Base64 look like a signature. Below 1 KB, they count as searched if they stand inside a longer text
   *   or in a field such as `token`. Outside fields such as `data` or `body`, so do values of up to 64 bytes, and Base64url
   *   below 1 KB.
   * - If a handler calls this method, its own message is left out. If that message matches and will enter the history,
   *   `isComplete` is false.
   */
  eraseMatching(
    consumer: string,
    search: EraseSearch,
    decider: Decider,
    options: EraseMatchingOptions,
  ): Promise<ErasedMatching>;
}
