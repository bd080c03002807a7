import assert from "node:assert/strict";
import { test } from "node:test";
import * as inbox from "../../src/index.ts";
import { compareSuccessor, listReplays, planReplay, replay, retire } from "../../src/replay.ts";
import { retentionPlan } from "../../src/retention.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { ann, entryId, put, testStore } from "./quarantine/support.ts";

type Calls = Readonly<Record<string, (wrong: never) => unknown>>;

const identity = { tenant: "", producer: "shop", id: "1" };
const refusal = (message: RegExp) => ({ code: "invalid-option", message });

test("each options object of an operation refuses a name that it does not have", async (t) => {
  const { store, admin, pool, schema } = await testStore(t);
  await put(store, "1");
  const id = await entryId(store, "1");
  const entry = (await admin.entry(id))!;
  const routes = { orders: { handler: () => undefined } };
  const consumer = inbox.defineConsumer({ name: "view", pool, schema, routes });
  onTestEnd(t, () => consumer.close());
  const typo = { mispelt: 1 } as object;
  const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
  const replayed = { consumer, route: "orders", policy, source: { stored: "archive" } } as const;
  const [names, mail, dryRun] = [
    { consumer: "a", successor: "b" },
    { destination: "mail" },
    { dryRun: true },
  ];

  const throwing: Calls = {
    createAdmin: () => inbox.createAdmin({ store, ...typo }),
    postgres: () => inbox.postgres(pool, typo),
    repairedMessage: () => inbox.repairedMessage(entry, typo),
    sentFile: () => inbox.sentFile("sent.txt", typo),
    columns: () => inbox.sentFile("sent.txt", { columns: typo }),
    sentQuery: () => inbox.sentQuery(pool, "select 1", typo),
    sentInbox: () => inbox.sentInbox(store, { consumer: "a", ...typo }),
    retentionPlan: () => retentionPlan({ brokers: [], ...typo }),
    declared: () => retentionPlan({ brokers: [], declared: typo }),
    replay: () => replay({ ...replayed, ...ann, ...typo }),
  };
  for (const [name, call] of Object.entries(throwing)) assert.throws(call as never, refusal(/mispelt/), name);

  const rejecting: Calls = {
    stuck: () => admin.stuck(typo),
    pause: () => admin.pause({ ...mail, ...typo }, ann),
    explain: () => admin.explain({ id, ...typo }),
    listHistory: () => admin.listHistory(typo),
    listWaiting: () => admin.listWaiting(typo),
    searchWaiting: () => admin.searchWaiting(typo),
    countWaiting: () => admin.countWaiting(typo),
    retryNow: () => admin.retryNow(typo),
    "resend's filter": () => admin.resend({ ...mail, ...typo }, ann, dryRun),
    resend: () => admin.resend(mail, ann, typo),
    "cancelMatching's search": () => admin.cancelMatching({ ...mail, ...typo }, ann, dryRun),
    cancelMatching: () => admin.cancelMatching(mail, ann, typo),
    "giveUp's search": () => admin.giveUp(typo, ann, dryRun),
    giveUp: () => admin.giveUp({}, ann, typo),
    listQuarantine: () => admin.listQuarantine(typo),
    groupQuarantine: () => admin.groupQuarantine(typo),
    countQuarantine: () => admin.countQuarantine(typo),
    "decideMany's filter": () => admin.decideMany("discard", typo, { ...ann, expected: 1 }),
    decideMany: () => admin.decideMany("discard", {}, { ...ann, expected: 1 }, typo),
    repair: () => admin.repair(id, typo, ann),
    previewRepair: () => admin.previewRepair(id, typo),
    countPurgeable: () => admin.countPurgeable({ decidedBeforeMs: 0, ...typo }),
    purge: () => admin.purge({ decidedBeforeMs: 0, ...typo }, ann),
    setWindow: () => admin.setWindow({ consumer: "a", ...typo }, 1, ann),
    countOlder: () => admin.countOlder({ consumer: "a", ...typo }, 1),
    erase: () => admin.erase("accounting", identity, ann, { discard: true, ...typo }),
    "eraseMatching's search": () => admin.eraseMatching("a", { key: "k", ...typo }, ann, dryRun),
    eraseMatching: () => admin.eraseMatching("a", { key: "k" }, ann, typo),
    doctor: () => inbox.doctor(store, typo),
    migrate: () => inbox.migrate(pool, { schema, ...typo }),
    printMigrations: () => inbox.printMigrations(typo),
    reconcile: () => inbox.reconcile({ store, consumer: "a", sent: inbox.sentFile("sent.txt"), ...typo }),
    planReplay: () => planReplay({ ...replayed, ...typo }),
    rebuild: () => planReplay({ ...replayed, policy: { ...policy, ...typo } }),
    projection: () =>
      planReplay({ ...replayed, policy: { kind: "projection", name: "a", version: 1, ...typo } }),
    compensate: () =>
      planReplay({ ...replayed, policy: { kind: "compensate", of: "view", migration: "m", ...typo } }),
    stored: () => planReplay({ ...replayed, source: { stored: "archive", ...typo } }),
    history: () => planReplay({ ...replayed, source: { history: true, ...typo } }),
    "a range of the history": () => planReplay({ ...replayed, source: { history: typo } }),
    listReplays: () => listReplays(store, typo),
    compareSuccessor: () => compareSuccessor(store, { ...names, ...typo }),
    retire: () => retire(store, { ...names, ...ann, ...typo }),
  };
  // The call is outside `rejects`, so that one which throws at once fails the test.
  for (const [name, call] of Object.entries(rejecting))
    await assert.rejects(call(typo as never) as Promise<unknown>, refusal(/mispelt/), name);
  assert.deepEqual(await admin.decisions(), []);
});

test("a filter with a wrong value is refused, because it would match more than was meant", async (t) => {
  const { admin } = await testStore(t);
  for (const filter of [{ tenant: null }, { key: 17 }, { since: "2030-01-01" }, { status: "closed" }])
    await assert.rejects(admin.countQuarantine(filter as never), refusal(/^filter\.\w+ must be/));
  await assert.rejects(admin.cancel({ ...identity, destination: "mail" }, { by: "", why: "" }), {
    code: "decision-needs",
  });
});

test("a dry run that would be ignored deletes nothing", async (t) => {
  const { store, admin } = await testStore(t);
  await put(store, "1");
  await assert.rejects(
    admin.erase("accounting", identity, ann, { discard: true, dryrun: true } as never),
    refusal(/Did you mean dryRun/),
  );
  await assert.rejects(
    admin.erase("accounting", identity, ann, { discard: true, dryRun: "yes" } as never),
    refusal(/dryRun must be true or false/),
  );
  await assert.rejects(admin.purge({ decidedBeforeMs: 0, dryRun: true } as never, ann), refusal(/dryRun/));
  assert.deepEqual(await admin.decisions(), []);
});
