import { showValue } from "../../util/show-value.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isStoreAway } from "../../store/outage.ts";
import { reportRoutes } from "../../store/queue/route-names.ts";

/** A route, as the watch sees it. */
export interface WatchedRoute {
  readonly name: string;
  /** Its name and its former names, as waiting messages carry them. */
  readonly names: readonly string[];
  /** See `DeclaredRoute`. */
  readonly historyMs?: number | undefined;
}

/** Reports the routes of a declared consumer to the database, for commands and the console. */
export class RouteWatch {
  readonly #routes: readonly WatchedRoute[];
  readonly #log: Log;
  /** The schemas and consumers that are up to date. A replay reports under its own name. */
  readonly #reported = new Set<string>();
  readonly #turnsAway = new Map<string, boolean>();
  readonly #openedAt = performance.now();

  constructor(routes: readonly WatchedRoute[], log: Log) {
    this.#routes = routes;
    this.#log = log;
  }

  /** A route has made its receiver. See `RouteReport`. */
  noteTurnsAway(route: string, turnsAway: boolean): void {
    if (this.#turnsAway.get(route) === turnsAway) return;
    this.#turnsAway.set(route, turnsAway);
    this.#reported.clear();
  }

  /** Writes the routes, unless nothing is new. Never rejects. */
  async sync(store: StoreCore, consumer: string): Promise<void> {
    const place = `${store.schema}\0${consumer}`;
    if (this.#reported.has(place)) return;
    this.#reported.add(place);
    const openMs = performance.now() - this.#openedAt;
    const reports = this.#routes.flatMap(({ name: route, names, historyMs }) =>
      names.map((source) => ({ source, route, historyMs, openMs, turnsAway: this.#turnsAway.get(route) })),
    );
    try {
      await reportRoutes(store, consumer, reports);
    } catch (error) {
      this.#reported.delete(place);
      if (isStoreAway(error)) return;
      const text = `The routes of ${showValue(consumer)} could not be recorded, so commands need --module to show them: ${this.#log.textOf(error)}`;
      this.#log.warnOnce(text);
    }
  }
}
