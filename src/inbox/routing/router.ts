import type { StoreCore } from "../../store/connection.ts";
import {
  changeRoutes,
  readRoutes,
  waitingSources,
  type Routes,
  type Sources,
  type Taker,
} from "../../store/queue/routes.ts";
import { waits, waitsOf } from "../../store/queue/waits.ts";
import { callerSource, noSource } from "./source-names.ts";

/**
 * How a worker came by its handler. `inline`, `store-first` and `store-only`: with a run of a source. `named`: `work` with
 * `sources`. `rest`: `work` without.
 */
export interface Role {
  readonly kind: "inline" | "store-first" | "store-only" | "named" | "rest";
  readonly sources: readonly string[];
}

interface Place {
  readonly store: StoreCore;
  readonly name: { readonly consumer: string };
}

/** Decides which waiting messages belong to the handler of one `run` or `work`. With many schemas, `store` is the schema `inbox`. */
export class Router {
  readonly #store: StoreCore;
  readonly #consumer: string;
  readonly #role: Role;
  readonly #siblings: Set<Router>;
  #stored: Routes = { bound: [], unbound: [], running: [] };
  #reading: Promise<void> | undefined;
  #isRecorded = false;

  /** `siblings`: the routers of the same inbox, between their `start` and `end`. */
  constructor({ store, name: { consumer } }: Place, { kind, sources }: Role, siblings: Set<Router>) {
    this.#siblings = siblings;
    this.#store = store;
    this.#consumer = consumer;
    this.#role = { kind, sources: [...new Set(sources)] };
  }

  get isRun(): boolean {
    return this.#role.kind !== "rest" && this.#role.kind !== "named";
  }

  /** What this worker tells the others. */
  get taker(): Taker {
    const { sources } = this.#role;
    const own = takerOf(this.#role);
    if (!this.isRun) return own;
    return { ...own, takes: [...new Set([...sources, ...inheritedBy(sources, this.#routes)])] };
  }

  /** Workers that start together must know of each other before the database does. */
  get #routes(): Routes {
    const here = [...this.#siblings].map((one) => one.#role).filter(({ kind }) => kind !== "store-only");
    const { bound, unbound, running } = this.#stored;
    return {
      bound: [...bound, ...here.flatMap(namesOf)],
      unbound,
      running: [...running, ...here.map(takerOf)],
    };
  }

  /** Whether this worker takes a source only because its own handler, one of several, is not running. */
  standsInFor(source: string): boolean {
    const { bound, running } = this.#stored;
    if (this.#role.kind !== "rest" || bound.length < 2 || !bound.includes(source)) return false;
    return !running.some(({ takes }) => takes !== "all" && takes.includes(source));
  }

  /** Whether a worker with other sources is running, which may be next in the line of a key. */
  get hasNeighbours(): boolean {
    return this.#stored.running.length > 1;
  }

  /** Records that the sources have a handler, before any of their messages is stored. */
  async start(): Promise<void> {
    if (this.#isRecorded) return;
    this.#siblings.add(this);
    const change = this.#role.kind === "store-only" ? "mention" : "bind";
    const sources = namesOf(this.#role);
    if (sources.length > 0) await changeRoutes(this.#store, this.#consumer, { change, sources });
    await this.refresh();
    this.#isRecorded = true;
  }

  /** The worker has ended. */
  end(): void {
    this.#siblings.delete(this);
  }

  /** Finds out which other handlers there are now. */
  refresh(): Promise<void> {
    return (this.#reading ??= readRoutes(this.#store, this.#consumer)
      .then((routes) => void (this.#stored = routes))
      .finally(() => (this.#reading = undefined)));
  }

  /** The sources to take from a queue. */
  async sourcesIn(store: StoreCore, queue: string): Promise<Sources> {
    if (this.#role.kind !== "rest") return this.taker.takes;
    const owned = new Set(this.#routes.running.flatMap(({ owns }) => owns));
    if (owned.size === 0) return "all";
    return [...new Set([noSource, ...(await waitingSources(store, queue))])].filter(
      (name) => !owned.has(name),
    );
  }

  /**
   * Whether a message for this worker will be handled without a decision. A run does not wait for one that is behind a message
   * which no running handler takes.
   */
  waits(store: StoreCore, upTo?: string): Promise<boolean> {
    const { takes } = this.taker;
    if (takes === "all") return waits(store, this.#consumer, upTo);
    const lists = [takes, ...this.#routes.running.map((one) => one.takes)];
    const attended = this.#role.kind === "named" || lists.includes("all") ? "all" : lists.flat();
    return waitsOf(store, this.#consumer, { sources: takes, attended, upTo });
  }
}

/** A run that stores first shares its messages with `work`. */
const takerOf = ({ kind, sources }: Role): Taker => ({
  owns: kind === "inline" || kind === "named" ? sources : [],
  takes: kind === "rest" ? "all" : sources,
});

const namesOf = ({ sources }: Role): readonly string[] =>
  sources.filter((name) => name !== noSource && name !== callerSource);

/** The other sources that a run takes. Where several handlers could be meant, it takes none. */
function inheritedBy(own: readonly string[], { bound, unbound, running }: Routes): readonly string[] {
  const isFree = (name: string): boolean => !running.some(({ owns }) => owns.includes(name));
  const earlier = [...bound, ...unbound].filter(
    (name) => isFree(name) && own.some((one) => readsAllOf(one, name)),
  );
  if (running.some(({ takes }) => takes === "all")) return earlier;
  const isOnlyHandler = bound.every((name) => own.includes(name) || earlier.includes(name));
  return [...earlier, noSource, ...(isOnlyHandler ? unbound : [])].filter(isFree);
}

/** The name of a Kafka source lists its topics, so it changes when a topic is added. */
function readsAllOf(source: string, other: string): boolean {
  const [own, others] = [source, other].map((name) => /^kafka:(.+)$/.exec(name)?.[1]?.split(","));
  return own !== undefined && others !== undefined && others.every((topic) => own.includes(topic));
}
