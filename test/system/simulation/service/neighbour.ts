import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";

const ignore = (): void => undefined;

/** Other code on the inbox's pool, until the process ends. It is careless: it gives its client back while a query still runs. */
export async function useBeside(pool: pg.Pool): Promise<never> {
  for (let turn = 0; ; turn++) {
    await sleep(50, undefined, { ref: false });
    const client = await pool.connect().catch(ignore);
    if (client === undefined) continue;
    client.query(turn % 2 === 0 ? "select 1 / 0" : "select pg_sleep(0.002)").catch(ignore);
    client.release();
  }
}
