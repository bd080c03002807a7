import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { postgres } from "../../../src/store/postgres.ts";
import { decide } from "../../../src/store/quarantine/decide.ts";

/** Discards what went to quarantine and keeps its key waiting, so that the messages behind it go on. */
export interface Operator {
  /** Resolves true when nothing is pending any more, false when time is over. */
  nothingPending(late: AbortSignal): Promise<boolean>;
  stop(): Promise<void>;
}

const lookEveryMs = 200;

/** Works beside the load. A look that fails is repeated later. */
export function startOperator(pool: pg.Pool, schema: string): Operator {
  const store = postgres(pool, { schema });
  let stopped = false;

  async function discard(): Promise<void> {
    const { rows } = await pool.query<{ id: string }>(
      `select q.id::text from quarantine q join waiting w using (position)
        where q.status = 'open' and w.holds_key order by q.id limit 200`,
    );
    for (const { id } of rows) {
      await decide(store, "discard", id, { by: "ann", why: "it will never work" });
    }
  }

  async function main(): Promise<void> {
    while (!stopped) {
      await discard().catch(() => undefined);
      await sleep(lookEveryMs);
    }
  }

  const ended = main();
  return {
    async nothingPending(late) {
      while (!late.aborted) {
        const { rows } = await pool
          .query<{ n: number }>(
            "select count(*)::int as n from waiting where state in ('ready', 'scheduled', 'behind')",
          )
          .catch(() => ({ rows: [] }));
        if (rows[0]?.n === 0) return true;
        await sleep(lookEveryMs);
      }
      return false;
    },
    async stop() {
      stopped = true;
      await ended;
    },
  };
}
