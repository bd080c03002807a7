import type { StoreCore } from "../../store/connection.ts";
import { changeRoutes, readRoutes, type Sources, type Taker } from "../../store/queue/routes.ts";
import { waitsOf } from "../../store/queue/waits.ts";
import type { DeclaredRoute } from "./declared-route.ts";
import type { Router } from "./router.ts";
import type { Routing, Starting } from "./routing.ts";

/** The messages of a route wait under its name, and its workers take no others. */
export function routingOf(route: DeclaredRoute): Routing {
  const routing: Routing = {
    sourceOfCall: () => route.storesAs,
    sourceOfRun: () => route.storesAs,
    forRun: (run) => new DeclaredRouter(run, route, true),
    forWork: (work) => new DeclaredRouter(work, route, false),
    forDetour: () => ({ ...routing, forWork: (work) => new DetourRouter(work, route, false) }),
  };
  return routing;
}

/** Takes the waiting messages that carry one of a route's names, and no others. */
class DeclaredRouter implements Router {
  readonly isRun: boolean;
  readonly taker: Taker;
  readonly hasNeighbours: boolean;
  readonly #place: Starting;
  readonly #route: DeclaredRoute;

  constructor(place: Starting & { readonly isLasting?: boolean }, route: DeclaredRoute, isRun: boolean) {
    this.#place = place;
    this.#route = route;
    this.isRun = isRun;
    this.hasNeighbours = route.hasNeighbours;
    this.taker = { owns: route.names, takes: route.names, isBrief: place.isLasting === false };
  }

  async start(): Promise<void> {
    const { store, consumer } = this.#place;
    const { name, storesAs, watch } = this.#route;
    // A former name stays as the earlier program recorded it, so that this program can take over again.
    if (storesAs === name) await changeRoutes(store, consumer, { change: "reserve", sources: [name] });
    // At once, because an operator may want to pause a route right after a deployment.
    if (!watch.notesOf(store, consumer).isReported) await watch.sync(store, consumer);
  }

  async sourcesIn(): Promise<Sources> {
    return this.#route.names;
  }

  async waits(store: StoreCore, upTo?: string): Promise<boolean> {
    const attended = await this.attended();
    return waitsOf(store, this.#place.consumer, { sources: this.#route.names, attended, upTo });
  }

  /** A worker does not wait for a message that is behind one which no running handler takes. */
  protected async attended(): Promise<Sources> {
    const { running } = await readRoutes(this.#place.store, this.#place.consumer);
    const lists = [this.#route.names, ...running.map(({ takes }) => takes)];
    return lists.includes("all") ? "all" : lists.flat();
  }
}

/** The worker of a detour runs only now and then, so nothing is reserved for it, and it waits for the workers of the other routes. */
class DetourRouter extends DeclaredRouter {
  override async start(): Promise<void> {}

  protected override async attended(): Promise<Sources> {
    return "all";
  }
}
