import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test, { type TestContext } from "node:test";
import type pg from "pg";
import { doctor } from "../../../src/doctor/doctor.ts";
import { migrate, postgres, type Run } from "../../../src/index.ts";
import { openQueue } from "../../brokers/queues.ts";
import { runHere } from "../../cli/in-process.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { startReplicas } from "../../support/replicas.ts";
import { TestRoute } from "../../support/route.ts";
import { until } from "../../support/wait.ts";
import * as rabbitmq from "../conformance/subjects/rabbitmq-amqplib.ts";

/** The first match in a page of the docs. */
const documented = (page: string, pattern: RegExp): string =>
  pattern.exec(readFileSync(new URL(`../../../docs/${page}`, import.meta.url), "utf8"))?.[0] ??
  assert.fail(`${page} has no ${String(pattern)}`);

const stopAtEnd = (t: TestContext, run: Run): Run => (onTestEnd(t, async () => void (await run.stop())), run);

const appliedIn = async (pool: pg.Pool): Promise<readonly string[]> =>
  (await pool.query<{ id: string }>("select message_id as id from applied order by 1")).rows.map(
    ({ id }) => id,
  );

test("after a failover, the steps of docs/operations/failover.md bring back what RabbitMQ had delivered", async (t) => {
  const queue = await openQueue(t, rabbitmq);
  if (queue === undefined) return;
  const replicas = await startReplicas("asynchronous");
  onTestEnd(t, () => replicas.stop());
  const options = { limits: { progressEveryMs: 300 } };
  const { inbox, store, pool, schema, logged } = await testInbox(t, options, { url: replicas.url });
  const run = stopAtEnd(t, inbox.run(await queue.source(), recordEffect));
  await queue.publish(["kept"]);
  await until(async () => (await run.health()).lag === 0 && run.stats().settled === 1);
  await until(async () => (await pool.query("select from source where history is not null")).rowCount === 1);
  const { rows } = await pool.query<{ lsn: string }>("select pg_current_wal_flush_lsn() as lsn");
  const replayed = "select from pg_stat_replication where replay_lsn >= $1::pg_lsn";
  await until(async () => (await pool.query(replayed, [rows[0]!.lsn])).rowCount === 1);
  replicas.cutReplication();
  await queue.publish(["lost"]);
  await until(() => run.stats().settled === 2);
  await replicas.failOver("left running");
  assert.deepEqual(await appliedIn(pool), ["kept"]);

  const command = /inbox reconcile --consumer accounting --since \S+ --until \S+ --file sent\.txt/;
  documented("operations/failover.md", command);
  const [, ...args] = (await until(() => command.exec(logged.join("\n"))))![0].split(" ");
  const directory = mkdtempSync(join(tmpdir(), "inbox-failover-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  const file = join(directory, "sent.txt");
  writeFileSync(file, "kept\nlost\n");
  const { code, stdout, stderr } = await runHere(
    [...args.slice(0, -1), file, "--producer", "shop", "--schema", schema],
    {
      env: { DATABASE_URL: replicas.url },
    },
  );
  assert.equal(code, 3, stdout + stderr);
  assert.match(stdout, /missing.*\blost\b/);

  await queue.publish(["kept", "lost"]);
  await until(() => run.stats().settled === 4);
  assert.deepEqual(await appliedIn(pool), ["kept", "lost"]);
  const findings = async () => (await doctor(store)).filter((one) => one.code === "messages-lost");
  const [finding] = await findings();
  await pool.query(finding!.commands.find((one) => one.startsWith("update"))!);
  assert.deepEqual(await findings(), []);
  await run.stop();
});

test("after a move by the steps of docs/operations/upgrading.md, RabbitMQ's copies are duplicates and its backlog is applied", async (t) => {
  const queue = await openQueue(t, rabbitmq);
  if (queue === undefined) return;
  const [from, to] = await Promise.all([
    ownServer(t, { wal_level: "logical" }),
    ownServer(t, { wal_retrieve_retry_interval: "100" }),
  ]);
  const [old, moved] = [await testPool(t, { url: from.url }), await testPool(t, { url: to.url })];
  for (const pool of [old, moved]) {
    await migrate(pool);
    await pool.query("create table applied (message_id text not null)");
  }
  const runOn = async (pool: pg.Pool): Promise<Run> => {
    const inbox = new TestRoute({ store: postgres(pool), consumer: "accounting", logger: keepLog().logger });
    return stopAtEnd(t, inbox.run(await queue.source(), recordEffect));
  };
  const before = await runOn(old);
  await queue.publish(["1"]);
  await until(() => before.stats().settled === 1);

  await moved.query(documented("operations/upgrading.md", /truncate inbox\.[^`]+/));
  await old.query("create publication everything for all tables");
  await moved.query(`create subscription move connection '${from.url}' publication everything`);
  await queue.publish(["2"]);
  await until(() => before.stats().settled === 2);
  await before.stop();
  await queue.publish(["1", "2", "3"]);
  const copying = "select from pg_subscription_rel where srsubstate <> 'r'";
  await until(
    async () => (await moved.query(copying)).rowCount === 0 && (await appliedIn(moved)).length === 2,
  );
  await moved.query("drop subscription move");
  const { code, stderr } = await runHere(["migrate"], { env: { DATABASE_URL: to.url } });
  assert.equal(code, 0, stderr);

  const after = await runOn(moved);
  await until(() => after.stats().settled === 3);
  assert.deepEqual(await appliedIn(moved), ["1", "2", "3"]);
  await after.stop();
});
