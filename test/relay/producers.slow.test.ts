// Two consumers, the shop and the payroll, each have a destination named "partner".
import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import { doctor } from "../../src/doctor/doctor.ts";
import {
  again,
  defineConsumer,
  refused,
  sent,
  type Consumer,
  type ConsumerDefinition,
} from "../../src/index.ts";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { createAdmin } from "../../src/operate/admin.ts";
import type { Effect } from "../../src/relay.ts";
import { postgres } from "../../src/store/postgres.ts";
import { findStuck } from "../../src/store/stuck/stuck.ts";
import { quietly } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { inboxDatabase } from "../support/postgres.ts";
import { gate, until } from "../support/wait.ts";

const define = defineConsumer as (definition: object) => Consumer;
const range = (count: number) => Array.from({ length: count }, (_, n) => `${n}`);
const decider = { by: "ann", why: "a test" };
const once = { timeLimitMs: 15_000 };

async function twoPartners(t: TestContext) {
  const { pool, schema } = await inboxDatabase(t, { max: 6 });
  const store = postgres(pool, { schema });

  function side(
    name: string,
    answer = (_: Effect): unknown => sent(),
    more: Partial<ConsumerDefinition> & { partner?: object } = {},
  ) {
    const { partner, ...options } = more;
    const { logger, logged } = keepLog();
    const got: string[] = [];
    async function deliver(effect: Effect) {
      const result = await answer(effect);
      if (JSON.stringify(result) === JSON.stringify(sent())) got.push(`${effect.producer} ${effect.id}`);
      return result;
    }
    const consumer = define({
      name,
      pool,
      schema,
      logger,
      stopTimeoutMs: 100,
      destinations: { partner: { deliver, ...partner } },
      ...options,
    });
    onTestEnd(t, () => consumer.close());
    const effect = (id: string, fields: Partial<EffectInput> = {}) => ({
      destination: "partner",
      id,
      json: {},
      ...fields,
    });
    const request = (ids: readonly string[], fields?: Partial<EffectInput>) =>
      inTransaction(pool, (tx) =>
        consumer.outbox.sendAll(
          tx,
          ids.map((id) => effect(id, fields)),
        ),
      );
    async function start() {
      const service = await consumer.start(quietly);
      onTestEnd(t, async () => void (await service.stop()));
      return service;
    }
    return {
      consumer,
      got,
      logged,
      effect,
      request,
      start,
      hasAll: (count: number) => until(() => got.length >= count),
    };
  }

  return { pool, store, side, admin: createAdmin({ store }) };
}

const of = (producer: string, ids: readonly string[]) => ids.map((id) => `${producer} ${id}`);

describe("producers that share a destination's name", { concurrency: 3 }, () => {
  for (const when of ["before", "after"])
    test(`each relay sends its own effects in order, if they are requested ${when} its first start`, async (t) => {
      const { side } = await twoPartners(t);
      const sides = [side("shop"), side("payroll")];
      if (when === "after") for (const one of sides) await one.start();
      for (const id of range(30)) for (const one of sides) await one.request([id], { key: "17" });
      if (when === "before") for (const one of sides) await one.start();
      for (const one of sides) await one.hasAll(30);
      assert.deepEqual(
        sides.map(({ got }) => got),
        [of("shop", range(30)), of("payroll", range(30))],
      );
    });

  const troubles = {
    hangs: () => new Promise(() => undefined),
    fails: () => again("It is down."),
    refuses: () => refused("No such account."),
  };
  for (const [trouble, answer] of Object.entries(troubles))
    for (const first of ["shop", "payroll"])
      test(`a partner that ${trouble} holds up no key of the other producer, if ${first} has started first`, async (t) => {
        const { side } = await twoPartners(t);
        let calls = 0;
        const [shop, payroll] = [side("shop"), side("payroll", () => (calls++, answer()))];
        for (const one of first === "shop" ? [shop, payroll] : [payroll, shop]) await one.start();
        for (const key of range(8)) await payroll.request([`${key}a`, `${key}b`], { key });
        await until(() => calls >= 5);
        for (const key of range(8)) await shop.request([key], { key });
        await shop.hasAll(8);
        assert.deepEqual([shop.got.toSorted(), payroll.got], [of("shop", range(8)), []]);
      });

  test("both producers can have one key in quarantine, and each goes on after its own decision", async (t) => {
    const { side, admin, pool } = await twoPartners(t);
    let isRefusing = true;
    const answer = () => (isRefusing ? refused("Not yet.") : sent());
    const sides = { shop: side("shop", answer), payroll: side("payroll", answer) };
    for (const one of Object.values(sides)) {
      await one.start();
      await one.request(range(3), { key: "17", tenant: "acme" });
    }
    const parked = "select from parked_key where due_at = 'infinity'";
    await until(async () => (await pool.query(parked)).rowCount === 2);
    isRefusing = false;
    for (const [producer, one] of Object.entries(sides).toReversed()) {
      assert.deepEqual(one.got, []);
      await admin.decideMany("retry", { destination: "partner", producer }, { ...decider, expected: 1 });
      await one.hasAll(3);
      assert.deepEqual(one.got, of(producer, range(3)));
    }
    await until(async () => (await pool.query("select from parked_key")).rowCount === 0);
  });

  test("a pause that one partner has asked for outlasts a scheduled call, and does not hold for the other", async (t) => {
    const { side } = await twoPartners(t);
    let calls = 0;
    const slowDown = () => (calls++, again("Too many requests.", { pauseMs: 3_600_000 }));
    const shop = side("shop");
    await shop.request(["0"]);
    await shop.consumer.runDue(once);
    for (const id of range(2)) {
      const payroll = side("payroll", slowDown);
      await payroll.request([id]);
      await payroll.consumer.runDue(once);
    }
    await shop.request(["1"]);
    await shop.consumer.runDue(once);
    assert.deepEqual([calls, shop.got], [1, of("shop", range(2))]);
  });

  test("effects without a relay wait, and are reported until their own relay runs", async (t) => {
    const { side, store, pool } = await twoPartners(t);
    const [shop, payroll] = [side("shop"), side("payroll")];
    await payroll.request(range(3), { key: "17" });
    await shop.request(["0"], { key: "17" });
    await shop.start();
    await shop.hasAll(1);
    assert.match(
      shop.logged.join("\n"),
      /Effects of the producer "payroll" wait, .* Run that producer's relay/,
    );
    const problems = async () =>
      (await doctor(store)).flatMap(({ code, problem }) => (/relay|overdue/.test(code) ? problem : []));
    assert.deepEqual(await problems(), ['No relay sends to "partner" for the producer "payroll".']);
    await pool.query("update waiting set stored_at = now() - interval '1 hour'");
    const stuck = (await findStuck(store)).map(({ producer, cause }) => [producer, cause]);
    assert.deepEqual(stuck, [["payroll", "no-process"]]);
    assert.match(
      (await problems()).join(),
      /^No relay sends to "partner" \(3 effects, for \w+\) for the producer "payroll"\.$/,
    );

    await payroll.start();
    await payroll.hasAll(3);
    assert.deepEqual([shop.got, payroll.got], [["shop 0"], of("payroll", range(3))]);
    await until(problems, (found) => found.length === 0);
    assert.doesNotMatch(payroll.logged.join("\n"), /no relay/);
  });

  test("first requests wait neither for each other nor for a relay's start, and keep their order if they commit late", async (t) => {
    const { side, pool } = await twoPartners(t);
    const [shop, payroll] = [side("shop"), side("payroll")];
    await shop.start();
    await inTransaction(
      pool,
      async (tx) => {
        await payroll.consumer.outbox.send(tx, payroll.effect("0", { key: "17" }));
        await payroll.request(["other"]);
        await payroll.start();
        await payroll.hasAll(1);
        await payroll.consumer.outbox.send(tx, payroll.effect("1", { key: "17" }));
      },
      "begin isolation level repeatable read",
    );
    await payroll.request(["2"], { key: "17" });
    await payroll.hasAll(4);
    assert.deepEqual([shop.got, payroll.got], [[], of("payroll", ["other", ...range(3)])]);
  });

  test("an effect that cannot be moved yet holds up its own producer's later effects, and not those of the first producer", async (t) => {
    const { side, pool } = await twoPartners(t);
    const [shop, payroll] = [side("shop"), side("payroll")];
    await shop.request(range(3), { key: "other" });
    await payroll.request(["0"], { key: "17" });
    await inTransaction(pool, async (tx) => {
      await payroll.consumer.outbox.replace(tx, payroll.effect("0"));
      for (const one of [shop, payroll]) await one.start();
      await payroll.request(["1"], { key: "17" });
      await shop.request(["3"], { key: "other" });
      await shop.hasAll(4);
      assert.deepEqual(payroll.got, []);
    });
    await payroll.hasAll(2);
    assert.deepEqual([shop.got, payroll.got], [of("shop", range(4)), of("payroll", range(2))]);
  });

  test("a relay moves an effect that it finds in its slots without a note, and does not send it", async (t) => {
    const { side, pool } = await twoPartners(t);
    const [shop, payroll] = [side("shop"), side("payroll")];
    for (const one of [shop, payroll]) await one.start();
    await inTransaction(pool, async (tx) => {
      await payroll.consumer.outbox.send(tx, payroll.effect("0"));
      await tx.query("update waiting set slot = slot % 64");
    });
    await payroll.hasAll(1);
    assert.deepEqual([shop.got, payroll.got], [[], ["payroll 0"]]);
  });

  test("a consumer sends the effects of its former name, its other versions and its corrections", async (t) => {
    const { side } = await twoPartners(t);
    await side("shop").start();
    const names = ["accounting", "billing", "billing@2", "billing#fix"];
    const billing = side("billing", undefined, { formerConsumer: "accounting" });
    const earlier = side("accounting", undefined, { partner: {} });
    await earlier.request(["first"]);
    await earlier.consumer.runDue(once);
    await billing.start();
    for (const name of names)
      await side("other", undefined, { outbox: { producer: name } }).request([name], { key: "17" });
    await billing.hasAll(4);
    assert.deepEqual(
      billing.got,
      names.map((name) => `${name} ${name}`),
    );
  });

  test("the second producer can cancel and replace its effects, also one that its relay has in hand", async (t) => {
    const { side, pool } = await twoPartners(t);
    const { opened, open } = gate();
    let calls = 0;
    const [shop, payroll] = [side("shop"), side("payroll", async () => (calls++, await opened, sent()))];
    for (const one of [shop, payroll]) await one.start();
    const { outbox } = payroll.consumer;
    await payroll.request(["in hand"]);
    await payroll.request(["cancelled", "replaced"], { key: "17", delayMs: 3_600_000 });
    await payroll.request(["behind"], { key: "17" });
    await until(() => calls === 1);
    const answers = await inTransaction(pool, async (tx) => [
      await outbox.cancel(tx, { destination: "partner", id: "in hand" }),
      await outbox.cancel(tx, { destination: "partner", id: "cancelled" }),
      await outbox.replace(tx, payroll.effect("replaced")),
    ]);
    assert.deepEqual(answers, ["may-have-been-sent", "cancelled", "replaced"]);
    open();
    await payroll.hasAll(3);
    assert.deepEqual(
      payroll.got.filter((one) => one !== "payroll in hand"),
      of("payroll", ["replaced", "behind"]),
    );
  });

  test("a tenant's line of a producer without a relay does not hold up that tenant's other effects", async (t) => {
    const { side, pool } = await twoPartners(t);
    const limited = { partner: { rateLimit: { maxPerTenant: 40 } } };
    const [shop, payroll] = [side("shop", undefined, limited), side("payroll", undefined, limited)];
    const service = await shop.start();
    await shop.request(range(2_000), { tenant: "acme" });
    await until(
      async () => (await pool.query("select from waiting where due_at = held_until")).rowCount! > 1_500,
    );
    await service.stop();
    await payroll.start();
    await payroll.request(range(80), { tenant: "acme" });
    await payroll.hasAll(80);
    assert.deepEqual(payroll.got.toSorted(), of("payroll", range(80)).sort());
  });
});
