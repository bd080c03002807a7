import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { arrivals } from "../contenders/arrivals.ts";
import type { Contender } from "../contenders/contender.ts";
import { benchPool, checkTotal, freshSchema, total, type Payment } from "../setup.ts";

/** What a queue gets: a schema with the table `account`, and a pool that finds it. */
export interface Place {
  readonly url: string;
  readonly schema: string;
  readonly pool: pg.Pool;
}

/** A queue in PostgreSQL that stores messages, and handles them later. */
export interface Queue {
  store(payments: readonly Payment[]): Promise<unknown>;
  /** Starts to handle what is stored. */
  work(): Promise<unknown>;
  /** How many payments handlers have had. */
  handled(): number;
  close(): Promise<unknown>;
}

export interface StoredFirst {
  readonly name: string;
  /** How many payments `store` takes at once. */
  readonly atOnce: number;
  /** It stops storing once it has this many. Default: when the time is over. */
  readonly most?: number;
  open(place: Place): Promise<Queue>;
}

const callers = 8;
const patienceMs = 120_000;

/** Stores messages for the given time, then handles all of them. The rate counts the time of both. */
export const storedFirst = ({ name, atOnce, most = Infinity, open }: StoredFirst): Contender => ({
  name,
  async run(options) {
    const { schema, drop } = await freshSchema(options.url, options.accounts);
    const pool = benchPool(options.url, schema, callers + 2, true);
    const queue = await open({ url: options.url, schema, pool });

    let messages = 0;
    const started = performance.now();
    const shared = arrivals(options, atOnce);
    const store = async (): Promise<void> => {
      for await (const { payments } of shared) {
        await queue.store(payments);
        messages += payments.length;
        if (messages >= most) break;
      }
    };
    await Promise.all(Array.from({ length: callers }, store));
    const deadline = performance.now() + patienceMs;
    await queue.work();
    // The balances are only added up when the handlers have run that often.
    while (queue.handled() < messages || (await total(pool)) < messages) {
      if (performance.now() > deadline)
        throw new Error(`${name} handled ${queue.handled()} of ${messages} messages`);
      await sleep(5);
    }
    const ms = performance.now() - started;

    await queue.close();
    await checkTotal(pool, name, messages);
    await pool.end();
    await drop();
    return { messages, ms, latencies: [] };
  },
});
