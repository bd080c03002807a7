import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { inspect } from "node:util";
import {
  defineConsumer,
  DeliverAgainError,
  quarantine,
  retryIn,
  sent,
  type Consumer,
  type MessageHandler,
} from "../../src/index.ts";
import { resultOf } from "../support/failed-call.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";

const ann = { by: "ann", why: "a test" };

async function errorOf(call: Promise<unknown>): Promise<DeliverAgainError> {
  const error = await call.then(
    () => assert.fail("The call has returned."),
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof DeliverAgainError, String(error));
  return error;
}

test("process rejects with the handler's error until the message is in quarantine", async (t) => {
  const { options, closing } = await shop(t);
  const thrown = new Error("no account");
  const routes = { pay: { handler: () => Promise.reject(thrown) } };
  const route = closing(defineConsumer({ ...options, retry: { maxAttempts: 2 }, routes })).route("pay");
  const { code, retryable, cause, results, retryAfterMs } = await errorOf(route.process(message("a")));
  assert.deepEqual([code, retryable, cause], ["deliver-again", true, thrown]);
  assert.deepEqual(results, [
    { outcome: "failed", settle: "retry", retryAfterMs, error: thrown, attempts: 1 },
  ]);
  const { outcome, settle } = await route.process(message("a"));
  assert.deepEqual([outcome, settle], ["rejected", "ack"]);
});

test("processBatch rejects with every result and the longest wait, and a log of the error shows no result", async (t) => {
  const { options, closing } = await shop(t);
  const handler: MessageHandler = ({ id }) =>
    id === "good" ? "card 4242" : id === "bad" ? quarantine("no account") : retryIn(Number(id));
  const route = closing(defineConsumer({ ...options, routes: { pay: { handler } } })).route("pay");
  const error = await errorOf(route.processBatch(["good", "5000", "9000", "bad"].map((id) => message(id))));
  assert.deepEqual(
    error.results.map(({ outcome, settle }) => `${outcome} ${settle}`),
    ["applied ack", "failed retry", "failed retry", "rejected ack"],
  );
  assert.deepEqual([error.retryAfterMs, error.results[0]!.result], [9_000, "card 4242"]);
  assert.doesNotMatch(inspect(error, { depth: 9 }) + JSON.stringify(error), /card 4242/);
  assert.deepEqual(await route.processBatch([]), []);
});

test("accept and acceptInTransaction reject if they cannot store the message", async (t) => {
  const { options, closing, pool } = await shop(t);
  const route = closing(defineConsumer({ ...options, routes: { pay: { handler() {} } } })).route("pay");
  await pool.query("alter table inbox.waiting add check (false)");
  assert.match(String((await errorOf(route.accept(message("a")))).cause), /check constraint/);
  const tx = await pool.connect();
  await tx.query("begin");
  await assert
    .rejects(route.acceptInTransaction(tx, message("a")), /check constraint/)
    .finally(() => tx.query("rollback").then(() => tx.release()));
});

/** The handler of `outer` passes its message on to `inner`, and ignores the result. */
async function nested(t: TestContext, inner: MessageHandler) {
  const place = await shop(t);
  const runs = { outer: 0 };
  const outer: MessageHandler = async (given, context) => {
    runs.outer++;
    await consumer.route("inner").process(message(`inner ${given.id}`));
    return books("outer")(given, context);
  };
  const routes = { outer: { handler: outer }, inner: { handler: inner } };
  const retry = { maxAttempts: 2, delayMs: 1, maxDelayMs: 1 };
  const consumer: Consumer = place.closing(defineConsumer({ ...place.options, retry, routes }));
  const send = () => consumer.route("outer").process(message("a")).catch(resultOf);
  return { ...place, consumer, runs, send };
}

test("a handler whose call fails is rolled back, uses an attempt, and is applied with the next one", async (t) => {
  let runs = 0;
  const { send, bookings } = await nested(t, (given, context) =>
    ++runs === 1 ? assert.fail("not now") : books("inner")(given, context),
  );
  const { outcome, attempts } = await send();
  assert.deepEqual([outcome, attempts, await bookings()], ["failed", 1, []]);
  await send();
  assert.deepEqual(await bookings(), ["inner: inner a", "outer: a"]);
});

const failsWith = (code: string) => () => Promise.reject(Object.assign(new Error("away"), { code }));

for (const [name, trouble] of Object.entries({
  "a service is down": failsWith("ECONNREFUSED"),
  "another database is down": failsWith("57P03"),
  "the inner handler asks for a delay": () => retryIn(1),
}))
  test(`a handler's call uses none of its attempts while ${name}`, async (t) => {
    let isOver = false;
    const { consumer, runs, booked, admin } = await nested(t, (given, context) =>
      isOver ? books("inner")(given, context) : trouble(),
    );
    await consumer.route("outer").accept(message("a"));
    await consumer.start(quietly);
    await until(() => runs.outer > 3);
    assert.equal((await admin.listWaiting({ consumer: "shop" }))[0]!.attempts, 0);
    isOver = true;
    assert.deepEqual(await booked(2), ["inner: inner a", "outer: a"]);
  });

test("a handler's call to a paused route uses none of its attempts", async (t) => {
  const { consumer, send, admin, bookings } = await nested(t, () => undefined);
  const probe = () => consumer.route("inner").process(message("probe")).catch(resultOf);
  await probe();
  await admin.pause({ consumer: "shop", route: "inner" }, ann);
  await until(probe, ({ settle }) => settle === "retry");
  for (let tries = 0; tries < 4; tries++) {
    const { outcome, attempts } = await send();
    assert.deepEqual([outcome, attempts], ["failed", undefined]);
  }
  await admin.resume({ consumer: "shop", route: "inner" }, ann);
  await until(send, ({ outcome }) => outcome === "applied");
  assert.deepEqual(await bookings(), ["outer: a"]);
});

test("an effect may have arrived if its destination fails in a call of a route, whatever the cause", async (t) => {
  const { options, closing, admin } = await shop(t);
  const consumer: Consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        orders: { handler: (_, { outbox }) => void outbox.send({ destination: "bank", json: {} }) },
        charged: { handler: failsWith("ECONNREFUSED") },
      },
      destinations: {
        bank: {
          retry: { maxAttempts: 1 },
          deliver: () => consumer.route("charged").process(message("c")).then(sent),
        },
      },
    }),
  );
  await consumer.route("orders").process(message("o"));
  await consumer.runDue({ timeLimitMs: 60_000 });
  assert.match((await admin.listQuarantine())[0]!.error, /may have arrived/);
});
