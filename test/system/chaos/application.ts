import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { accounts } from "./messages.ts";

const ignore = (): void => undefined;

/**
 * The application beside a consumer, on its pool and its rows, until the process ends. It moves money between accounts, so their sum stays
 * the same. It is careless: it gives its client back while a query still runs.
 */
export async function useBeside(pool: pg.Pool): Promise<never> {
  const change = "update account set balance = balance + $1 where id = $2";
  for (let turn = 0; ; turn++) {
    await sleep(20, undefined, { ref: false });
    const client = await pool.connect().catch(ignore);
    if (client === undefined) continue;
    const from = 1 + Math.floor(Math.random() * (accounts - 1));
    try {
      await client.query("begin");
      await client.query(change, [-7, from]);
      await client.query(change, [7, from + 1]);
      // The word "commit" would count as the inbox's.
      await client.query("end");
      client.query(turn % 2 === 0 ? "select 1 / 0" : "select pg_sleep(0.002)").catch(ignore);
      client.release();
    } catch {
      client.release(true);
    }
  }
}
