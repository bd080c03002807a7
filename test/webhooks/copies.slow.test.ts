import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test, type TestContext } from "node:test";
import {
  defineConsumer,
  formats,
  idempotent,
  PermanentError,
  retryIn,
  sql,
  versions,
  type ConsumerDefinition,
  type Message,
  type RouteDefinition,
} from "../../src/index.ts";
import { openPartsOf } from "../../src/consumer/define-consumer.ts";
import { stripe } from "../../src/senders.ts";
import { quietly, shop } from "../consumer/support.ts";
import { cases, genuine, signed } from "../senders/support.ts";
import { gate, until } from "../support/wait.ts";

const by = { by: "ann", why: "a trial" };
const webhook = { secret: cases.stripe.secret, storeAfterMs: 600_000 };
const fail = (): never => assert.fail("The handler fails.");

async function hook(
  t: TestContext,
  route: Partial<RouteDefinition> = {},
  more: Partial<ConsumerDefinition> = {},
) {
  const place = await shop(t, typeof more.schema === "function" ? ["a"] : []);
  const state: { trouble?: ((context: { request?: Request }) => unknown) | undefined } = { trouble: fail };
  const handler = async ({ id }: Message, context: object) =>
    (await state.trouble?.(context)) ?? sql`insert into public.booking (entry) values (${id})`;
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      ...more,
      routes: { hook: { webhook: stripe(webhook), handler, ...route } },
    } as never),
  );
  const status = async (request = genuine(cases.stripe, 1)) =>
    (await consumer.route("hook" as never).fetch(request)).status;
  const statuses = async (count: number) => {
    const all: number[] = [];
    while (all.length < count) all.push(await status());
    return all;
  };
  const runDue = () => consumer.runDue({ timeLimitMs: 120_000 });
  const work = () => place.admin.retryNow({ consumer: "shop" }).then(runDue);
  return { ...place, state, consumer, status, statuses, runDue, work };
}

const protections = {
  ids: undefined,
  idempotent: idempotent(),
  versions: versions({ entity: ({ key }) => key, version: () => 1 }),
};

for (const [name, protect] of Object.entries(protections))
  test(`with ${name}, a repeat runs at once in place of the copy, and the fifth failure moves the copy to quarantine`, async (t) => {
    const { state, status, statuses, admin, bookings, retryAll, runDue } = await hook(t, { protect });
    assert.deepEqual(await statuses(4), [500, 500, 500, 500]);
    const [copy, ...others] = await admin.listWaiting({});
    assert.deepEqual(
      [copy?.state, copy?.attempts, copy?.code, others],
      ["scheduled", 4, "handler-failed", []],
    );
    assert.equal(await status(), 202);
    const entries = await admin.listQuarantine({});
    assert.deepEqual(
      [entries.map(({ code, attempts }) => [code, attempts]), await admin.listWaiting({})],
      [[["attempts-exhausted", 5]], []],
    );
    state.trouble = undefined;
    await retryAll();
    await runDue();
    assert.deepEqual(await bookings(), ["evt_1"]);

    const other = () => signed(cases.stripe, { json: { id: "evt_2", data: { object: { id: "in_2" } } } });
    state.trouble = fail;
    assert.equal(await status(other()), 500);
    state.trouble = undefined;
    assert.equal(await status(other()), 204);
    assert.deepEqual([await bookings(), await admin.listWaiting({})], [["evt_1", "evt_2"], []]);
  });

for (const [outcome, version] of Object.entries({ superseded: 2, duplicate: 1 }))
  test(`with versions, a ${outcome} repeat removes its copy`, async (t) => {
    const protect = versions({
      entity: () => "invoice",
      version: ({ id }) => (id === "evt_1" ? 1 : version),
    });
    const { state, status, admin, bookings } = await hook(t, { protect });
    assert.equal(await status(), 500);
    state.trouble = undefined;
    const newer = signed(cases.stripe, { json: { id: "evt_2", data: { object: { id: "in_2" } } } });
    assert.deepEqual([await status(newer), (await admin.listWaiting({})).length], [204, 1]);
    assert.equal(await status(), 204);
    await until(async () => (await admin.listWaiting({})).length === 0);
    assert.deepEqual(
      [await status(), await bookings(), await admin.stuck({ afterMs: 0 })],
      [204, ["evt_2"], []],
    );
  });

test("a worker's attempts at the copy leave the sender its own", async (t) => {
  const { state, status, statuses, admin, bookings, work } = await hook(t);
  await status();
  for (let i = 0; i < 5; i++) await work();
  const [copy] = await admin.listWaiting({});
  assert.equal(copy?.attempts, 6);
  assert.deepEqual(await statuses(3), [500, 500, 500]);
  state.trouble = undefined;
  assert.deepEqual([await status(), await bookings()], [204, ["evt_1"]]);
});

test("a running service retries a copy within seconds, without its sender", async (t) => {
  const { state, status, consumer, booked } = await hook(t);
  await consumer.start(quietly);
  assert.equal(await status(), 500);
  state.trouble = undefined;
  assert.deepEqual([await booked(1), await status()], [["evt_1"], 204]);
});

test("a worker does not use up the deliveries that maxAttempts allows", async (t) => {
  const { statuses, work } = await hook(t, { retry: { maxAttempts: 3 } });
  await statuses(1);
  for (let i = 0; i < 3; i++) await work();
  assert.deepEqual(await statuses(2), [500, 202]);
});

test("accept makes a copy due", async (t) => {
  const { state, status, consumer, bookings, runDue } = await hook(t);
  await status();
  state.trouble = undefined;
  await consumer
    .route("hook" as never)
    .accept({ producer: "stripe", id: "evt_1", json: cases.stripe.request([1], "").json });
  await runDue();
  assert.deepEqual(await bookings(), ["evt_1"]);
});

test("accept says so if it cannot make a copy due, and the copy stays", async (t) => {
  const { state, status, consumer, pool, logged, bookings, work } = await hook(t);
  await status();
  state.trouble = undefined;
  await pool.query("alter table inbox.waiting add constraint never_ready check (state <> 'ready')");
  const { settle } = await consumer
    .route("hook" as never)
    .accept({ producer: "stripe", id: "evt_1", json: cases.stripe.request([1], "").json });
  assert.equal(settle, "ack");
  assert.match(logged.join("\n"), /warn: .*could not be made due: .*never_ready/);
  await pool.query("alter table inbox.waiting drop constraint never_ready");
  await work();
  assert.deepEqual(await bookings(), ["evt_1"]);
});

test("a copy waits as long as its handler has asked, and a permanent error of a repeat moves it to quarantine", async (t) => {
  const { state, status, admin } = await hook(t);
  state.trouble = () => retryIn(3_600_000);
  assert.equal(await status(), 503);
  const [copy] = await admin.listWaiting({});
  assert.ok(copy!.dueAt!.getTime() - copy!.storedAt.getTime() >= 3_600_000);
  assert.deepEqual(await admin.stuck({ afterMs: 0 }), []);
  state.trouble = () => Promise.reject(new PermanentError("never"));
  assert.equal(await status(), 202);
  assert.deepEqual([await admin.countQuarantine(), await admin.listWaiting({})], [1, []]);
});

test("a repeat that meets a worker at the copy is not applied again", async (t) => {
  const { state, status, bookings, work } = await hook(t, { keyless: "parallel" });
  // With a key, or without that option, the repeat would wait for the worker's handler.
  const request = () => signed(cases.stripe, { json: { id: "evt_1" } });
  await status(request());
  const [begun, goOn] = [gate(), gate()];
  state.trouble = () => (begun.open(), goOn.opened);
  const working = work();
  await begun.opened;
  const meanwhile = await status(request());
  goOn.open();
  await working;
  assert.deepEqual([meanwhile, await status(request()), await bookings()], [202, 204, ["evt_1"]]);
});

test("a webhook whose id another transaction holds is stored when that one rolls back", async (t) => {
  const { state, status, admin, consumer, pool, bookings, work } = await hook(t);
  state.trouble = undefined;
  const other = await pool.connect();
  await other.query("begin");
  await consumer
    .route("hook" as never)
    .acceptInTransaction(other, { producer: "stripe", id: "evt_1", json: { id: "evt_1" } });
  const refused = await status();
  await other.query("rollback").finally(() => other.release());
  await until(() => admin.countWaiting());
  await work();
  assert.deepEqual([refused, await bookings()], [503, ["evt_1"]]);
});

test("an error is logged if such a webhook cannot be stored later", async (t) => {
  const { state, status, consumer, pool, logged } = await hook(t);
  state.trouble = undefined;
  const other = await pool.connect();
  await other.query("begin");
  await consumer
    .route("hook" as never)
    .acceptInTransaction(other, { producer: "stripe", id: "evt_1", json: { id: "evt_1" } });
  await status();
  const { engine } = (await openPartsOf(consumer)).routes.get("hook")!;
  t.mock.method(engine, "accept", () => Promise.reject(new Error("The schema is gone.")));
  await until(() =>
    logged.some((line) => /"evt_1" could not be stored: .*The schema is gone/.test(line)),
  ).finally(() => other.release(true));
});

test("another payload under the id of a copy is a conflict, and the copy stays", async (t) => {
  const { state, status, admin, bookings, work } = await hook(t);
  await status();
  state.trouble = undefined;
  assert.equal(await status(signed(cases.stripe, cases.stripe.request([1], "other"))), 202);
  await work();
  assert.deepEqual(
    [await bookings(), (await admin.listQuarantine({})).map(({ code }) => code)],
    [["evt_1"], ["payload-conflict"]],
  );
});

test("a pause with nothing to apply the webhook keeps its 503, and stores it too", async (t) => {
  const { state, status, admin, consumer, bookings, runDue } = await hook(t);
  state.trouble = undefined;
  await status(genuine(cases.stripe, 2));
  await admin.pause("shop", by);
  // A new process reads the pause at once.
  await consumer.close();
  assert.equal(await status(), 503);
  assert.equal(await status(signed(cases.stripe, { payload: "{" })), 202);
  await admin.resume("shop", by);
  await consumer.close();
  await runDue();
  assert.deepEqual([await bookings(), await admin.countQuarantine()], [["evt_2", "evt_1"], 1]);
});

test("a built-in sender's format keeps a copy, and no caller that may act on our error does", async (t) => {
  const verify = () => true;
  const kept = async (route: Partial<RouteDefinition>, request?: Request) => {
    const { status, admin } = await hook(t, route);
    assert.equal(await status(request), 500);
    return (await admin.listWaiting({})).length;
  };
  const keyed = new Request("http://localhost/", { method: "POST", headers: { "idempotency-key": '"k"' } });
  assert.deepEqual(
    [
      await kept({ webhook: { verify }, format: "stripe" }),
      await kept({ webhook: stripe({ ...webhook, keepFailed: false }) }),
      await kept({
        webhook: { verify, keepFailed: false },
        format: formats.json({ producer: "p", idPath: "/id" }),
      }),
      await kept({ webhook: { principal: () => ({ producer: "p" }) }, format: "idempotency-key" }, keyed),
      await kept({}, signed(cases.stripe, { json: { id: "evt_1", type: "issuing_authorization.request" } })),
    ],
    [1, 0, 0, 0, 0],
  );
});

test("a copy is encrypted, and erasing reaches it", async (t) => {
  const key = randomBytes(32);
  const payloadKeys = { current: () => ({ id: "k", key }), byId: () => key };
  const { state, status, admin, pool, bookings, work } = await hook(t, {}, { payloadKeys });
  state.trouble = ({ request }) => assert.fail(`genuine ${request?.method}`);
  await status();
  const stored = async () =>
    (
      await pool.query<{ payload: Buffer | null; text: string }>(
        "select payload, w::text as text from inbox.waiting w",
      )
    ).rows[0]!;
  const { payload, text } = await stored();
  assert.ok(!payload!.includes("genuine") && !/genuine|localhost/.test(text));
  await admin.erase("shop", { tenant: "", producer: "stripe", id: "evt_1" }, by, { discard: true });
  assert.equal((await stored()).payload, null);
  state.trouble = undefined;
  await work();
  assert.deepEqual([await status(), await bookings()], [202, []]);
});

test("with a schema for each tenant, the copy is in the tenant's schema", async (t) => {
  const { state, status, pool, bookings } = await hook(t, {}, { schema: () => "tenant_a" });
  const copies = async () => (await pool.query("select from tenant_a.waiting")).rowCount;
  assert.deepEqual([await status(), await copies()], [500, 1]);
  state.trouble = undefined;
  assert.deepEqual([await status(), await copies(), await bookings()], [204, 0, ["evt_1"]]);
});
