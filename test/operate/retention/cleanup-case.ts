import type { TestContext } from "node:test";
import type pg from "pg";
import { postgres } from "../../../src/index.ts";
import { createCleanup, type Cleanup, type CleanupOptions } from "../../../src/inbox/maintenance/cleanup.ts";
import type { Cleaned } from "../../../src/inbox/maintenance/run-cleanup.ts";
import { createLog } from "../../../src/observe/log.ts";
import type { Store } from "../../../src/store/store.ts";
import { usualPace, type Pace } from "../../../src/inbox/maintenance/effort.ts";
import { setWindow } from "../../../src/store/retention/set-window.ts";
import { ledgerCase } from "../reconcile/ledger-case.ts";
import { keepLog } from "../../support/log.ts";
import { testPool } from "../../support/postgres.ts";

export const hour = 3_600_000;

/** As fast as it can. */
export const fastPace: Pace = { ...usualPace, skewMs: 0, busyPercent: 100 };

/** A source that had caught up a week ago, and has now, for as long as a test lasts. */
export async function caughtUp(
  pool: pg.Pool,
  { consumer = "accounting", source = "orders", sinceHours = 24 * 7 } = {},
): Promise<void> {
  await pool.query(
    `insert into source (consumer, source, since, caught_up_at, advanced_at, every_ms)
     values ($1, $2, now() - $3 * interval '1 hour', now(), now(), 600000)`,
    [consumer, source, sinceHours],
  );
}

/** A time in which a source made no progress, in hours before now. */
export async function stoodStill(pool: pg.Pool, fromHours: number, toHours: number): Promise<void> {
  await pool.query(
    `update source set stopped = stopped + tstzmultirange(
       tstzrange(now() - $1 * interval '1 hour', now() - $2 * interval '1 hour'))`,
    [fromHours, toHours],
  );
}

/** A cleanup whose log nobody reads. */
export const cleanupOf = (
  store: Store,
  pace: Pace = fastPace,
  options: Partial<CleanupOptions> = {},
): Cleanup => createCleanup({ store, log: createLog(keepLog().logger), ...options }, pace);

/** Cleans once and resolves with what it did to messages. */
export const cleanMessages = async (cleanup: Cleanup, signal?: AbortSignal): Promise<Cleaned> =>
  (await cleanup.once({ signal }))[0]!;

export type CleanupCase = Awaited<ReturnType<typeof cleanupCase>>;

/** A ledger of "accounting" with a window of a day and one source that has caught up, and a cleanup with a pool of its own. */
export async function cleanupCase(t: TestContext, url?: string) {
  const ledger = await ledgerCase(t, url);
  const { pool, schema } = ledger;
  await caughtUp(pool);
  const store = postgres(pool, { schema });
  await setWindow(store, { consumer: "accounting" }, 24 * hour, { by: "test", why: "test" });
  const cleanup = async (
    pace: Partial<Pace> = {},
    options: Partial<CleanupOptions> = {},
  ): Promise<Cleanup> => {
    const own = await testPool(t, { url: ledger.url, schema, max: 1 });
    return cleanupOf(postgres(own, { schema }), { ...fastPace, ...pace }, options);
  };
  const ids = async (): Promise<string[]> =>
    (
      await pool.query<{ id: string }>('select message_id as id from message order by message_id collate "C"')
    ).rows.map(({ id }) => id);
  const count = async (): Promise<number> =>
    (await pool.query<{ n: number }>("select count(*)::int as n from message")).rows[0]!.n;
  return { ...ledger, store, cleanup, ids, count };
}
