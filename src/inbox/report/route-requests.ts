import { ignore } from "../../errors.ts";
import { publish } from "../../observe/events.ts";
import { turnAwayAdvice, type RefusalReason, type TurnAwayReason } from "../../message/refusal-reason.ts";
import { within } from "../../util/within.ts";
import type { LaneContext } from "../lane-context.ts";
import { countsWaitMs } from "../maintenance/refusal-watch.ts";

/** Counts the requests of a route. With many schemas they count in `home`, because a refused request has no tenant. */
export class RouteRequests {
  /** The route's name. */
  readonly route: string;
  /** Set if the route has a receiver of the user's: the responses to requests that are counted already. */
  answered: WeakSet<Response> | undefined;
  readonly #source: string;
  readonly #context: LaneContext;
  #hasTurnedAway = false;

  constructor(context: LaneContext) {
    const { name, storesAs } = context.settings.route;
    this.route = name;
    this.#source = storesAs;
    this.#context = context;
  }

  /** Tells commands whether the route's receiver stores nothing during a pause. */
  noteTurnsAway(turnsAway: boolean): void {
    this.#context.settings.route.watch.noteTurnsAway(this.route, turnsAway);
  }

  /** A request has passed all checks. Call it before its messages are processed, so that their counts are written together. */
  passed(): void {
    const { tally, upkeep } = this.#context;
    tally.addToRoute(this.#source, "passed");
    upkeep.refusals.passed();
  }

  /** Call it when that request has its answer. Never rejects. */
  settled(): Promise<void> | undefined {
    // The call was made in a tenant's schema, and has not written the counts of `home`.
    return this.#context.role !== "own" ? this.#context.upkeep.counted() : undefined;
  }

  /** A request was refused. Never rejects. */
  refused(reason: RefusalReason): Promise<void> | undefined {
    this.#context.tally.addToRoute(this.#source, `refused ${reason}`);
    return this.#tell(reason);
  }

  /** A request that had passed was answered with an error, and not stored. Never rejects. */
  turnedAway(reason: TurnAwayReason): Promise<void> | undefined {
    const { tally, settings } = this.#context;
    this.#hasTurnedAway = true;
    tally.addToRoute(this.#source, `unstored ${reason}`);
    const text = `The route ${this.route} turns requests away. ${turnAwayAdvice}`;
    if (reason === "paused") settings.log.repeated("warn", text, text);
    return this.#tell(reason);
  }

  /** A request was applied or stored. If that ends the doctor's finding, it is written at once. Never rejects. */
  took(): Promise<void> | undefined {
    if (!this.#hasTurnedAway) return undefined;
    this.#hasTurnedAway = false;
    return within(this.#context.tally.write(), countsWaitMs).then(ignore);
  }

  #tell(reason: RefusalReason): Promise<void> | undefined {
    const { upkeep, name } = this.#context;
    publish("refused", { consumer: name.consumer, route: this.route, reason });
    return upkeep.refused();
  }

  /** Writes the refusals that wait for their timer. Call it before the pool ends. Never rejects. */
  close(): Promise<void> {
    return this.#context.upkeep.refusals.close();
  }
}
