import { invalidOption } from "../../errors.ts";
import { CallCleanup, type BeforeCleanup } from "../../inbox/maintenance/call-cleanup.ts";
import { OutcomeCounter, type OutcomeCounts } from "../../inbox/report/outcome-counts.ts";
import type { Work, WorkOptions } from "../../inbox/run/work.ts";
import { required, type OptionRules } from "../../util/options/option-rules.ts";
import { aCallTime, ScheduledCall } from "../../queue/scheduled-call.ts";
import type { Relay } from "../../relay/create-relay.ts";
import type { Schedules } from "../schedules/schedules.ts";

/** How much time a call of `runDue` has. */
export interface RunDueOptions {
  /**
   * The call has ended after so many milliseconds at the latest. Give a few seconds less than your platform allows.
   *
   * @remarks
   * A fifth of it, up to 3 seconds, is reserved for stopping, so 50 seconds leave 47 for work. The call starts no message in
   * the last fifth of those 47, or if less than 1.5 times its slowest message's duration remains.
   *
   * When time is up, it rolls back unfinished handlers without counting an attempt, and aborts effects that are still being
   * sent. If the database hangs, it rejects at the limit. If just one of several databases or schemas is unavailable, it
   * finishes the work in the others before it rejects. It never waits for delayed effects, future retries, paused consumers,
   * destinations that are down, or other calls. It may wait for handlers of a running service that lacks one of its routes.
   */
  readonly timeLimitMs: number;
  /**
   * How often your schedule makes this call, in milliseconds. `inbox doctor` expects the next call by then. Default 60,000.
   *
   * @remarks
   * Work that only waits for the next call raises no alarm. The schedule counts as stopped when two calls in a row are
   * missing or cannot write, plus a grace period. With 60,000, that is two and a half minutes after the last call. Until its
   * next call, a new webhook does not wait behind stored ones, because it would get 202 although nothing may ever apply it.
   */
  readonly everyMs?: number | undefined;
}

/** The rules of `RunDueOptions`. */
export const runDueRules: OptionRules<RunDueOptions> = {
  timeLimitMs: required((value, field) => {
    if (value === undefined)
      throw invalidOption("runDue needs timeLimitMs: a few seconds less than your platform allows.");
    aCallTime(value, field);
  }),
  everyMs: aCallTime,
};

/** What a call of `runDue` serves. */
interface DueParts extends RunDueOptions {
  /** For each route, the function that starts its worker. */
  readonly workers: readonly ((options: WorkOptions) => Work)[];
  /** The consumer's relay, if it has destinations. */
  readonly relay: Relay | undefined;
  readonly schedules?: Schedules | undefined;
}

/** What a call of `runDue` did. */
export interface DueReport {
  /** The outcomes of messages. A message that failed and is tried again is `stored`, and counts each time. */
  readonly messages: OutcomeCounts;
  /** How many effects were sent, and how many attempts failed. */
  readonly effects: { readonly sent: number; readonly failed: number };
  /** How many old ids and effects were deleted. */
  readonly deleted: number;
  /**
   * When the next message, tick or effect is due, in milliseconds. 0: the time ran out, or another process has some in hand. `undefined`:
   * nothing waits, except for a decision or the end of a pause.
   */
  readonly nextDueInMs: number | undefined;
  /** How long the call took, in milliseconds. */
  readonly durationMs: number;
}

/** Handlers request effects, and an effect may be a message for another inbox. */
const mostRounds = 3;
const finalOutcomes = ["applied", "duplicate", "superseded", "conflict", "rejected", "late"] as const;

/** Handles the messages and sends the effects that are due, and cleans up. */
export async function runDueWith(parts: DueParts, beforeCleanup: BeforeCleanup): Promise<DueReport> {
  const { workers, relay, schedules, timeLimitMs, everyMs = 60_000 } = parts;
  const startedAt = performance.now();
  const call = new ScheduledCall({ timeLimitMs, everyMs, onServed: (store, log) => cleanup.add(store, log) });
  const cleanup: CallCleanup = new CallCleanup(call.messages.leftMs, beforeCleanup);
  const outcomes = new OutcomeCounter();
  const errors: unknown[] = [];
  const fail = (error: unknown): void => void errors.push(error);

  async function work(start: (options: WorkOptions) => Work): Promise<void> {
    const worker = start({ call });
    await worker.finished.finally(() => outcomes.addAll(worker.stats().outcomes));
  }

  const settled = (): number => finalOutcomes.reduce((sum, outcome) => sum + outcomes.counts()[outcome], 0);

  /**
   * A worker ends when it can take nothing. But another worker of this call may then have its slot, or be ahead of it in the line of a key.
   * So they go on one after another, while that settles messages.
   */
  async function workAll(): Promise<void> {
    let before = settled();
    call.messages.forgetDue();
    await Promise.all(workers.map((start) => work(start).catch(fail)));
    let mayBeMore = workers.length > 1 && (settled() > before || call.messages.dueInMs === 0);
    while (mayBeMore && errors.length === 0 && !call.messages.isUsedUp()) {
      before = settled();
      call.messages.forgetDue();
      for (const start of workers) {
        if (call.messages.isUsedUp()) call.messages.noteDue(0);
        else await work(start).catch(fail);
      }
      mayBeMore = settled() > before;
    }
    if (mayBeMore) call.messages.noteDue(0);
  }

  let began: Promise<number> | undefined;
  let tickInMs: number | undefined;

  /** Stores the ticks that were due when the call began. Resolves with whether there were any. */
  async function storeTicks(): Promise<boolean> {
    const now = await (began ??= schedules!.declare());
    const { routes, nextAt } = await schedules!.store(undefined, now);
    tickInMs = nextAt === Infinity ? undefined : nextAt - now;
    return routes.length > 0;
  }

  /** A schedule gets more ticks only when its stored ones are done, and those may be left from an earlier call. */
  async function workWithTicks(): Promise<void> {
    const hasStored = async (): Promise<boolean> => (await call.inTime(storeTicks()).catch(fail)) === true;
    await hasStored();
    for (;;) {
      await workAll();
      if (errors.length > 0 || call.messages.isUsedUp() || !(await hasStored())) return;
    }
  }

  const workMessages = schedules === undefined ? workAll : workWithTicks;
  let due = { messages: true, effects: true };
  for (let round = 1; due.messages || due.effects; round++) {
    if (round > mostRounds || call.messages.leftMs === 0) {
      call.messages.noteDue(0);
      break;
    }
    const before = { applied: outcomes.counts().applied, passedOn: call.attempts.sent + call.reports };
    if (due.effects) call.effects.forgetDue();
    await Promise.all([due.messages && workMessages(), due.effects && relay?.start({ call }).catch(fail)]);
    due = {
      messages: workers.length > 0 && call.attempts.sent + call.reports > before.passedOn,
      effects: relay !== undefined && outcomes.counts().applied > before.applied,
    };
  }
  await Promise.all([call.inTime(cleanup.finished()).catch(fail), call.alert()]);
  if (errors.length > 0) throw errors[0];
  const tickDueInMs = tickInMs && Math.max(0, Math.ceil(tickInMs - (performance.now() - startedAt)));
  const times = [call.messages.dueInMs, call.effects.dueInMs, tickDueInMs].filter((ms) => ms !== undefined);
  return {
    messages: outcomes.counts(),
    effects: { ...call.attempts },
    deleted: cleanup.deleted,
    nextDueInMs: times.length === 0 ? undefined : Math.min(...times),
    durationMs: Math.round(performance.now() - startedAt),
  };
}
