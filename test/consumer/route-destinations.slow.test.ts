import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { inspect } from "node:util";
import { z } from "zod";
import {
  byType,
  ids,
  quarantine,
  retryIn,
  sent,
  versions,
  type Message,
  type MessageHandler,
} from "../../src/index.ts";
import { payloadKeys } from "../history/sending.ts";
import { until } from "../support/wait.ts";
import { ann, billing, define } from "./later.ts";
import { books, quietly } from "./support.ts";

const dayMs = 86_400_000;

describe("a route destination", { concurrency: 4 }, () => {
  test("the handler gets the effect's id, tenant, key, type and body, once for each destination", async (t) => {
    const it = await billing(t, { destinations: { again: { route: "remind" } } });
    await it.start();
    const effect = { id: "invoice/17", tenant: "acme", key: "k", type: "due", json: { n: 17 }, delayMs: 50 };
    for (const destination of ["remind", "again", "remind"]) await it.send({ ...effect, destination });
    await it.booked(2);
    const seen = it.reminders.map((one) => [one.producer, one.id, one.tenant, one.key, one.type, one.json()]);
    const rest = ["invoice/17", "acme", "k", "due", { n: 17 }];
    assert.deepEqual(seen.sort(), [
      [">again@shop", ...rest],
      [">remind@shop", ...rest],
    ]);
    await until(async () => (await it.count("waiting")) === 0);
    const target = { destination: "remind", id: "invoice/17", tenant: "acme" };
    assert.equal(await it.inTransaction((tx) => it.consumer.outbox.cancel(tx, target)), "already-sent");
  });

  test("until it is due, an effect holds up nothing, and can be replaced and cancelled", async (t) => {
    const mails: string[] = [];
    const it = await billing(t, { destinations: { email: ({ id }) => (mails.push(id), sent()) } });
    const { outbox } = it.consumer;
    const effect = (id: string, delayMs?: number) => ({
      destination: "remind",
      id,
      key: "k",
      json: {},
      delayMs,
    });
    await it.inTransaction(async (tx) => {
      await outbox.sendAll(tx, [effect("late", dayMs), effect("moved", dayMs), effect("sooner", 2 * dayMs)]);
      assert.equal(await outbox.replace(tx, effect("moved", 3 * dayMs)), "replaced");
      await outbox.sendAll(tx, [
        { ...effect("first", dayMs), destination: "email" },
        { ...effect("second"), destination: "email" },
      ]);
    });
    await it.start();
    await it.send(effect("soon", 20));
    await it.booked(1);
    await it.pay("payments", "1", "k");
    await it.booked(2);
    await it.inTransaction(async (tx) => {
      assert.equal(await outbox.cancel(tx, effect("late")), "cancelled");
      assert.equal(await outbox.replace(tx, effect("sooner", 20)), "replaced");
    });
    assert.deepEqual(await it.booked(3), ["remind: soon", "paid: 1", "remind: sooner"]);
    assert.equal(
      await it.count("waiting where message_id = 'moved' and due_at > now() + interval '71 hours'"),
      1,
    );
    assert.deepEqual(mails, []);
  });

  for (const way of ["hook", "payments"] as const)
    for (const trouble of ["fails", "quarantine", "paused", "discarded"] as const)
      test(`it waits for a message from ${way} with the trouble "${trouble}", and other keys and tenants go on`, async (t) => {
        const it = await billing(t);
        const part = { consumer: "shop", route: way };
        if (trouble === "paused") await it.admin.pause(part, ann);
        else it.faults.set("1", trouble === "fails" ? trouble : "quarantine");
        await it.start(2);
        await it.pay(way, "1", "k");
        if (it.faults.get("1") === "quarantine") await until(() => it.count("quarantine"));
        await it.send({ id: "a", key: "k", delayMs: 20 });
        await it.heldBack();
        await it.send({ id: "b", key: "other" });
        await it.send({ id: "c", key: "k", tenant: "acme" });
        assert.deepEqual((await it.booked(2)).sort(), ["remind: b", "remind: c"]);
        const why =
          { fails: "waiting for another attempt", paused: "paused" }[trouble as string] ?? "in quarantine";
        const finding = await until(() => it.finding(trouble === "fails" ? 0 : undefined));
        assert.match(
          finding!.problem,
          new RegExp(`behind the route ${way} \\(1 message, first behind "1", which is ${why}\\)`),
        );

        // Only the end of the payment can make it due now.
        await until(
          async () => (await it.restForADay()) + (await it.count("waiting where state = 'behind'")),
        );
        it.faults.clear();
        if (trouble === "paused") await it.admin.resume(part, ann);
        else if (trouble === "quarantine") await it.retryAll();
        else if (trouble === "discarded") await it.admin.decideMany("discard", {}, { ...ann, expected: 1 });
        const expected = trouble === "discarded" ? ["remind: a"] : ["paid: 1", "remind: a"];
        assert.deepEqual((await it.booked(2 + expected.length)).slice(2), expected);
        assert.equal(await it.finding(0), undefined);
      });

  test("while it waits for a webhook, a later webhook with the key is applied, also on its own route", async (t) => {
    const it = await billing(t, {
      destinations: { remind: { route: "remind" }, recheck: { route: "hook" } },
    });
    it.faults.set("1", "quarantine");
    await it.start();
    await it.pay("hook", "1", "k");
    await it.send({ id: "a", key: "k" });
    await it.heldBack();
    await it.send({ id: "b", key: "k", destination: "recheck" });
    await until(() => it.count("waiting where message_id = 'b' and due_at = put_off_until"));
    await it.pay("hook", "2", "k");
    assert.deepEqual(await it.booked(1), ["paid: 2"]);
    it.faults.clear();
    await it.retryAll();
    assert.deepEqual(await it.booked(4), ["paid: 2", "paid: 1", "remind: a", "paid: b"]);
  });

  test("it waits for an earlier message of its own route that asks for a delay, even if failures are skipped", async (t) => {
    let tries = 0;
    const handler = (one: Message, context: never) =>
      one.id === "a" && ++tries < 3 ? retryIn(150) : books("remind")(one, context);
    const it = await billing(t, { routes: { remind: { order: "skip", handler } as never } });
    for (const id of ["a", "b", "c"]) await it.send({ id, key: "k" });
    await it.start(2);
    assert.deepEqual(await it.booked(3), ["remind: a", "remind: b", "remind: c"]);
  });

  test("many messages of one key keep their order among the route's other messages", async (t) => {
    const it = await billing(t);
    const ids = Array.from({ length: 200 }, (_, n) => String(n));
    const own = (id: string) => ({
      producer: Number(id) % 3 === 0 ? "bank" : ">remind@shop",
      id,
      key: "k",
      json: {},
    });
    for (const id of ids) await it.consumer.route("remind").accept(own(id));
    await it.start(2);
    assert.deepEqual(
      await it.booked(200),
      ids.map((id) => `remind: ${id}`),
    );
  });

  for (const isolation of ["read committed", "serializable"] as const)
    test(`the end of the earlier message starts all that waited for it, in order, at ${isolation}`, async (t) => {
      const it = await billing(t, { isolation });
      it.faults.set("1", "quarantine");
      await it.pay("hook", "1", "k");
      const ids = Array.from({ length: 600 }, (_, n) => String(n));
      const effects = ids.map((id) => ({ destination: "remind", id, key: "k", json: {} }));
      await it.inTransaction((tx) => it.consumer.outbox.sendAll(tx, effects));
      await it.start(2);
      await until(async () => (await it.restForADay()) === 600);
      it.faults.clear();
      await it.retryAll();
      assert.deepEqual(await it.booked(601), ["paid: 1", ...ids.map((id) => `remind: ${id}`)]);
    });

  for (const trouble of ["fails", "quarantine", "invalid", "paused"] as const)
    test(`a payment passes a reminder with the trouble "${trouble}", and the next reminder does not`, async (t) => {
      let isBroken = true;
      const handler = (one: Message, context: never) => {
        if (!isBroken || one.id !== "a") return books("remind")(one, context);
        return trouble === "quarantine" ? quarantine("no") : Promise.reject(new Error("no"));
      };
      const validate = z
        .object({ n: z.number() })
        .refine(async ({ n }) => n > 0 || !isBroken || trouble !== "invalid");
      const it = await billing(t, {
        routes: { remind: { handler, validate, transactions: "shared" } as never },
      });
      const part = { consumer: "shop", route: "remind" };
      if (trouble === "paused") await it.admin.pause(part, ann);
      for (const [n, id] of ["a", "b"].entries()) await it.send({ id, key: "k", json: { n } });
      await it.start();
      await until(() =>
        it.count(
          `waiting where queue = 'shop' and message_id = 'b' ${trouble === "paused" ? "" : "and due_at = put_off_until"}`,
        ),
      );
      await it.pay("payments", "1", "k");
      await it.booked(1);
      await it.pay("hook", "2", "k");
      assert.deepEqual(await it.booked(2), ["paid: 1", "paid: 2"]);
      isBroken = false;
      if (trouble === "paused") await it.admin.resume(part, ann);
      else if (trouble !== "fails") await it.retryAll();
      assert.deepEqual((await it.booked(4)).slice(2), ["remind: a", "remind: b"]);
    });

  test("a payment passes a reminder that has waited behind a parked key, and whose route is then paused", async (t) => {
    const it = await billing(t);
    const part = { consumer: "shop", route: "remind" };
    it.faults.set("1", "quarantine");
    const [service] = await it.start();
    await it.pay("payments", "1", "k");
    await until(() => it.count("quarantine"));
    await it.send({ id: "a", key: "k", json: {} });
    await until(() => it.count("waiting where queue = 'shop' and state = 'behind'"));
    await it.admin.pause(part, ann);
    await until(async () => (await service!.health()).runs["remind"]?.paused);
    it.faults.clear();
    await it.retryAll();
    await it.booked(1);
    await it.pay("hook", "2", "k");
    assert.deepEqual(await it.booked(2), ["paid: 1", "paid: 2"]);
    await it.admin.resume(part, ann);
    assert.equal((await it.booked(3))[2], "remind: a");
  });

  test("after downtime, the effects of a key run in the order in which they fell due", async (t) => {
    const it = await billing(t);
    const effect = (id: string, delayMs: number) => ({
      destination: "remind",
      id,
      key: "k",
      json: {},
      delayMs,
    });
    await it.inTransaction((tx) =>
      it.consumer.outbox.sendAll(tx, [effect("end", 40), effect("warning", 20)]),
    );
    await until(async () => (await it.count("waiting where due_at < now()")) === 2);
    await it.start();
    assert.deepEqual(await it.booked(2), ["remind: warning", "remind: end"]);
  });

  test("after downtime, effects without a delay keep the order of their requests, whatever their time", async (t) => {
    const it = await billing(t);
    const effect = (id: string, agoMs: number) => ({ id, key: "k", time: new Date(Date.now() - agoMs) });
    await it.send({ ...effect("later", dayMs), delayMs: 20 });
    await until(() => it.count("waiting where due_at < now()"));
    for (const [id, agoMs] of Object.entries({ open: 2 * dayMs, credit: 4 * dayMs, close: 3 * dayMs }))
      await it.send(effect(id, agoMs));
    await it.start();
    assert.deepEqual(await it.booked(4), [
      "remind: later",
      "remind: open",
      "remind: credit",
      "remind: close",
    ]);
  });

  test("while a consumer is renamed, it waits for a message under the other name", async (t) => {
    const it = await billing(t);
    it.faults.set("1", "quarantine");
    const renamed = it.closing(
      define({ ...it.definition, name: "store", formerConsumer: "shop", outbox: { producer: "shop" } }),
    );
    await it.pay("hook", "1", "k");
    await it.send({ id: "a", key: "k" });
    await renamed.start(quietly);
    await it.heldBack();
    it.faults.clear();
    await it.start();
    await it.retryAll();
    assert.deepEqual(await it.booked(2), ["paid: 1", "remind: a"]);
  });

  test("a handler's outbox refuses a message for a tenant of another schema, and the consumer's outbox stores it there", async (t) => {
    const schema = ({ tenant }: { tenant: string }) => `tenant_${tenant.split("/")[0]}`;
    const effect = (tenant: string) => ({ destination: "remind", id: tenant, tenant, json: {} });
    const handler: MessageHandler = async (_, { outbox, tx }) => {
      assert.throws(() => outbox.send(effect("b")), /Use consumer.outbox.send/);
      for (const tenant of ["a", "a/branch", ""]) outbox.send({ ...effect(tenant), id: `own ${tenant}` });
      await it.consumer.outbox.send(tx, effect("b"));
    };
    const it = await billing(t, { schema, schemas: "tenant_*", routes: { payments: { handler } } }, [
      "a",
      "b",
    ]);
    await it.consumer.route("payments").process({ tenant: "a", producer: "shop", id: "1", json: {} });
    const counts = ["a", "b"].map(
      async (name) => (await it.pool.query(`select from tenant_${name}.waiting`)).rowCount,
    );
    assert.deepEqual(await Promise.all(counts), [3, 1]);
  });

  test("a type that the route ignores, or a body that its type refuses, is refused with the request", async (t) => {
    const due = { validate: z.object({ n: z.number() }), handler: books("remind") };
    const handler = byType({ due }, { others: "ignore" });
    const it = await billing(t, { routes: { remind: { handler } } });
    await assert.rejects(it.send({ id: "a", type: "deu" }), /of the type "deu"/);
    await assert.rejects(it.send({ id: "a" }), /without a type/);
    await assert.rejects(it.send({ id: "a", type: "due" }), /does not fit the schema: n/);
    assert.equal((await it.send({ id: "a", type: "due", json: { n: 1 } })).fresh, true);
  });

  test("a route that would inherit versions() is refused, unless it states its protection", () => {
    const protect = versions({ entity: () => "a", version: () => 1 });
    const declare = (more: object) => () =>
      define({
        name: "shop",
        pool: () => ({ end() {} }),
        protect,
        routes: { due: { handler() {}, ...more } },
        destinations: { remind: { route: "due" } },
      });
    assert.throws(declare({}), /Add this to the route: protect: ids\(\)/);
    for (const own of [ids(), protect]) declare({ protect: own })();
  });

  test("scheduled calls alone apply it, after the earlier message", async (t) => {
    const it = await billing(t);
    it.faults.set("1", "quarantine");
    await it.pay("hook", "1", "k");
    await it.send({ id: "a", key: "k" });
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    assert.equal(await it.count("waiting where due_at = put_off_until"), 1);
    it.faults.clear();
    await it.retryAll();
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    assert.deepEqual(await it.bookings(), ["paid: 1", "remind: a"]);
  });

  test("the message is stored in the effect's schema, encrypted, and after the messages that were kept for that schema", async (t) => {
    const more = {
      schema: ({ tenant }: { tenant: string }) => `tenant_${tenant}`,
      schemas: "tenant_*",
      payloadKeys,
    };
    const it = await billing(t, more, ["acme"]);
    await it.pool.query(
      "insert into inbox.waiting (position, queue, slot, headers, source) values (1, 'shop@tenant_acme', 0, '{}', 'gone')",
    );
    await it.admin.pause({ consumer: "shop", route: "remind" }, ann);
    await it.start();
    await it.send({ id: "a", key: "k", tenant: "acme", json: { iban: "DE89" } });
    const rows = async (where: string) =>
      (await it.pool.query(`select from tenant_acme.waiting where ${where}`)).rowCount;
    await until(() => rows("queue = '>remind' and last_code is not null"));
    assert.equal(await rows("queue = 'shop'"), 0);
    await it.pool.query("delete from inbox.waiting");
    await until(() =>
      rows("queue = 'shop' and payload_key_id is not null and position('DE89' in payload) = 0"),
    );
    await it.admin.resume({ consumer: "shop", route: "remind" }, ann);
    await it.booked(1);
    assert.deepEqual(it.reminders[0]!.json(), { iban: "DE89" });
  });

  test("a body that the route would refuse is refused with the request, unless its schema is asynchronous", async (t) => {
    const route = (validate: z.ZodType) => ({ validate, handler: books("remind") });
    const it = await billing(t, {
      routes: {
        remind: route(z.object({ due: z.date() })),
        text: route(z.object({ due: z.coerce.date() })),
        slow: route(z.object({}).refine(async () => true)),
      },
      destinations: { text: { route: "text" }, slow: { route: "slow" } },
    });
    const json = { due: new Date() };
    await assert.rejects(it.send({ id: "a", json }), {
      code: "invalid-effect",
      message: /route remind .*As JSON.*: due/,
    });
    for (const destination of ["text", "slow"]) await it.send({ id: destination, destination, json });
    await it.consumer.start(quietly);
    assert.deepEqual((await it.booked(2)).sort(), ["remind: slow", "remind: text"]);
  });

  test("a destination that logs its context shows nothing of the database", async (t) => {
    let shown = "";
    const it = await billing(t, {
      destinations: { email: (_, context) => ((shown = inspect(context, { depth: 20 })), sent()) },
    });
    await it.send({ id: "a", destination: "email" });
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    assert.match(shown, /signal/);
    assert.doesNotMatch(shown, /postgres:/);
  });

  test("an unknown route or option is refused at once", () => {
    const declare = (remind: object) => () =>
      define({
        name: "shop",
        pool: () => ({ end() {} }),
        routes: { due: { handler() {} } },
        destinations: { remind },
      } as never);
    assert.throws(
      declare({ route: "deu" }),
      /destinations.remind: route must name .* not "deu". The routes are: due\./,
    );
    assert.throws(declare({ deliver() {}, failureRoute: "deu" }), /failureRoute must name/);
    assert.throws(declare({ route: "due", history: "30d" }), /history/);
    assert.throws(declare({ route: "due", deliver() {} }), /deliver/);
  });
});
