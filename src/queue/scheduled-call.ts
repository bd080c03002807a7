import { InboxError } from "../errors.ts";
import type { Log } from "../observe/log.ts";
import { aWholeNumber } from "../util/options/option-rules.ts";
import type { StoreCore } from "../store/connection.ts";
import { longestTimerMs } from "../util/back-off.ts";
import { within } from "../util/within.ts";
import { TimeBudget } from "./time-budget.ts";

/** Tells someone about new problems. */
interface ProblemLook {
  look(notWithinMs?: number): Promise<unknown>;
}

interface Served {
  readonly store: StoreCore;
  readonly log: Log;
  readonly alarm: ProblemLook | undefined;
}

export interface ScheduledCallParts {
  /** `Infinity`: no limit. */
  readonly timeLimitMs: number;
  /** `undefined`: no further call is expected. */
  readonly everyMs: number | undefined;
  /** Whether relays also wait for effects that another relay has, until that one sends them or its leases run out. */
  readonly waitsForOthers?: boolean;
  /** How often it looks whether its work is done, in milliseconds. Default 10. */
  readonly lookEveryMs?: number;
  /** Called for each schema that a worker or a relay serves, once its ids may be cleaned up. */
  readonly onServed?: (store: StoreCore, log: Log) => void;
}

/** The part of the time limit that is kept for rolling back and giving back, and its upper bound. */
const closingShare = 0.2;
const longestClosingMs = 3_000;

/** The rule of `timeLimitMs` and `everyMs`. */
export const aCallTime = aWholeNumber(100, 86_400_000);

/** One call that does what is due: its time, and what its workers and relays have found. */
export class ScheduledCall {
  readonly messages: TimeBudget;
  readonly effects: TimeBudget;
  readonly everyMs: number | undefined;
  readonly waitsForOthers: boolean;
  /** How long it may take to roll back and give back, in milliseconds. */
  readonly closingMs: number;
  /** The attempts of its relays. */
  readonly attempts = { sent: 0, failed: 0 };
  /** How often a relay may have stored messages for a `failureRoute` or a `resultRoute`. */
  reports = 0;
  readonly #given: ScheduledCallParts;
  readonly #endsAt: number;
  /** The same schema comes again in each round, but the doctor need not look twice. */
  readonly #alarms = new Map<StoreCore, ProblemLook>();

  constructor(given: ScheduledCallParts) {
    const { timeLimitMs, everyMs, waitsForOthers = false } = given;
    this.#given = given;
    this.everyMs = everyMs;
    this.waitsForOthers = waitsForOthers;
    this.closingMs = Math.min(longestClosingMs, timeLimitMs * closingShare);
    this.#endsAt = performance.now() + timeLimitMs;
    this.messages = new TimeBudget(timeLimitMs - this.closingMs);
    this.effects = new TimeBudget(timeLimitMs - this.closingMs);
  }

  /** Notes a schema that is served, and who is to be told about its problems. */
  served({ store, log, alarm }: Served): void {
    if (alarm !== undefined) this.#alarms.set(store, alarm);
    this.#given.onServed?.(store, log);
  }

  /** Resolves when `isDone` says so, or when nothing more may begin. Rejects if `isDone` does. */
  async until(budget: TimeBudget, isDone: () => boolean | Promise<boolean>): Promise<void> {
    while (!budget.isUsedUp() && !(await isDone()))
      await new Promise((resolve) => setTimeout(resolve, this.#given.lookEveryMs ?? 10));
  }

  /** Resolves as the work does. Rejects at the time limit: the work then ends by itself, and its leases run out. */
  async inTime<Result>(work: Promise<Result>): Promise<Result> {
    if (await within(work, this.#leftMs())) return work;
    throw new InboxError(
      "store-unavailable",
      `The call did not end within ${this.#given.timeLimitMs} ms: the database did not answer, or the process was frozen. The next call does the rest.`,
    );
  }

  /** Tells about new problems, because no timer will. After a call without work, only if no process has just looked. */
  async alert(): Promise<void> {
    const notWithinMs = this.messages.wasUsed || this.effects.wasUsed ? 0 : undefined;
    const lookAtAll = async (): Promise<void> => {
      for (const alarm of this.#alarms.values())
        if (this.#leftMs() > this.closingMs / 2) await alarm.look(notWithinMs);
    };
    await within(lookAtAll(), this.#leftMs());
  }

  /** A little less than is left, because timers are late. */
  #leftMs(): number {
    return Math.min(longestTimerMs, Math.max(0, this.#endsAt - this.closingMs / 10 - performance.now()));
  }
}
