import assert from "node:assert/strict";
import test from "node:test";
import { defineConsumer, type ErasedMatching, type MessageHandler } from "../../src/index.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { ann, email, leftIn } from "./erase-support.ts";
import { TestRoute } from "../support/route.ts";
import { resultOf } from "../support/failed-call.ts";

const about = (id: string, key?: string) => ({ ...message(id, key), payload: JSON.stringify({ email }) });
const cases = [undefined, "7d"].flatMap((history) =>
  ["process", "accept", "processInTransaction"].flatMap((way) =>
    [undefined, "k"].map((key) => ({ history, way, key })),
  ),
);

for (const { history, way, key } of cases)
  test(`a handler erases without waiting for its own message: history ${history}, by ${way}, key ${key}`, async (t) => {
    const { pool, admin, options, closing } = await shop(t);
    const results: ErasedMatching[] = [];
    const erase = () => admin.eraseMatching("shop", { text: email }, ann, { atMost: 9, discard: true });
    const handler: MessageHandler = async ({ id }, { tx }) => {
      await tx.query("select");
      if (id === "redact") results.push(await erase());
    };
    const routes = { orders: { history: "7d", handler() {} }, requests: { history, handler } };
    const consumer = closing(defineConsumer({ ...options, routes }));
    await consumer.route("orders").process(about("order"));
    if (way === "process") await consumer.route("requests").process(about("redact", key));
    else if (way === "processInTransaction")
      await inTransaction(pool, (tx) =>
        consumer.route("requests").processInTransaction(tx, about("redact", key), async () => {
          await tx.query("select");
          results.push(await erase());
        }),
      );
    else {
      await consumer.route("requests").accept(about("redact", key));
      await consumer.start(quietly);
      await until(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
    }

    const left = history === undefined ? [] : [{ reason: "unprocessed", schema: "inbox", id: "redact" }];
    assert.deepEqual(
      results.map((one) => [one.erased.history, one.left, one.isComplete]),
      [[1, left, history === undefined]],
    );
    assert.deepEqual(await leftIn(pool, email), history === undefined ? [] : ["inbox.inbox_history"]);
    assert.equal((await erase()).isComplete, true);
    assert.deepEqual(await leftIn(pool, email), []);
  });

test("so does a handler of a worker, which the inbox follows by itself only in its first calls", async (t) => {
  const { store, admin, options } = await shop(t);
  const inbox = new TestRoute({ store, consumer: "shop", logger: options.logger });
  let result: ErasedMatching | undefined;
  await inbox.accept(Array.from({ length: 210 }, (_, n) => message(`before ${n}`)));
  const work = inbox.work(async ({ id }, { tx }) => {
    await tx.query("select");
    if (id === "redact")
      result = await admin.eraseMatching("shop", { text: email }, ann, { atMost: 9, discard: true });
  });
  onTestEnd(t, async () => void (await work.stop()));
  await until(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
  await inbox.accept(about("redact"));
  await until(() => result !== undefined);
  assert.equal(result!.isComplete, true);
});

test("an own message that does not match leaves the erasure complete, and an erase by its id is refused", async (t) => {
  const { admin, options, closing } = await shop(t);
  const seen: unknown[] = [];
  const handler: MessageHandler = async (own) => {
    seen.push((await admin.eraseMatching("shop", { key: "other" }, ann, { atMost: 9 })).isComplete);
    seen.push((await admin.eraseMatching("shop", { key: "k" }, ann, { atMost: 9 })).isComplete);
    seen.push(
      await admin.erase("shop", own, ann, { discard: true }).catch((error: { code: string }) => error.code),
    );
  };
  const consumer = closing(defineConsumer({ ...options, routes: { requests: { history: "7d", handler } } }));
  await consumer.route("requests").accept(about("redact", "k"));
  await consumer.start(quietly);
  await until(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
  assert.deepEqual(seen, [true, false, "decision-needs"]);
});

test("the error of an earlier attempt is not erased by its own handler, and the result says so", async (t) => {
  const { admin, options, closing } = await shop(t);
  let calls = 0;
  let result: ErasedMatching | undefined;
  const handler: MessageHandler = async () => {
    if (++calls === 1) throw new Error(`no account for ${email}`);
    result = await admin.eraseMatching("shop", { text: email }, ann, { atMost: 9 });
  };
  const consumer = closing(defineConsumer({ ...options, routes: { requests: { handler } } }));
  await consumer.route("requests").accept(message("redact"));
  await consumer.start(quietly);
  await until(() => result !== undefined);
  assert.deepEqual([calls, result?.isComplete], [2, false]);
});

test("nor is another attempt's error that has the same text as the last error of the handler's message", async (t) => {
  const { pool, admin, options, closing } = await shop(t);
  let calls = 0;
  let result: ErasedMatching | undefined;
  const handler: MessageHandler = async () => {
    if (++calls <= 2) throw new Error(`no account for ${email}`);
    result = await admin.eraseMatching("shop", { text: email }, ann, { atMost: 9 });
  };
  // An outage leaves no attempt of its own.
  const classifyError = () => (calls === 2 ? ("environment" as const) : undefined);
  const consumer = closing(defineConsumer({ ...options, classifyError, routes: { requests: { handler } } }));
  await consumer.route("requests").process(message("order")).catch(resultOf);
  await consumer.route("requests").accept(message("redact"));
  await consumer.start(quietly);
  await until(async () => (await admin.countWaiting({ consumer: "shop" })) === 0);
  assert.deepEqual([await leftIn(pool, email), result?.isComplete], [["inbox.attempt"], false]);
});
