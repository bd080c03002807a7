import { unroutedProblem } from "../../doctor/unrouted-problem.ts";
import { ignore } from "../../errors.ts";
import { reportTaker, type Taker } from "../../store/queue/routes.ts";
import { listUnrouted } from "../../store/queue/unrouted.ts";
import type { LaneContext } from "../lane-context.ts";

/** Long enough for the other runs of a service to start. */
const everyMs = 15_000;

/** Tells other processes which sources a worker takes, and logs it if messages wait that no running handler takes. */
export class RouteReport {
  readonly #context: LaneContext;
  readonly #workerId: string;
  readonly #taker: () => Taker;
  #writing: Promise<void> = Promise.resolve();
  #told: string | undefined;
  #lookedAt = performance.now();

  constructor(context: LaneContext, workerId: string, taker: () => Taker) {
    this.#taker = taker;
    this.#context = context;
    this.#workerId = workerId;
  }

  /** Writes if something has changed, and now and then, because a failover may lose the worker's row. */
  update(): Promise<void> {
    // One after another, or an older list could be written last.
    const written = this.#writing.then(() => this.#write(this.#taker()));
    this.#writing = written.catch(ignore);
    return written;
  }

  /** The worker's row is closed, so the next update writes. */
  forget(): void {
    this.#told = undefined;
  }

  async #write(taker: Taker): Promise<void> {
    const { store } = this.#context;
    const isDue = performance.now() - this.#lookedAt >= everyMs;
    const text = JSON.stringify(taker);
    const isNew = text !== this.#told;
    if (isDue || isNew) await reportTaker(store, this.#workerId, taker);
    this.#told = text;
    if (isDue) await this.warnOfUnrouted();
  }

  /** Also for a run that ends before the first regular look. */
  async warnOfUnrouted(): Promise<void> {
    this.#lookedAt = performance.now();
    await warnOfUnrouted(this.#context);
  }
}

/** Logs it if messages wait that no running handler takes. */
export async function warnOfUnrouted({ store, name, settings }: LaneContext): Promise<void> {
  const found = unroutedProblem(await listUnrouted(store, name.consumer));
  if (found !== undefined) settings.log.repeated("warn", "unrouted", `${found.problem} ${found.fix}`);
}
