import { ignore } from "../../errors.ts";
import { OutcomeCounter } from "../../inbox/report/outcome-counts.ts";
import type { Run, RunHealth, RunStats } from "../../inbox/run/run.ts";
import type { Work } from "../../inbox/run/work.ts";
import type { Intake } from "../../inbox/source.ts";
import type { OpenRoute } from "../open-route.ts";
import type { MakeSource } from "../route-definition.ts";
import { SourceConnector } from "./source-connector.ts";

/**
 * A route of a service that has a source. It handles its stored messages whether or not the source starts. A run needs the source's
 * name, so a worker stands in for the run until the route's `source` function has returned.
 */
export class SourceRoute implements Run {
  readonly finished: Promise<RunStats>;
  readonly #route: OpenRoute;
  readonly #connector: SourceConnector;
  readonly #made = Promise.withResolvers<void>();
  readonly #begun = Promise.withResolvers<void>();
  readonly #ending = Promise.withResolvers<void>();
  readonly #errors: unknown[] = [];
  #isMade = false;
  #isEnding = false;
  #standIn: Work | undefined;
  #run: Run | undefined;
  /** The run, or the worker that stands in for it. */
  #serving: Run | Work | undefined;
  #intake: Promise<Intake | undefined> | undefined;

  /** Begins to make the source. Nothing is read or handled before `begin`. */
  constructor(route: OpenRoute, make: MakeSource) {
    this.#route = route;
    this.#connector = new SourceConnector({ route, make, intakeFor: () => this.#intakeFor() });
    this.finished = this.#finish();
  }

  /** Resolves when the source is made, and has passed its check. Rejects as `ready` does. */
  get made(): Promise<void> {
    return Promise.race([this.#made.promise, this.ready]);
  }

  /** Resolves when the source has started. Rejects with an error that ends the service's start. */
  get ready(): Promise<void> {
    return this.#connector.ready;
  }

  /** Starts handling messages. Throws `invalid-option`. */
  begin(): void {
    if (this.#isMade) {
      // The run's error rejects `finished`, and is not a failure of the source.
      this.#intake = this.#startRun().catch(() => new Promise<never>(ignore));
      this.#serveWith(this.#run!);
    } else this.#serveWith((this.#standIn = this.#route.work()));
    this.#begun.resolve();
  }

  /** See `SourceConnector.endWait`. */
  endWait(waitedMs: number): void {
    this.#connector.endWait(waitedMs);
  }

  stop(): Promise<RunStats> {
    this.#isEnding = true;
    this.#connector.leave();
    this.#ending.resolve();
    return this.finished;
  }

  stats(): RunStats {
    const outcomes = new OutcomeCounter().counts();
    const pending = { stored: 0, inHand: 0, outcomes };
    return (
      this.#run?.stats() ?? {
        deliveries: 0,
        settled: 0,
        inHand: 0,
        outcomes,
        pending,
        idleMs: 0,
        durationMs: 0,
      }
    );
  }

  /** Call it only after `begin`. */
  async health(): Promise<RunHealth> {
    const health = { lag: undefined, ...(await this.#serving!.health()) };
    const { error } = this.#connector.trouble;
    const showsOther = health.status === "ended" || health.status === "store-away";
    return error === undefined || showsOther ? health : { ...health, status: "stalled", lastError: error };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  async #intakeFor(): Promise<Intake | undefined> {
    this.#isMade = true;
    this.#made.resolve();
    await this.#begun.promise;
    if (this.#intake !== undefined || this.#isEnding) return this.#intake;
    // If the database is away now, only this try fails, and the stand-in goes on.
    const starting = this.#startRun();
    await starting;
    this.#serveWith(this.#run!);
    this.#standIn!.stop().catch(ignore);
    return (this.#intake = starting);
  }

  /** Resolves with the run's intake when its worker has started. Rejects if the run fails before that. */
  #startRun(): Promise<Intake | undefined> {
    const { promise, resolve, reject } = Promise.withResolvers<Intake | undefined>();
    // The attempts ask `kept`, because that needs the broker too.
    this.#run = this.#route.run(this.#connector.forRun(resolve), { kept: undefined });
    this.#run.finished.then(() => resolve(undefined), reject);
    return promise;
  }

  #serveWith(part: Run | Work): void {
    this.#serving = part;
    const ended = (...errors: unknown[]): void => {
      if (this.#serving !== part) return;
      this.#errors.push(...errors);
      this.stop().catch(ignore);
    };
    part.finished.then(() => ended(), ended);
  }

  async #finish(): Promise<RunStats> {
    await this.#ending.promise;
    await Promise.allSettled([this.#standIn?.stop(), this.#run?.stop(), this.#connector.done]);
    await this.#connector.trouble.close();
    if (this.#errors.length > 0) throw this.#errors[0];
    return this.stats();
  }
}
