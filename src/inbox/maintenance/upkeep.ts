import type { Alarm } from "../../doctor/alarm.ts";
import { lockLookMs, LockWatch } from "../../doctor/lock-watch.ts";
import { PlacementWatch } from "../../doctor/placement-watch.ts";
import { stuckLookMs, StuckWatch } from "../../doctor/stuck-watch.ts";
import { ignore } from "../../errors.ts";
import type { BreakerMemory } from "../../queue/breaker-memory.ts";
import type { ScheduledCall } from "../../queue/scheduled-call.ts";
import { recordFormerName } from "../../store/former-names.ts";
import { within } from "../../util/within.ts";
import type { OutcomeTally } from "../report/outcome-tally.ts";
import { BackgroundCleanup } from "./background-cleanup.ts";
import type { Pace } from "./effort.ts";
import { FailoverWatch } from "./failover-watch.ts";
import { IdMemory, type IdMemoryParts } from "./id-memory.ts";
import { countsWaitMs, RefusalWatch } from "./refusal-watch.ts";
import { RetentionWindow } from "./retention-window.ts";

/** The breakers of one route. */
interface Breakers {
  readonly memory: BreakerMemory;
}

export interface UpkeepParts extends IdMemoryParts {
  readonly formerConsumer: string | undefined;
  /** How long ids are kept at least, in milliseconds. `Infinity`: forever. */
  readonly retentionMs: number;
  readonly pace: Pace;
  /** How often callers look whether another database server has taken over, in milliseconds. */
  readonly lookEveryMs: number;
  readonly tally: OutcomeTally;
  /** Tells someone about problems. */
  readonly alarm: Alarm | undefined;
}

/**
 * Schedules the background jobs of a consumer: the looks for failovers and locks, the cleanup, the counts and the alerts. Calls such as `process` leave
 * no timer behind, so a process that is frozen between requests loses nothing.
 */
export class Upkeep {
  readonly #parts: UpkeepParts;
  readonly window: RetentionWindow;
  readonly failover: FailoverWatch;
  readonly cleanup: BackgroundCleanup;
  readonly locks: LockWatch;
  readonly stuck: StuckWatch;
  readonly placement: PlacementWatch;
  readonly refusals: RefusalWatch;
  readonly #idMemory: IdMemory;
  #recordedAt = -Infinity;
  #busyAt: number | undefined;
  #cleanedAt: number | undefined;
  /** Whether the last report reached the database. */
  #answers = false;
  #isRenameRecorded = false;
  #runs = 0;
  #timers: readonly NodeJS.Timeout[] = [];

  constructor(parts: UpkeepParts) {
    const { store, consumer, log, retentionMs } = parts;
    this.#parts = parts;
    this.window = new RetentionWindow(consumer, retentionMs, log);
    this.failover = new FailoverWatch(store, consumer, log);
    this.cleanup = new BackgroundCleanup(parts);
    this.locks = new LockWatch(store, log);
    this.stuck = new StuckWatch(store, [consumer], log);
    this.placement = new PlacementWatch(store, log);
    this.refusals = new RefusalWatch(parts);
    this.#idMemory = new IdMemory(parts);
  }

  /** Keeps ids as long as another schema of the consumer does, because their messages come from the same source. */
  keepLike(other: Upkeep): void {
    this.window.keepAtLeast(other.window.ms);
    if (other.failover.fromQueue) this.readsQueue();
  }

  /** Call it after each call of a user. Now and then it takes a moment, and otherwise it returns at once. */
  called(breakers: Breakers): Promise<void> | undefined {
    this.readsQueue();
    return this.used(breakers);
  }

  /** The same for messages that have another source. */
  used({ memory }: Breakers): Promise<void> | undefined {
    const recorded = this.#recordUse();
    const synced = memory.sync();
    return synced === undefined ? recorded : synced.then(() => recorded);
  }

  #recordUse(): Promise<void> | undefined {
    const { pace, lookEveryMs, tally, alarm } = this.#parts;
    const now = performance.now();
    // A process that only lives for a moment does not clean. If there is a run, its timers do it.
    const cleans = this.#runs === 0 && now - (this.#cleanedAt ??= now) >= pace.everyMs;
    let recorded: Promise<void> | undefined;
    if (cleans) recorded = this.#tick();
    else if (now - this.#recordedAt >= lookEveryMs) recorded = this.record();
    if (this.#runs > 0) return recorded;
    alarm?.called();
    const written = tally.isDue() ? tally.write() : undefined;
    return written === undefined ? recorded : written.then(() => recorded).then(() => this.#syncIds());
  }

  /** A route has refused a request. Never rejects. */
  refused(): Promise<void> | undefined {
    if (this.#runs === 0) this.#parts.alarm?.called();
    const written = this.counted();
    this.refusals.refused(this.#runs > 0);
    return written;
  }

  /** Something was counted outside a call. A process without a run writes its counts as often as it does for calls. Never rejects. */
  counted(): Promise<void> | undefined {
    const { tally } = this.#parts;
    return this.#runs === 0 && tally.isDue() ? within(tally.write(), countsWaitMs).then(ignore) : undefined;
  }

  /** The consumer reads a queue. */
  readsQueue(): void {
    // Earlier reports did not say so, and a backup must know it.
    if (!this.failover.fromQueue) this.#recordedAt = -Infinity;
    this.failover.fromQueue = true;
  }

  /** The database was away, so another server may have taken over. The next call looks. */
  storeWasAway(): void {
    this.#recordedAt = -Infinity;
  }

  /** Finds out whether another server has taken over that lacks messages of a queue. Never rejects. */
  async lookForLost(): Promise<void> {
    if (this.failover.fromQueue) await this.record();
  }

  /** A claim has met a lock. If that goes on, a process without a run looks whether a table is locked. */
  metLock(): void {
    const now = performance.now();
    if (this.#runs > 0 || now - (this.#busyAt ??= now) < lockLookMs) return;
    this.#busyAt = now;
    void this.locks.look();
  }

  /** A run begins. Until `end` is called as often, this goes on by itself. */
  begin(): void {
    this.#runs++;
    this.#parts.tally.start();
    this.#parts.alarm?.start();
    if (this.#runs > 1) return;
    this.#timers = [
      setInterval(() => void this.#tick(), this.#parts.pace.everyMs).unref(),
      setInterval(() => void this.locks.look(), lockLookMs).unref(),
      setInterval(() => void this.stuck.look(), stuckLookMs).unref(),
      setInterval(() => void this.refusals.look(), this.#parts.lookEveryMs).unref(),
      setInterval(() => void this.#idMemory.sync(), this.#parts.lookEveryMs).unref(),
    ];
  }

  async end(breakers: Breakers): Promise<void> {
    const written = within(this.save(breakers), 1_000);
    if (--this.#runs > 0) return void (await written);
    this.#parts.tally.stop();
    for (const timer of this.#timers) clearInterval(timer);
    await this.cleanup.stop();
    await written;
    await this.#parts.alarm?.stop();
  }

  /** In place of `begin`, after `record`: a scheduled call does the cleanup and the alerts itself. */
  servedBy(call: ScheduledCall): void {
    call.served(this.#parts);
  }

  /** In place of `end`. Never rejects. */
  async save({ memory }: Breakers): Promise<void> {
    await this.#parts.tally.write();
    await memory.flush();
    await this.#syncIds();
  }

  /** Records that the consumer is in use, and how long its ids are kept. Never rejects. */
  async record(): Promise<void> {
    this.#recordedAt = performance.now();
    this.#answers = await this.failover.report(this.window.ms);
    if (this.#answers && this.failover.onCitus) await this.placement.look();
    if (this.#answers) await this.#recordRename();
    await this.#syncIds();
  }

  /** If it fails, the next report tries again. */
  async #recordRename(): Promise<void> {
    const { store, consumer, formerConsumer, log } = this.#parts;
    if (formerConsumer === undefined || this.#isRenameRecorded) return;
    try {
      await recordFormerName(store, consumer, formerConsumer);
      this.#isRenameRecorded = true;
    } catch (error) {
      log.failed("rename", "formerConsumer is not recorded yet", error);
    }
  }

  /** Not during an outage: a caller would wait for one more connection. */
  async #syncIds(): Promise<void> {
    if (this.#answers) await this.#idMemory.sync();
  }

  async #tick(): Promise<void> {
    this.#cleanedAt = performance.now();
    await this.record();
    this.cleanup.start();
  }
}
