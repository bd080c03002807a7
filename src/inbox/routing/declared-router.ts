import type { StoreCore } from "../../store/connection.ts";
import { changeRoutes, readRoutes, type Sources, type Taker } from "../../store/queue/routes.ts";
import { waitsOf } from "../../store/queue/waits.ts";
import type { LaneContext } from "../lane-context.ts";
import type { DeclaredRoute } from "./declared-route.ts";
import type { Router } from "./router.ts";

/** Takes the waiting messages that carry one of a route's names, and no others. */
export class DeclaredRouter implements Router {
  readonly isRun: boolean;
  readonly taker: Taker;
  readonly #store: StoreCore;
  readonly #consumer: string;
  readonly #route: DeclaredRoute;
  #running: readonly Taker[] = [];
  #reading: Promise<void> | undefined;

  constructor({ store, name }: Pick<LaneContext, "store" | "name">, route: DeclaredRoute, isRun: boolean) {
    this.#store = store;
    this.#consumer = name.consumer;
    this.#route = route;
    this.isRun = isRun;
    this.taker = { owns: route.names, takes: route.names };
  }

  get hasNeighbours(): boolean {
    return this.#running.length > 1;
  }

  standsInFor(): undefined {
    return undefined;
  }

  hasFormatOf(): boolean {
    return true;
  }

  async start(): Promise<void> {
    const { name, storesAs } = this.#route;
    // A former name stays as the earlier program recorded it, so that this program can take over again.
    if (storesAs === name)
      await changeRoutes(this.#store, this.#consumer, { change: "reserve", sources: [name] });
    await this.refresh();
  }

  refresh(): Promise<void> {
    return (this.#reading ??= readRoutes(this.#store, this.#consumer)
      .then(({ running }) => void (this.#running = running))
      .finally(() => (this.#reading = undefined)));
  }

  end(): void {}

  async sourcesIn(): Promise<Sources> {
    return this.#route.names;
  }

  /** It does not wait for a message that is behind one which no running handler takes. */
  waits(store: StoreCore, upTo?: string): Promise<boolean> {
    const sources = this.#route.names;
    const lists = [sources, ...this.#running.map(({ takes }) => takes)];
    const attended = lists.includes("all") ? "all" : lists.flat();
    return waitsOf(store, this.#consumer, { sources, attended, upTo });
  }
}
