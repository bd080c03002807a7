import assert from "node:assert/strict";
import { test } from "node:test";
import { effectIdOf, effectResults, type HandlerContext } from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { batch, type TestRoute } from "../support/route.ts";
import { checkEffect } from "../../src/outbox/check-effect.ts";
import { sendStatement } from "../../src/store/effects/send.ts";
import type { Store } from "../../src/store/store.ts";
import { requestedEffects } from "../../src/testing/requested-effects.ts";
import { message, testInbox, type TestInbox } from "../inbox/support.ts";
import { keepLog } from "../support/log.ts";
import { inTransaction } from "./support.ts";

const mail = (id: string, payload = "first") => ({ destination: "mail", id, payload, delayMs: 60_000 });

const waitingIn = async (store: Store): Promise<readonly string[]> =>
  (await requestedEffects(store)).map(({ tenant, id, payload }) => `${tenant}|${id} ${String(payload)}`);

let messages = 0;

/** Handles a new message of a tenant, and returns the handler's result or the code of its error. */
async function handle(
  inbox: TestRoute,
  tenant: string,
  work: (outbox: HandlerContext["outbox"]) => unknown,
): Promise<unknown> {
  const { result, error } = await inbox.process(message(`m${messages++}`, { tenant }), (_, { outbox }) =>
    work(outbox),
  );
  return error === undefined ? result : (error as { code?: string }).code;
}

/** Requests an effect as handlers did before they were declared: without a tenant, and without the mark that says that this is meant. */
async function requestAsBefore({ store, pool }: TestInbox, id: string) {
  const effect = checkEffect("accounting", mail(id), {});
  const { text, values } = await sendStatement(store, undefined, [effect], false);
  await pool.query(text, [...values!]);
}

test("send, replace and cancel inherit the tenant unless they name one", async (t) => {
  const { inbox, store, logged } = await testInbox(t);
  for (const tenant of ["a", "b", "c"]) await handle(inbox, tenant, (outbox) => outbox.send(mail("r")));
  await handle(inbox, "a", (outbox) => outbox.send({ ...mail("none"), tenant: "" }));
  await handle(inbox, "a", (outbox) => outbox.send({ ...mail("other"), tenant: "z" }));
  assert.equal(await handle(inbox, "b", (outbox) => outbox.replace(mail("r", "second"))), "replaced");
  assert.equal(await handle(inbox, "c", (outbox) => outbox.cancel(mail("r"))), "cancelled");
  assert.deepEqual(await waitingIn(store), ["a|r first", "b|r second", "|none first", "z|other first"]);
  assert.deepEqual(
    logged.filter((line) => line.startsWith("warn")),
    [],
  );
});

test("effectResults finds an effect without an id under the tenant of its message", async (t) => {
  const { inbox, store } = await testInbox(t);
  const order = { producer: "shop", id: "o1", tenant: "a", payload: "{}" };
  await inbox.process(order, (_, { outbox }) => void outbox.send({ destination: "mail", json: {} }));
  const name = {
    destination: "mail",
    producer: "accounting",
    tenant: "a",
    id: effectIdOf("accounting", order),
  };
  assert.equal((await effectResults(store, [name]))[0]?.outcome, "waiting");
});

test("a batch handler must name the tenant if its messages have one", async (t) => {
  const { inbox, store } = await testInbox(t);
  const handler = batch((list, { outbox }) => list.forEach(({ id }) => outbox.send(mail(id))));
  const results = await inbox.processBatch([message("1"), message("2", { tenant: "a" })], handler);
  assert.equal(results[0]?.outcome, "applied");
  assert.match(results[1]!.error!.message, /needs a tenant/);
  assert.deepEqual(await waitingIn(store), ["|1 first"]);
});

test("effects from before the declaration are replaced and cancelled, and are not sent twice", async (t) => {
  const place = await testInbox(t);
  const { inbox, store, logged } = place;
  for (const id of ["kept", "moved", "paid"]) await requestAsBefore(place, id);
  // Effects without an id never get the mark.
  const bundled = await handle(inbox, "a", (outbox) =>
    Array.from({ length: 16 }, () => outbox.send({ destination: "bulk", payload: "x", tenant: "" })).at(0),
  );
  assert.equal(
    await handle(inbox, "a", (outbox) => outbox.cancel({ destination: "bulk", id: String(bundled) })),
    "cancelled",
  );
  assert.equal(await handle(inbox, "a", (outbox) => outbox.send(mail("kept"))), "kept");
  assert.equal(await handle(inbox, "a", (outbox) => outbox.send(mail("kept", "other"))), "effect-conflict");
  assert.equal(await handle(inbox, "a", (outbox) => outbox.replace(mail("moved", "second"))), "replaced");
  assert.equal(
    await handle(inbox, "a", (outbox) => (outbox.send(mail("paid")), outbox.cancel(mail("paid")))),
    "cancelled",
  );
  await handle(inbox, "a", (outbox) => outbox.send(mail("paid")));
  await handle(inbox, "b", (outbox) => outbox.send({ ...mail("kept"), tenant: "b" }));
  assert.deepEqual(
    (await waitingIn(store)).filter((line) => !line.endsWith(" x")),
    ["|kept first", "|moved second", "b|kept first"],
  );
  assert.ok(logged.some((line) => line.includes("Both count as one effect")));
});

test("a tenant does not take the effect that a declared consumer has requested without a tenant", async (t) => {
  const place = await testInbox(t);
  const { inbox, store, logged } = place;
  await handle(inbox, "", (outbox) => ["sent", "other", "kept"].map((id) => outbox.send(mail(id))));
  await handle(inbox, "z", (outbox) => outbox.send({ ...mail("named"), tenant: "" }));
  await handle(inbox, "", (outbox) => (outbox.send(mail("early")), outbox.replace(mail("early", "second"))));
  for (const id of ["kept", "named", "early"]) {
    for (const call of ["cancel", "replace"] as const) {
      const effect = mail(id, "third");
      assert.equal(await handle(inbox, "a", (outbox) => outbox[call](effect)), "invalid-effect", id);
      assert.equal(
        await handle(inbox, "a", (outbox) => outbox[call]({ ...effect, tenant: "a" })),
        "unknown",
        id,
      );
    }
  }
  await handle(inbox, "a", (outbox) => [outbox.send(mail("sent")), outbox.send(mail("other", "second"))]);
  assert.ok(!logged.some((line) => line.includes("Both count as one effect")));

  // The mark ends with its transaction.
  await requestAsBefore(place, "older");
  await handle(inbox, "a", (outbox) => outbox.send(mail("older")));
  assert.deepEqual((await waitingIn(store)).toSorted(), [
    "a|other second",
    "a|sent first",
    "|early second",
    "|kept first",
    "|named first",
    "|older first",
    "|other first",
    "|sent first",
  ]);
});

test("a declared version does not send again what an earlier version has requested without a tenant", async (t) => {
  const { inboxWith, store, pool } = await testInbox(t);
  const handleIn = (consumer: string, named: { tenant?: string }) =>
    inboxWith({ consumer }).process(message("m", { tenant: "a" }), (_, { outbox }) => {
      outbox.send({ ...mail("named"), ...named });
      outbox.send({ destination: "mail", payload: "unnamed", ...named });
    });
  await handleIn("balances@1", { tenant: "" });
  await pool.query("update effect set is_declared = null");
  assert.equal((await handleIn("balances@2", {})).outcome, "applied");
  assert.deepEqual(
    (await requestedEffects(store)).map(({ tenant }) => tenant),
    ["", ""],
  );
});

test("a cancel or a replacement that leaves out the tenant of its effect throws", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const outbox = testOutbox({ store, producer: "accounting" });
  await handle(inbox, "a", (outbox) => outbox.send(mail("r")));
  for (const call of ["cancel", "replace"] as const) {
    assert.equal(await handle(inbox, "", (outbox) => outbox[call](mail("r"))), "invalid-effect");
    await assert.rejects(
      inTransaction(pool, (tx) => outbox[call](tx, mail("r"))),
      /Pass its tenant/,
    );
    assert.equal(await handle(inbox, "", (outbox) => outbox[call]({ ...mail("r"), tenant: "" })), "unknown");
    assert.equal(await handle(inbox, "", (outbox) => outbox[call](mail("never requested"))), "unknown");
  }
  assert.deepEqual(await waitingIn(store), ["a|r first"]);
});

test("the log says if an unknown effect exists under another tenant or producer", async (t) => {
  const { inbox, store, pool, logged } = await testInbox(t);
  const own = keepLog();
  const outbox = testOutbox({ store, producer: "api", logger: own.logger });
  await handle(inbox, "a", (outbox) => outbox.send({ ...mail("r"), tenant: "a" }));
  assert.equal(await inTransaction(pool, (tx) => outbox.cancel(tx, mail("never requested"))), "unknown");
  assert.equal(own.logged.length, 0);
  assert.equal(await inTransaction(pool, (tx) => outbox.replace(tx, mail("r"))), "unknown");
  assert.equal(await handle(inbox, "b", (outbox) => outbox.cancel(mail("r"))), "unknown");
  for (const lines of [own.logged, logged])
    assert.match(
      lines.join("\n"),
      /"r" to "mail" was not cancelled.*exists for tenant "a" and producer "accounting"/,
    );
});
