import { BriefUses } from "./brief-uses.ts";
import type { Driver, DriverConnection } from "./driver.ts";
import { hold, noteWaits, type Held } from "./held-connections.ts";
import { hasWaitedInVain, PoolBusy } from "./pool-busy.ts";
import { askActivity, endSessions, type Activity, type Session } from "./server-activity.ts";
import { Roster } from "../../util/roster.ts";

/** In milliseconds. Tests shorten them. */
export interface SilenceLimits {
  readonly lookEveryMs: number;
  /** How long a statement may be without an answer before the server is asked about it. */
  readonly patienceMs: number;
  /** How long the server has for that question. */
  readonly answerMs: number;
  /** How long a statement may be without an answer if the question gets none either. */
  readonly silenceMs: number;
  /** How long the server may wait for the network within one statement. A large result on a slow line takes its time. */
  readonly transferMs: number;
}

const usualLimits: SilenceLimits = {
  lookEveryMs: 2_500,
  patienceMs: 7_000,
  answerMs: 4_000,
  silenceMs: 17_000,
  transferMs: 120_000,
};

/** A statement that had no answer when the watch came by. */
interface Wait {
  readonly since: number;
  /** The last finding about it. One finding may be a matter of timing, so nothing is decided without a second one. */
  before?: Activity;
  transferSince?: number | undefined;
}

/**
 * Closes connections that have gone silent, because a host lost its power or a gateway forgot them. The system would wait for a quarter of an
 * hour or forever. Their statements reject with `connection-lost`.
 *
 * Time alone cannot tell silence from a long statement, so this asks the server on another connection whether it is still working. One timer
 * serves all connections.
 *
 * The question is asked after ten seconds without an answer, and a silent connection is usually closed, and its session ended, within 30
 * seconds. It takes longer in these cases:
 * - If PostgreSQL reports that the session waits for the network, which is common with postgres.js, it takes two minutes.
 * - Behind a pooler, the connection's session is unknown. So the connection stays while any long transaction of the same role is running.
 * - With postgres.js behind a pooler and a full pool, it stays for up to `handlerTimeoutMs`.
 * - With postgres.js, the dead connection keeps its place in the pool until the operating system gives up on it.
 * - A connection that an ORM has opened is not watched.
 */
export function leaveGoneServers(driver: Driver, limits: SilenceLimits = usualLimits): Driver {
  const watch = new SilenceWatch(driver, limits);
  return {
    ...driver,
    brief: new BriefUses(),
    connect: (timeoutMs) => watch.connect(timeoutMs),
    endStalled: () => watch.endStalled(),
  };
}

class SilenceWatch {
  readonly #driver: Driver;
  readonly #limits: SilenceLimits;
  readonly #held = new Roster<Held<Wait>>();
  #timer: NodeJS.Timeout | undefined;
  /** How many idle connections of the pool may be silent, too. */
  #doubtful = 0;
  /** When the pool last gave a connection. */
  #connectedAt = -Infinity;

  constructor(driver: Driver, limits: SilenceLimits) {
    this.#driver = driver;
    this.#limits = limits;
  }

  async connect(timeoutMs: number): Promise<DriverConnection> {
    // It is quicker to replace them all than to wait for each.
    while (this.#doubtful > 0) {
      this.#doubtful--;
      (await this.#driver.connect(timeoutMs)).discard();
    }
    const askedAt = performance.now();
    // Our handlers may end just as the wait runs out.
    const wasFilledByUs = this.#isFilledByUs;
    try {
      const connection = await this.#driver.connect(timeoutMs);
      this.#connectedAt = performance.now();
      this.#lookLater();
      return hold(this.#held, { connection, last: undefined, hasHandler: false, wait: undefined });
    } catch (error) {
      // Connections that were still changing hands in the second half of the wait are not silent.
      const isMoving = this.#connectedAt > (askedAt + performance.now()) / 2;
      const isBusy = isMoving || wasFilledByUs || this.#isFilledByUs;
      throw isBusy && hasWaitedInVain(error) ? new PoolBusy(error as Error) : error;
    }
  }

  /** For a driver that cannot ask the server beside its pool: we hold all connections, and one of them awaits no answer. */
  get #isFilledByUs(): boolean {
    const { beside, maxConnections = Infinity } = this.#driver;
    if (beside !== undefined || this.#held.size < maxConnections) return false;
    return [...this.#held].some(({ wait }) => wait === undefined);
  }

  /** See `Driver.endStalled`. */
  async endStalled(): Promise<void> {
    const ofWebhooks = (): readonly Held<Wait>[] =>
      this.#overdue().filter((held) => held.hasWebhook === true && held.connection.pid?.() !== undefined);
    if (ofWebhooks().length === 0) return;
    const activity = await askActivity(this.#driver, this.#limits.answerMs);
    const sessions = ofWebhooks().flatMap(({ connection }) => {
      const session = sessionOf(connection, activity);
      return session?.isBlocked === true ? [session] : [];
    });
    if (sessions.length > 0) await endSessions(this.#driver, this.#limits.answerMs, sessions);
  }

  #overdue(): readonly Held<Wait>[] {
    const now = performance.now();
    return [...this.#held].filter(
      ({ wait }) => wait !== undefined && now - wait.since >= this.#limits.patienceMs,
    );
  }

  #lookLater(): void {
    this.#timer ??= setTimeout(() => void this.#look(), this.#limits.lookEveryMs).unref();
  }

  async #look(): Promise<void> {
    const now = performance.now();
    const overdue = this.#overdue();
    noteWaits(this.#held, () => ({ since: now }));
    if (overdue.length > 0) await this.#closeSilent(overdue);
    this.#timer = undefined;
    if (this.#held.size > 0) this.#lookLater();
  }

  async #closeSilent(overdue: readonly Held<Wait>[]): Promise<void> {
    const activity = await askActivity(this.#driver, this.#limits.answerMs);
    const orphans: Session[] = [];
    for (const held of overdue) {
      const { connection, wait } = held;
      if (wait === undefined) continue;
      const isSilent = this.#isSilent(held, wait, activity);
      wait.before = activity;
      if (!isSilent || !held.leave!()) continue;
      const waitedMs = performance.now() - wait.since;
      const session = sessionOf(connection, activity);
      // A younger one has only got the same process id.
      if (session !== undefined && session.ageMs >= waitedMs - this.#limits.answerMs) orphans.push(session);
      this.#doubtful = Math.min(this.#driver.maxConnections ?? 10, 100);
      connection.discard(new Error(`it has been silent for ${Math.round(waitedMs / 1_000)} s`));
    }
    if (orphans.length > 0) await endSessions(this.#driver, this.#limits.answerMs, orphans);
  }

  #isSilent({ connection, hasHandler }: Held<Wait>, wait: Wait, activity: Activity): boolean {
    const { before } = wait;
    const now = performance.now();
    const isDirect = connection.pid?.() !== undefined;
    if (activity.answer === "none" && before?.answer === "none") {
      // The question may only be waiting for a place in a pool that long statements have filled.
      const isCertain = isDirect && this.#driver.beside !== undefined;
      return (isCertain || !hasHandler) && now - wait.since >= this.#limits.silenceMs;
    }
    if (activity.answer !== "given" || before?.answer !== "given") return false;
    // Behind a pooler, any transaction that is still at work may be this one.
    if (!isDirect) return !activity.sessions.some((session) => continues(session, before.sessions));
    const [session, earlier] = [sessionOf(connection, activity), sessionOf(connection, before)];
    if (session === undefined) return earlier === undefined;
    const isSame = session.statement === earlier?.statement;
    wait.transferSince = isSame && session.doing === "transfer" ? (wait.transferSince ?? now) : undefined;
    return (
      (isSame && session.doing === "idle") || now - (wait.transferSince ?? now) >= this.#limits.transferMs
    );
  }
}

/** The server's side of a connection. There is none on another server. */
const sessionOf = (connection: DriverConnection, activity: Activity): Session | undefined =>
  activity.answer === "given" && activity.server === connection.server?.()
    ? activity.sessions.find(({ pid }) => pid === connection.pid?.())
    : undefined;

/** Whether a session is in the same transaction as before, and has not been idle since. */
const continues = ({ pid, transaction, statement, doing }: Session, before: readonly Session[]): boolean =>
  before.some(
    (earlier) =>
      earlier.pid === pid &&
      earlier.transaction === transaction &&
      (doing !== "idle" || (transaction !== "" && earlier.statement !== statement)),
  );
