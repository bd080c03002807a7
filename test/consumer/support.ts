import type { TestContext } from "node:test";
import pg from "pg";
import { createAdmin, postgres, sql, type Consumer, type MessageHandler } from "../../src/index.ts";
import { tenantDatabase } from "../inbox/many-schemas/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";

export const secret = "whsec_dGhlIHNlY3JldCBvZiB0aGUgdGVzdHM=";
export const quietly = { port: false, signals: false } as const;

/** A handler that writes its own name before the message's id. */
export const books =
  (name: string): MessageHandler =>
  ({ id }) =>
    sql`insert into public.booking (entry) values (${`${name}: ${id}`})`;

export const message = (id: string, key?: string) => ({ producer: "shop", id, key, payload: "{}" });

/** A migrated database with the table of `books`, and the options that a consumer needs to use it. */
export async function shop(t: TestContext, tenants: readonly string[] = []) {
  const { url, pool } = await tenantDatabase(t, tenants);
  await pool.query("create table public.booking (n serial, entry text)");
  const { logger, logged } = keepLog();
  const store = postgres(pool);
  const admin = createAdmin({ store });
  const bookings = async () =>
    (await pool.query<{ entry: string }>("select entry from booking order by n")).rows.map(
      ({ entry }) => entry,
    );
  return {
    url,
    pool,
    store,
    admin,
    logged,
    options: { name: "shop", pool: () => new pg.Pool({ connectionString: url, max: 4 }), logger },
    bookings,
    booked: (count: number) => until(bookings, ({ length }) => length >= count),
    retryAll: async () =>
      admin.decideMany("retry", {}, { by: "ann", why: "mended", expected: await admin.countQuarantine() }),
    closing<One extends Consumer>(consumer: One): One {
      onTestEnd(t, () => consumer.close());
      return consumer;
    },
  };
}
