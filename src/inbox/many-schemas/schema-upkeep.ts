import { stuckLookMs } from "../../doctor/stuck-watch.ts";
import { ignore } from "../../errors.ts";
import { finishDecisions } from "../../store/quarantine/finish-decisions.ts";
import type { Backlog } from "../../store/queue/backlog.ts";
import { reportTaker } from "../../store/queue/routes.ts";
import { closeWorker, heartbeat } from "../../store/workers/heartbeat.ts";
import type { LaneContext } from "../lane-context.ts";
import { healthNote } from "../report/health.ts";
import { warnOfUnrouted } from "../routing/route-report.ts";
import { createShare } from "../share.ts";
import type { SchemasRun } from "./schemas-run.ts";

/** A schema without messages gets its background jobs in one of so many scans. */
const scansForJobs = 10;
const scansOfLease = 6;

/** What the timers of an ordinary worker do, for a schema that has none. It happens when the poller comes by. */
export class SchemaUpkeep {
  readonly #shared: SchemasRun;
  readonly #context: LaneContext;
  /** At random, so that the schemas do not all come in the same scan. */
  #jobsAt: number;
  #reportedAt = -Infinity;
  /** The routes of this process that need its row in the schema. */
  readonly #registered: Set<LaneContext>;

  constructor(shared: SchemasRun, context: LaneContext) {
    this.#shared = shared;
    this.#context = context;
    const share = shared.host.watch.polls ? shared.run.share : createShare();
    this.#registered = share(`registered ${context.store.schema}`, () => new Set());
    this.#jobsAt = performance.now() + Math.random() * scansForJobs * shared.scan.poller.scanMs;
  }

  /** Records use and counts, and begins cleanup and alerts, if that is due. Never rejects. */
  async runJobs(): Promise<void> {
    this.#jobsAt = performance.now() + scansForJobs * this.#shared.scan.poller.scanMs;
    this.#context.upkeep.keepLike(this.#shared.run.context.upkeep);
    await this.#context.upkeep.used(this.#context.breakers);
  }

  /** `isBusy`: the schema has had a worker for a while. Rejects if the schema is away, or the consumer is retired. */
  async visit({ dueInMs, awaitsSender }: Backlog, isBusy: boolean): Promise<void> {
    const { stuck } = this.#context.upkeep;
    const isNeeded = isBusy || dueInMs !== undefined || awaitsSender;
    const now = performance.now();
    if (now >= this.#jobsAt || isBusy) await this.runJobs();
    if (!isNeeded) await this.#leave();
    else if (!this.#registered.has(this.#context)) await this.#register();
    if (now - this.#reportedAt < stuckLookMs || !(isNeeded || awaitsSender || stuck.found.length > 0)) return;
    const isFirst = this.#reportedAt === -Infinity;
    this.#reportedAt = now;
    if (isNeeded && !isFirst) await this.#register();
    await stuck.look();
    if (isNeeded && !isFirst) await warnOfUnrouted(this.#context);
  }

  /** Call it when the run ends. `hadMessages`: recently, so that there may be new problems to tell. Never rejects. */
  async close(hadMessages: boolean): Promise<void> {
    await this.#leave().catch(ignore);
    if (!hadMessages) return;
    if (this.#shared.run.call !== undefined) return this.#context.upkeep.save(this.#context.breakers);
    await this.runJobs();
    this.#context.upkeep.begin();
    await this.#context.upkeep.end(this.#context.breakers);
  }

  get #workerId(): string {
    return this.#shared.host.watch.guard.workerId;
  }

  /** Otherwise others would see waiting messages, and nobody who works on them. */
  async #register(): Promise<void> {
    const { scan, host, stopping } = this.#shared;
    const { store, name } = this.#context;
    const leaseMs = Math.max(3 * stuckLookMs, scansOfLease * scan.poller.scanMs);
    const own = { workerId: this.#workerId, queue: name.consumer, leaseMs, careful: false };
    const health = await healthNote([...new Set([...this.#registered, this.#context])]);
    const { hasDecisions } = await heartbeat(store, { ...own, health });
    this.#registered.add(this.#context);
    await reportTaker(store, this.#workerId, host.watch.taker);
    if (hasDecisions) await finishDecisions(store, stopping);
  }

  async #leave(): Promise<void> {
    if (!this.#registered.delete(this.#context) || this.#registered.size > 0) return;
    await closeWorker(this.#context.store, this.#workerId).catch((error: unknown) => {
      this.#registered.add(this.#context);
      throw error;
    });
  }
}
