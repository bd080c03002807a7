import { showValue } from "../../util/show-value.ts";
import type { Log } from "../../observe/log.ts";
import { shortDigest } from "../../queue/breaker.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isStoreAway } from "../../store/outage.ts";
import { readApplied, reportRoutes } from "../../store/queue/route-names.ts";

/** A route, as the watch sees it. */
export interface WatchedRoute {
  readonly name: string;
  /** Its name and its former names, as waiting messages carry them. */
  readonly names: readonly string[];
  readonly handler: unknown;
  /** See `DeclaredRoute`. */
  readonly historyMs?: number | undefined;
}

/** A message that a route has applied, or has skipped as a copy. */
interface Seen {
  readonly route: string;
  readonly id: string;
}

/** Keeps the messages with the smallest digests. Two processes that see the same messages then keep the same ones, in any order. */
class Sample {
  readonly #size: number;
  #seen = new Map<string, Seen>();
  #largest = "g";

  constructor(size: number) {
    this.#size = size;
  }

  /** Returns whether it has kept the message. */
  add(digest: string, route: string, id: string): boolean {
    if (digest >= this.#largest) return false;
    this.#seen.set(digest, { route, id });
    if (this.#seen.size > this.#size) this.#seen.delete(this.#largest);
    if (this.#seen.size === this.#size) this.#largest = [...this.#seen.keys()].sort().at(-1)!;
    return true;
  }

  /** Returns what it has kept, and begins again. */
  take(): readonly (readonly [string, Seen])[] {
    const taken = [...this.#seen];
    this.#seen = new Map();
    this.#largest = "g";
    return taken;
  }
}

/** The samples that are still to be reported or compared in one schema. A replay has its own notes, under its consumer's name. */
export interface RouteNotes {
  readonly applied: Sample;
  readonly copies: Sample;
  isReported: boolean;
  /** The process that has applied a message may report it later than this one meets the copy. */
  looksLeft: number;
  /** True from the first copy until the look that follows it. That look does not wait, because the process may end soon. */
  hasFirstCopy?: boolean;
}

const mostRemembered = 2_000;

/**
 * Reports the routes of a declared consumer to the database, and warns if one route skips a message that another route's handler has applied.
 * The ledger does not say which route that was, so the processes compare samples.
 */
export class RouteWatch {
  /** Whether two routes have different handlers. If not, `applied` and `skipped` need not be called. */
  readonly compares: boolean;
  readonly #routes: readonly WatchedRoute[];
  readonly #log: Log;
  readonly #notes = new Map<string, RouteNotes>();
  /** Both are by short digest, the oldest first. */
  readonly #appliedBy = new Map<string, string>();
  readonly #copies = new Map<string, Seen>();
  readonly #warned = new Set<string>();
  readonly #turnsAway = new Map<string, boolean>();
  readonly #openedAt = performance.now();

  constructor(routes: readonly WatchedRoute[], log: Log) {
    this.#routes = routes;
    this.#log = log;
    this.compares = new Set(routes.map(({ handler }) => handler)).size > 1;
  }

  notesOf({ schema }: StoreCore, consumer: string): RouteNotes {
    return this.#notes.getOrInsertComputed(`${schema}\0${consumer}`, () => ({
      applied: new Sample(20),
      copies: new Sample(100),
      isReported: false,
      looksLeft: 0,
    }));
  }

  /** A route has made its receiver. See `RouteReport`. */
  noteTurnsAway(route: string, turnsAway: boolean): void {
    if (this.#turnsAway.get(route) === turnsAway) return;
    this.#turnsAway.set(route, turnsAway);
    for (const notes of this.#notes.values()) notes.isReported = false;
  }

  /** A route has applied a message. */
  applied(notes: RouteNotes, route: string, digest: string): void {
    if (notes.applied.add(digest, route, "")) remember(this.#appliedBy, shortDigest(digest), route);
  }

  /** A route has met a message that was applied or stored before. */
  skipped(notes: RouteNotes, digest: string, { route, id }: Seen): void {
    const other = this.#appliedBy.get(shortDigest(digest));
    if (other !== undefined) return this.#warn(other, { route, id });
    notes.copies.add(digest, route, id);
    notes.hasFirstCopy ??= true;
  }

  /** Writes what is new. After a copy, it also reads what the routes have applied. Never rejects. */
  async sync(store: StoreCore, consumer: string): Promise<void> {
    const notes = this.notesOf(store, consumer);
    notes.hasFirstCopy &&= false;
    try {
      await this.#report(store, consumer, notes);
      await this.#look(store, consumer, notes);
    } catch (error) {
      notes.isReported = false;
      if (isStoreAway(error)) return;
      const text = `The routes of ${showValue(consumer)} could not be recorded, so commands need --module to show them: ${this.#log.textOf(error)}`;
      this.#log.warnOnce(text);
    }
  }

  async #report(store: StoreCore, consumer: string, notes: RouteNotes): Promise<void> {
    const sample = notes.applied.take();
    const isReported = notes.isReported;
    notes.isReported = true;
    const openMs = performance.now() - this.#openedAt;
    const reports = this.#routes
      .flatMap(({ name: route, names, historyMs }) => {
        const own = sample.filter(([, seen]) => seen.route === route).map(([digest]) => shortDigest(digest));
        const report = { route, historyMs, openMs, turnsAway: this.#turnsAway.get(route) };
        return names.map((source, at) => ({ source, ...report, applied: at === 0 ? own : [] }));
      })
      .filter(({ applied }) => !isReported || applied.length > 0);
    if (reports.length > 0) await reportRoutes(store, consumer, reports);
  }

  async #look(store: StoreCore, consumer: string, notes: RouteNotes): Promise<void> {
    for (const [digest, seen] of notes.copies.take()) {
      remember(this.#copies, shortDigest(digest), seen);
      notes.looksLeft = 3;
    }
    if (notes.looksLeft === 0) return;
    notes.looksLeft--;
    const compare = (digest: string, route: string): void => {
      const copy = this.#copies.get(digest);
      if (copy !== undefined) this.#warn(route, copy);
    };
    for (const { source, applied } of await readApplied(store, consumer)) {
      // By the source, because the route may have been renamed since.
      const route = this.#routes.find(({ names }) => names.includes(source))?.name;
      if (route === undefined) continue;
      for (const digest of applied) {
        compare(digest, route);
        remember(this.#appliedBy, digest, route);
      }
    }
    for (const [digest, route] of this.#appliedBy) compare(digest, route);
  }

  #warn(first: string, { route, id }: Seen): void {
    const handlerOf = (wanted: string): unknown => this.#routes.find(({ name }) => name === wanted)?.handler;
    const pair = [first, route].sort().join(" ");
    if (this.#warned.has(pair) || handlerOf(first) === handlerOf(route)) return;
    this.#warned.add(pair);
    this.#log.warn(
      `The route ${route} skipped the message ${showValue(id, 200)} as a duplicate, because the route ${first} has applied it with another handler. ` +
        "The routes of a consumer share their ids, so only the first one gets each message. If both handlers need it, call both from one route, " +
        "or make two consumers. If they do the same work, give both routes the same function. See docs/consumer.md.",
    );
  }
}

function remember<Value>(map: Map<string, Value>, digest: string, value: Value): void {
  if (map.set(digest, value).size > mostRemembered) map.delete(map.keys().next().value!);
}
