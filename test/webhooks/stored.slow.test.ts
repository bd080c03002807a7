import assert from "node:assert/strict";
import test from "node:test";
import type { HttpReceiver, RequestHandler } from "../../src/http.ts";
import {
  createAdmin,
  defineConsumer,
  detached,
  formats,
  PermanentError,
  postgres,
  type MessageHandler,
} from "../../src/index.ts";
import { listFailing } from "../../src/store/stuck/failing.ts";
import { testInbox, type TestInboxOptions } from "../inbox/support.ts";
import { tenantDatabase } from "../inbox/many-schemas/support.ts";
import { keepLog } from "../support/log.ts";
import { TestRoute } from "../support/route.ts";
import { until } from "../support/wait.ts";
import { record, testReceiver } from "./support.ts";

const stripe = {
  identity: "stripe",
  verify: false,
  keepFailed: true,
  // A busy machine must not turn a 204 into a 202.
  storeAfterMs: 600_000,
} as const;
const decision = { by: "ops", why: "test" };

async function post(receiver: HttpReceiver, id: string, headers = {}): Promise<number> {
  const body = JSON.stringify({ id, type: id, data: { object: { id: "in_1" } } });
  return (await receiver(new Request("http://localhost/hook?a=1", { method: "POST", headers, body }))).status;
}

/** Every event but `created` needs the invoice. */
const billing: RequestHandler = async (message, context) => {
  const { rows } = await context.tx.query("select 1 from applied where message_id = 'created'");
  if (message.id !== "created" && rows.length === 0) throw new Error("No such invoice yet.");
  await record(message, context);
};

for (const order of ["park-key", "block"] as const) {
  test(`with ${order}, a stored webhook outlasts its attempts, is seen, and lets its cause pass`, async (t) => {
    const { inboxWith, store, effects, quarantined } = await testInbox(t, { order });
    const admin = createAdmin({ store });
    const receiver = testReceiver(
      { inboxWith },
      {
        ...stripe,
        handler: billing,
      },
    );
    await post(receiver, "paid");
    await receiver.work({ untilDrained: true }).finished;
    const failing = await listFailing(store);
    assert.deepEqual(
      failing.map(({ messageId, code }) => [messageId, code]),
      [["paid", "webhook-failing"]],
    );
    assert.equal((await admin.stuck({ afterMs: 1 }))[0]?.waitsFor, "attempt");
    await using _work = receiver.work();
    assert.ok((await post(receiver, "created")) < 300);
    await until(async () => (await effects())["paid"] === 1);
    assert.deepEqual(await quarantined(), []);
  });
}

test("later webhooks wait for one that 0.12.0 stored with keepsOrder while it has attempts left, and then pass it", async (t) => {
  const { inbox, inboxWith, store, pool, effects } = await testInbox(t);
  const admin = createAdmin({ store });
  const tried: string[] = [];
  const handler: RequestHandler = async (message, context) => {
    // The wait after the fifth attempt grows with the age. An hour keeps the sixth from competing with `created`.
    if (tried.push(message.id) === 5)
      await detached(() => pool.query("update attempt set at = at - interval '1 day'"));
    await billing(message, context);
  };
  await inboxWith({}).work(() => undefined, { untilDrained: true }).finished;
  await admin.pause(inbox.consumer, decision);
  for (const id of ["paid", "created"]) await post(testReceiver({ inboxWith }, { ...stripe, handler }), id);
  await pool.query(
    String.raw`update waiting set headers = replace(headers, '{\"source', '{\"keepsOrder\":true,\"source')`,
  );
  await admin.resume(inbox.consumer, decision);
  await using _work = testReceiver({ inboxWith }, { ...stripe, handler }).work();
  await until(async () => (await effects())["created"] === 1);
  assert.equal(tried.indexOf("created"), 5);
  await pool.query(
    "update waiting set due_at = now(); select look_again(array(select position from waiting))",
  );
  await until(async () => (await effects())["paid"] === 1);
  await until(async () => (await pool.query("select from parked_key")).rowCount === 0);
});

test("with keepFailed, a stored webhook that its handler refuses for good holds up nothing", async (t) => {
  const { inboxWith, quarantined } = await testInbox(t);
  const errors = [new Error("not yet"), new PermanentError("never")];
  const handler: RequestHandler = (message, context) =>
    message.id === "bad" ? Promise.reject(errors.shift()!) : record(message, context);
  const receiver = testReceiver({ inboxWith }, { ...stripe, handler });
  await post(receiver, "bad");
  await receiver.work({ untilDrained: true }).finished;
  assert.equal((await quarantined()).length, 1);
  assert.equal(await post(receiver, "later"), 204);
});

test("webhooks that were stored during a pause do not block their cause under runDue", async (t) => {
  const { inbox, inboxWith, store, pool, schema, effects } = await testInbox(t);
  const admin = createAdmin({ store });
  await inboxWith({}).work(() => undefined, { untilDrained: true }).finished;
  await admin.pause(inbox.consumer, decision);
  const receiver = testReceiver({ inboxWith }, { ...stripe, handler: billing });
  for (const id of ["paid", "created"]) await post(receiver, id);
  await admin.resume(inbox.consumer, decision);
  const { identity: format, ...webhook } = stripe;
  const routes = { events: { format, webhook, handler: billing as MessageHandler } };
  await using other = defineConsumer({
    name: "accounting",
    pool,
    schema,
    retry: { delayMs: 10 },
    logger: keepLog().logger,
    routes,
  });
  await until(async () => {
    await other.runDue({ timeLimitMs: 30_000 });
    return (await effects())["paid"] === 1;
  });
  assert.deepEqual(await effects(), { created: 1, paid: 1 });
});

test("after three days it goes to quarantine, holds up nothing, and returns there soon after a retry", async (t) => {
  const { inbox, inboxWith, store, pool, quarantined } = await testInbox(t);
  const handler: RequestHandler = (message, context) =>
    message.id === "bad" ? Promise.reject(new Error("never")) : record(message, context);
  const receiver = testReceiver({ inboxWith }, { ...stripe, handler });
  await post(receiver, "bad");
  await receiver.work({ untilDrained: true }).finished;
  await pool.query("update attempt set at = at - interval '3 days'");
  await using _work = receiver.work();
  await until(async () => (await quarantined()).length === 1);
  assert.equal(await post(receiver, "later"), 204);
  await createAdmin({ store }).decideMany(
    "retry",
    { consumer: inbox.consumer },
    { ...decision, expected: 1 },
  );
  await until(async () => (await quarantined()).length === 2);
  assert.equal((await quarantined())[1]!.attempts, 5);
});

test("a stated limit of attempts holds for a stored webhook too", async (t) => {
  const { inboxWith, quarantined, effects } = await testInbox(t, { retry: { delayMs: 10, maxAttempts: 3 } });
  const receiver = testReceiver({ inboxWith }, { ...stripe, handler: billing });
  await post(receiver, "paid");
  await receiver.work({ untilDrained: true }).finished;
  assert.equal((await quarantined())[0]?.attempts, 3);
  await post(receiver, "created");
  await receiver.work({ untilDrained: true }).finished;
  assert.deepEqual(await effects(), { created: 1 });
});

test("webhooks as 0.4.0 stored them, with or without their request, do not block their cause", async (t) => {
  const { inbox, inboxWith, effects } = await testInbox(t);
  const stored = (id: string, headers = {}) => ({
    producer: "stripe",
    id,
    key: "in_1",
    payload: "{}",
    headers,
  });
  const all = [
    stored("paid", { "inbox-request": "POST http://localhost/hook" }),
    stored("sent"),
    stored("created"),
  ];
  await inbox.accept(all);
  await using _work = testReceiver({ inboxWith }, { ...stripe, handler: billing }).work();
  await until(async () => Object.keys(await effects()).length === 3);
});

test("a webhook that a handler passes to another consumer keeps its order there", async (t) => {
  const { inboxWith, effects, quarantined } = await testInbox(t);
  const other = inboxWith({ consumer: "other", route: "passed-on" });
  const receiver = testReceiver(
    { inboxWith },
    {
      ...stripe,
      handler: async (message) => void (await other.accept(message)),
    },
  );
  for (const id of ["paid", "created"]) assert.equal(await post(receiver, id), 204);
  const request = new Request("http://localhost/");
  await other.work((message, context) => billing(message, { ...context, request }), {
    untilDrained: true,
  }).finished;
  assert.deepEqual([await effects(), (await quarantined()).length], [{}, 1]);
});

test("a webhook from quarantine has its request, and a header that was dropped throws", async (t) => {
  const { inbox, inboxWith, store, pool } = await testInbox(t);
  const requests: Request[] = [];
  const handler: RequestHandler = (_, { request }) => {
    if (requests.push(request) === 1) throw new PermanentError("not now");
  };
  const receiver = testReceiver(
    { inboxWith },
    { ...stripe, handler, keepHeaders: ["X-Shop"], keepUrl: { path: true, query: ["a"] } },
  );
  await post(receiver, "paid", { authorization: "s3cret", "x-token": "s3cret", "x-shop": "7" });
  assert.doesNotMatch(JSON.stringify((await pool.query("select headers from waiting")).rows), /s3cret/);
  await createAdmin({ store }).decideMany(
    "retry",
    { consumer: inbox.consumer },
    { ...decision, expected: 1 },
  );
  await receiver.work({ untilDrained: true }).finished;
  const { url, headers } = requests[1]!;
  assert.deepEqual(
    [url, headers.get("x-shop"), headers.get("cookie")],
    ["http://localhost/hook?a=1", "7", null],
  );
  for (const name of ["Authorization", "x-token"]) assert.throws(() => headers.get(name), /is not stored/);
});

test("a route takes the webhooks that are stored under its former names", async (t) => {
  const { inboxWith, pool, effects } = await testInbox(t);
  // The same module may be loaded twice, with two functions.
  const make = () =>
    testReceiver(
      { inboxWith },
      { ...stripe, handler: (...given) => billing(...given) },
      { formerNames: ["first", "former"] },
    );
  const former = ["paid", "created"].map((id) => ({ producer: "stripe", id, key: "in_1", payload: "{}" }));
  await inboxWith({ route: "former" }).accept(former);
  const receiver = make();
  await using _work = receiver.work();
  await using _second = make().work();
  await until(async () => Object.keys(await effects()).length === 2);
  assert.equal(await post(receiver, "sent"), 204);
  assert.equal((await pool.query("select from waiting")).rowCount, 0);
});

test("a list of more than 1,000 events with numeric ids is taken whole", async (t) => {
  const { inbox, inboxWith, store } = await testInbox(t);
  const identity = formats.custom(({ body }) =>
    (JSON.parse(Buffer.from(body!).toString()) as number[]).map((id) => ({
      producer: "crm",
      id,
      key: id % 7,
      payload: "{}",
    })),
  );
  const admin = createAdmin({ store });
  await inboxWith({}).work(() => undefined, { untilDrained: true }).finished;
  await admin.pause(inbox.consumer, decision);
  const receiver = testReceiver({ inboxWith }, { ...stripe, identity, handler: record });
  await using _work = receiver.work();
  const body = JSON.stringify(Array.from({ length: 4_000 }, (_, i) => i));
  assert.equal((await receiver(new Request("http://localhost/", { method: "POST", body }))).status, 202);
  assert.equal(await admin.countWaiting(), 4_000);
});

test("with many schemas, a stored webhook does not block its cause either", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  await pool.query("create table tenant_a.applied (message_id text)");
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inboxWith = (more: TestInboxOptions) =>
    new TestRoute({ store, consumer: "billing", retry: { delayMs: 10 }, logger: keepLog().logger, ...more });
  const inbox = inboxWith({});
  const receiver = testReceiver(
    { inboxWith },
    { ...stripe, principal: () => ({ tenant: "a" }), handler: billing },
  );
  const count = async (rows: string): Promise<number | null> =>
    (await pool.query(`select from tenant_a.${rows}`)).rowCount;
  // As 0.4.0 stored it behind another message: without its request.
  await inbox.accept({ tenant: "a", producer: "stripe", id: "sent", key: "in_1", payload: "{}" });
  await using _work = receiver.work();
  assert.equal(await post(receiver, "paid"), 202);
  await until(async () => (await count("waiting where last_code = 'webhook-failing'")) === 2);
  await post(receiver, "created");
  await until(async () => (await count("applied")) === 3);
});
