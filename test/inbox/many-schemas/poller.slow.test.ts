import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createAdmin, postgres, retryIn } from "../../../src/index.ts";
import { Poller, type PollerParts } from "../../../src/queue/poller.ts";
import { again, sent, type Effect } from "../../../src/relay.ts";
import { createRelay } from "../../../src/relay/create-relay.ts";
import { query } from "../../../src/store/connection.ts";
import { listenToAll } from "../../../src/store/queue/hints.ts";
import type { Store } from "../../../src/store/store.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { testPool } from "../../support/postgres.ts";
import { inTime, until } from "../../support/wait.ts";
import { addTenant, lockTenant, memoryBroker, payment, tenantDatabase } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const consumer = "accounting";
const hourMs = 3_600_000;
const schema = ({ tenant }: { readonly tenant: string }): string => `tenant_${tenant}`;

async function setUp(t: TestContext, tenants: readonly string[]) {
  const { pool, url } = await tenantDatabase(t, tenants);
  const store = postgres(pool, { schema });
  const { logger, logged } = keepLog();
  const retry = { delayMs: hourMs, maxDelayMs: hourMs };
  const newInbox = () => new TestRoute({ store, consumer, logger, retry });
  const poll = (parts: Pick<PollerParts, "scanMs" | "visit"> & Partial<PollerParts>) => {
    const stopping = new AbortController();
    const usual = { stores: store, queues: [consumer], begin: () => undefined, failed: () => undefined };
    const ended = new Poller({ ...usual, ...parts }, stopping.signal).run();
    const stop = (): Promise<void> => {
      stopping.abort();
      return ended;
    };
    onTestEnd(t, stop);
    return stop;
  };
  return { pool, url, store, logger, logged, newInbox, poll };
}

test("the poller comes back when a retry is due, without waiting for its next scan", async (t) => {
  const { pool, newInbox, poll } = await setUp(t, ["a"]);
  await newInbox().accept(payment("a", "m"));
  await pool.query("update tenant_a.waiting set state = 'scheduled', due_at = now() + interval '1 second'");
  await pool.query(
    "insert into tenant_a.slot (queue, slot) select queue, slot from tenant_a.waiting on conflict do nothing",
  );
  let dueInMs: number | undefined;
  poll({ scanMs: hourMs, visit: async (_, [backlog]) => void (dueInMs = backlog!.dueInMs) });
  await until(() => dueInMs === 0);
});

test("the poller goes on past a locked schema and a visit that hangs, and ends in spite of them", async (t) => {
  const { pool, poll } = await setUp(t, ["a", "b", "c"]);
  const unlock = await lockTenant(t, pool, "a");
  const visited: string[] = [];
  const failed = new Set<string>();
  const visitsOf = (name: string): number => visited.filter((one) => one === name).length;
  const stop = poll({
    scanMs: 1,
    failed: (name) => void failed.add(name),
    visit(name) {
      visited.push(name);
      return name === "tenant_b" ? new Promise(() => undefined) : Promise.resolve();
    },
  });
  await until(() => failed.has("tenant_a") && visitsOf("tenant_b") > 0 && visitsOf("tenant_c") >= 3);
  assert.deepEqual([visitsOf("tenant_a"), visitsOf("tenant_b")], [0, 1]);
  await unlock();
  await until(() => visitsOf("tenant_a") > 0);
  await inTime("the poller ends", stop());
});

test("a run takes from the queue of a schema only if something waits there", async (t) => {
  const { pool, store, logger, newInbox } = await setUp(t, ["a"]);
  let takes = 0;
  const storeOf = (name: string): Store => ({
    ...store.storeOf(name),
    async connect(timeoutMs) {
      const connection = await store.storeOf(name).connect(timeoutMs);
      return {
        ...connection,
        query(text, values, format) {
          if (text.includes('"tenant_a".take')) takes++;
          return connection.query(text, values, format);
        },
      };
    },
  });
  const broker = memoryBroker();
  const run = new TestRoute({ store: { ...store, storeOf }, consumer, logger }).run(broker.source, () => []);
  onTestEnd(t, async () => void (await run.stop()));
  broker.send([payment("a", "m")]);
  // The counts are written when the worker of the schema has ended.
  await until(async () => (await pool.query("select from tenant_a.tally")).rowCount !== 0);
  assert.equal(takes, 0);
  await newInbox().accept(payment("a", "stored"));
  await until(() => run.stats().pending.outcomes.applied === 1);
  assert.ok(takes > 0);
});

test("a schema in which a message waits shows its worker and what is stuck, until the message is applied", async (t) => {
  const { pool, store, newInbox } = await setUp(t, ["a"]);
  await newInbox().accept(payment("a", "m"));
  const failing = newInbox().work(() => assert.fail("no rates"));
  await until(async () => (await pool.query("select from tenant_a.attempt")).rowCount === 1);
  await failing.stop();
  await pool.query("update tenant_a.attempt set at = at - interval '5 minutes'");
  const workers = async () =>
    (await pool.query("select from tenant_a.worker where source = '' and closed_at is null")).rowCount;
  let calls = 0;
  const work = newInbox().work(() => (++calls === 1 ? retryIn(1_500) : []));
  onTestEnd(t, async () => void (await work.stop()));
  const { stuck } = await until(
    () => work.health(),
    (health) => health.stuck !== undefined,
  );
  assert.deepEqual(
    stuck!.map((one) => [one.schema, one.waitsFor, one.cause]),
    [["tenant_a", "attempt", undefined]],
  );
  assert.equal(await workers(), 1);
  await createAdmin({ store: store.storeOf("tenant_a") }).retryNow({ consumer });
  await until(() => work.stats().outcomes.applied === 1);
  await until(async () => (await workers()) === 0);
});

test("a run ends if its consumer is retired in the schema of a message", async (t) => {
  const { pool, newInbox } = await setUp(t, ["a"]);
  await pool.query(`insert into tenant_a.decision (kind, queue, decided_by, reason, subject, finished_at)
                    values ('retire', '${consumer}', 'ann', 'replaced', '{"successor":"next"}', now())`);
  const broker = memoryBroker();
  const run = newInbox().run(broker.source, () => []);
  broker.send([payment("a", "m")]);
  await assert.rejects(run.finished, { code: "consumer-retired" });
  assert.equal((await pool.query("select from tenant_a.message")).rowCount, 0);
});

test("a notification names the schema in which a message was stored", async (t) => {
  const { store, newInbox } = await setUp(t, ["a"]);
  const named = new Set<string>();
  const hints = listenToAll(store.home, consumer, (name) => void named.add(name));
  onTestEnd(t, async () => hints.close());
  await until(() => hints.heard());
  await newInbox().accept(payment("a", "m"));
  await until(() => named.has("tenant_a"));
});

test("a relay retries the effects of one schema while another is locked, and has no heartbeat when it is done", async (t) => {
  const { pool, store, logger, newInbox } = await setUp(t, ["a", "b"]);
  for (const tenant of ["a", "b"])
    await newInbox().process(payment(tenant, "m"), (_, { outbox }) => {
      outbox.send({ destination: "mail", payload: tenant });
    });
  const unlock = await lockTenant(t, pool, "a");
  const calls: (string | null)[] = [];
  const relay = createRelay({
    producer: "accounting",
    store,
    logger,
    destinations: { mail: (effect) => (calls.push(effect.text()) === 1 ? again("not now") : sent()) },
  });
  await relay.start();
  onTestEnd(t, () => relay.stop());
  await until(() => relay.health()["mail"]!.sent === 1);
  assert.deepEqual(calls, ["b", "b"]);
  await unlock();
  await until(() => relay.health()["mail"]!.sent === 2);
  const open =
    "select from tenant_a.worker where closed_at is null union all select from tenant_b.worker where closed_at is null";
  await until(async () => (await pool.query(open)).rowCount === 0);
});

test("a relay sends the effects of a schema that was dropped and created again", async (t) => {
  const { pool, store, logger, newInbox } = await setUp(t, ["a"]);
  const ask = (id: string) =>
    newInbox().process(payment("a", id), (_, { outbox }) => {
      outbox.send({ destination: "mail", payload: id });
    });
  const calls: (string | null)[] = [];
  const mail = (effect: Effect) => (calls.push(effect.text()), sent());
  const relay = createRelay({ producer: "accounting", store, logger, destinations: { mail } });
  await ask("before");
  await relay.start();
  onTestEnd(t, () => relay.stop());
  await until(() => calls.length === 1);
  await until(
    async () => (await pool.query("select from tenant_a.worker where closed_at is null")).rowCount === 0,
  );
  await pool.query("alter schema tenant_a rename to former_a");
  await addTenant(pool, "a");
  // The relay may have listed the schemas while this one was missing, and that list holds for a second.
  await until(async () => (await store.list()).includes("tenant_a"));
  assert.equal((await ask("after")).outcome, "applied");
  await until(() => calls.length === 2);
  assert.deepEqual(calls, ["before", "after"]);
});

test("a pause that a destination asks for holds for all schemas, until an operator ends it for all", async (t) => {
  const { pool, store, logger, newInbox } = await setUp(t, ["a", "b"]);
  const request = (tenant: string) =>
    newInbox().process(
      payment(tenant, "m"),
      (_, { outbox }) => void outbox.send({ destination: "mail", payload: tenant }),
    );
  const calls: (string | null)[] = [];
  const mail = (effect: Effect) => {
    calls.push(effect.text());
    return calls.length === 1 ? again("too many", { pauseMs: hourMs }) : sent();
  };
  const relay = createRelay({ producer: "accounting", store, logger, destinations: { mail } });
  await relay.start();
  onTestEnd(t, () => relay.stop());
  await request("a");
  await until(() => relay.health()["mail"]!.state === "paused");
  await request("b");
  await until(
    async () => (await pool.query("select from tenant_b.worker where report ? 'pausedForMs'")).rowCount === 1,
  );
  assert.deepEqual(calls, ["a"]);

  await until(
    async () => (await pool.query("select from inbox.breaker where name = 'asked'")).rowCount === 1,
  );
  await createAdmin({ store: store.home }).retryNow({ destination: "mail" });
  await until(() => calls.includes("b"));
});

test("a connection is replaced when it has sent very many different statements to schemas", async (t) => {
  const { url } = await setUp(t, ["a"]);
  const store = postgres(await testPool(t, { url, max: 1 }), { schema }).storeOf("tenant_a");
  const pidsOf = async (textOf: (i: number) => string): Promise<number> => {
    const pids = new Set<number>();
    for (let i = 0; i < 400; i++) pids.add((await query<{ pid: number }>(store, textOf(i)))[0]!.pid);
    return pids.size;
  };
  assert.equal(await pidsOf(() => "select pg_backend_pid() as pid from inbox.migration"), 1);
  assert.equal(await pidsOf((i) => `select pg_backend_pid() as pid, ${i} from inbox.migration`), 2);
});

test("a relay that cannot look at a schema from its start is paused until it can", async (t) => {
  const { pool, store, logger } = await setUp(t, ["a"]);
  await pool.query("alter table tenant_a.slot rename to former_slot");
  const relay = createRelay({ producer: "accounting", store, logger, destinations: { mail: () => sent() } });
  await relay.start();
  onTestEnd(t, () => relay.stop());
  await until(() => relay.health()["mail"]!.state === "paused");
  assert.match(relay.health()["mail"]!.lastError!, /Could not look for effects in schema "tenant_a"/);
  await pool.query("alter table tenant_a.former_slot rename to slot");
  await until(() => relay.health()["mail"]!.state === "open");
});
