import { lockLookMs } from "../doctor/lock-watch.ts";
import { ownQueue } from "../store/effects/producers.ts";
import type { Backlog } from "../store/queue/backlog.ts";
import { reportEveryMs } from "./destination-health.ts";
import type { RelayParts } from "./relay-parts.ts";

/** A schema is watched for as long as it has been busy, up to this time. */
const longestWatchMs = 20_000;
/** After so long without an effect, it is no longer busy. */
const forgetMs = 60_000;

/** The relay of one of many schemas. It sends a statement only while it has effects in hand, or when the poller comes by. */
export class SchemaRelay {
  readonly parts: RelayParts;
  #isStarted = false;
  /** Whether it has a heartbeat. */
  #isSending = false;
  /** Whether the database says that this relay is there. */
  #isReported = false;
  #reportedAt = -Infinity;
  /** When to look for locked tables and stuck effects. */
  #checkAt: number | undefined;
  #busySince = -Infinity;
  #busyAt = -Infinity;
  #visit: Promise<unknown> = Promise.resolve();

  constructor(parts: RelayParts) {
    this.parts = parts;
  }

  /** Whether more effects are likely to come soon. */
  get isBusy(): boolean {
    const quietMs = performance.now() - this.#busyAt;
    return this.#isSending || quietMs < Math.min(longestWatchMs, this.#busyAt - this.#busySince);
  }

  /** Sends what is due, and reports on what waits. Rejects if the schema is away. */
  visit(backlogs: readonly Backlog[]): Promise<unknown> {
    return (this.#visit = this.#send(backlogs).then(() => this.#report(backlogs)));
  }

  async stop(): Promise<void> {
    const { context, workers, report, alarm, stopTimeoutMs } = this.parts;
    await this.#visit.catch(context.watch.failed);
    await Promise.all(workers.map((worker) => worker.stop(stopTimeoutMs)));
    if (this.#isReported || this.#isSending) await report(true);
    if (this.#isSending) await context.guard.stop();
    context.log.flush();
    if (performance.now() - this.#busyAt < forgetMs) await alarm?.stop();
  }

  async #send(backlogs: readonly Backlog[]): Promise<void> {
    const { context, workers, open } = this.parts;
    const { producer, guard, watch } = context;
    watch.works();
    // The schema may have been dropped and created again.
    if (!this.#isStarted || backlogs.some(({ hasSlots }) => !hasSlots)) await open();
    const isDue = (name: string): boolean =>
      backlogs.some(({ queue, dueInMs }) => queue === ownQueue(name, producer) && dueInMs === 0);
    // A paused destination only gets a probe now and then, which is not worth a heartbeat in each schema.
    const hasWork = workers.some((worker) => {
      const { inHand, state, pausedForMs, pausedByOperator } = worker.health();
      if (pausedByOperator) return inHand > 0;
      return state !== "paused" && pausedForMs === undefined && (inHand > 0 || isDue(worker.name));
    });
    if (hasWork !== this.#isSending) {
      await (hasWork ? guard.start() : guard.stop());
      this.#isSending = hasWork;
      this.#reportedAt = -Infinity;
    }
    if (!this.#isStarted) for (const worker of workers) worker.start();
    else for (const worker of workers) if (isDue(worker.name)) worker.wake();
    this.#isStarted = true;
    if (!hasWork) return;
    const now = performance.now();
    if (now - this.#busyAt > forgetMs) this.#busySince = now;
    this.#busyAt = now;
  }

  async #report(backlogs: readonly Backlog[]): Promise<void> {
    const { context, report, alarm } = this.parts;
    const { watch } = context;
    const waits = this.#isSending || backlogs.some(({ dueInMs }) => dueInMs !== undefined);
    const now = performance.now();
    if (waits ? now - this.#reportedAt >= reportEveryMs : this.#isReported) {
      await report(!waits);
      this.#isReported = waits;
      this.#reportedAt = now;
      alarm?.called();
    }
    if (!waits && watch.stuck.found.length === 0 && watch.problem === undefined) this.#checkAt = undefined;
    else if (now >= (this.#checkAt ??= now + lockLookMs)) {
      this.#checkAt = now + lockLookMs;
      // Not awaited: it may wait for the lock that the next look is to report.
      void watch.look();
    }
  }
}
