import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  defineConsumer,
  detached,
  PermanentError,
  sent,
  type HandlerContext,
  type Message,
} from "../../src/index.ts";
import { requestedEffects } from "../../src/testing/requested-effects.ts";
import { inTransaction } from "../outbox/support.ts";
import { resultOf } from "../support/failed-call.ts";
import { gate } from "../support/wait.ts";
import { message, shop } from "./support.ts";

const payout = { destination: "bank", id: "payout/17", json: { cents: 5_000 } } as const;
const destinations = { bank: () => sent() };

type Work = (context: Pick<HandlerContext, "tx" | "afterCommit" | "outbox">, message: Message) => unknown;

async function payouts(t: TestContext) {
  const { options, closing, pool, store, admin } = await shop(t);
  const works = new Map<string, Work>();
  const run = (one: Message, context: Parameters<Work>[0]) => works.get(one.id)!(context, one);
  const consumer = closing(
    defineConsumer({
      ...options,
      destinations,
      routes: {
        one: { handler: async (one, context) => void (await run(one, context)) },
        many: { handler: { handleBatch: async (list, context) => void (await run(list[0]!, context)) } },
      },
    }),
  );
  function messageFor(tenant: string, work: Work) {
    const id = String(works.size);
    works.set(id, work);
    return { ...message(id), tenant };
  }
  return {
    consumer,
    outbox: consumer.outbox,
    other: defineConsumer({ ...options, name: "payroll", destinations }).outbox,
    pool,
    admin,
    messageFor,
    handle: (tenant: string, work: Work, route: "one" | "many" = "one") =>
      consumer.route(route).process(messageFor(tenant, work)).catch(resultOf),
    waiting: async () => (await requestedEffects(store)).map(({ id, payload }) => `${id} ${String(payload)}`),
    tenants: async () => (await requestedEffects(store)).map(({ tenant }) => tenant),
  };
}

test("a tenant's message is kept if its handler calls a consumer's outbox without a tenant", async (t) => {
  const { outbox, other, pool, admin, handle, tenants } = await payouts(t);
  const works: Work[] = [
    ({ tx }) => outbox.send(tx, payout),
    ({ tx }) => outbox.sendAll(tx, [{ ...payout, tenant: "acme" }, payout]),
    ({ tx }) => outbox.cancel(tx, payout),
    ({ tx }) => outbox.replace(tx, { ...payout, tenant: undefined }),
    ({ tx }) => other.send(tx, payout),
    ({ tx }) => outbox.send(tx, payout).catch(() => "swallowed"),
    () => inTransaction(pool, (own) => outbox.send(own, payout)),
  ];
  for (const route of ["one", "many"] as const)
    for (const work of works) {
      const { outcome, error } = await handle("acme", work, route);
      assert.equal(outcome, "rejected");
      assert.match(
        error!.message,
        /at \S+outbox-in-handler\.test\.ts:\d+:\d+\. .* Add tenant: message\.tenant/,
      );
    }
  assert.deepEqual([await admin.countQuarantine(), await tenants()], [2 * works.length, []]);
});

test("the work of processInTransaction must name the tenant too", async (t) => {
  const { consumer, outbox, pool, messageFor, tenants } = await payouts(t);
  const acme = messageFor("acme", () => undefined);
  await assert.rejects(
    inTransaction(pool, (tx) =>
      consumer.route("one").processInTransaction(tx, acme, () => outbox.send(tx, payout).catch(() => null)),
    ),
    /Add tenant/,
  );
  assert.deepEqual(await tenants(), []);
});

test("a stated tenant is used, and a message without a tenant needs none", async (t) => {
  const { outbox, handle, tenants } = await payouts(t);
  const results = await Promise.all([
    ...["acme", "globex"].map((one) =>
      handle(one, ({ tx }, { tenant }) => outbox.send(tx, { ...payout, tenant })),
    ),
    handle("acme", ({ tx }) => outbox.send(tx, { ...payout, id: "report", tenant: "" })),
    handle("", ({ tx }) => outbox.send(tx, payout)),
  ]);
  assert.deepEqual(new Set(results.map(({ outcome }) => outcome)), new Set(["applied"]));
  assert.deepEqual((await tenants()).sort(), ["", "", "acme", "globex"]);
});

test("a page beside a tenant's handler, and work that outlives it, need no tenant", async (t) => {
  const { outbox, pool, handle, tenants } = await payouts(t);
  const send = (id: string) => inTransaction(pool, (tx) => outbox.send(tx, { ...payout, id }));
  const [entered, mayEnd, ended] = [gate(), gate(), gate()];
  const later: Promise<unknown>[] = [];
  const handling = handle("acme", async ({ afterCommit }) => {
    later.push(ended.opened.then(() => send("timer")));
    afterCommit(() => void later.push(send("callback")));
    entered.open();
    await mayEnd.opened;
  });
  await entered.opened;
  await send("page").finally(mayEnd.open);
  assert.equal((await handling).outcome, "applied");
  ended.open();
  await Promise.all(later);
  assert.deepEqual(await tenants(), ["", "", ""]);
});

test("a consumer's outbox refuses a cancelled id only in a handler", async (t) => {
  const { outbox, pool, handle, tenants } = await payouts(t);
  const cancelled = await handle("", async ({ tx }) => {
    await outbox.cancel(tx, payout);
    await outbox.send(tx, payout);
    await outbox.cancel(tx, payout);
  });
  assert.equal(cancelled.outcome, "applied");
  const { outcome, error } = await handle("", ({ tx }) => outbox.send(tx, payout));
  assert.deepEqual([outcome, (error as { code?: string }).code], ["rejected", "effect-conflict"]);
  assert.equal((await inTransaction(pool, (tx) => outbox.send(tx, payout))).fresh, false);
  assert.deepEqual(await tenants(), []);
});

const text = (id: string, payload = "first") => ({ destination: "bank", id, key: "k", payload }) as const;

test("calls of both outboxes take effect in their order", async (t) => {
  const { outbox, handle, waiting } = await payouts(t);
  await handle("", ({ outbox: own }) => own.send(text("waited")));
  const answers: string[] = [];
  const { outcome } = await handle("", async ({ tx, outbox: own }) => {
    for (const id of ["waited", "cancelled"]) {
      own.send(text(id));
      answers.push(await outbox.cancel(tx, { destination: "bank", id }));
    }
    own.send(text("a"));
    answers.push(await outbox.replace(tx, text("a", "second")));
    own.send(text("b"));
    await outbox.send(tx, text("c"));
    own.send(text("d"));
  });
  assert.deepEqual([outcome, ...answers], ["applied", "cancelled", "cancelled", "replaced"]);
  assert.deepEqual(await waiting(), ["a second", "b first", "c first", "d first"]);
  const late = await handle("", async ({ tx, outbox: own }) => {
    await outbox.cancel(tx, text("a"));
    own.send(text("a"));
  });
  assert.equal((late.error as { code?: string }).code, "effect-conflict");
});

test("a call in another transaction is refused if the handler awaits it", async (t) => {
  const { outbox, pool, handle, waiting } = await payouts(t);
  await inTransaction(pool, (tx) => outbox.send(tx, text("a")));
  const calls: ((tx: HandlerContext["tx"]) => Promise<unknown>)[] = [
    (tx) => outbox.send(tx, text("b")),
    (tx) => outbox.sendAll(tx, [text("b"), text("c")]),
    (tx) => outbox.cancel(tx, text("a")),
    (tx) => outbox.replace(tx, text("a", "second")),
  ];
  for (const call of calls) {
    const { outcome, error } = await handle("", () => inTransaction(pool, call));
    assert.equal(outcome, "rejected");
    assert.match(String(error), /writes outside its transaction: .*outbox-in-handler\.test\.ts:\d+/);
  }
  assert.deepEqual(await waiting(), ["a first"]);
});

test("an unawaited call in another transaction does not wait for the handler's effects, nor commit them", async (t) => {
  const { outbox, pool, handle, waiting } = await payouts(t);
  const { outcome } = await handle("", async ({ outbox: own }) => {
    for (const id of ["a", "b"]) own.send(text(id));
    const stored = gate();
    void inTransaction(pool, (tx) => outbox.send(tx, text("a"))).then(() => stored.open());
    await stored.opened;
    assert.deepEqual(await waiting(), ["a first"]);
  });
  assert.deepEqual([outcome, await waiting()], ["applied", ["a first", "b first"]]);
});

test("a detached call in another transaction works after an error has aborted the handler's", async (t) => {
  const { outbox, pool, handle, waiting } = await payouts(t);
  await handle("", async ({ tx: aborted, outbox: own }) => {
    own.send(text("a"));
    await aborted.query("select 1 / 0").catch(async (error: unknown) => {
      await detached(() => inTransaction(pool, (tx) => outbox.send(tx, text("a"))));
      throw new PermanentError(String(error));
    });
  });
  assert.deepEqual(await waiting(), ["a first"]);
});

test("a copy of a message whose effect was cancelled is a duplicate", async (t) => {
  const { consumer, outbox, pool, messageFor, waiting } = await payouts(t);
  const issued = messageFor("", ({ outbox: own }) => own.send(text("a")));
  await consumer.route("one").process(issued);
  await inTransaction(pool, (tx) => outbox.cancel(tx, text("a")));
  assert.deepEqual(
    [(await consumer.route("one").process(issued)).outcome, await waiting()],
    ["duplicate", []],
  );
});
