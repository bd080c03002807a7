import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import test from "node:test";
import { testTopic } from "../../brokers/kafka/support.ts";
import { projection } from "../../../src/operate/replay/policy.ts";
import { runHere } from "../../cli/in-process.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { tenantDatabase } from "../../inbox/many-schemas/support.ts";
import type { TestDatabase } from "../../support/postgres.ts";
import { exampleDatabase, examplesOf, inlineCodeOf, runExample } from "../../support/run-example.ts";
import { withModule } from "../../brokers/documented-programs.ts";
import { postgres } from "../../../src/store/postgres.ts";
import { accounting, fix } from "./documented-modules.ts";
import { TestRoute } from "../../support/route.ts";

const root = resolve(import.meta.dirname, "../../..");
const page = "docs/operations/replay.md";
const text = readFileSync(join(root, page), "utf8");
const view = accounting
  .replace('"accounting"', '"accounting-view"')
  .replace(/handler: .*/, "handler: ({ id }) => sql`insert into payment_view (id) values (${id})`,");
const example = withModule(examplesOf(page)[0]!, view);

const payments = [1, 2, 3, 4, 5].map((n) => ({ id: `p-${n}`, account: "a", amount: n }));
const lines = payments.map((one) => `${JSON.stringify(one)}\n`).join("");

/** The page's module, for a directory without packages. */
const module = accounting.replace(/"(pg|zod)"/g, (_, name: string) =>
  JSON.stringify(import.meta.resolve(name)),
);
const balances = module
  .replace('"accounting"', '"balances@3"')
  .replace(/handler: .*/, "handler: ({ id }) => sql`insert into payment_view (id) values (${id})`,");

test("every command of docs/operations/replay.md does what the page says", async (t) => {
  const { pool, url } = await tenantDatabase(t, []);
  await pool.query("create table account as select 'a' as id, 0::bigint as balance");
  await pool.query("create table payment_view (id text)");
  const directory = mkdtempSync(join(tmpdir(), "inbox-replay-docs-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  writeFileSync(join(directory, "payments.ndjson"), lines);
  writeFileSync(join(directory, "accounting.ts"), module);
  writeFileSync(join(directory, "fix.ts"), fix);
  writeFileSync(join(directory, "balances.ts"), balances);
  const store = postgres(pool);
  for (const [consumer, handlerVersion, count] of [
    ["accounting", "2", 3],
    ["accounting", "3", 5],
    [projection("balances", 2), "1", 5],
  ] as const) {
    const inbox = new TestRoute({ store, consumer, handlerVersion });
    await inbox.processBatch(
      payments.slice(0, count).map((one) => ({ producer: "shop", id: one.id, payload: JSON.stringify(one) })),
      () => undefined,
    );
  }
  const back = process.cwd();
  process.chdir(directory);
  onTestEnd(t, () => process.chdir(back));
  const commands = [...text.matchAll(/^```sh\n([\s\S]*?)^```/gm)]
    .flatMap(([, block = ""]) => block.split("\n"))
    // See test/history/commands for the history.
    .filter((line) => line !== "" && !line.includes("--history"));
  assert.equal(commands.length, 6);
  const outputs: string[] = [];
  for (const line of commands) {
    const [, ...args] = [...line.matchAll(/"([^"]*)"|(\S+)/g)].map(
      ([, quoted, word]) => quoted ?? word ?? "",
    );
    const { code, stdout, stderr } = await runHere(args, {
      env: { DATABASE_URL: url },
    });
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    outputs.push(stdout + stderr);
  }
  const [plan = "", run = "", list = ""] = outputs;
  assert.match(plan, /would run +3/);
  assert.match(plan, /left out +2 other-version/);
  assert.match(run, /3 applied/);
  assert.match(list, /accounting#rounding-2030/);
  const { rows } = await pool.query<{ balance: string }>("select balance from account");
  assert.deepEqual(rows, [{ balance: "2" }], "the odd amounts of version 2");
});

test("the example of docs/operations/replay.md rebuilds a view", async (t) => {
  const database = { ...(await tenantDatabase(t, [])), schema: "inbox" } as TestDatabase;
  const { pool } = database;
  await pool.query("create table inbox.payment_view (id text)");
  const directory = mkdtempSync(join(tmpdir(), "inbox-replay-docs-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, "payments.ndjson");
  writeFileSync(file, lines);
  const output = await runExample(t, database, "replay", example, { FILE: file });
  assert.equal(output, "5 0\ndone 5 0\n");
  assert.equal((await pool.query("select from inbox.payment_view")).rowCount, 5);
});

test("the Kafka example of docs/operations/replay.md brings a projection up to date", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  await at.publish(["a", "b", "c"].map((id) => ({ id, key: "a" })));
  const database = await exampleDatabase(t);
  await database.pool.query("create table balances_v3 (account text primary key, payments int)");
  await database.pool.query("insert into balances_v3 values ('a', 0)");
  const source = `
    import { Kafka } from "kafkajs";
    import pg from "pg";
    import { defineConsumer, formats, sql } from "transactional-inbox";
    import { kafkajs } from "transactional-inbox/kafka";
    import { replay, replayKafka } from "transactional-inbox/replay";
    const payments = {
      format: formats.header({ idHeader: "message-id", producer: "payments" }),
      handler: ({ key }) => sql\`update balances_v3 set payments = payments + 1 where account = \${key}\`,
    };
    const pool = (url) => new pg.Pool({ connectionString: url });
    const consumer = defineConsumer({ name: "balances@3", pool, routes: { payments } });
    const config = { brokers: process.env.KAFKA_BROKERS.split(",") };
    const [client, admin] = [kafkajs(Kafka, config), new Kafka(config).admin()];
    const [topics, groupId] = [[process.env.TOPIC], "balances-3-replay"];
    await admin.connect();
    const policy = { kind: "projection", name: "balances", version: 3 };
    const source = ${inlineCodeOf(page, "(route) => replayKafka")};
    await replay({ consumer, route: "payments", policy, source, by: "ann", why: "version 3" }).finished;
    await Promise.all([admin.disconnect(), consumer.close()]);`;
  await runExample(t, database, "replay", source, {
    KAFKA_BROKERS: at.brokers.join(","),
    TOPIC: at.topic,
  });
  const { rows } = await database.pool.query("select payments from balances_v3");
  assert.deepEqual(rows, [{ payments: 3 }]);
});
