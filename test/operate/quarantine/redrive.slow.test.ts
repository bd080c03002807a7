import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import * as fc from "fast-check";
import type pg from "pg";
import { bundle } from "../../../scripts/bundle.ts";
import { InboxError, PermanentError } from "../../../src/errors.ts";
import type { MessageHandler } from "../../../src/inbox/handler.ts";
import { createAdmin } from "../../../src/operate/admin.ts";
import type { Admin } from "../../../src/operate/admin-types.ts";
import { refused, sent } from "../../../src/relay.ts";
import { decideMany } from "../../../src/store/quarantine/decide.ts";
import { spawnInbox } from "../../cli/run-inbox.ts";
import { testOutbox, type TestOutbox } from "../../outbox/support.ts";
import { effectsInOrder, listSource, until } from "../../inbox/waiting/support.ts";
import { effect, startRelay, until as untilHolds } from "../../relay/support.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { ann, consumer, entryId, put, putMany, testStore, type TestStore } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const program = await bundle(join(import.meta.dirname, "operator-process.ts"));

interface Actor {
  /** Lets it begin. */
  readonly begin: () => void;
  /** Ends its stdin and resolves with what it counted. */
  readonly result: () => Promise<Record<string, number>>;
}

/** Starts a process and resolves when it is ready to begin. */
async function actor(t: Scope, { url, schema }: TestStore, task: object): Promise<Actor> {
  const child = spawn(process.execPath, [program], { stdio: ["pipe", "pipe", "inherit"] });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  child.stdin.write(`${JSON.stringify({ url, schema, entries: [], messages: [], ...task })}\n`);
  assert.equal((await lines.next()).value, "READY");
  return {
    begin: () => void child.stdin.write("\n"),
    async result() {
      child.stdin.end();
      return JSON.parse(String((await lines.next()).value)) as Record<string, number>;
    },
  };
}

const effectTable = (pool: pg.Pool): Promise<unknown> =>
  pool.query("create table applied (message_id text not null, at timestamptz default clock_timestamp())");

const recordEffect: MessageHandler = async ({ id }, { tx }) => {
  await tx.query("insert into applied (message_id) values ($1)", [id]);
};

test(
  "three deciding processes, redeliveries and workers at once: each message is applied once, and each entry has one decision",
  { timeout: 120_000 },
  async (t) => {
    const test = await testStore(t);
    const { store, pool, admin } = test;
    await effectTable(pool);
    const messages = Array.from({ length: 60 }, (_, i) => `m${i}`);
    for (const id of messages) await put(store, id, { payload: `{"id":"${id}"}`, key: `k${id.length}` });
    const entries = (await admin.listQuarantine()).map(({ id }) => id).toReversed();

    const actors = await Promise.all([
      actor(t, test, { kind: "retry", by: "ann", entries }),
      actor(t, test, { kind: "repair", by: "bob", entries: entries.toReversed() }),
      actor(t, test, { kind: "retry", by: "cleo", entries }),
      actor(t, test, { kind: "redeliver", messages }),
      actor(t, test, { kind: "work" }),
      actor(t, test, { kind: "work" }),
    ]);
    // The redeliveries first: they should meet messages before their decision.
    for (const { begin } of actors.toReversed()) begin();
    const people = await Promise.all(actors.slice(0, 3).map(({ result }) => result()));
    await until(pool, "not exists (select from waiting)");
    const [redelivered] = await Promise.all(actors.slice(3).map(({ result }) => result()));

    const sum = (name: string): number => people.reduce((total, counts) => total + (counts[name] ?? 0), 0);
    assert.deepEqual([sum("decided"), sum("already-decided")], [60, 120], JSON.stringify(people));
    const { rows } = await pool.query<{ effects: number; messages: number }>(
      "select count(*)::int as effects, count(distinct message_id)::int as messages from applied",
    );
    assert.deepEqual(rows, [{ effects: 60, messages: 60 }]);
    // Each redelivery found its message stored or applied, before and after a repair, and ran no handler.
    const outcomes = Object.keys(redelivered!).filter((outcome) => outcome !== "busy");
    assert.deepEqual(outcomes.toSorted(), ["duplicate", "stored"], JSON.stringify(redelivered));
    assert.equal(await admin.countQuarantine(), 0);
  },
);

const keyed = (id: string) => ({ producer: "shop", id, key: id.slice(0, 1), payload: `{"id":"${id}"}` });

test("a retried message is processed before the messages that waited behind it", async (t) => {
  const { store, pool, admin } = await testStore(t);
  await effectTable(pool);
  const inbox = new TestRoute({ store, consumer, retry: { delayMs: 1, maxAttempts: 1 } });
  let broken = true;
  const handler: MessageHandler = async (message, context) => {
    if (broken && message.id === "a1") throw new Error("not yet");
    await recordEffect(message, context);
  };
  await inbox.run(listSource(["a1", "a2", "b1", "a3"].map(keyed)), handler).finished;
  assert.deepEqual(await effectsInOrder(pool), ["b1"]);
  const [behind] = await admin.explain({ id: "a3", consumer, producer: "shop" });
  assert.deepEqual([behind!.state, behind!.waitsFor], ["behind", "decision"]);
  broken = false;
  await admin.decide("retry", await entryId(store, "a1"), ann);
  await inbox.run(listSource(["a4", "b2"].map(keyed)), handler).finished;
  const order = await effectsInOrder(pool);
  assert.deepEqual(
    order.filter((id) => id.startsWith("a")),
    ["a1", "a2", "a3", "a4"],
  );
  assert.deepEqual(order.toSorted(), ["a1", "a2", "a3", "a4", "b1", "b2"]);
});

test("entries with one key are processed in the order in which they arrived, whatever the order of the decisions", async (t) => {
  const { store, pool, admin } = await testStore(t);
  await effectTable(pool);
  const ids = ["m1", "m2", "m3", "m4", "m5"];
  for (const id of ids) await put(store, id, { key: "k" });
  for (const id of ["m3", "m5", "m1"]) await admin.decide("retry", await entryId(store, id), ann);
  await admin.decideMany("retry", { key: "k" }, { ...ann, expected: 2 });
  await new TestRoute({ store, consumer, formerNames: [""] }).work(recordEffect, { untilDrained: true })
    .finished;
  assert.deepEqual(await effectsInOrder(pool), ids);
});

test("after a discard the messages behind it are processed", async (t) => {
  const { store, pool, admin } = await testStore(t);
  await effectTable(pool);
  const inbox = new TestRoute({ store, consumer });
  const handler: MessageHandler = async (message, context) => {
    if (message.id === "a1") throw new PermanentError("never");
    await recordEffect(message, context);
  };
  await inbox.run(listSource(["a1", "a2", "a3"].map(keyed)), handler).finished;
  assert.deepEqual(await effectsInOrder(pool), []);
  await admin.decide("discard", await entryId(store, "a1"), ann);
  await inbox.work(handler, { untilDrained: true }).finished;
  assert.deepEqual(await effectsInOrder(pool), ["a2", "a3"]);
});

test("what fails again waits for another decision, so nothing is retried forever", async (t) => {
  const { store, pool, admin } = await testStore(t);
  await effectTable(pool);
  const inbox = new TestRoute({ store, consumer, retry: { delayMs: 1, maxAttempts: 2 } });
  let runs = 0;
  const failing: MessageHandler = () => {
    runs++;
    throw new Error("never");
  };
  await inbox.run(listSource([keyed("m1")]), failing).finished;
  assert.equal(runs, 2);
  const [first] = await admin.listQuarantine();
  await admin.decide("retry", first!.id, ann);
  await inbox.work(failing, { untilDrained: true }).finished;
  const [second, ...others] = await admin.listQuarantine();
  assert.deepEqual(others, []);
  assert.deepEqual([second?.previousId, second?.code], [first!.id, "attempts-exhausted"]);
  const ran = runs;
  assert.ok(ran > 2 && ran <= 4, `${ran} runs`);
  await inbox.work(failing, { untilDrained: true }).finished;
  assert.equal(runs, ran);
  await admin.repair(second!.id, { payload: '{"id":"m1","repaired":true}' }, ann);
  await inbox.work(recordEffect, { untilDrained: true }).finished;
  assert.deepEqual(await effectsInOrder(pool), ["m1"]);
});

test(
  "a decision whose command was killed is finished by a running worker, and nothing is processed twice",
  { timeout: 120_000 },
  async (t) => {
    const { store, pool, admin, url, schema } = await testStore(t);
    await effectTable(pool);
    const count = 1_700;
    await putMany(pool, count, 40);
    const locker = await pool.connect();
    try {
      await locker.query("begin");
      // The third part of the decision waits here.
      await locker.query("select from message where message_id = 'm1200' for update");
      const child = spawnInbox(
        ["quarantine", "retry", "--all", "--expected", String(count), "--why", "fixed", "--schema", schema],
        { env: { DATABASE_URL: url } },
      );
      child.stdin!.end();
      const { rows } = await locker.query<{ pid: number }>("select pg_backend_pid() as pid");
      await until(
        pool,
        `exists (select from pg_stat_activity where ${rows[0]!.pid} = any (pg_blocking_pids(pid)))`,
      );
      const exited = once(child, "exit");
      child.kill("SIGKILL");
      await exited;
      await locker.query("rollback");
    } finally {
      locker.release();
    }
    const [left] = await admin.decisions();
    assert.ok(left!.done >= 1_000 && left!.done < count, `${left!.done} done`);
    await using work = new TestRoute({ store, consumer, formerNames: [""] }).work(recordEffect);
    await until(pool, `(select count(*) from applied) = ${count}`);
    await work.stop();
    const [done] = await admin.decisions();
    assert.deepEqual([done!.done, done!.skipped, done!.finishedAt === undefined], [count, 0, false]);
    const { rows } = await pool.query("select message_id from applied group by 1 having count(*) > 1");
    assert.deepEqual(rows, []);
  },
);

test("a decision that nobody carries out is finished by a running relay", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  const refusing = await startRelay(t, place, { there: () => refused(new Error("no")) });
  await place.commit((client) => place.outbox.sendAll(client, [effect("a"), effect("b")]));
  await untilHolds(
    () => admin.countQuarantine(),
    (open) => open === 2,
  );
  await refusing.stop();
  await decideMany(place.store, "retry", {}, { ...ann, expected: 2 });
  const arrived: string[] = [];
  await startRelay(t, place, { there: ({ id }) => (arrived.push(id), sent()) });
  await untilHolds(() => arrived.length === 2);
  assert.equal((await admin.decisions())[0]!.done, 2);
});

/** Each quarantined effect has one open entry, and each open entry has such an effect. */
async function agree({ pool }: TestOutbox): Promise<void> {
  const { rows } = await pool.query<{ n: number }>(`
    select count(*)::int as n
      from (select position from waiting where state = 'quarantined') w
      full join (select position from quarantine where status = 'open') q using (position)
     where w.position is null or q.position is null`);
  assert.equal(rows[0]!.n, 0);
}

const decider = { by: "ann", why: "at random" };

/** Decides about everything that is refused, in ways that `choose` gives, until it is stopped. */
async function decideAtRandom(admin: Admin, choose: () => number, over: () => boolean): Promise<void> {
  while (!over()) {
    for (const { id } of await admin.listQuarantine({ limit: 5 })) {
      try {
        const way = choose();
        if (way < 6) await admin.decide("retry", id, decider);
        else if (way < 8) await admin.repair(id, { payload: `repaired ${id}` }, decider);
        else await admin.decide("discard", id, decider);
      } catch (error) {
        // Someone else was faster.
        if (!(error instanceof InboxError) || error.code !== "already-decided") throw error;
      }
    }
    await new Promise((resolve) => setImmediate(resolve));
  }
}

test("relays and decisions at random: the order of each key holds, and each effect is sent or discarded once", async (t) => {
  const numbers = await fc.sample(fc.nat(9), { numRuns: 4_000, seed: 20_301 });
  let next = 0;
  const choose = (): number => numbers[next++ % numbers.length]!;
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  const arrived: string[] = [];
  const deliver = {
    deliver: async (given: { readonly id: string }) => {
      await new Promise((resolve) => setImmediate(resolve));
      if (choose() < 4) return refused(new Error(`not now ${given.id}`));
      arrived.push(given.id);
      return sent();
    },
    concurrency: 4,
  };
  await startRelay(t, place, { there: deliver });
  await startRelay(t, place, { there: deliver });
  const keys = 6;
  const ids = Array.from({ length: 90 }, (_, i) => `m${i}`);
  let over = false;
  const people = [1, 2, 3].map(() => decideAtRandom(admin, choose, () => over));
  for (let at = 0; at < ids.length; at += 10) {
    await place.commit((client) =>
      place.outbox.sendAll(
        client,
        ids.slice(at, at + 10).map((id) => effect(id, { key: `k${Number(id.slice(1)) % keys}` })),
      ),
    );
    await agree(place);
  }
  await until(place.pool, "not exists (select from waiting where state <> 'discarded')");
  over = true;
  await Promise.all(people);
  await agree(place);
  const discarded = await admin.listQuarantine({ status: "discarded", limit: 1_000 });
  assert.deepEqual([...arrived, ...discarded.map(({ messageId }) => messageId!)].toSorted(), ids.toSorted());
  for (let key = 0; key < keys; key++) {
    const own = arrived.map((id) => Number(id.slice(1))).filter((n) => n % keys === key);
    assert.deepEqual(
      own,
      own.toSorted((a, b) => a - b),
    );
  }
  const [decisions, entries] = [
    await admin.decisions(1_000),
    await admin.listQuarantine({ status: "all", limit: 1_000 }),
  ];
  assert.equal(decisions.length, entries.length);
  assert.equal(new Set(entries.map(({ decisionId }) => decisionId)).size, entries.length);
});
