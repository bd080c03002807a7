import { hasCode, ignore, type InboxError } from "../../errors.ts";
import { CrashGuard } from "../../queue/crash-guard.ts";
import { isStoreAway } from "../../store/outage.ts";
import type { Hints } from "../../store/queue/hints.ts";
import type { Taker } from "../../store/queue/routes.ts";
import type { LaneContext } from "../lane-context.ts";
import { healthNote } from "../report/health.ts";
import { RouteReport } from "../routing/route-report.ts";
import { ConsumerPoll, type Watched } from "./consumer-poll.ts";
import type { Ticking } from "./ticker.ts";

export interface WatchOptions {
  readonly leaseMs: number;
  /** Whether it looks for waiting messages. Otherwise its worker does. */
  readonly polls: boolean;
  /** Set if its poll also serves the schedules. */
  readonly ticking?: Ticking | undefined;
}

type OnHint = (schema: string) => void;

/**
 * Watches the database for the workers of a consumer in this process: the heartbeat, the listener and the poll. It runs from the
 * first `join` to the last `leave`. The routes of a consumer share one watch. A worker of a scheduled call has its own.
 */
export class ConsumerWatch {
  readonly guard: CrashGuard;
  readonly report: RouteReport;
  readonly polls: boolean;
  readonly #context: LaneContext;
  readonly #ticking: Ticking | undefined;
  readonly #workers = new Set<Watched>();
  readonly #listeners = new Set<OnHint>();
  #hints: Hints | undefined;
  #poll: ConsumerPoll | undefined;
  #started: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;

  constructor(context: LaneContext, { leaseMs, polls, ticking }: WatchOptions) {
    this.#context = context;
    this.polls = polls;
    this.guard = new CrashGuard({
      store: context.store,
      queue: context.name.consumer,
      leaseMs,
      maxCrashes: context.settings.maxCrashes,
      health: () => healthNote([...this.#workers].map((worker) => worker.context)),
      onError: (error) => this.#onError(error),
    });
    this.report = new RouteReport(context, this.guard.workerId, () => this.taker);
    this.#ticking = ticking;
    if (ticking === undefined) return;
    ticking.workerId = this.guard.workerId;
    ticking.lookSoon = () => this.#poll?.soon();
  }

  /** The sources that its workers take together. */
  get taker(): Taker {
    const takers = [...this.#workers].map(({ router }) => router.taker);
    if (takers.length === 1) return takers[0]!;
    const names = [...new Set(takers.flatMap(({ owns }) => owns))].sort();
    const schedules = takers.flatMap((taker) => taker.schedules ?? []).sort();
    const isBrief = takers.every((taker) => taker.isBrief);
    return { owns: names, takes: names, isBrief, ...(schedules.length > 0 && { schedules }) };
  }

  /** Whether notifications of other processes arrive. */
  get isListening(): boolean {
    return this.#hints?.heard() === true;
  }

  /** Rejects if the database is away, or the consumer is retired. Call `leave` even if it rejects. */
  async join(worker: Watched): Promise<void> {
    this.#workers.add(worker);
    await (this.#started ??= this.#start());
  }

  /** Never rejects. */
  async leave(worker: Watched): Promise<void> {
    if (!this.#workers.delete(worker)) return;
    if (this.#workers.size > 0) return this.report.update().catch(ignore);
    this.#started = undefined;
    await (this.#stopped = this.#stop());
  }

  /** Something may have been stored, for any of the workers. */
  hint(): void {
    if (this.#workers.size > 1) this.#poll?.soon();
    else for (const worker of this.#workers) worker.wake();
  }

  /** Calls `onHint` for each notification, until the returned function is called. The first caller's `open` makes the connection. */
  listen(open: (onHint: OnHint) => Hints, onHint: OnHint): () => void {
    this.#listeners.add(onHint);
    this.#hints ??= open((schema) => this.#listeners.forEach((listener) => listener(schema)));
    return () => {
      if (!this.#listeners.delete(onHint) || this.#listeners.size > 0) return;
      this.#hints?.close();
      this.#hints = undefined;
    };
  }

  async #start(): Promise<void> {
    await this.#stopped;
    try {
      await this.guard.start();
    } catch (error) {
      this.#started = undefined;
      throw error;
    }
    // A scheduled call has no poll.
    await this.#context.outage.answered();
    const report = (): Promise<void> => this.report.update();
    if (this.polls)
      this.#poll = new ConsumerPoll({
        context: this.#context,
        workers: this.#workers,
        report,
        ticking: this.#ticking,
      });
  }

  async #stop(): Promise<void> {
    await this.#poll?.stop();
    this.#poll = undefined;
    await this.guard.stop();
    this.report.forget();
  }

  #onError(error: unknown): void {
    if (hasCode(error, "consumer-retired"))
      return this.#workers.forEach((worker) => worker.retire(error as InboxError));
    // In an idle service, the heartbeat is the only write.
    if (isStoreAway(error)) return void this.#context.outage.failed(error, this.#context.store.schema);
    this.#context.settings.log.failed("worker", "The worker's own row was not updated", error);
  }
}
