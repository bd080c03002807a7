import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { again, createAdmin, defineConsumer, postgres, sent, type MessageHandler } from "../../src/index.ts";
import { tryDestinationNow } from "../../src/store/workers/report.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { gate, until } from "../support/wait.ts";

const ann = { by: "ann", why: "wrong amounts" };
const payouts = { destination: "payouts" };

/** Each message has a payout and a mail. The bank answers as `bank.answer` says. */
async function paying(t: TestContext, tenants: readonly string[] = []) {
  const at = await shop(t, tenants);
  const [paid, mailed]: [unknown[], unknown[]] = [[], []];
  const bank = { answer: async (): Promise<ReturnType<typeof sent | typeof again>> => sent() };
  const handler: MessageHandler = ({ id }, { outbox }) => {
    outbox.send({
      destination: "payouts",
      key: "account",
      json: id,
      lifetimeMs: id === "brief" ? 1 : undefined,
    });
    outbox.send({ destination: "mail", json: id });
  };
  const consumer = at.closing(
    defineConsumer({
      ...at.options,
      ...(tenants.length > 0 && { schema: () => "tenant_a" }),
      routes: { refunds: { handler } },
      destinations: {
        payouts: (effect) => (paid.push(effect.json()), bank.answer()),
        mail: (effect) => (mailed.push(effect.json()), sent()),
      },
    }),
  );
  const refund = async (...ids: readonly string[]): Promise<void> => {
    for (const id of ids) await consumer.route("refunds").process(message(id));
  };
  const store = postgres(at.pool, { schema: tenants.length > 0 ? "tenant_a" : "inbox" });
  return { ...at, consumer, paid, mailed, bank, refund, store, holder: createAdmin({ store }) };
}

for (const tenants of [[], ["a"]])
  test(`a pause holds for effects in hand, and nothing but a resume ends it, with ${tenants.length} tenants' schemas`, async (t) => {
    const { consumer, closing, admin, holder, store, pool, paid, mailed, bank, refund } = await paying(
      t,
      tenants,
    );
    const mayAnswer = gate();
    bank.answer = () => mayAnswer.opened.then(() => sent());
    await refund("1", "2", "3");
    const first = await consumer.start(quietly);
    await until(
      async () =>
        paid.length === 1 &&
        (await holder.status()).some(({ workers, destination }) => destination && workers),
    );
    assert.equal(await admin.pause(payouts, ann), true);
    const pausedAt = performance.now();
    await until(() => performance.now() - pausedAt > 2_000);
    mayAnswer.open();
    await until(async () => (await first.health()).relays[0]!["payouts"]?.pausedByOperator);
    await refund("brief", "4");
    await tryDestinationNow(store, "payouts", ann);
    await holder.retryNow(payouts, ann);
    await until(() => mailed.length === 5);
    assert.equal((await first.health()).status, "ok");
    await first.stop();

    await refund("5");
    assert.equal((await closing(consumer.with({})).runDue({ timeLimitMs: 60_000 })).nextDueInMs, undefined);
    await closing(consumer.with({})).start(quietly);
    await refund("6");
    await until(async () => mailed.length === 7 && (await holder.stuck({ afterMs: 0 })).length === 0);
    assert.deepEqual(paid, ["1"]);
    const tried = `select from ${store.schema}.waiting where attempts + deferrals > 0`;
    assert.equal((await pool.query(tried)).rowCount, 0);

    await admin.resume(payouts, ann);
    await until(async () => (await holder.countWaiting()) === 0);
    assert.deepEqual(paid, ["1", "2", "3", "4", "5", "6"]);
  });

test("a destination that is down gets no probe while someone has paused it", async (t) => {
  const { consumer, admin, store, paid, mailed, bank, refund } = await paying(t);
  bank.answer = async () => again("HTTP 429", { fault: "destination", pauseMs: 3_600_000 });
  const service = await consumer.start(quietly);
  await refund("1");
  await until(async () => (await admin.status()).some(({ paused }) => paused > 0));
  await admin.pause(payouts, ann);
  await until(async () => (await service.health()).status === "ok");
  bank.answer = async () => sent();
  await tryDestinationNow(store, "payouts", ann);
  await until(async () =>
    (await admin.listWaiting(payouts)).every(({ dueAt }) => !dueAt || dueAt <= new Date()),
  );
  await refund("2");
  await until(() => mailed.length === 2);
  assert.deepEqual(
    [
      paid,
      await admin.stuck({ afterMs: 0 }).then((all) => all.filter((one) => one.destination === "payouts")),
    ],
    [["1"], []],
  );
  await admin.resume(payouts, ann);
  await until(() => paid.length === 3);
  assert.deepEqual(paid, ["1", "1", "2"]);
});

for (const tenants of [[], ["a"]])
  test(`a relay with no effect due learns of a pause and of its end, with ${tenants.length} tenants' schemas`, async (t) => {
    const { consumer, admin, paid, bank, refund } = await paying(t, tenants);
    bank.answer = async () => again("HTTP 429", { fault: "destination", pauseMs: 500, afterMs: 3_600_000 });
    const service = await consumer.start(quietly);
    const health = async () => (await service.health()).relays[0]!["payouts"];
    await refund("1");
    // The relay may send a probe now, but finds none.
    await until(health, (one) => one?.state === "paused" && one.pausedForMs === undefined);
    const freeAt = performance.now();
    await until(() => performance.now() - freeAt > 2_000);
    await admin.pause(payouts, ann);
    await until(health, (one) => one?.pausedByOperator === true);
    assert.equal((await service.health()).status, "ok");
    await admin.resume(payouts, ann);
    await until(health, (one) => one?.state === "paused");
    assert.deepEqual(paid, ["1"]);
  });
