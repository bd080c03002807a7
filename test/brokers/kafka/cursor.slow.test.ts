import assert from "node:assert/strict";
import test from "node:test";
import { offsets, postgres, type MessageHandler, type OffsetsOptions } from "../../../src/index.ts";
import { kafka } from "../../../src/kafka.ts";
import { migrate } from "../../../src/store/schema/install.ts";
import { testDatabase } from "../../support/postgres.ts";
import { TestRoute } from "../../support/route.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import {
  assertCommitted,
  clients,
  eventually,
  quickKafka,
  recreate,
  testTopic,
  type TestTopic,
} from "./support.ts";

// Records without ids, on the real broker.

const records = (from: number, count: number, partitions = 1) =>
  Array.from({ length: count }, (_, i) => {
    const n = from + i;
    return { key: `k${n % 5}`, value: JSON.stringify({ n }), partition: n % partitions };
  });

for (const [name, makeClient] of Object.entries(clients)) {
  // Only kafkajs cannot tell the topic's id.
  const declared = (at: TestTopic, id: string): OffsetsOptions =>
    name === "kafkajs" ? { topicIds: { [at.topic]: id } } : {};

  async function open(t: test.TestContext, at: TestTopic) {
    const { schema, pool } = await testDatabase(t, { max: 12 });
    await migrate(pool, { schema });
    await pool.query("create table applied (position bigserial, n int, by text)");
    return {
      pool,
      schema,
      member: async (by: string, options: OffsetsOptions, before?: () => Promise<void> | void) => {
        const client = await makeClient(t, at);
        if (client === undefined) return undefined;
        const source = quickKafka(
          { client, topics: [at.topic], groupId: `${at.groupId}-${by}` },
          { revokeTimeoutMs: 300 },
        );
        const inbox = new TestRoute({
          store: postgres(pool, { schema }),
          consumer: "accounting",
          lanes: 2,
          protect: offsets(options),
          limits: { progressEveryMs: 100 },
          // What a handler that is held up has not begun is left to others.
          ...(before && { maxBatch: 1 }),
        });
        const handler: MessageHandler = async (message, { tx }) => {
          await before?.();
          const { n } = message.json() as { n: number };
          await tx.query("insert into applied (n, by) values ($1, $2)", [n, by]);
        };
        const run = inbox.run(source, handler);
        t.after(() => run.stop().catch(() => undefined));
        return { source, run };
      },
      applied: async (): Promise<number[]> =>
        (await pool.query<{ n: number }>("select n from applied order by position")).rows.map(({ n }) => n),
      messages: async (): Promise<number> =>
        Number((await pool.query<{ n: string }>(`select count(*) as n from ${schema}.message`)).rows[0]?.n),
    };
  }

  const numbers = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

  test(`${name}: another group of the same consumer goes on behind what is applied, and no record leaves a row`, async (t) => {
    const at = await testTopic(t, { numPartitions: 2 });
    if (at === undefined) return;
    const { member, applied, messages } = await open(t, at);
    await at.publish(records(0, 200, 2));
    const one = await member("one", declared(at, "first"));
    if (one === undefined) return;
    await eventually(applied, (list) => list.length >= 200);
    await one.run.stop();
    await at.publish(records(200, 100, 2));
    const two = (await member("two", declared(at, "first")))!;
    await eventually(applied, (list) => list.length >= 300);
    await assertCommitted({ ...at, committed: (p) => committed(at, `${at.groupId}-two`, p) }, 150);
    await two.run.stop();
    const list = await applied();
    assert.deepEqual(
      [...list].sort((a, b) => a - b),
      numbers(300),
      "each once",
    );
    for (const rest of [0, 1]) {
      const own = list.filter((n) => n % 2 === rest);
      assert.deepEqual(
        own,
        [...own].sort((a, b) => a - b),
        "in the order of its partition",
      );
    }
    assert.equal(await messages(), 0);
  });

  test(`${name}: a new owner begins when the transaction of the old one has ended, and nothing of the old one comes later`, async (t) => {
    const at = await testTopic(t);
    if (at === undefined) return;
    const { pool, schema, member, applied } = await open(t, at);
    let entered = (): void => undefined;
    let go = (): void => undefined;
    const inHandler = new Promise<void>((resolve) => (entered = resolve));
    const released = new Promise<void>((resolve) => (go = resolve));
    t.after(() => go());
    await at.publish(records(0, 5));
    const old = await member("old", declared(at, "first"), () => (entered(), released));
    if (old === undefined) return;
    await inHandler;
    const fresh = (await member("fresh", declared(at, "first")))!;
    const waits = await eventually(
      async () =>
        (
          await pool.query("select from pg_stat_activity where wait_event_type = 'Lock' and query like $1", [
            `%${schema}%log_owner%`,
          ])
        ).rows.length,
      (rows) => rows > 0,
    );
    assert.ok(waits > 0, "the new owner waits for the transaction of the old one");
    assert.equal(fresh.run.stats().deliveries, 0);
    go();
    assert.deepEqual(await eventually(applied, (list) => list.length >= 5), numbers(5));
    await assertCommitted({ ...at, committed: (p) => committed(at, `${at.groupId}-fresh`, p) }, 5);
    const { rows } = await pool.query<{ n: number; by: string }>(
      "select n, by from applied order by position",
    );
    assert.deepEqual(
      rows.map(({ n, by }) => `${n} by ${by}`),
      ["0 by old", "1 by fresh", "2 by fresh", "3 by fresh", "4 by fresh"],
    );
  });

  test(`${name}: what a stale replica lacks is read again without a restart`, async (t) => {
    const at = await testTopic(t);
    if (at === undefined) return;
    const { pool, schema, member, applied } = await open(t, at);
    await at.publish(records(0, 10));
    const one = await member("one", declared(at, "first"));
    if (one === undefined) return;
    await eventually(applied, (list) => list.length >= 10);
    // All that the last six transactions did is missing, as on a replica that had not got them yet.
    await pool.query(
      `with lost as (delete from applied where n > 3) update ${schema}.log_owner set applied = 3`,
    );
    await at.publish(records(10, 5));
    const list = await eventually(applied, (found) => found.length >= 15);
    assert.deepEqual(list, numbers(15));
    await one.run.stop();
  });

  test(`${name}: a topic that was made anew is not read until somebody agrees`, async (t) => {
    const at = await testTopic(t);
    if (at === undefined) return;
    const { member, applied } = await open(t, at);
    await at.publish(records(0, 10));
    const one = await member("one", declared(at, "first"));
    if (one === undefined) return;
    await eventually(applied, (list) => list.length >= 10);
    await one.run.stop();
    await recreate(at);
    await at.publish(records(100, 20));
    const two = (await member("two", declared(at, "second")))!;
    const error = await two.run.finished.then(
      () => undefined,
      (reason: unknown) => reason as Error,
    );
    assert.match(String(error?.message), /has the topic id .* confirm it: offsets\(\{ accept: "[^"]+" \}\)/);
    assert.equal((error?.cause as { code?: string }).code, "log-changed");
    assert.equal((await applied()).length, 10);
    const accept = /accept: "([^"]+)"/.exec(String(error?.message))?.[1] as string;
    const three = (await member("three", { ...declared(at, "second"), accept }))!;
    const list = await eventually(applied, (found) => found.length >= 30);
    assert.deepEqual(
      list.slice(10),
      numbers(20).map((n) => n + 100),
    );
    await three.run.stop();
  });
}

test("confluent: a topic that is made anew under its reader, and filled past what was read, is not read by the old cursor", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { schema, pool } = await testDatabase(t, { max: 12 });
  await migrate(pool, { schema });
  await pool.query("create table applied (position bigserial, n int)");
  const member = async (accept: readonly string[]) => {
    const client = await clients["confluent"]?.(t, at);
    if (client === undefined) return undefined;
    const source = quickKafka({
      ...{ client, topics: [at.topic], groupId: at.groupId },
    });
    const protect = offsets({ accept });
    const inbox = new TestRoute({ store: postgres(pool, { schema }), consumer: "accounting", protect });
    const run = inbox.run(source, async (message, { tx }) => {
      await tx.query("insert into applied (n) values ($1)", [(message.json() as { n: number }).n]);
    });
    t.after(() => run.stop().catch(() => undefined));
    return run;
  };
  const applied = async (): Promise<number[]> =>
    (await pool.query<{ n: number }>("select n from applied order by position")).rows.map(({ n }) => n);
  await at.publish(records(0, 10));
  const reader = await member([]);
  if (reader === undefined) return;
  const ended = reader.finished.then(() => "", String);
  await eventually(applied, (list) => list.length === 10);
  await assertCommitted(at, 10);
  await recreate(at);
  await at.publish(records(100, 40));
  assert.match(await ended, /was created again while it was read|has the topic id/);
  assert.equal((await applied()).length, 10, "nothing of the new one");
  const asked = await (await member([]))!.finished.then(() => "", String);
  const accept = /accept: "([^"]+)"/.exec(asked)?.[1] as string;
  const agreed = (await member([accept]))!;
  const list = await eventually(applied, (found) => found.length >= 50);
  assert.deepEqual(
    list.slice(10),
    Array.from({ length: 40 }, (_, i) => i + 100),
    "from its beginning, whatever the group has committed",
  );
  await agreed.stop();
});

test("kafkajs: a topic that was created again and filled past what was read is not read while its old id is declared", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { inbox, effects } = await testInbox(t, { protect: offsets({ topicIds: { [at.topic]: "first" } }) });
  const run = async () => {
    const client = (await clients["kafkajs"]?.(t, at))!;
    return inbox.run(kafka({ client, topics: [at.topic], groupId: at.groupId }), recordEffect);
  };
  const applied = async () => Object.keys(await effects()).length;
  await at.publish(records(0, 10));
  const one = await run();
  assert.equal(await eventually(applied, (count) => count === 10), 10);
  await one.stop();
  await recreate(at);
  await at.publish(records(100, 30));
  await assert.rejects((await run()).finished, /created again\. Set its new id/);
  assert.equal(await applied(), 10);
});

test("a partition that ends before what is applied is not read until somebody agrees to this end", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { schema, pool } = await testDatabase(t, { max: 12 });
  await migrate(pool, { schema });
  await pool.query("create table applied (n int)");
  const member = async (accept: readonly string[]) => {
    const client = (await clients["kafkajs"]?.(t, at))!;
    const protect = offsets({ topicIds: { [at.topic]: "first" }, accept });
    const source = kafka({ client, topics: [at.topic], groupId: at.groupId });
    const inbox = new TestRoute({ store: postgres(pool, { schema }), consumer: "accounting", protect });
    const run = inbox.run(source, async (message, { tx }) => {
      await tx.query("insert into applied values ($1)", [(message.json() as { n: number }).n]);
    });
    t.after(() => run.stop().catch(() => undefined));
    return run;
  };
  const applied = async () => (await pool.query("select from applied")).rows.length;
  await at.publish(records(0, 10));
  const one = await member([]);
  await eventually(applied, (count) => count === 10);
  await one.stop();
  // As it is where the log's last ten records were never written to another replica, or to the copy that was restored.
  await pool.query(`update ${schema}.log_owner set applied = 19`);
  const refused = await (await member([])).finished.then(() => "", String);
  assert.match(refused, /ends at offset 10, and it is applied up to 19/);
  await at.publish(records(10, 15));
  // What came meanwhile has grown past what is applied: the end is remembered all the same.
  const again = await (await member(["first"])).finished.then(() => "", String);
  assert.match(again, /accept: "first\/0@10"/);
  assert.equal(await applied(), 10);
  const agreed = await member(["first/0@10"]);
  await eventually(applied, (count) => count === 25);
  await agreed.stop();
  assert.equal(await applied(), 25);
});

async function committed(at: TestTopic, groupId: string, partition = 0): Promise<number> {
  const [group] = await at.admin.fetchOffsets({ groupId, topics: [at.topic] });
  return Number(group?.partitions.find((one) => one.partition === partition)?.offset ?? -1);
}
