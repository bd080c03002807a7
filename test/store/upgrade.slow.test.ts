import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { createBroker, type Broker } from "../../examples/demo/broker.ts";
import { seededRandom } from "../../examples/demo/random.ts";
import { thisRelease } from "../../src/store/schema/release.ts";
import { rollingReleases } from "../releases/releases.ts";
import { check } from "./upgrade-load/check.ts";
import { accounts, createMessages, type Messages } from "./upgrade-load/messages.ts";
import { startOperator } from "./upgrade-load/operator.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { inTime, until } from "../support/wait.ts";
import { testDatabase } from "../support/postgres.ts";
import { buildReleases } from "./releases.ts";
import type { Told } from "./upgrade-process.ts";

test("from the last release, an upgrade and a rollback under load lose nothing, double nothing, and let messages go on", (t) =>
  upgradeAndRollBack(t, rollingReleases.at(-1)!));

async function upgradeAndRollBack(
  t: Scope,
  { commit, schemaVersion }: (typeof rollingReleases)[number],
): Promise<void> {
  const upgrades = thisRelease()
    .upgrades.filter(({ version }) => version > schemaVersion)
    .map(({ name }) => name);
  const releases = await buildReleases(commit, join(import.meta.dirname, "upgrade-process.ts"));
  onTestEnd(t, releases.remove);
  const { pool, url, schema } = await testDatabase(t);
  await createTables(pool);
  const messages = createMessages(seededRandom(19));
  const broker = brokerOf(messages);

  const running: ChildProcess[] = [];
  const start = async (release: string): Promise<Told> => {
    const child = fork(release, [JSON.stringify({ url, schema })], { execArgv: [] });
    onTestEnd(t, () => void child.kill("SIGKILL"));
    running.push(child);
    broker.serve(child);
    return ((await inTime("the process starts", once(child, "message"))) as [Told])[0];
  };
  /** Ends the process that has run for the longest time. */
  const end = async (signal: NodeJS.Signals): Promise<void> => {
    const child = running.shift()!;
    const gone = once(child, "exit");
    child.kill(signal);
    const [code] = (await inTime("the process ends", gone, broker.counts)) as [number | null];
    assert.equal(code, signal === "SIGTERM" ? 0 : null);
  };
  /** One process after another. The first one migrates, while three old ones work. */
  const replaceAll = async (release: string, migrated: readonly string[]): Promise<void> => {
    assert.deepEqual(await start(release), { migrated });
    await end("SIGKILL");
    for (let i = 0; i < 2; i++) {
      assert.deepEqual(await start(release), { migrated: [] });
      await end("SIGTERM");
    }
  };

  assert.ok("migrated" in (await start(releases.now)));
  assert.deepEqual((await pool.query("select max(version) from migration")).rows, [{ max: schemaVersion }]);
  await Promise.all([start(releases.now), start(releases.now)]);
  const operator = startOperator(pool, schema);
  onTestEnd(t, () => operator.stop());
  const stopFeed = every(t, () => {
    while (broker.counts().ready < 60) broker.publish(messages.next());
  });
  await until(async () => broker.counts().acks > 60);
  // It must have its lock before the migration begins.
  const reader = await pool.connect();
  await reader.query("begin");
  await reader.query("select count(*) from message");
  const report = longReport(reader, pool, schema);
  await replaceAll(releases.next, [...upgrades, "note", "functions"]);
  await report;
  await replaceAll(releases.now, []);
  await stopFeed();

  await inTime("every message is acknowledged", broker.drained(), broker.counts);
  assert.ok(await operator.nothingPending(AbortSignal.timeout(60_000)), "nothing waits");
  const { lost, doubled, wrong, applied } = await check(pool, messages);
  assert.deepEqual({ lost, doubled, wrong }, { lost: 0, doubled: 0, wrong: [] });
  const { rows } = await pool.query("select count(distinct id)::int as mails from mail");
  assert.deepEqual(rows, [{ mails: applied }]);

  while (running.length > 0) await end("SIGTERM");
  assert.deepEqual(await start(releases.breaking), { migrated: ["remark", "functions"] });
  for (const release of [releases.now, releases.next]) {
    const told = await start(release);
    assert.ok("refused" in told && told.refused === "schema-newer", JSON.stringify(told));
    assert.match(told.text, /needs transactional-inbox 99\.0\.0 or later\. This is /);
  }
}

async function createTables(pool: pg.Pool): Promise<void> {
  await pool.query("create table applied (message_id text, payload text, amount int)");
  await pool.query("create table mail (id text)");
  await pool.query("create table account (id int primary key, balance bigint not null default 0)");
  await pool.query("insert into account (id) select generate_series(1, $1::int)", [accounts]);
}

function brokerOf(messages: Messages): Broker {
  const broker = createBroker({
    prefetch: 20,
    onAck({ body }) {
      const copy = messages.afterAck(body);
      if (copy !== undefined) broker.publish([copy], { redelivered: true });
    },
  });
  return broker;
}

/** Keeps a transaction that has read the ledger open until the migration has waited for it, and has let messages go on. */
async function longReport(client: pg.PoolClient, pool: pg.Pool, schema: string): Promise<void> {
  await until(async () => {
    const { rowCount } = await pool.query(
      "select from pg_stat_activity where wait_event_type = 'Lock' and starts_with(query, 'lock table') and strpos(query, $1) > 0",
      [schema],
    );
    return rowCount === 1;
  });
  const applied = async (): Promise<number> => (await pool.query("select from applied")).rows.length;
  // More than the three processes have in hand.
  const enough = (await applied()) + 61;
  await until(applied, (count) => count >= enough);
  await client.query("commit");
  client.release();
}

const tickMs = 20;

/** Works once a tick, and never twice at the same time. */
function every(t: Scope, work: () => unknown): () => Promise<void> {
  let stopped = false;
  const ended = (async () => {
    while (!stopped) {
      await Promise.all([work(), sleep(tickMs)]);
    }
  })();
  const stop = (): Promise<void> => {
    stopped = true;
    return ended;
  };
  onTestEnd(t, stop);
  return stop;
}
