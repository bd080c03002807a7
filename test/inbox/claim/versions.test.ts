import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import test from "node:test";
import {
  type InboxError,
  quarantine,
  sql,
  versions,
  type Handler,
  type Message,
  type MessageHandler,
  type MessageInput,
} from "../../../src/index.ts";
import { batch, type TestRoute } from "../../support/route.ts";
import { explain } from "../../../src/operate/explain.ts";
import { retireSource } from "../../../src/store/sources/retire-source.ts";
import { until } from "../../support/wait.ts";
import { runOf } from "../memory-run.ts";
import { declaredInbox } from "../declared-inbox.ts";
import { listen, message, testInbox, type TestInbox, type TestInboxOptions } from "../support.ts";

interface Price {
  readonly sku: string;
  readonly version: number | string;
}

const priceOf = (given: Message): Price => given.json() as Price;

const protect = versions({
  entity: (given) => priceOf(given).sku,
  version: (given) => priceOf(given).version,
});

const price = (sku: string, version: number | string, id = `${sku}@${version}`) =>
  message(id, { payload: JSON.stringify({ sku, version }) });

const record: MessageHandler = (given) =>
  sql`insert into history (sku, version) values (${priceOf(given).sku}, ${priceOf(given).version})`;

/** An inbox that keeps newer versions only, and the versions that were applied, in order. */
async function openPrices(t: test.TestContext, options: TestInboxOptions = {}) {
  return withHistory(await testInbox(t, { protect, transactions: "auto", ...options }));
}

async function withHistory<Opened extends Pick<TestInbox, "pool">>(opened: Opened) {
  const { pool } = opened;
  await pool.query("create table history (n bigserial, sku text, version bigint)");
  return {
    ...opened,
    async history(sku = "a"): Promise<number[]> {
      const { rows } = await pool.query<{ version: string }>(
        "select version from history where sku = $1 order by n",
        [sku],
      );
      return rows.map(({ version }) => Number(version));
    },
    count: async (table: string): Promise<number> =>
      Number((await pool.query<{ n: string }>(`select count(*) as n from ${table}`)).rows[0]?.n),
  };
}

test("a newer version is applied, the same is a duplicate, and an older one is superseded; only entities cost a row", async (t) => {
  const { inbox, history, count } = await openPrices(t);
  const deliver = async (version: number | string, id?: string) =>
    (await inbox.process(price("a", version, id), record)).outcome;
  assert.equal(await deliver(5), "applied");
  assert.equal(await deliver(5), "duplicate");
  assert.equal(await deliver(5, "another id"), "duplicate");
  assert.equal(await deliver(4), "superseded");
  assert.equal(await deliver("9007199254740993"), "applied");
  assert.equal(await deliver("9007199254740992"), "superseded", "numbers are compared exactly");
  assert.deepEqual(await history(), [5, 9007199254740992 + 1]);
  assert.equal((await inbox.process(price("b", 1), record)).outcome, "applied");
  assert.deepEqual([await count("message"), await count("entity")], [0, 2]);
});

for (const isolation of ["read committed", "repeatable read", "serializable"] as const)
  test(`many versions of each entity, shuffled, only move forward at ${isolation}, and end at the newest`, async (t) => {
    const { inboxWith, history } = await openPrices(t, { isolation });
    const [inbox, other] = [inboxWith({}), inboxWith({})];
    const skus = ["a", "b", "c"];
    const all = skus.flatMap((sku) => Array.from({ length: 60 }, (_, i) => price(sku, ((i * 37) % 60) + 1)));
    for (const handler of [
      record,
      batch((list) => list.flatMap((one) => record(one, undefined as never) as never)),
    ]) {
      await Promise.all([inbox, other].map((one) => untilAcknowledged(one, [...all, ...all], handler)));
    }
    for (const sku of skus) {
      const versionsOf = await history(sku);
      assert.equal(versionsOf.at(-1), 60);
      assert.deepEqual(
        versionsOf,
        [...new Set(versionsOf)].sort((a, b) => a - b),
      );
    }
  });

/** At the stricter isolation levels, a message may meet too many conflicts. A broker would deliver it again. */
async function untilAcknowledged(
  inbox: TestRoute,
  list: readonly MessageInput[],
  handler: Handler,
): Promise<void> {
  const results = await inbox.processBatch(list, handler);
  const again = list.filter((_, i) => results[i]?.settle === "retry");
  if (again.length > 0) await untilAcknowledged(inbox, again, handler);
}

test("versions that were stored first are applied the same way, and leave the queue", async (t) => {
  const { inbox, history, count } = await openPrices(t);
  const list = [3, 1, 5, 2, 5, 4, 6].map((version, i) => price("a", version, `m${i}`));
  const stored = await inbox.accept(list);
  assert.ok(stored.every(({ outcome }) => outcome === "stored"));
  const { outcomes } = await inbox.work(record, { untilDrained: true }).finished;
  assert.deepEqual([outcomes.applied, outcomes.superseded, outcomes.duplicate], [3, 3, 1]);
  assert.deepEqual(await history(), [3, 5, 6]);
  assert.equal(await count("waiting"), 0);
  assert.equal((await inbox.accept(list[0]!)).outcome, "duplicate");
});

test("an older version is only superseded once the newer one is committed", async (t) => {
  const { inbox, history, quarantined } = await withHistory(await declaredInbox(t, { protect }));
  const handler: MessageHandler = (given, context) =>
    priceOf(given).version === 6 ? quarantine("no") : record(given, context);
  const results = await inbox.processBatch([price("a", 6), price("a", 5), price("a", 5, "copy")], handler);
  assert.deepEqual(
    results.map(({ outcome }) => outcome),
    ["rejected", "applied", "duplicate"],
  );
  assert.deepEqual(await history(), [5]);
  assert.equal((await quarantined()).length, 1);
});

test("a message that waits while a newer version is applied ends as superseded", async (t) => {
  // It fails until the newer version is applied, however long that takes.
  const { inbox, history, count } = await withHistory(
    await declaredInbox(t, { protect, retry: { delayMs: 10, maxAttempts: 1_000 } }),
  );
  let fails = true;
  const run = runOf(t, inbox, (given, context) => {
    if (priceOf(given).version === 5 && fails) throw new Error("not yet");
    return record(given, context);
  });
  assert.deepEqual(await run.deliver([price("a", 5)]), ["ack"]);
  assert.deepEqual(await run.deliver([price("a", 6)]), ["ack"], "it does not wait for the failed one");
  fails = false;
  await run.end();
  const { pending } = await run.finished();
  assert.equal(pending.outcomes.superseded, 1);
  assert.deepEqual(await history(), [6]);
  assert.equal(await count("waiting"), 0);
  const { outcome } = await inbox.process(price("a", 5), record);
  assert.equal(outcome, "superseded");
});

test("a copy of a waiting message is applied once, whichever comes first", async (t) => {
  const { inbox, history, count } = await openPrices(t, { retry: { delayMs: 50 } });
  let fails = 1;
  const run = runOf(t, inbox, (given, context) => {
    if (fails-- > 0) throw new Error("not yet");
    return record(given, context);
  });
  await run.deliver([price("a", 5)]);
  await run.deliver([price("a", 5)]);
  await run.end();
  await run.finished();
  assert.deepEqual(await history(), [5]);
  assert.equal(await count("waiting"), 0);
});

test("another message with the id of one that failed is not lost", async (t) => {
  const { inbox, quarantined } = await openPrices(t, { retry: { delayMs: 60_000 } });
  const run = runOf(t, inbox, () => {
    throw new Error("never");
  });
  await run.deliver([price("a", 5, "same")]);
  await run.deliver([price("a", 6, "same")]);
  assert.deepEqual(
    (await quarantined()).map(({ code }) => code),
    ["payload-conflict"],
  );
  await run.stop();
});

test("the newest version wins in a transaction of the caller, and a rollback undoes it", async (t) => {
  const { inbox, pool, count } = await openPrices(t);
  const deliver = async (version: number, end: "commit" | "rollback"): Promise<string> => {
    const client = await pool.connect();
    await client.query("begin");
    const { outcome } = await inbox.processInTransaction(client, price("a", version), () => undefined);
    await client.query(end);
    client.release();
    return outcome;
  };
  assert.equal(await deliver(5, "rollback"), "applied");
  assert.equal(await deliver(4, "commit"), "applied");
  assert.equal(await deliver(6, "commit"), "applied");
  assert.equal(await deliver(5, "commit"), "superseded");
  assert.equal(await deliver(6, "commit"), "duplicate");
  assert.equal(await count("message"), 0);
});

test("calls that run at the same time in one transaction cannot apply an older version after a newer one", async (t) => {
  const { inbox, pool, history } = await openPrices(t);
  const client = await pool.connect();
  await client.query("begin");
  const calls = [6, 5, 6].map((version, i) =>
    inbox.processInTransaction(client, price("a", version, `m${i}`), () =>
      client.query("insert into history (sku, version) values ('a', $1)", [version]),
    ),
  );
  const ends = await Promise.allSettled(calls);
  await client.query("rollback");
  client.release();
  assert.deepEqual(
    ends.map((end) => (end.status === "fulfilled" ? end.value.outcome : (end.reason as InboxError).code)),
    ["applied", "busy", "busy"],
  );
  assert.deepEqual(await history(), []);
});

test("entities with large numbers are not mixed up, and a rejected promise does not end the process", async (t) => {
  const { inboxWith } = await openPrices(t);
  const outcomeOf = async (entity: () => unknown): Promise<string> => {
    const inbox = inboxWith({ protect: versions({ entity: entity as () => string, version: () => 1 }) });
    return (await inbox.process(price("a", 1, randomUUID()), record)).outcome;
  };
  assert.equal(await outcomeOf(() => 2 ** 53 - 1), "applied");
  // JSON.parse reads 9007199254740993 as this, too.
  assert.equal(await outcomeOf(() => 2 ** 53), "rejected");
  assert.equal(await outcomeOf(() => 2n ** 53n), "applied");
  assert.equal(await outcomeOf(() => Promise.reject(new Error("no sku"))), "rejected");
});

test("explain tells a message that was superseded while it waited, and retiring the consumer deletes its versions", async (t) => {
  const { inbox, inboxWith, store, count } = await openPrices(t);
  await inbox.accept([price("a", 2), price("a", 1)]);
  await inbox.work(record, { untilDrained: true }).finished;
  const stateOf = async (id: string) =>
    (await explain(store, { id, consumer: "accounting", producer: "payments" }))[0]?.state;
  assert.deepEqual([await stateOf("a@2"), await stateOf("a@1")], ["applied", "superseded"]);

  await inboxWith({ consumer: "another" }).process(price("a", 1), record);
  const decider = { by: "ann", why: "replaced" };
  assert.equal(await retireSource(store, "accounting", "a source", decider), false);
  const running = inbox.work(record);
  await inbox.accept([price("b", 1)]);
  await until(async () => (await count("entity")) === 3);
  const early = await retireSource(store, "accounting", "", decider).catch((error: InboxError) => error.code);
  await running.stop();
  assert.deepEqual([early, await count("entity")], ["source-in-use", 3]);
  assert.equal(await retireSource(store, "accounting", "", decider), true);
  assert.equal(await count("entity"), 1);
});

test("versions beyond 2^53 are compared with all their digits", async (t) => {
  const { inbox } = await openPrices(t);
  const outcomes: string[] = [];
  for (const digits of ["9007199254740992", "9007199254740993", "9007199254740992"]) {
    const version = (JSON as unknown as { rawJSON(text: string): number }).rawJSON(digits);
    const message = price("a", version, `v${outcomes.length}`);
    outcomes.push((await inbox.process(message, record)).outcome);
  }
  assert.deepEqual(outcomes, ["applied", "applied", "superseded"]);
});

test("a message without a usable entity or version goes to quarantine, and says why", async (t) => {
  const { inbox, inboxWith, quarantined } = await openPrices(t);
  const versionsGiven = [1.5, "x", "", null, 1e21, "9223372036854775808", {}];
  const texts: string[] = [];
  for (const version of versionsGiven) {
    const { outcome, error } = await inbox.process(price("a", version as number, `v${texts.length}`), record);
    assert.equal(outcome, "rejected");
    texts.push(String(error));
  }
  assert.ok(texts.every((text) => text.includes("version() must return a whole number")));
  const throwing = inboxWith({
    protect: versions({
      entity: () => {
        throw new Error("no sku");
      },
      version: () => 1,
    }),
  });
  const { error } = await throwing.process(price("a", 1, "e"), record);
  assert.match(String(error), /entity\(\) threw an error for this message: .*no sku/);
  const nameless = inboxWith({ protect: versions({ entity: () => undefined, version: () => 1 }) });
  const [first, second] = await nameless.processBatch([price("a", 1, "n1"), price("a", 1, "n2")], record);
  assert.deepEqual([first?.outcome, second?.outcome], ["rejected", "rejected"]);
  const codes = new Set((await quarantined()).map(({ code }) => code));
  assert.deepEqual(codes, new Set(["invalid-version"]));
});

test("a version that was left out is reported, and the message is applied", async (t) => {
  const consumer = "gaps";
  const gaps = listen(t, "version-gap", consumer);
  const { inbox, history, logged } = await openPrices(t, {
    consumer,
    protect: { ...protect, expectNext: true },
  });
  await inbox.processBatch([price("a", 3), price("a", 4), price("a", 7)], record);
  await inbox.process(price("a", 8), record);
  assert.deepEqual(await history(), [3, 4, 7, 8]);
  assert.deepEqual(
    gaps.map(({ entity, expected, got }) => [entity, expected, got]),
    [["a", 5n, 7n]],
  );
  assert.ok(logged.some((line) => /applied version 7 of "a", and expected 5/.test(line)));
});
