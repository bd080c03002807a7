import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { doctor } from "../../src/doctor/doctor.ts";
import { byType } from "../../src/inbox/handlers/by-type.ts";
import { sentInbox } from "../../src/operate/reconcile/sent-query.ts";
import { checkEffect } from "../../src/outbox/check-effect.ts";
import { again } from "../../src/relay/answer.ts";
import { migrationScript } from "../../src/store/schema/script.ts";
import { entryId, put, testStore } from "./quarantine/support.ts";

/** Returns a function that lists the names that were warned of. */
function ignoredNames(t: TestContext): () => readonly (string | undefined)[] {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  return () =>
    warn.mock.calls.map(({ arguments: [text] }) => /option (.*)\. It is ignored/.exec(String(text))?.[1]);
}

test("unknown options of byType, of an effect, an answer and a script are named", (t) => {
  const ignored = ignoredNames(t);
  const handle = (): void => undefined;
  byType({ paid: { schema: undefined, handle, retry: 1 } as never }, {
    others: "ignore",
    fallback: handle,
  } as never);
  for (const id of ["1", "2"])
    checkEffect("shop", { id, destination: "mail", json: 1, delay: 5 } as never, undefined);
  again("429", { pause: 1 } as never);
  migrationScript({ scheme: "shop" } as never);
  assert.deepEqual(ignored(), [
    "byType: paid.retry",
    "byType: fallback",
    "send: delay",
    "again: pause",
    "printMigrations: scheme",
  ]);
});

test("unknown fields of an operator's filters and options are named, and nothing throws", async (t) => {
  const { store, admin } = await testStore(t);
  await put(store, "1");
  const ignored = ignoredNames(t);
  const decider = { by: "ann", why: "a test" };
  assert.equal(await admin.countQuarantine({ tenantId: "north" } as never), 1);
  await admin.listQuarantine({ consumers: "a", limit: 1, status: "all" } as never);
  await admin.retryNow({ id: "1" } as never);
  await admin.previewRepair(await entryId(store, "1"), { body: "{}", key: "k" } as never);
  await admin.purge({ decidedBeforeMs: 0, queue: "a" } as never, decider);
  await admin.erase("accounting", { tenant: "", producer: "shop", id: "1" }, decider, {
    discard: true,
    effect: [],
  } as never);
  await doctor(store, { afterMs: 1 } as never);
  sentInbox(store, { consumer: "a", tenant: "north" } as never);
  assert.deepEqual(ignored(), [
    "filter.tenantId",
    "filter.consumers",
    "filter.id",
    "repair: body",
    "purge: queue",
    "erase: effect",
    "doctor: afterMs",
    "sentInbox: tenant",
  ]);
});

test("a dry run that would be ignored deletes nothing", async (t) => {
  const { store, admin } = await testStore(t);
  await put(store, "1");
  const decider = { by: "ann", why: "a test" };
  const identity = { tenant: "", producer: "shop", id: "1" };
  const refusal = { code: "invalid-option", message: /nothing was deleted/ };
  await assert.rejects(
    admin.erase("accounting", identity, decider, { discard: true, dryrun: true } as never),
    refusal,
  );
  await assert.rejects(admin.purge({ decidedBeforeMs: 0, dryRun: true } as never, decider), refusal);
  assert.deepEqual(await admin.decisions(), []);
});
