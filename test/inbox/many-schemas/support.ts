import type pg from "pg";
import {
  createMessage,
  migrate,
  printMigrations,
  type Delivery,
  type Intake,
  type Source,
} from "../../../src/index.ts";
import type { MessageInput } from "../../../src/message/message.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { copiedDatabase } from "../../support/copied-database.ts";
import { testPool } from "../../support/postgres.ts";

/** A database of the test's own, because all inboxes of a database share the schema "inbox". */
export async function tenantDatabase(
  t: Scope,
  tenants: readonly string[],
): Promise<{ readonly url: string; readonly pool: pg.Pool }> {
  const scripts: string[] = [await printMigrations()];
  for (const tenant of tenants)
    scripts.push(await printMigrations({ schema: `tenant_${tenant}` }), accountsOf(tenant));
  const url = await copiedDatabase(t, scripts);
  // Checks of the functions take half of the time of `addTenant`.
  return { url, pool: await testPool(t, { url, options: "-c check_function_bodies=off" }) };
}

/** Creates a tenant's schema, with an inbox and a table of accounts. */
export async function addTenant(pool: pg.Pool, tenant: string): Promise<void> {
  await migrate(pool, { schema: `tenant_${tenant}` });
  await pool.query(accountsOf(tenant));
}

const accountsOf = (tenant: string): string => `
create table tenant_${tenant}.account (id text primary key, balance bigint not null default 0);
insert into tenant_${tenant}.account select 'a' || i from generate_series(0, 9) as i`;

/** Locks all tables of a tenant, so that its schema does not answer. Returns what unlocks them. */
export async function lockTenant(t: Scope, pool: pg.Pool, tenant: string): Promise<() => Promise<void>> {
  const { rows } = await pool.query<{ tables: string }>(
    "select string_agg(format('%I.%I', schemaname, tablename), ', ') as tables from pg_tables where schemaname = $1",
    [`tenant_${tenant}`],
  );
  const client = await pool.connect();
  let isLocked = true;
  const unlock = async (): Promise<void> => {
    if (!isLocked) return;
    isLocked = false;
    await client.query("rollback").finally(() => client.release());
  };
  onTestEnd(t, unlock);
  for (;;) {
    try {
      await client.query(`begin; lock table ${rows[0]!.tables}`);
      return unlock;
    } catch (error) {
      // A transaction that has some of the locks may wait for others.
      if ((error as { code?: unknown }).code !== "40P01") throw error;
      await client.query("rollback");
    }
  }
}

/** A broker in memory. It delivers again what it gets back, and holds at most 500 messages that are not settled. */
export function memoryBroker(name = "memory") {
  const waiting: Delivery[] = [];
  let unsettled = 0;
  let intake: Intake | undefined;
  let stopped = false;
  let atItsEnd = false;
  const look = (): void => {
    if (intake === undefined || stopped) return;
    const free = waiting.splice(0, 500 - unsettled);
    unsettled += free.length;
    if (free.length > 0) void intake.deliver(free);
    else if (atItsEnd && unsettled === 0) intake.end();
  };
  const source: Source = {
    name,
    async start(given) {
      intake = given;
      stopped = false;
      look();
    },
    async settle(settlements) {
      for (const [delivery, settlement] of settlements) {
        if (settlement.kind === "ack") {
          unsettled--;
          continue;
        }
        const again = (): void => {
          unsettled--;
          waiting.unshift({ ...delivery, redelivered: true });
          look();
        };
        if (settlement.kind === "retry" && !stopped) setTimeout(again, settlement.afterMs);
        else again();
      }
      look();
    },
    async stop() {
      stopped = true;
    },
    close: async () => undefined,
  };
  return {
    source,
    send(messages: readonly MessageInput[]): void {
      waiting.push(...messages.map((one) => ({ received: createMessage(one), redelivered: false })));
      look();
    },
    /** Ends the source when everything is settled. */
    end(): void {
      atItsEnd = true;
      look();
    },
    /** Messages that are not acknowledged. */
    left: () => waiting.length + unsettled,
  };
}

/** A payment to an account of a tenant. */
export const payment = (tenant: string, id: string, account = "a0"): MessageInput => ({
  producer: "shop",
  tenant,
  id,
  key: account,
  payload: JSON.stringify({ account }),
});

/** The sum of a tenant's accounts. */
export async function sumOf(pool: pg.Pool, tenant: string): Promise<number> {
  const { rows } = await pool.query<{ sum: string }>(
    `select sum(balance) as sum from tenant_${tenant}.account`,
  );
  return Number(rows[0]!.sum);
}
