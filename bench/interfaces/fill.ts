import pg from "pg";
import { createCleanup } from "../../src/inbox/maintenance/cleanup.ts";
import { usualPace } from "../../src/inbox/maintenance/effort.ts";
import { migrate, postgres } from "../../src/index.ts";
import { createLog } from "../../src/observe/log.ts";
import shop from "./programs/shop.ts";
import type { Size } from "./sizes.ts";
import { tableRows, type Rows } from "./table-rows.ts";

const indexesSql = `
select coalesce('alter table ' || $1::text || ' drop constraint ' || c.conname, 'drop index ' || i.indexrelid::regclass) as drop,
       coalesce('alter table ' || $1::text || ' add constraint ' || c.conname || ' ' || pg_get_constraintdef(c.oid), pg_get_indexdef(i.indexrelid)) as create
  from pg_index i left join pg_constraint c on c.conindid = i.indexrelid
 where i.indrelid = $1::text::regclass`;

/** Makes the service 40 days old. Without a history of the server, a copy of the database does not count as a restored backup. */
const ageSql = `
select setval('inbox.position', 400000001);
delete from inbox.worker;
update inbox.source set since = now() - interval '40 days', history = null, history_at = null, copy_name = null;
update inbox.declared_route set history_since = now() - interval '40 days', history_lacked_to = null`;

const countersSql = `
insert into inbox.tally (minute, consumer, producer, outcome, messages, last_at)
select date_trunc('minute', at), 'shop', 'web', outcome, count(*), max(at)
  from (select coalesce(processed_at, stored_at) as at, case when processed_at is null then 'stored' else 'applied' end as outcome
          from inbox.message) m
 where at > now() - interval '14 days' group by 1, 4;
insert into inbox.route_tally (consumer, source, hour, outcome, messages, last_at, latest)
select 'shop', 'orders', date_trunc('hour', minute), counted, sum(messages), max(last_at), '{}'
  from inbox.tally, unnest(array['taken', 'applied']) as counted
 where counted in ('taken', outcome) group by 3, 4`;

/** Fills an empty database. The product writes the small tables and the summaries of pages, and SQL writes the large tables. */
export async function fill(url: string, size: Size): Promise<void> {
  const pool = new pg.Pool({
    connectionString: url,
    max: 3,
    options: "-c maintenance_work_mem=512MB -c jit=off",
  });
  try {
    await migrate(pool);
    {
      await using consumer = shop.with({ url });
      await consumer.runDue({ timeLimitMs: 120_000 });
    }
    await Promise.all(
      Object.entries(tableRows(size, new Date())).map(([table, rows]) =>
        fillTable(pool, `inbox.${table}`, rows),
      ),
    );
    await pool.query("vacuum analyze");
    await pool.query(
      `${ageSql}; ${countersSql}; delete from inbox.ledger_stretch; delete from inbox.stretch`,
    );
    await createCleanup(
      { store: postgres(pool), log: createLog(console) },
      { ...usualPace, busyPercent: 100 },
    ).once();
    await pool.query("vacuum analyze inbox.tally, inbox.route_tally, inbox.ledger_stretch, inbox.stretch");
  } finally {
    await pool.end();
  }
}

/** Builds the indexes after the rows. With `wal_level = minimal`, a table that was truncated in the same transaction needs no WAL. */
async function fillTable(pool: pg.Pool, table: string, rows: readonly Rows[]): Promise<void> {
  const { rows: indexes } = await pool.query<{ drop: string; create: string }>(indexesSql, [table]);
  const inserts = rows.map(
    ([from, columns]) =>
      `insert into ${table} (${Object.keys(columns).join(", ")}) select ${Object.values(columns).join(", ")} from ${from}`,
  );
  await pool.query(
    [
      `truncate ${table} restart identity`,
      ...indexes.map((index) => index.drop),
      ...inserts,
      ...indexes.map((index) => index.create),
    ].join(";\n"),
  );
}
