import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";
import { sqsLambda, type SqsEvent } from "../../../src/sqs.ts";
import { defineConsumer, formats, quarantine, type Message } from "../../../src/index.ts";
import { books, shop } from "../../consumer/support.ts";
import { until } from "../../support/wait.ts";

const event = (...ids: readonly string[]): SqsEvent => ({
  Records: ids.map((id, at) => ({
    messageId: `m${at}`,
    body: JSON.stringify({ id }),
    attributes: {},
    messageAttributes: {},
    eventSourceARN: "arn:aws:sqs:eu-central-1:123456789012:payments",
  })),
});

test("a route's Lambda function uses its format and tenant, and a retried message comes back to its handler", async (t) => {
  const { options, closing, bookings, retryAll } = await shop(t);
  let isMended = false;
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        refunds: { handler: books("refunds") },
        payments: {
          format: formats.sqs({ idPath: "/id", producer: "shop" }),
          tenant: "acme",
          handler(message, context) {
            if (message.id === "fails") throw new Error("not now");
            return message.id === "bad" && !isMended
              ? quarantine("bad")
              : books(message.tenant)(message, context);
          },
        },
      },
    }),
  );
  const handler = sqsLambda(consumer.route("payments"), { reportBatchItemFailures: true });
  assert.deepEqual(await handler(event("p1", "p1", "bad", "fails")), {
    batchItemFailures: [{ itemIdentifier: "m3" }],
  });
  isMended = true;
  await retryAll();
  await consumer.runDue({ timeLimitMs: 60_000 });
  assert.deepEqual(await bookings(), ["acme: p1", "acme: bad"]);

  assert.deepEqual(await handler(event("fails")), { batchItemFailures: [{ itemIdentifier: "m0" }] });
  await assert.rejects(
    sqsLambda(consumer.route("refunds"))(event("r1")),
    /routes\.refunds: sqsLambda needs a format/,
  );
  assert.throws(() => sqsLambda(consumer.route("payments"), { tenant: "other" } as never), /tenant/);
  assert.throws(() => sqsLambda(consumer as never), /needs a route/);
});

/** The ids `g1` and `h2` are in the groups `g` and `h`. */
const fifo = (...ids: readonly string[]): SqsEvent => ({
  Records: event(...ids).Records.map((record, at) => ({
    ...record,
    attributes: { MessageGroupId: ids[at]![0]! },
    eventSourceARN: `${record.eventSourceARN}.fifo`,
  })),
});

/** A function with default settings. Its handler fails for the ids in `failing`. */
async function withDefaults(t: TestContext, ...ids: readonly string[]) {
  const place = await shop(t);
  const failing = new Set(ids);
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      routes: {
        payments: {
          format: formats.sqs({ idPath: "/id", producer: "shop", keyPath: "/id" }),
          handler: (message, context) =>
            failing.has(message.id) ? assert.fail("not now") : books("paid")(message, context),
        },
      },
    }),
  );
  return {
    ...place,
    failing,
    lambda: sqsLambda(consumer.route("payments")),
    runDue: () => consumer.runDue({ timeLimitMs: 60_000 }),
    waiting: async () => (await place.pool.query("select from inbox.waiting")).rowCount,
  };
}

const allDone = { batchItemFailures: [] };

test("without a schedule, a failed message makes the function throw, and is applied when the batch comes again", async (t) => {
  const { lambda, failing, bookings, waiting } = await withDefaults(t, "p2");
  await assert.rejects(lambda(event("p1", "p2")), { code: "deliver-again", message: /^1 of 2 / });
  assert.equal(await waiting(), 0);
  failing.clear();
  assert.deepEqual(await lambda(event("p1", "p2")), allDone);
  assert.deepEqual(await bookings(), ["paid: p1", "paid: p2"]);
});

test("with a schedule, a failed message is stored, and the schedule applies it", async (t) => {
  const { lambda, runDue, failing, bookings, waiting, admin } = await withDefaults(t, "p2");
  await runDue();
  assert.deepEqual(await lambda(event("p1", "p2", "p2")), allDone);
  assert.deepEqual([await bookings(), await waiting()], [["paid: p1"], 1]);
  failing.clear();
  await runDue();
  assert.deepEqual([await bookings(), await admin.stuck({ afterMs: 0 })], [["paid: p1", "paid: p2"], []]);
});

test("later messages of a FIFO group wait behind a stored one, also in a later batch", async (t) => {
  const { lambda, runDue, failing, bookings } = await withDefaults(t, "g2");
  await runDue();
  assert.deepEqual(await lambda(fifo("g1", "g2", "g3")), allDone);
  failing.clear();
  assert.deepEqual(await lambda(fifo("g4", "h1")), allDone);
  assert.deepEqual(await bookings(), ["paid: g1", "paid: h1"]);
  await runDue();
  assert.deepEqual(await lambda(fifo("g5")), allDone);
  assert.deepEqual((await bookings()).slice(2), ["paid: g2", "paid: g3", "paid: g4", "paid: g5"]);
});

test("if a failed message cannot be stored, the function throws, and the rest of its group does not run", async (t) => {
  const { lambda, runDue, pool, bookings, waiting } = await withDefaults(t, "g1");
  await runDue();
  await pool.query("alter table inbox.waiting add check (message_id <> 'g1')");
  await assert.rejects(lambda(fifo("g1", "g2")), { code: "deliver-again" });
  assert.deepEqual([await bookings(), await waiting()], [[], 0]);
});

test("during a pause, messages are stored, and are applied in order afterwards", async (t) => {
  const { lambda, runDue, admin, bookings } = await withDefaults(t);
  const ann = { by: "ann", why: "wrong amounts" };
  await runDue();
  await admin.pause("shop", ann);
  await until(async () => {
    const before = (await bookings()).length;
    assert.deepEqual(await lambda(event(`probe${before}`)), allDone);
    return (await bookings()).length === before;
  });
  assert.deepEqual(await lambda(fifo("g1", "g2")), allDone);
  await admin.resume("shop", ann);
  assert.deepEqual(await lambda(fifo("g3")), allDone);
  const group = async () => (await runDue(), (await bookings()).filter((entry) => entry.includes(": g")));
  assert.deepEqual(await until(group, ({ length }) => length === 3), ["paid: g1", "paid: g2", "paid: g3"]);
});

for (const [keyless, most] of [
  [undefined, 1],
  ["parallel", 2],
] as const)
  test(`a route without a key, and with keyless ${keyless}, runs ${most} of an event's messages at a time`, async (t) => {
    const { options, closing, logged } = await shop(t);
    const [running, seen] = [new Set<string>(), new Set<number>()];
    const handler = async ({ id }: Message) => {
      seen.add(running.add(id).size);
      if (keyless) await until(() => seen.has(2));
      else await setImmediate();
      running.delete(id);
    };
    const format = formats.sqs({ idPath: "/id", producer: "shop" });
    const consumer = closing(
      defineConsumer({ ...options, routes: { payments: { format, keyless, handler } } }),
    );
    await sqsLambda(consumer.route("payments"))(event("a", "b"));
    assert.deepEqual([Math.max(...seen), /one at a time/.test(logged.join())], [most, !keyless]);
  });
