import { codeOf, ignore } from "../../errors.ts";
import { Permits } from "../../util/permits.ts";
import { connectInTime } from "../drivers/connect-in-time.ts";
import type { Driver, DriverBeside, DriverConnection } from "../drivers/driver.ts";

/** As long as a pool of `pg` keeps an idle connection. */
const idleMs = 10_000;

type Use<T> = (connection: DriverConnection) => Promise<T>;

interface Idle {
  readonly beside: DriverBeside;
  /** The timer does not run while a serverless function is frozen. */
  readonly since: number;
  readonly timer: NodeJS.Timeout;
}

const throughPool =
  "The inbox cannot open a connection beside this pool. So query in verify, principal and endpoint uses one of the pool's connections, and may wait for handlers. " +
  'With postgres.js, install your version of it under the name "postgres", and leave it out of your bundle.';

/** Opens connections beside a pool, and keeps them for a while after their use. Its user limits their number. */
export class LookupConnections {
  readonly #driver: Driver;
  /** The one that was used last comes last, so that the others can close. */
  readonly #idle: Idle[] = [];
  /** Set once it is known that the driver can open none. */
  #inPool: Permits | undefined;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /**
   * Runs `use`, which must give the connection back. Rejects with `store-unavailable` if it gets none in `timeoutMs`. An idle connection
   * may have ended unnoticed, as in a restart, so `use` runs again on a new one if it rejects with `connection-lost`.
   */
  async with<T>(timeoutMs: number, use: Use<T>): Promise<T> {
    const idle = this.#takeIdle();
    try {
      if (idle !== undefined) return await this.#withBeside(idle, timeoutMs, use);
    } catch (error) {
      if (codeOf(error) !== "connection-lost") throw error;
      void this.close();
    }
    const beside = await this.#open();
    return beside === undefined ? this.#withPooled(timeoutMs, use) : this.#withBeside(beside, timeoutMs, use);
  }

  async #withBeside<T>(beside: DriverBeside, timeoutMs: number, use: Use<T>): Promise<T> {
    const connection = await beside.driver.connect(timeoutMs).catch((error: unknown) => {
      void beside.close();
      throw error;
    });
    try {
      return await use(connection);
    } finally {
      const timer = setTimeout(() => void this.#close(idle), idleMs).unref();
      const idle: Idle = { beside, since: performance.now(), timer };
      this.#idle.push(idle);
    }
  }

  /** Closes those that are not in use. */
  async close(): Promise<void> {
    await Promise.all([...this.#idle].map((idle) => this.#close(idle)));
  }

  #takeIdle(): DriverBeside | undefined {
    const last = this.#idle.at(-1);
    if (last === undefined) return undefined;
    if (performance.now() - last.since > idleMs) return void this.close();
    clearTimeout(last.timer);
    return this.#idle.pop()!.beside;
  }

  async #open(): Promise<DriverBeside | undefined> {
    if (this.#inPool !== undefined) return undefined;
    return this.#driver.beside?.() ?? this.#driver.loadBeside?.();
  }

  async #withPooled<T>(timeoutMs: number, use: Use<T>): Promise<T> {
    if (this.#inPool === undefined) process.emitWarning(throughPool, { code: "INBOX_OPTION" });
    const permits = (this.#inPool ??= new Permits(1));
    const giveBack = await connectInTime(
      () => permits.take(),
      (late) => late(),
      { timeoutMs },
    );
    return this.#driver.connect(timeoutMs).then(use).finally(giveBack);
  }

  async #close(idle: Idle): Promise<void> {
    clearTimeout(idle.timer);
    this.#idle.splice(this.#idle.indexOf(idle), 1);
    await Promise.try(() => idle.beside.close()).catch(ignore);
  }
}
