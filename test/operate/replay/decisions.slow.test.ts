import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import test, { type TestContext } from "node:test";
import { codeOf } from "../../../src/errors.ts";
import { createAdmin, formats, quarantine, type MessageHandler } from "../../../src/index.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { compareSuccessor, retire } from "../../../src/replay.ts";
import { moveHorizon } from "../../support/horizon.ts";
import { lineOf, messageOf, payments, testReplay, why, type Payment, fileOf } from "./support.ts";

const history = [
  { id: "good", account: "a", amount: 5 },
  { id: "test-order", account: "b", amount: 7_000 },
  { id: "typo", account: "c", amount: 120_000 },
];
const repair = { payload: lineOf({ id: "typo", account: "c", amount: 12 }) };
const names = { consumer: "balances@2", successor: "balances@3" };
const version = (number: number) => ({ kind: "projection", name: "balances", version: number }) as const;

/** Version 2 has applied one payment. Someone has discarded the second, and repaired the third. */
async function decided(t: TestContext) {
  const made = await testReplay(t);
  const admin = createAdmin({ store: made.store });
  const entryOf = async (consumer: string, messageId: string): Promise<string> =>
    (await admin.listQuarantine({ consumer, messageId }))[0]!.id;
  const careful: MessageHandler = (one) =>
    (one.json() as Payment).amount > 1_000 ? quarantine("too much") : [];
  const inbox = made.inboxWith({ consumer: names.consumer });
  await inbox.processBatch(history.map(messageOf), careful);
  await admin.decide("discard", await entryOf(names.consumer, "test-order"), why);
  await admin.repair(await entryOf(names.consumer, "typo"), repair, why);
  await inbox.work(careful, { untilDrained: true }).finished;
  const amounts: number[] = [];
  const handler: MessageHandler = (one) => void amounts.push((one.json() as Payment).amount);
  return { ...made, admin, entryOf, amounts, handler, source: made.lines("log.ndjson", history) };
}

test("a projection leaves out what was discarded, and waits for a decision about what was repaired", async (t) => {
  const { store, admin, entryOf, replay, source, handler, amounts, plan } = await decided(t);
  const planned = await plan({ policy: version(3), source });
  assert.deepEqual([planned.wouldRun, planned.skipped.stored, planned.conflicting], [1, 1, 1]);
  const { counts } = await replay({ policy: version(3), source, handler }).finished;
  assert.deepEqual([amounts, counts.skipped.stored, counts.rejected], [[5], 1, 1]);
  assert.equal(await retire(store, { ...names, ...why }).catch(codeOf), "not-caught-up");

  await admin.repair(await entryOf(names.successor, "typo"), repair, why);
  await replay({ policy: version(3), source, handler }).finished;
  assert.deepEqual(amounts, [5, 12]);
  await retire(store, { ...names, ...why });

  await replay({ policy: version(4), source, handler }).finished;
  assert.deepEqual(amounts, [5, 12, 5], "the decisions hold for the version after that, too");
});

test("a repaired message that waited behind another one is not applied as it arrived by the next run", async (t) => {
  const { store, inbox, replay, lines } = await testReplay(t);
  const admin = createAdmin({ store });
  const typos = ["first", "second"].map((id) => ({ id, account: "a", amount: 120_000 }));
  async function repairOpen(consumer: string): Promise<void> {
    for (const { id, messageId } of await admin.listQuarantine({ consumer, status: "open" }))
      await admin.repair(id, { payload: lineOf({ id: messageId!, account: "a", amount: 12 }) }, why);
  }
  await inbox.processBatch(typos.map(messageOf), () => quarantine("too much"));
  await repairOpen("accounting");
  await inbox.work(() => [], { untilDrained: true }).finished;

  const amounts: number[] = [];
  const handler: MessageHandler = (one) => void amounts.push((one.json() as Payment).amount);
  const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
  for (const expected of [[], [12], [12, 12]]) {
    await replay({ policy, source: lines("log.ndjson", typos), handler }).finished;
    assert.deepEqual(amounts, expected);
    await repairOpen("view");
  }
});

const envelopes = {
  decoded: {
    wrap: (list: readonly Payment[]) => list.map((one) => `v2${lineOf(one)}`),
    identity: formats.decoded(
      (body) => body.subarray(2),
      formats.json({ idPath: "/id", producer: "shop", keyPath: "/account" }),
    ),
  },
  listed: {
    wrap: (list: readonly Payment[]) => [JSON.stringify(list)],
    identity: formats.custom(({ body }) =>
      (JSON.parse(Buffer.from(body!).toString()) as Payment[]).map(messageOf),
    ),
  },
  CloudEvents: {
    wrap: (list: readonly Payment[]) =>
      list.map((data) => {
        const { id, account: partitionkey } = data;
        return JSON.stringify({ specversion: "1.0", id, source: "shop", type: "paid", partitionkey, data });
      }),
    identity: formats.cloudevents(),
  },
};

for (const [name, { wrap, identity }] of Object.entries(envelopes))
  test(`decisions about unreadable deliveries stop a rebuild of their ${name} messages`, async (t) => {
    const { store, inbox, replay, path } = await testReplay(t);
    const admin = createAdmin({ store });
    const frauds = wrap(["first", "second"].map((id) => ({ id, account: "a", amount: 900 })));
    const [typo] = wrap([{ id: "typo", account: "b", amount: 120_000 }]);
    const good = { id: "good", account: "c", amount: 5 };
    const [onlyUnwrapped] = wrap([good]);
    async function entryFor(body: string): Promise<string> {
      const rejected = rejectMessage({ code: "malformed", text: "No schema.", bytes: Buffer.from(body) });
      await inbox.process(rejected, () => []);
      return (await admin.listQuarantine({ status: "open" }))[0]!.id;
    }
    for (const fraud of frauds) await admin.decide("discard", await entryFor(fraud), why);
    await admin.repair(await entryFor(typo!), messageOf({ id: "typo", account: "b", amount: 12 }), why);
    await admin.repair(await entryFor(onlyUnwrapped!), messageOf(good), why);
    await inbox.work(() => [], { untilDrained: true }).finished;

    writeFileSync(path("log.ndjson"), `${[...frauds, typo, onlyUnwrapped].join("\n")}\n`);
    const source = fileOf(path("log.ndjson"));
    const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
    const applied: string[] = [];
    const { finished } = replay({
      policy,
      source,
      format: identity,
      handler: ({ id }) => void applied.push(id),
    });
    await assert.rejects(finished, {
      code: "replay-refused",
      message: /from them: "first", "second", "typo"\./,
    });
    assert.deepEqual(applied, []);
  });

test("a rebuild leaves out a discarded message whose entry is purged", async (t) => {
  const { pool, replay, lines, handler, amounts } = await decided(t);
  await pool.query(
    "delete from quarantine where status = 'discarded'; delete from waiting where state = 'discarded'",
  );
  const policy = { kind: "rebuild", of: names.consumer, consumer: "view" } as const;
  await replay({ policy, source: lines("two.ndjson", history.slice(0, 2)), handler }).finished;
  assert.deepEqual(amounts, [5]);
});

test("a consumer is not retired if its successor has applied what was discarded or repaired", async (t) => {
  const { store, inboxWith, handler } = await decided(t);
  await inboxWith({ consumer: names.successor }).processBatch(history.map(messageOf), handler);
  assert.equal(await retire(store, { ...names, ...why, allowMissing: 1 }).catch(codeOf), "not-caught-up");
  assert.equal((await retire(store, { ...names, ...why, allowMissing: 2 })).overruled, 2);
});

test("messages that wait or are in quarantine are missing if the successor has never seen them", async (t) => {
  const { store, inboxWith } = await testReplay(t);
  const [applied, waiting, failed] = payments(3).map(messageOf);
  const [older, newer] = Object.values(names).map((consumer) => inboxWith({ consumer }));
  for (const inbox of [older, newer]) await inbox!.process(applied!, () => []);
  await older!.accept(waiting!);
  await older!.process(failed!, () => quarantine("not now"));
  assert.equal((await compareSuccessor(store, names)).missing, 2);
  assert.equal(await retire(store, { ...names, ...why }).catch(codeOf), "not-caught-up");
  await newer!.processBatch([waiting!, failed!], () => []);
  await retire(store, { ...names, ...why });
});

for (const state of ["open", "discarded", "purged"] as const)
  test(`a rebuild takes a message whose late copy is ${state}`, async (t) => {
    const { store, pool, inbox, replay, lines, column } = await testReplay(t);
    const admin = createAdmin({ store });
    const all = payments(3);
    const time = new Date(Date.now() - 7_200_000);
    const [first, second] = all.map((one) => ({ ...messageOf(one), time }));
    await inbox.processBatch(all.map(messageOf), () => []);
    await moveHorizon(store, "accounting", { windowMs: 3_600_000 });
    await pool.query("delete from message where message_id <> 'p-2'");
    // The second id comes back with another payload, so that the true one is a conflict.
    for (const copy of [first!, { ...second!, payload: "{}" }, second!]) await inbox.process(copy, () => []);
    const entries = await admin.listQuarantine();
    assert.deepEqual(entries.map(({ code }) => code).sort(), ["late", "late", "payload-conflict"]);
    if (state !== "open") for (const { id } of entries) await admin.decide("discard", id, why);
    if (state === "purged") assert.equal(await admin.purge({ decidedBeforeMs: 0 }, why), 3);

    const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
    await replay({ policy, source: lines("log.ndjson", all) }).finished;
    assert.deepEqual(await column("select message_id from done order by 1"), ["p-0", "p-1", "p-2"]);
    assert.equal((await compareSuccessor(store, { consumer: "accounting", successor: "view" })).overruled, 0);
  });

/** The original has applied `first` and `next`, and the conflict of `first` under a new id. */
async function repairedConflict(t: TestContext) {
  const made = await testReplay(t);
  const admin = createAdmin({ store: made.store });
  const first = { id: "p1", account: "a", amount: 1 };
  const next = { id: "p2", account: "a", amount: 10 };
  const conflict = { ...first, amount: 100 };
  for (const one of [first, next, conflict]) await made.inbox.process(messageOf(one), () => []);
  await admin.repair((await admin.listQuarantine())[0]!.id, { id: "p1b" }, why);
  await made.inbox.work(() => [], { untilDrained: true }).finished;
  const amounts: number[] = [];
  const handler: MessageHandler = (one) => void amounts.push((one.json() as Payment).amount);
  return { ...made, admin, first, next, conflict, amounts, handler };
}

test("a rebuild applies the first payload of an id whose conflict was repaired under a new id", async (t) => {
  const { admin, replay, lines, first, next, conflict, amounts, handler } = await repairedConflict(t);
  const policy = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
  await replay({ policy, source: lines("log.ndjson", [first, next, conflict]), handler }).finished;
  assert.deepEqual(amounts, [1, 10]);
  const entries = await admin.listQuarantine({ consumer: "view" });
  assert.deepEqual(
    entries.map(({ code }) => code),
    ["payload-conflict"],
  );
});

test("a successor only overrules the repair of a conflict if it has applied that payload", async (t) => {
  const { store, inboxWith, first, conflict } = await repairedConflict(t);
  for (const [successor, one, overruled] of [
    ["right", first, 0],
    ["wrong", conflict, 1],
  ] as const) {
    await inboxWith({ consumer: successor }).process(messageOf(one), () => []);
    assert.equal((await compareSuccessor(store, { consumer: "accounting", successor })).overruled, overruled);
  }
});

test("what a replay could not read is not retried past the decisions of the original", async (t) => {
  const { admin, inboxWith, replay, source, handler, amounts } = await decided(t);
  const broken = formats.custom(() => {
    throw new Error("No such schema.");
  });
  await replay({ policy: version(3), source, format: broken, handler }).finished;
  const live = inboxWith({ consumer: names.successor });
  const bytes = Buffer.from(lineOf({ id: "live", account: "d", amount: 1 }));
  await live.process(rejectMessage({ code: "malformed", text: "No such schema.", bytes }), handler);

  const filter = { consumer: names.successor, code: "malformed" };
  const expected = await admin.countQuarantine(filter, "retry");
  await admin.decideMany("retry", filter, { ...why, expected });
  const format = formats.json({ idPath: "/id", producer: "shop" });
  await live.work(handler, { format, untilDrained: true }).finished;
  assert.deepEqual(amounts, [1]);

  const [entry] = await admin.listQuarantine(filter);
  await assert.rejects(admin.decide("retry", entry!.id, why), /Run the replay again/);
  await replay({ policy: version(3), source, handler }).finished;
  await admin.decideMany("discard", filter, { ...why, expected: 3 });
  assert.deepEqual(amounts, [1, 5]);
});
