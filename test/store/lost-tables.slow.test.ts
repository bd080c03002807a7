import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { EntitySchema, MikroORM } from "@mikro-orm/postgresql";
import pg from "pg";
import { defineConsumer, migrate, postgres, printMigrations } from "../../src/index.ts";
import type { MessageHandler } from "../../src/inbox/handler.ts";
import { tablesAt } from "../../src/store/schema/lost-tables.ts";
import { runHere } from "../cli/in-process.ts";
import { memoryBroker, payment, sumOf, tenantDatabase } from "../inbox/many-schemas/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";
import { TestRoute } from "../support/route.ts";

const told = /has lost tables of the inbox.* applied again\. Restore a backup\. Or .*migration-tools\.md/;
const all = tablesAt(Infinity);
const book: MessageHandler = async ({ tenant }, { tx }) =>
  void (await tx.query(`update tenant_${tenant}.account set balance = balance + 1 where id = 'a0'`));

const drop = (pool: pg.Pool, schema: string, tables: readonly string[]): Promise<unknown> =>
  pool.query(`drop table ${tables.map((table) => `${schema}.${table}`).join()} cascade`);
const tableCount = async (pool: pg.Pool): Promise<number | null> =>
  (await pool.query("select from pg_tables where schemaname = 'inbox'")).rowCount;

for (const tables of [all, ["message"], ["migration"], ["inbox_history"]])
  test(`without ${tables === all ? "any table" : tables.join()}, every check tells of the loss, and none creates a table`, async (t) => {
    const { pool, url } = await tenantDatabase(t, ["a", "b"]);
    await drop(pool, "inbox", tables);
    await assert.rejects(migrate(pool), { code: "schema-missing", message: told });
    await assert.rejects(pool.query(await printMigrations({ transaction: false })), { message: told });
    for (const command of ["migrate", "doctor"]) {
      const { code, stderr } = await runHere([command], { env: { DATABASE_URL: url } });
      assert.match(stderr, told);
      assert.equal(code, 1);
    }
    const { logger, logged } = keepLog();
    const consumer = defineConsumer({
      name: "shop",
      pool,
      logger,
      routes: { orders: { handler: () => undefined } },
    });
    onTestEnd(t, () => consumer.close());
    const starting = consumer.start({ port: false, signals: false });
    if (tables[0] === "inbox_history") {
      await (await starting).stop();
      assert.match(logged.join("\n"), told);
    } else await assert.rejects(starting, { code: "schema-missing", message: told });
    assert.equal(await tableCount(pool), all.length - tables.length);
    await pool.query("drop schema inbox cascade");
    await migrate(pool);
    assert.equal(await tableCount(pool), all.length);
  });

for (const tables of [all, ["message"]])
  test(`a run that loses ${tables.length} of its tables says so, and waits until they are back`, async (t) => {
    const { pool } = await tenantDatabase(t, ["a", "b"]);
    const { logger, logged } = keepLog();
    const broker = memoryBroker();
    const run = new TestRoute({ store: postgres(pool), consumer: "shop", logger }).run(broker.source, book);
    onTestEnd(t, async () => void (await run.stop()));
    broker.send([payment("a", "1")]);
    await until(() => broker.left() === 0);
    for (const table of tables) await pool.query(`alter table inbox.${table} set schema public`);
    broker.send([payment("a", "1"), payment("a", "2")]);
    await until(() => told.test(logged.join("\n")));
    assert.equal(broker.left(), 2);
    for (const table of tables.toReversed()) await pool.query(`alter table public.${table} set schema inbox`);
    await until(() => broker.left() === 0);
    assert.equal(await sumOf(pool, "a"), 2);
  });

test("a tenant's loss is told, stops no other tenant, and ends with the guide's steps", async (t) => {
  const { pool, url } = await tenantDatabase(t, ["a", "b"]);
  await drop(pool, "tenant_a", all);
  const env = { DATABASE_URL: url };
  for (const command of ["migrate", "status"])
    for (const [schemas, exitCode] of [
      ["tenant_*", 0],
      ["tenant_a*", 1],
      ["tenant_a,tenant_b", 1],
    ] as const) {
      const { code, stderr } = await runHere([command, "--schema", schemas], { env });
      assert.match(stderr, told);
      assert.equal(code, exitCode, `${command} ${schemas}`);
      assert.doesNotMatch(stderr, /all fine/);
      assert.equal(stderr.endsWith(", 1 skipped (tenant_a).\n"), schemas === "tenant_*", stderr);
    }
  const { logger, logged } = keepLog();
  const broker = memoryBroker();
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const run = new TestRoute({ store, consumer: "shop", logger }).run(broker.source, book);
  onTestEnd(t, async () => void (await run.stop()));
  broker.send([payment("a", "1"), payment("b", "2")]);
  await until(async () => told.test(logged.join("\n")) && (await sumOf(pool, "b")) === 1);
  for (const args of [
    ["status"],
    ["pause", "shop", "--why", "a test"],
    ["resume", "shop", "--why", "a test"],
    ["doctor"],
  ]) {
    const { code, stderr } = await runHere(args, { env });
    assert.ok(code === 0 || code === 3, stderr);
  }
  await pool.query(readFileSync("examples/database/empty-the-inbox.sql", "utf8"));
  await migrate(pool, { schema: "tenant_a" });
  await until(async () => (await sumOf(pool, "a")) === 1);
});

test("a role that may not read pg_proc starts a service, and is told of a loss", async (t) => {
  const { pool, url } = await tenantDatabase(t, []);
  const role = `app_${randomUUID().slice(0, 8)}`;
  await pool.query(`create role ${role}; revoke select on pg_proc from public`);
  await migrate(pool, { role });
  const limited = new pg.Pool({ connectionString: url, options: `-c role=${role}` });
  onTestEnd(t, async () => {
    await limited.end();
    await pool.query(`drop owned by ${role}; drop role ${role}`);
  });
  const startAndStop = async () => {
    const consumer = defineConsumer({
      name: "shop",
      pool: limited,
      routes: { orders: { handler: () => undefined } },
    });
    onTestEnd(t, () => consumer.close());
    await (await consumer.start({ port: false, signals: false })).stop();
  };
  await startAndStop();
  await drop(pool, "inbox", all);
  await assert.rejects(startAndStop(), { code: "schema-missing", message: told });
});

for (const schemaGenerator of [{}, { ignoreSchema: ["inbox"] }, { skipTables: [...all] }])
  test(`MikroORM with ${Object.keys(schemaGenerator)[0] ?? "no setting"} gets a warning only if its schema update drops the tables`, async (t) => {
    const { pool, url } = await tenantDatabase(t, []);
    const Order = new EntitySchema<{ id: string }>({
      name: "orders",
      properties: { id: { type: "text", primary: true } },
    });
    const orm = await MikroORM.init({ clientUrl: url, entities: [Order], schemaGenerator });
    onTestEnd(t, () => orm.close());
    const { logger, logged } = keepLog();
    const route = { handler: (): void => undefined };
    const consumer = defineConsumer({
      name: "shop",
      pool,
      orm: () => orm,
      logger,
      routes: { a: route, b: route },
    });
    await (await consumer.start({ port: false, signals: false })).stop();
    const isSafe = Object.keys(schemaGenerator).length > 0;
    assert.equal(logged.filter((line) => line.includes('ignoreSchema: ["inbox"]')).length, isSafe ? 0 : 1);
    const sql = await orm.schema.getUpdateSchemaSQL();
    assert.equal(sql.match(/drop table/g)?.length ?? 0, isSafe ? 0 : all.length);
  });
