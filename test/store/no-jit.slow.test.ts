import assert from "node:assert/strict";
import { test } from "node:test";
import postgresJs from "postgres";
import { postgres } from "../../src/index.ts";
import { query, queryCommitted, transaction } from "../../src/store/connection.ts";
import { inTime } from "../../src/store/many-schemas/in-time.ts";
import { message } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { pgbouncerPath, startPgbouncer } from "../support/pgbouncer.ts";
import { inboxDatabase, testPool } from "../support/postgres.ts";
import { TestRoute } from "../support/route.ts";

const jitSql = "select current_setting('jit') as jit";

for (const driver of ["pg", "postgres.js"])
  for (const pooled of [false, true]) {
    const skip = pooled && pgbouncerPath() === undefined && "pgbouncer is not installed";
    const where = pooled ? `${driver} behind PgBouncer` : driver;
    test(
      `${where}: JIT is off for the inbox's statements, and stays on for the application`,
      { skip },
      async (t) => {
        const { url: direct, schema } = await inboxDatabase(t);
        const url = pooled ? await startPgbouncer(t, direct) : direct;
        const notices: unknown[] = [];
        const sql = postgresJs(url, { max: 1, prepare: !pooled, onnotice: (notice) => notices.push(notice) });
        onTestEnd(t, () => sql.end());
        const pool = await testPool(t, { url, max: 1 });
        const own = async (text: string): Promise<unknown[]> =>
          driver === "pg" ? (await pool.query<object>(text)).rows : [...(await sql.unsafe(text))];
        await own("set jit = on");
        const store = postgres(driver === "pg" ? pool : sql, { schema });
        const withValue = `${jitSql} where $1::text = 'a'`;

        const seen = [
          await query(store, jitSql),
          await query(store, withValue, ["a"]),
          await query(inTime(store), withValue, ["a"]),
          await queryCommitted(store, withValue, ["a"]),
          await transaction(store, (connection) => connection.rows(jitSql)),
        ];
        assert.deepEqual(seen, Array(5).fill([{ jit: "off" }]));
        await assert.rejects(query(store, "select 1 / $1::int", [0]), { code: "22012" });

        await own("set jit = on");
        await query(store, jitSql);
        let inHandler: unknown;
        const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
        await inbox.process(
          message("1"),
          async (_, { tx }) => void (inHandler = [...(await tx.query(jitSql)).rows]),
        );
        assert.deepEqual([inHandler, await own(jitSql), notices], [[{ jit: "on" }], [{ jit: "on" }], []]);
      },
    );
  }

test("every function that runs statements has jit off", async (t) => {
  const { pool, schema } = await inboxDatabase(t);
  const { rows } = await pool.query(
    `select p.proname from pg_proc p join pg_language l on l.oid = p.prolang
      where p.pronamespace = $1::regnamespace and l.lanname = 'plpgsql' and not coalesce('jit=off' = any (p.proconfig), false)`,
    [schema],
  );
  assert.deepEqual(rows, []);
});
