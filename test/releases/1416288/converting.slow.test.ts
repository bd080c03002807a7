import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import postgresJs from "postgres";
import { bundle } from "../../../scripts/bundle.ts";
import { migrate, postgres, printMigrations } from "../../../src/index.ts";
import { ping } from "../../../src/store/ping.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testDatabase, testPool } from "../../support/postgres.ts";
import { inTime, until } from "../../support/wait.ts";
import { importReleased } from "../build-release.ts";
import { openShop, payment } from "../shop.ts";
import { old, oldDatabase } from "./old-release.ts";

const done = (): never[] => [];

test("refuses to convert while a worker, a relay or a transaction of the old release runs", async (t) => {
  const { pool, schema, store, inbox } = await oldDatabase(t);
  const refuses = (message: RegExp) =>
    assert.rejects(migrate(pool, { schema }), { code: "schema-outdated", message });
  await assert.rejects(ping(postgres(pool, { schema })), {
    code: "schema-outdated",
    message: /Do not use a new schema/,
  });

  const work = inbox("accounting").work(done, { workerLeaseMs: 300_000 });
  const relay = old.createRelay({ store, leaseMs: 300_000, destinations: { mail: () => undefined } });
  const stop = async () => void (await Promise.all([work.stop(), relay.stop()]));
  onTestEnd(t, stop);
  await relay.start();
  await until(async () => (await pool.query("select from worker")).rowCount === 2);
  await refuses(/still running: a relay, consumer "accounting"\. Stop them/);
  await assert.rejects(pool.query(await printMigrations({ schema })), /still running/);
  await stop();

  const client = await pool.connect();
  onTestEnd(t, () => client.release(true));
  await client.query("begin");
  await inbox("accounting").processInTransaction(client, payment("1"), done);
  await refuses(/An open transaction/);
  await client.query("commit");

  const all = await Promise.all([1, 2, 3].map(() => migrate(pool, { schema })));
  assert.deepEqual(
    all.flatMap(({ applied }) => applied.slice(0, 2)),
    ["conversion", "managed-servers"],
  );
});

test("earlier releases can do nothing in a converted schema", async (t) => {
  const { url, pool, schema, inbox } = await oldDatabase(t);
  const overlooked = inbox("accounting");
  await overlooked.process(payment("1"), done);
  const sql = postgresJs(url, { onnotice: done });
  await migrate(sql, { schema }).finally(() => sql.end());

  let handled = 0;
  for (const id of ["1", "2"]) {
    assert.equal((await overlooked.process(payment(id), () => void handled++)).settle, "retry");
    assert.equal((await overlooked.accept(payment(id))).settle, "retry");
  }
  assert.equal(handled, 0);
  await assert.rejects(old.migrate(pool, { schema }));
  const second = await importReleased("4b8679f", ["src/index.ts"]);
  await assert.rejects(second.migrate(pool, { schema }), { code: "schema-newer" });
});

test("a kill in the middle leaves the old schema working, and the next conversion finds every id", async (t) => {
  const database = await oldDatabase(t);
  const { url, pool, schema, inbox } = database;
  const payments = Array.from({ length: 2_000 }, (_, i) => payment(`p-${i}`));
  await inbox("accounting").processBatch(payments, done);
  const program = await bundle({
    name: "killed-conversion",
    directory: import.meta.dirname,
    code: `import pg from "pg";
      import { migrate } from "../../../src/store/schema/install.ts";
      const [connectionString, schema, stage] = process.argv.slice(2);
      const onProgress = (doing) => doing.startsWith(stage) && process.kill(process.pid, "SIGKILL");
      await migrate(new pg.Pool({ connectionString }), { schema, onProgress });`,
  });
  for (const stage of ["Copying ids, part 5", "Dropping"]) {
    const child = spawn(process.execPath, [program, url, schema, stage], { stdio: "inherit" });
    assert.deepEqual(await once(child, "exit"), [null, "SIGKILL"]);
    // Waits for the rollback.
    assert.equal((await pool.query("select from message")).rowCount, payments.length);
    payments.push(payment(stage));
    assert.equal((await inbox("accounting").process(payment(stage), done)).outcome, "applied");
  }
  await migrate(pool, { schema });
  const copies = await openShop(database)
    .route("accounting", { handler: done, transactions: "auto" })
    .processBatch(payments);
  assert.deepEqual(new Set(copies.map(({ outcome }) => outcome)), new Set(["duplicate"]));
});

test("keeps the rights of roles and views on `seen`, and drops nothing of the application", async (t) => {
  const database = await oldDatabase(t);
  const { pool, schema, inbox } = database;
  const [service, reader] = [`${schema}_service`, `${schema}_reader`];
  await inbox("accounting").process(payment("1"), done);
  await pool.query(`
    create view report as select message_id from seen;
    create view backlog as select count(*) from pending;
    create role ${service}; create role ${reader};
    grant usage on schema ${schema} to ${service};
    grant all on all tables in schema ${schema} to ${service};
    grant all on all sequences in schema ${schema} to ${service};
    grant select on seen, message to ${reader}`);
  onTestEnd(
    t,
    async () =>
      void (await pool.query(`drop owned by ${service}, ${reader}; drop role ${service}, ${reader}`)),
  );
  await assert.rejects(migrate(pool, { schema }), /view backlog depends on table pending\. Drop that/);
  await pool.query("drop view backlog");
  await migrate(pool, { schema });

  const shop = openShop({
    ...database,
    pool: await testPool(t, { options: `-c search_path=${schema} -c role=${service}` }),
  });
  assert.equal((await shop.route("accounting").accept(payment("2"))).outcome, "stored");
  await shop.work("accounting", 1);
  assert.equal((await pool.query("select from report")).rowCount, 2);
  const { rows } = await pool.query(
    "select has_table_privilege($1, 'seen', 'select') as seen, has_table_privilege($1, 'waiting', 'select') as waiting",
    [reader],
  );
  assert.deepEqual(rows, [{ seen: true, waiting: false }]);
});

test("converts a schema that had to be renamed, with its bundles", async (t) => {
  const database = await testDatabase(t);
  const { pool, schema } = database;
  const former = `${schema}-old`;
  await old.migrate(pool, { schema: former });
  const inbox = old.createInbox({ store: old.postgres(pool, { schema: former }), consumer: "orders" });
  await inbox.process(payment("1"), (_: unknown, { outbox }: any) => {
    for (let i = 0; i < 20; i++) outbox.send({ destination: "parcels", json: i });
  });
  await pool.query(`drop schema ${schema}; alter schema "${former}" rename to ${schema}`);
  assert.equal((await pool.query("select from outbox_bundle")).rowCount, 1);
  await migrate(pool, { schema });
  assert.equal(await openShop(database).admin.countWaiting({ destination: "parcels" }), 20);
});

test("the conversion does not hold the old tables while it waits for a sequence without a limit", async (t) => {
  const { pool, schema } = await oldDatabase(t);
  const client = await pool.connect();
  onTestEnd(t, () => client.release(true));
  await client.query(`begin; select nextval('${schema}.arrival')`);
  const script = pool.query(await printMigrations({ schema, transaction: false }));
  await assert.rejects(inTime("the script", script), { code: "55P03" });
});
