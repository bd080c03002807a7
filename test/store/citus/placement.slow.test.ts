import assert from "node:assert/strict";
import { test } from "node:test";
import { doctor, type Finding } from "../../../src/doctor/doctor.ts";
import { query, queryByIndex, queryOften, transaction } from "../../../src/store/connection.ts";
import { migrateSchema } from "../../../src/store/schema/install.ts";
import { thisVersion } from "../../../src/store/schema/check-schema.ts";
import { migrationScript } from "../../../src/store/schema/script.ts";
import { postgres } from "../../../src/store/postgres.ts";
import type { Store } from "../../../src/store/store.ts";
import { testPool, testSchema } from "../../support/postgres.ts";
import { gate, until } from "../../support/wait.ts";
import { payment } from "./message-operations.ts";
import { onCluster, openPlace, recipeFor, citusUrl as url, type Place } from "./place.ts";
import { commitsOfAccounts, recordRemoteCommands } from "./remote-commands.ts";
import { installOldSchema } from "../../releases/old-schema.ts";

const aboutCitus = async (store: Store): Promise<readonly Finding[]> =>
  (await doctor(store)).filter(({ code }) => code.startsWith("citus"));

async function pay({ inbox }: Place, id: string): Promise<void> {
  const { outcome } = await inbox.process(payment(id), async (_, { tx }) => {
    await tx.query("update account set balance = balance + 1 where id = 1");
  });
  assert.equal(outcome, "applied");
}

test("the doctor's command turns two commits into one", onCluster, async (t) => {
  const { config, commands } = recordRemoteCommands();
  const place = await openPlace(t, { url, ...config });
  await place.pool.query("select create_distributed_table('account', 'id', shard_count => 4)");
  await pay(place, "before");
  assert.deepEqual(commitsOfAccounts(commands.splice(0)), ["COMMIT"]);
  const [finding] = await aboutCitus(place.store);
  await place.pool.query(finding!.commands[0]!);
  await pay(place, "after");
  assert.deepEqual(commitsOfAccounts(commands), ["PREPARE"]);
  assert.deepEqual(await aboutCitus(place.store), []);
  assert.equal((await place.inbox.process(payment("before"), () => undefined)).outcome, "duplicate");
});

test("a plain table is a finding for an inbox on a worker, until Citus manages it", onCluster, async (t) => {
  const { config, commands } = recordRemoteCommands();
  const { store, pool, inbox } = await openPlace(t, { url, distributed: "schema", ...config });
  const table = `${await testSchema(t, url)}.invoice`;
  await pool.query(`create table ${table} (id int)`);
  const isFound = async (): Promise<boolean> =>
    (await aboutCitus(store)).some(({ about }) => about.includes(table));
  assert.equal(await isFound(), true);
  await pool.query("select citus_add_local_table_to_metadata($1)", [table]);
  assert.equal(await isFound(), false);
  await inbox.process(payment("1"), async (_, { tx }) => {
    await tx.query("update account set balance = 1 where id = 1");
    await tx.query(`insert into ${table} values (1)`);
  });
  assert.deepEqual(commitsOfAccounts(commands), ["PREPARE"]);
});

test(
  "a worker is refused, because its locks would not exclude those of the coordinator",
  onCluster,
  async (t) => {
    const { schema, column } = await openPlace(t, { url, distributed: "schema" });
    const [host] = await column("select nodename || ':' || nodeport from pg_dist_node where groupid <> 0");
    const pool = await testPool(t, { url: Object.assign(new URL(url), { host }).href });
    await assert.rejects(doctor(postgres(pool, { schema })), {
      code: "schema-missing",
      message: /Connect to the coordinator/,
    });
  },
);

test("a worker compiles none of the store's statements, and keeps its own setting", onCluster, async (t) => {
  const { store, column } = await openPlace(t, { url, distributed: "schema", max: 1 });
  const sql = "select current_setting('jit') as jit from inbox.migration limit 1";
  const ofWorker = (): Promise<unknown> => column("select current_setting('jit') from migration limit 1");
  assert.deepEqual(await ofWorker(), ["on"], "This test needs workers with jit = on.");
  for (const run of [query, queryOften, queryByIndex])
    assert.deepEqual(await run(store, sql), [{ jit: "off" }]);
  assert.deepEqual(await transaction(store, (connection) => connection.rows(sql)), [{ jit: "off" }]);
  assert.deepEqual(await ofWorker(), ["on"]);
});

for (const distributed of ["schema", "accounts"] as const) {
  for (const way of ["migrate", "the printed script"]) {
    test(
      `${way} updates the first release and keeps its placement, if Citus distributes the ${distributed}`,
      onCluster,
      async (t) => {
        const schema = await testSchema(t, url);
        const pool = await testPool(t, { url });
        const { driver } = postgres(pool, { schema });
        await installOldSchema({ pool, schema }, 1);
        await pool.query(
          distributed === "schema" ? `select citus_schema_distribute('${schema}')` : recipeFor(schema),
        );
        await (way === "migrate"
          ? migrateSchema(driver, { schema })
          : pool.query(migrationScript({ schema })));
        const { rows } = await pool.query(
          `select (select max(version) from ${schema}.migration) as version,
                (select count(*)::int from pg_class where relnamespace = '${schema}'::regnamespace and relkind = 'r'
                    and oid not in (select logicalrelid from pg_dist_partition)) as plain`,
        );
        assert.deepEqual(rows, [{ version: thisVersion.schemaVersion, plain: 0 }]);
      },
    );
  }

  test(
    `handlers of one key in two pools do not overlap, if Citus distributes the ${distributed}`,
    onCluster,
    async (t) => {
      const { inbox, inboxWith, schema, column } = await openPlace(t, { url, distributed });
      const other = inboxWith({ store: postgres(await testPool(t, { url }), { schema }) });
      const [begun, goOn] = [gate(), gate()];
      const first = inbox.process(payment("1", { key: "k" }), async (_, { tx }) => {
        await tx.query("update account set balance = 1 where id = 1");
        begun.open();
        await goOn.opened;
      });
      await begun.opened;
      let seen: unknown;
      const second = other.process(payment("2", { key: "k" }), async (_, { tx }) => {
        seen = (await tx.query(`select balance::int from ${schema}.account where id = 1`)).rows;
      });
      await until(
        async () => (await column("select from pg_locks where locktype = 'advisory' and not granted")).length,
      );
      goOn.open();
      await Promise.all([first, second]);
      assert.deepEqual(seen, [{ balance: 1 }]);
    },
  );
}
