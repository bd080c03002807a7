import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../../src/errors.ts";
import { defineConsumer, PermanentError, type MessageHandler } from "../../src/index.ts";
import { replay, type RouteReplayOptions } from "../../src/replay.ts";
import { importReleased } from "../releases/build-release.ts";
import { gate, inTime, until } from "../support/wait.ts";
import { applied, correction, decider, order, rebuild, releases } from "./using.ts";
import { TestRoute } from "../support/route.ts";
import { lastRelease } from "../releases/releases.ts";
import { resultOf } from "../support/failed-call.ts";

const released = (await importReleased(lastRelease, ["src/index.ts", "src/replay.ts"])) as {
  defineConsumer: typeof defineConsumer;
  replay: typeof replay;
};

/** Reads a balance and writes it back, so it loses a change that another handler of its key makes meanwhile. */
const adds =
  (cents: number): MessageHandler =>
  async ({ key }, { tx }) => {
    const { rows } = await tx.query<{ cents: number }>("select cents from public.till where id = $1", [key]);
    await sleep(1);
    await tx.query("update public.till set cents = $2 where id = $1", [key, rows[0]!.cents + cents]);
  };

const orders = (prefix: string, count: number, keys = 2) =>
  Array.from({ length: count }, (_, n) => order(`${prefix}${n}`, { key: `k${n % keys}`, tenant: "a" }));

async function tills(t: TestContext, tenants: readonly string[] = []) {
  const place = await releases(t, tenants);
  await place.pool.query(
    "create table public.till as select 'k' || n as id, 0 as cents from generate_series(0, 39) n",
  );
  const live = (define: typeof defineConsumer, more: object = {}, route: object = {}) =>
    place.closing(
      define({
        ...place.options,
        routes: { orders: { history: "7d", handler: adds(1), ...route } },
        ...more,
      }),
    );
  let rounds = 0;
  type Live = ReturnType<typeof live>;
  const total = async () =>
    (await place.pool.query<{ sum: number }>("select sum(cents)::int from public.till")).rows[0]!.sum;

  /** Runs `work` while the consumers get messages for the same keys. Resolves with the sum of all tills, without those messages. */
  async function beside(consumers: readonly Live[], work: () => Promise<unknown>, keys = 2): Promise<number> {
    let [sent, isOver] = [0, false];
    const round = rounds++;
    const traffic = [...consumers, ...consumers].map(async (consumer) => {
      while (!isOver) {
        const message = order(`live${round}-${sent}`, { key: `k${sent++ % keys}`, tenant: "a" });
        let answer;
        // At serializable, handlers of different keys conflict on so small a table.
        do answer = await consumer.route("orders").process(message).catch(resultOf);
        while (hasCode(answer.error, "transaction-conflict"));
        assert.equal(answer.outcome, "applied", answer.error);
        await sleep(5);
      }
    });
    await work().finally(() => (isOver = true));
    await Promise.all(traffic);
    return (await total()) - sent;
  }

  /** Applies old messages, and returns the options of a correction that adds 1,000 for each. */
  async function toCorrect(consumer: Live, count: number, keys = 2): Promise<RouteReplayOptions> {
    for (const message of orders("old", count, keys)) await consumer.route("orders").process(message);
    await sleep(2);
    const until = (await place.pool.query<{ at: Date }>("select clock_timestamp() as at")).rows[0]!.at;
    const policy = { ...correction, of: consumer.name };
    return {
      consumer,
      route: "orders",
      policy,
      source: { history: { until } },
      handler: adds(1000),
      ...decider,
    };
  }
  return { ...place, live, beside, toCorrect };
}

// CORRECTED=10000 corrects that many messages, on 40 keys.
for (const [name, route] of Object.entries({
  "own transactions": {},
  "shared transactions": { transactions: "shared" },
  serializable: { isolation: "serializable" },
}))
  test(`a correction is exact beside two replicas, one of them of the last release: ${name}`, async (t) => {
    const { live, beside, toCorrect } = await tills(t);
    const [count, keys] =
      process.env.CORRECTED === undefined ? [100, 4] : [Number(process.env.CORRECTED), 40];
    const consumer = live(defineConsumer, {}, route);
    const options = await toCorrect(live(defineConsumer, {}, route), count, keys);
    const replicas = [consumer, live(released.defineConsumer, {}, route)];
    assert.equal(await beside(replicas, () => replay(options).finished, keys), count * 1001);
  });

test("a correction takes the keys in the schema of a tenant", async (t) => {
  const { live, beside, toCorrect } = await tills(t, ["a"]);
  const many = { schema: () => "tenant_a", schemas: "tenant_*" };
  const options = { ...(await toCorrect(live(defineConsumer, many), 100)), schema: "tenant_a" };
  const replicas = [live(defineConsumer, many), live(released.defineConsumer, many)];
  assert.equal(await beside(replicas, () => replay(options).finished), 100_100);
});

test("both names of a rename keep a key apart, also beside the last release", async (t) => {
  const { live, beside } = await tills(t);
  const renamed = { name: "store", formerConsumer: "shop" };
  const route = live(defineConsumer, renamed).route("orders");
  for (const [at, other] of [{}, renamed].entries()) {
    const work = () => route.processBatch(orders(`new${at}-`, 100));
    const before = await beside([], async () => undefined);
    const consumer = live(released.defineConsumer, other);
    assert.equal((await beside([consumer], work)) - before, 100);
  }
});

for (const [corrected, running] of [
  ["shop", "store"],
  ["store", "shop"],
] as const)
  test(`after a rename, a correction of ${corrected} takes the keys of ${running}`, async (t) => {
    const { live, beside, toCorrect, pool } = await tills(t);
    const names = { shop: {}, store: { name: "store", formerConsumer: "shop" } };
    const options = await toCorrect(live(defineConsumer, names[corrected]), 100);
    await live(released.defineConsumer, names.store)
      .route("orders")
      .process(order("first", { key: "k9" }));
    await until(async () => (await pool.query("select from inbox.former_name")).rowCount);
    const replica = live(released.defineConsumer, names[running]);
    assert.equal(await beside([replica], () => replay(options).finished), 100_101);
  });

test("one correction that runs with both releases at once keeps its keys apart", async (t) => {
  const { live, beside, toCorrect } = await tills(t);
  const options = await toCorrect(live(defineConsumer), 100);
  const old: typeof options = { ...options, consumer: live(released.defineConsumer) };
  const both = () => Promise.all([replay(options).finished, released.replay(old).finished]);
  assert.equal(await beside([], both), 100_100);
});

for (const by of ["the replay", "a worker of its own"])
  test(`messages that are retried from a correction's quarantine take the keys when ${by} applies them`, async (t) => {
    const { live, beside, toCorrect, retryAll, store, options: given } = await tills(t);
    const options = await toCorrect(live(defineConsumer, {}, { order: "skip" }), 60);
    const handler = (): never => {
      throw new PermanentError("Not yet.");
    };
    assert.equal((await replay({ ...options, handler }).finished).counts.rejected, 60);
    await retryAll();
    const inbox = new TestRoute({ store, consumer: "shop#fix", route: "orders", logger: given.logger });
    const work = () =>
      by === "the replay"
        ? replay(options).finished
        : inbox.work(adds(1000), { untilDrained: true }).finished;
    assert.equal(await beside([live(released.defineConsumer)], work), 60_060);
  });

test("history apply takes the keys of its consumer", async (t) => {
  const { live, beside } = await tills(t);
  await live(defineConsumer, {}, { ignore: () => true })
    .route("orders")
    .processBatch(orders("old", 100));
  const work = () => applied(live(defineConsumer, {}, { handler: adds(1000) }));
  assert.equal(await beside([live(released.defineConsumer)], work), 100_000);
});

test("a rebuild and a projection do not wait for the original's keys, whatever their names", async (t) => {
  const { live, toCorrect } = await tills(t);
  const options = await toCorrect(live(defineConsumer), 2);
  const [holding, done] = [gate(), gate()];
  const handler = () => (holding.open(), done.opened);
  const held = live(defineConsumer, {}, { handler, handlerTimeoutMs: 600_000 })
    .route("orders")
    .process(orders("live", 1)[0]!);
  await holding.opened;
  try {
    for (const policy of [
      rebuild,
      { ...rebuild, consumer: "shop#view" },
      { kind: "projection", name: "p", version: 1, of: "shop" } as const,
    ]) {
      const { counts } = await inTime(
        "the replay ends",
        replay({ ...options, policy, handler() {} }).finished,
      );
      assert.equal(counts.applied, 2);
    }
  } finally {
    done.open();
  }
  assert.equal((await held).outcome, "applied");
});

test("the handler of a correction can await a message of the original with its own key", async (t) => {
  const { live, beside, toCorrect } = await tills(t);
  const consumer = live(defineConsumer);
  const options = await toCorrect(consumer, 2);
  const handler: MessageHandler = async ({ id, key, tenant }) => {
    const { outcome } = await consumer.route("orders").process(order(`refund-${id}`, { key, tenant }));
    assert.equal(outcome, "applied");
  };
  assert.equal(await beside([], () => replay({ ...options, handler }).finished), 4);
});
