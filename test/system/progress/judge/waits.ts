import { recipientOf, retry, routesOf, type Slots } from "../scenario.ts";
import { expiryOf, isRunning, type Books, type Call, type Entry } from "./books.ts";
import { sentInLastSecond, shareOf } from "./calls.ts";

/** How often the judge looks. */
export const tickMs = 100;
/** For so long in all, a job may wait beside a free lane or call. */
export const patienceMs = 2_500;
/** The lease of a take whose answer was lost must end first. */
const afterCutMs = 13_000;
const firstPauseMs = 1_000;

/** What the judge must know of a replica. */
export interface Presence {
  readonly number: number;
  /** It should work on the jobs that were due before this time. `-Infinity` while it does not run. */
  readonly servesUntil: number;
  readonly isStopping: boolean;
}

/** Adds up how long each job waits although it could begin, and finds batches that leave such jobs behind. */
export class Waits {
  readonly #books: Books;
  readonly #slots: Slots;
  readonly #replicas: readonly Presence[];
  readonly #waited = new Map<Entry, number>();
  #thinBatches = 0;

  constructor(books: Books, slots: Slots, replicas: readonly Presence[]) {
    this.#books = books;
    this.#slots = slots;
    this.#replicas = replicas;
  }

  get longestMs(): number {
    return Math.max(0, ...this.#waited.values());
  }

  /** Call it every `tickMs`. Returns the jobs whose wait has just become too long. */
  tick(): Entry[] {
    const { time, cutAt, calls, entries, scenario } = this.#books;
    if (time >= cutAt && time < cutAt + afterCutMs) return [];
    if (time < (scenario.webhooks?.pausedForMs ?? 0)) return [];
    // A replica that stops keeps its slots until its calls have ended. Scheduled calls end when all work is in other hands.
    if (
      this.#replicas.some(({ isStopping }) => isStopping) ||
      (scenario.isScheduled && scenario.replicas > 1)
    )
      return [];
    const recent = calls.filter(({ endedAt }) => endedAt > time - tickMs);
    const ready = [...entries.values()].filter((entry) => this.#isReady(entry));
    this.#judgeBatches(recent, ready);
    const idle = ready.filter((entry) => this.#hasRoom(entry, recent) && !this.#isHeldBack(entry, recent));
    for (const entry of idle) this.#waited.set(entry, (this.#waited.get(entry) ?? 0) + tickMs);
    return idle.filter((entry) => this.#waited.get(entry) === patienceMs);
  }

  /** Whether a job is due, and the first of its key. */
  #isReady(entry: Entry): boolean {
    const books = this.#books;
    if (books.isOver(entry) || entry.cancellingAt <= books.time || dueAt(entry) > books.time) return false;
    if (entry.line.some(({ calls }) => calls.some(isRunning))) return false;
    // An effect that has expired may hold its key until it would have been due.
    const holdsKey = (one: Entry): boolean =>
      !books.isOver(one) ||
      (expiryOf(one) <= books.time && one.succeededAt > books.time && dueAt(one) > books.time);
    return entry.line.find(holdsKey) === entry;
  }

  /** Whether a replica could have begun the job throughout the last tick. */
  #hasRoom(entry: Entry, recent: readonly Call[]): boolean {
    const { scenario } = this.#books;
    const canRun = ({ number, servesUntil }: Presence): boolean =>
      dueAt(entry) < servesUntil &&
      routesOf(scenario, number).includes(entry.job.route ?? "orders") &&
      mostAtOnce(recent.filter(({ replica }) => replica === number)) < scenario.calls;
    // Only one process leases a slot, and a running call keeps that lease.
    const slot = this.slotOf(entry);
    const holder = recent.findLast(({ entries }) => entries.some((one) => this.slotOf(one) === slot));
    return holder === undefined ? this.#replicas.some(canRun) : canRun(this.#replicas[holder.replica]!);
  }

  /** Whether a documented limit explains the wait. */
  #isHeldBack(entry: Entry, recent: readonly Call[]): boolean {
    const { scenario, calls, time } = this.#books;
    const { tenant } = entry.job;
    if (recent.some(({ entries }) => this.#books.takeTurns(entries[0]!, entry))) return true;
    if (scenario.rateLimit !== undefined) {
      // A limit is spent in small parts, so only a second with less than half of it counts as idle.
      const { max = Infinity, maxPerTenant = Infinity } = scenario.rateLimit;
      const sent = sentInLastSecond(this.#books);
      if (
        sent.length >= max / 2 ||
        sent.filter(({ job }) => job.tenant === tenant).length >= maxPerTenant / 2
      )
        return true;
    }
    const recipient = recipientOf(scenario, tenant);
    const isOwn = ({ entries }: Call): boolean => recipientOf(scenario, entries[0]!.job.tenant) === recipient;
    const own = calls.filter(isOwn);
    if (time < pausedUntil(own, recipient !== undefined)) return true;
    if (recipient === undefined) return false;
    // A relay gives a recipient one call at a time until it has answered that relay. Such trials get half of all calls.
    const running = recent.filter(isOwn);
    const isTrial = ({ replica, at }: Call): boolean =>
      own.findLast(
        (one) => one.replica === replica && one.endedAt <= at && one.at > this.#startOf(replica, at),
      )?.outcome !== "succeeded";
    return (
      running.some(isTrial) ||
      mostAtOnce(running) >= shareOf(scenario.calls) ||
      mostAtOnce(recent) >= scenario.calls / 2
    );
  }

  /** Since when a replica remembers its recipients at this time. */
  #startOf(replica: number, time: number): number {
    const { trouble } = this.#books.scenario;
    return replica === 0 && trouble?.kind === "restart" && time > trouble.atMs ? trouble.atMs : -Infinity;
  }

  #judgeBatches(recent: readonly Call[], ready: readonly Entry[]): void {
    const { scenario, time } = this.#books;
    const { maxBatch, replicas } = scenario;
    if (maxBatch === undefined || replicas > 1) return;
    const left = ready.filter((entry) => dueAt(entry) < time - 1_000 && entry.job.lifetimeMs === undefined);
    if (left.length < 2 * maxBatch) return;
    const thin = recent.filter(({ at, entries }) => at > time - tickMs && entries.length <= maxBatch / 2);
    this.#thinBatches += thin.length;
    if (thin.length > 0 && this.#thinBatches > 3)
      this.#books.fault(
        "thin batches",
        `${thin[0]!.entries.length} of ${maxBatch} at ${time}, while ${left.length} waited`,
      );
  }

  /** A job without a key counts as alone in its slot. Only scenarios with one replica have such jobs. */
  slotOf({ job }: Entry): number | string {
    return job.key === undefined ? job.id : this.#slots.get(job.key)!;
  }
}

/** When a job's next call is due at the latest. */
function dueAt({ job, storedAt, calls }: Entry): number {
  const last = calls.at(-1);
  if (last === undefined) return storedAt + (job.delayMs ?? 0);
  // The limit on retries may put back one that has used up its time. It must only succeed in the end.
  return last.outcome === "aborted" ? Infinity : last.endedAt + 1.5 * retry.maxDelayMs;
}

/** When the pause after failed calls ends at the latest. It doubles with each failure in a row. */
function pausedUntil(calls: readonly Call[], isOfRecipient: boolean): number {
  let until = -Infinity;
  let inRow = 0;
  for (const { outcome, endedAt } of calls
    .filter((call) => !isRunning(call))
    .sort((a, b) => a.endedAt - b.endedAt)) {
    inRow = outcome === "succeeded" ? 0 : inRow + 1;
    if (inRow > 1 || outcome === "aborted" || (inRow > 0 && isOfRecipient))
      until = Math.max(until, endedAt + firstPauseMs * 2 ** (inRow - 1));
  }
  return until;
}

const mostAtOnce = (calls: readonly Call[]): number =>
  Math.max(0, ...calls.map(({ at }) => calls.filter((one) => one.at <= at && at < one.endedAt).length));
