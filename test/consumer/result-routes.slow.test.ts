import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { describe, test } from "node:test";
import { httpDestination } from "../../src/relay.ts";
import { effectResult, endedEffect, sent, type ConsumerDefinition, type Message } from "../../src/index.ts";
import { leftIn } from "../history/erase-support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { gate, until } from "../support/wait.ts";
import { ann, billing, define } from "./later.ts";
import { payouts } from "./payouts.ts";

const bank = { destination: "bank" };
const iban = "DE89370400440532013000";
const key = { id: "k1", key: randomBytes(32) };
const payloadKeys = { current: () => key, byId: () => key };

describe("a result route", { concurrency: 4 }, () => {
  test("it gets the whole result of a sent effect, with the effect's id, tenant and key, in one scheduled call", async (t) => {
    const it = await payouts(t);
    const result = { id: "po_1", note: "x".repeat(20_000) };
    await it.payOut("paid", { tenant: "acme", key: "seller-7", json: result });
    await it.run();
    const about = { destination: "bank", id: "paid", key: "seller-7" };
    assert.deepEqual(it.results, [
      { ...about, outcome: "sent", result, message: ["paid", "acme", "seller-7"] },
    ]);
  });

  test("it hears once of each effect that has not arrived and never will, but not of quarantine", async (t) => {
    const it = await payouts(t);
    for (const id of ["refused", "gone", "busy"]) await it.payOut(id);
    await it.payOut("late", { lifetimeMs: 0, key: undefined });
    await it.payOut("withdrawn", { type: "refused" });
    await it.payOut("delayed", { delayMs: 86_400_000 });
    assert.deepEqual(await it.fates(), ["gone expired", "late expired"]);
    for (const id of ["withdrawn", "delayed", "withdrawn", "delayed", "late"])
      await it.inTransaction((tx) => it.consumer.outbox.cancel(tx, { ...bank, id }));
    const [entry] = await it.admin.listQuarantine(bank);
    assert.equal((await it.inbox(`quarantine discard ${entry!.id}`)).code, 0);
    assert.equal((await it.inbox("cancel --destination bank --at-most 1")).code, 0);
    assert.deepEqual(await it.fates(), [
      "busy cancelled",
      "delayed cancelled",
      "gone expired",
      "late expired",
      "refused discarded",
      "withdrawn cancelled",
    ]);
  });

  test("a command without a module sends the message before any process has connected", async (t) => {
    const it = await payouts(t);
    await it.payOut("paid");
    assert.equal((await it.inbox("cancel --destination bank --at-most 1")).code, 0);
    assert.deepEqual(await it.fates(), ["paid cancelled"]);
  });

  test("an effect that may have arrived stays in quarantine when it is cancelled, expires or is discarded", async (t) => {
    const failures: unknown[] = [];
    const failed = { validate: endedEffect, handler: (one: Message) => void failures.push(one.json()) };
    const it = await payouts(t, { failureRoute: "failed" }, { routes: { failed } });
    for (const id of ["cancelled", "expired"]) await it.payOut(id, { type: "unclear" });
    await it.run();
    const cancel = () => it.admin.cancel({ ...bank, producer: "shop", id: "cancelled" }, ann);
    await cancel();
    await cancel();
    await it.expireAll();
    assert.deepEqual([await it.fates(), await it.admin.countQuarantine(bank)], [[], 2]);
    assert.partialDeepStrictEqual(failures, [
      { id: "expired", outcome: "quarantined", mayHaveArrived: true },
    ]);

    const decide = (kind: string, subject: object) =>
      it.pool
        .query(
          `with d as (insert into inbox.decision (kind, decided_by, reason, subject, finished_at) values ($1, 'ann', '', $2, now()) returning id)
         update inbox.quarantine set decision_id = (select id from d) where status = 'open'`,
          [kind, subject],
        )
        .then(() =>
          it.pool.query(
            "select inbox.decide(max(decision_id), $1, array_agg(id)) from inbox.quarantine where status = 'open'",
            [kind],
          ),
        );
    for (const kind of ["discard", "retry"]) {
      await decide(kind, {});
      assert.deepEqual([await it.fates(), await it.admin.countQuarantine(bank), it.calls.length], [[], 2, 2]);
    }
    await decide("discard", { notArrived: true });
    assert.deepEqual(await it.fates(), ["cancelled discarded", "expired discarded"]);
  });

  test("an effect that is cancelled during its call gets the fate of that call", async (t) => {
    const [called, answer] = [gate(), gate()];
    const deliver = async () => (called.open(), await answer.opened, sent({ id: "po_1" }));
    const it = await payouts(t, { deliver });
    await it.payOut("paid");
    const running = it.run();
    await called.opened;
    await it.admin.cancel({ ...bank, producer: "shop", id: "paid" }, ann);
    answer.open();
    await running;
    assert.deepEqual(await it.fates(), ["paid sent"]);
  });

  test("a resend sends no second message, and an expired effect is not renewed", async (t) => {
    const it = await payouts(t, { history: "7d" });
    await it.payOut("paid");
    await it.payOut("late", { lifetimeMs: 0, type: "paid" });
    await it.run();
    assert.equal((await it.admin.resend(bank, ann, { atMost: 9 })).queued, 1);
    assert.equal((await it.admin.resend(bank, ann, { atMost: 9, renewForMs: 60_000 })).queued, 0);
    assert.deepEqual(
      [await it.fates(), it.calls],
      [
        ["late expired", "paid sent"],
        ["paid", "paid"],
      ],
    );
  });

  test("an id that is requested again after its retention gets its own result", async (t) => {
    const it = await payouts(t);
    await it.payOut("paid");
    await it.run();
    await it.pool.query("delete from inbox.effect; delete from inbox.attempt");
    await it.payOut("paid", { json: { id: "po_2" } });
    await it.run();
    assert.partialDeepStrictEqual(it.results, [{ result: { id: "po_1" } }, { result: { id: "po_2" } }]);
  });

  test("a route destination's message and its result both arrive", async (t) => {
    const it = await payouts(
      t,
      { route: "remind", resultRoute: "done" },
      {
        routes: { done: { validate: effectResult(), handler() {} } },
      },
    );
    await it.payOut("paid");
    await it.run();
    assert.deepEqual(
      [it.reminders.map((one) => one.json()), await it.count("message where processed_at is not null")],
      [[{ id: "po_1" }], 2],
    );
  });

  test("an HTTP response is the result, and one that is invalid, too large or broken off goes to quarantine", async (t) => {
    const bodies: Record<string, string> = {
      long: JSON.stringify({ id: "po_1", note: "x".repeat(100_000) }),
      invalid: '{"id":7}',
      large: JSON.stringify({ id: "po_1", note: "x".repeat(300_000) }),
    };
    const server = createServer((request, response) => {
      const body = bodies[String(request.headers["ce-id"])];
      if (body !== undefined) return void response.end(body);
      response.write('{"id":"po_1"}', () => response.socket!.end());
    }).listen(0, "127.0.0.1");
    onTestEnd(t, () => void server.close().closeAllConnections());
    await once(server, "listening");
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const it = await payouts(t, { via: () => httpDestination({ url }) });
    for (const id of [...Object.keys(bodies), "broken"]) await it.payOut(id);
    await it.run();
    assert.partialDeepStrictEqual(it.results, [
      { id: "long", result: JSON.parse(bodies["long"]!) as unknown },
    ]);
    const errors = new Map((await it.admin.listQuarantine()).map((one) => [one.messageId, one.error]));
    assert.match(errors.get("invalid")!, /result\.id/);
    assert.match(errors.get("large")!, /more than 256 KiB/);
    assert.match(errors.get("broken")!, /not read to the end/);
    assert.deepEqual([errors.size, await it.count("attempt where outcome = 'sent'")], [3, 4]);
  });

  for (const keys of [undefined, payloadKeys])
    test(`a relay without the option stores the message too, ${keys ? "with" : "without"} payload keys`, async (t) => {
      const it = await payouts(t, {}, { payloadKeys: keys });
      const { resultRoute: _, ...old } = it.definition.destinations!["bank"] as { resultRoute: string };
      const before = it.closing(
        define({ ...it.definition, routes: {}, destinations: { bank: old as never } }),
      );
      for (const id of ["paid", "unclear"]) await it.payOut(id);
      await it.payOut("late", { lifetimeMs: 0 });
      await before.runDue({ timeLimitMs: 60_000 });
      await it.expireAll();
      await before.runDue({ timeLimitMs: 60_000 });
      assert.deepEqual(await it.fates(), keys ? ["late expired"] : ["late expired", "paid sent"]);
      const entries = await it.admin.listQuarantine();
      assert.deepEqual(entries.map((one) => one.messageId).sort(), keys ? ["paid", "unclear"] : ["unclear"]);
    });

  test("resultRoute: false ends the messages", async (t) => {
    const it = await payouts(t);
    await it.payOut("paid");
    const bank = { deliver: () => sent(), resultRoute: false } as const;
    await it.closing(define({ ...it.definition, destinations: { bank } })).runDue({ timeLimitMs: 60_000 });
    assert.deepEqual([await it.count("attempt where outcome = 'sent'"), await it.count("message")], [1, 0]);
  });

  test("a result is encrypted, and its redacted fields are hidden at any depth", async (t) => {
    const it = await payouts(t, {}, { payloadKeys, redact: ["/iban"] });
    await it.payOut("paid", { json: { id: "po_1", iban } });
    await it.payOut("invalid", { type: "paid", json: { to: { iban, bank: "Lake Bank" } } });
    await it.run();
    assert.partialDeepStrictEqual(it.results, [{ result: { iban } }]);
    assert.deepEqual(await leftIn(it.pool, iban), []);
    const [entry] = await it.admin.listQuarantine();
    const shown = JSON.stringify(await it.admin.show(entry!.id));
    assert.match(shown, /Lake Bank/);
    assert.doesNotMatch(shown, new RegExp(iban));
  });

  test("while the database refuses the message, the effect does not end", async (t) => {
    const it = await payouts(t);
    await it.pool.query("alter table inbox.waiting add constraint no_results check (source <> 'settled')");
    await it.start();
    await it.payOut("paid");
    await until(() => it.logged.some((line) => line.includes("no_results")));
    assert.equal(await it.count("attempt"), 0);
    await it.pool.query("alter table inbox.waiting drop constraint no_results");
    await until(() => it.results.length);
    assert.deepEqual([await it.count("message"), it.calls], [1, ["paid"]]);
  });

  test("the erasure of a message follows its effects to both routes", async (t) => {
    const routes: ConsumerDefinition["routes"] = {
      failed: { history: "7d", handler() {} },
      orders: {
        handler(_, { outbox }) {
          outbox.send({ ...bank, type: "paid", json: { id: "po_1", iban } });
          outbox.send({ ...bank, type: "gone", id: "payout/2", json: {} });
        },
      },
    };
    const it = await payouts(t, { failureRoute: "failed" }, { routes });
    await it.consumer.route("orders").process({ producer: "web", id: "jane", json: {} });
    await it.run();
    const kept = () => it.count("inbox_history where headers is not null");
    assert.equal(await kept(), 3);
    const { code, stderr } = await it.inbox("erase --consumer shop jane --producer web");
    assert.deepEqual([code, await kept(), await leftIn(it.pool, iban)], [0, 0, []], stderr);
  });

  test("a cancel sends the message for an effect that was requested before the option was added", async (t) => {
    const it = await billing(t, { destinations: { bank: { deliver: () => sent() } } });
    await it.send({ ...bank, id: "early" });
    const fates: unknown[] = [];
    const settled = { validate: effectResult(), handler: (one: Message) => void fates.push(one.json()) };
    const destinations = { bank: { deliver: () => sent(), resultRoute: "settled" } };
    const next = it.closing(define({ ...it.definition, routes: { settled }, destinations }));
    await it.inTransaction((tx) => next.outbox.cancel(tx, { ...bank, id: "early" }));
    await next.runDue({ timeLimitMs: 60_000 });
    assert.deepEqual(fates, [{ ...bank, id: "early", key: null, outcome: "cancelled" }]);
  });

  test("a version of a projection cannot have one, and the rename that the error advises gets its results", async (t) => {
    const first = await billing(t, { name: "pay@1", destinations: { bank: { deliver: () => sent() } } });
    await first.send({ ...bank, id: "paid" });
    const fates: unknown[] = [];
    const settled = { validate: effectResult(), handler: ({ id }: Message) => void fates.push(id) };
    const destinations = { bank: { deliver: () => sent(), resultRoute: "settled" } };
    const next = { ...first.definition, routes: { settled }, destinations };
    assert.throws(() => define({ ...next, name: "pay@2" }), /Use name: "pay", handlerVersion: "2"/);
    define({ ...next, name: "pay@eu" });
    const renamed = { name: "pay", formerConsumer: "pay@1", outbox: { producer: "pay@1" } };
    await first.closing(define({ ...next, ...renamed })).runDue({ timeLimitMs: 60_000 });
    assert.deepEqual(fates, ["paid"]);
  });

  test("a route that could get anything but a fate is refused at the start", () => {
    const declare =
      (route: object, more = {}) =>
      () =>
        define({
          name: "shop",
          pool: () => assert.fail(),
          routes: { settled: { validate: effectResult(), handler() {}, ...route } },
          destinations: { bank: { deliver: () => sent(), resultRoute: "settled", ...more } },
        });
    assert.throws(declare({}, { resultRoute: "setled" }), /resultRoute must name/);
    assert.throws(declare({ validate: undefined }), /validate: effectResult\(schema\)/);
    assert.throws(declare({}, { failureRoute: "settled" }), /cannot be the failureRoute/);
  });
});
