// How long `migrate` takes to convert a database of commit 1416288: npx tsx bench/conversion.ts [IDS...]
import pg from "pg";
import { migrate } from "../src/index.ts";
import { restoreDump } from "../test/releases/restore-dump.ts";
import { benchServer } from "./setup.ts";

const schema = `conversion_${process.pid}`;

/** Ids as long as UUIDs. The index is built afterwards, only to save time. It has this name since the dump's rotation. */
const fill = (ids: number): string => `
alter table ${schema}.message drop constraint message_closed_pkey;
insert into ${schema}.message
select md5(n::text)::uuid, now(), 'accounting', '', 'payments', md5('id' || n)::uuid, sha256(int4send(n)), 'b', '1'
  from generate_series(1, ${ids}) n;
alter table ${schema}.message add primary key (digest)`;

async function measure(pool: pg.Pool, url: string, ids: number): Promise<void> {
  const ledger = async (): Promise<{ ids: number; mb: number }> => {
    const sql = `select count(*)::int as ids, (pg_total_relation_size('${schema}.message') / 1e6)::int as mb from ${schema}.message`;
    return (await pool.query<{ ids: number; mb: number }>(sql)).rows[0]!;
  };
  await restoreDump("1416288", { pool, url, schema });
  await pool.query(fill(ids));
  await pool.query(`vacuum analyze ${schema}.message`);
  const before = await ledger();
  const start = performance.now();
  const seconds = (): string => ((performance.now() - start) / 1_000).toFixed(1);
  await migrate(pool, {
    schema,
    onProgress: (doing) => console.error(`${seconds().padStart(7)} s  ${doing}`),
  });
  const took = seconds();
  const after = await ledger();
  if (after.ids !== before.ids) throw new Error(`${before.ids} ids became ${after.ids}.`);
  console.log(
    `${ids.toLocaleString("en")} ids: ${took} s. The ledger had ${before.mb} MB, and has ${after.mb} MB.`,
  );
}

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [1_000_000, 10_000_000];
if (!sizes.every((ids) => Number.isInteger(ids) && ids > 0))
  throw new Error("Give numbers of ids, such as 1000000.");
const server = await benchServer();
const pool = new pg.Pool({ connectionString: server.url });
try {
  for (const ids of sizes) {
    await pool.query(`create schema ${schema}`);
    await measure(pool, server.url, ids).finally(() => pool.query(`drop schema ${schema} cascade`));
  }
} finally {
  await pool.end();
  await server.stop();
}
