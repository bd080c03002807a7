import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessageHandler } from "../../../src/index.ts";
import { gate, message, testInbox } from "../support.ts";

const raise = (code: string): string => `do $$ begin raise exception using errcode = '${code}'; end $$`;

/** Calls `process` for three messages of one key. The first fails so many times, while the others wait. */
async function threeCalls(t: Parameters<typeof testInbox>[0], code: string, failures: number) {
  const { inbox } = await testInbox(t, { handlerTimeoutMs: 600_000 });
  const [begun, called] = [gate(), gate()];
  const applied: string[] = [];
  let left = failures;
  const handler: MessageHandler = async ({ id }, { tx }) => {
    begun.open();
    await called.opened;
    if (id === "basic" && left-- > 0) await tx.query(raise(code));
    applied.push(id);
  };
  const call = (id: string) => inbox.process(message(id, { key: "alice" }), handler);
  const first = call("basic");
  await begun.opened;
  const calls = [first, call("pro"), call("cancelled")];
  // Both are in the line for the key once the handler has waited for the database.
  await inbox.process(message("other", { key: "bob" }), () => undefined);
  called.open();
  const outcomes = (await Promise.all(calls)).map(({ outcome }) => outcome);
  return { outcomes, applied };
}

for (const [name, code] of [
  ["deadlocks", "40P01"],
  ["serialization failures", "40001"],
] as const)
  test(`later calls of a key do not overtake a message that begins again after ${name}`, async (t) => {
    assert.deepEqual(await threeCalls(t, code, 2), {
      outcomes: ["applied", "applied", "applied"],
      applied: ["basic", "pro", "cancelled"],
    });
  });

test("a message that gives up after many deadlocks passes its key on", async (t) => {
  const { outcomes, applied } = await threeCalls(t, "40P01", Infinity);
  assert.notEqual(outcomes[0], "applied");
  assert.deepEqual(applied, ["pro", "cancelled"]);
});

test("a call from another message's callback does not overtake it either", async (t) => {
  const { inbox } = await testInbox(t, { handlerTimeoutMs: 600_000 });
  const [begun, called] = [gate(), gate()];
  const applied: string[] = [];
  let failures = 1;
  const handler: MessageHandler = async ({ id }, { tx }) => {
    begun.open();
    await called.opened;
    if (failures-- > 0) await tx.query(raise("40001"));
    applied.push(id);
  };
  const first = inbox.process(message("first", { key: "alice" }), handler);
  await begun.opened;
  await inbox.process(message("other", { key: "bob" }), (_, { afterCommit }) => {
    afterCommit(async () => {
      const second = inbox.process(message("second", { key: "alice" }), handler);
      await inbox.process(message("third", { key: "carl" }), () => undefined);
      called.open();
      await second;
    });
  });
  await first;
  assert.deepEqual(applied, ["first", "second"]);
});

test("a handler that has begun a call with its own key is applied after a serialization failure", async (t) => {
  const { inbox } = await testInbox(t, { handlerTimeoutMs: 600_000 });
  const answers: string[] = [];
  let failures = 1;
  const { outcome } = await inbox.process(message("payment", { key: "alice" }), async (_, { tx }) => {
    const fee = inbox.process(message("fee", { key: "alice" }), () => undefined);
    if (failures-- > 0) await tx.query(raise("40001"));
    answers.push((await fee).settle);
  });
  assert.deepEqual([outcome, answers], ["applied", ["ack"]]);
});

test("a message passes its key on after a lock timeout", async (t) => {
  assert.deepEqual((await threeCalls(t, "55P03", 1)).applied, ["pro", "cancelled", "basic"]);
});

test("a call without a key begins again after its callback has ended", async (t) => {
  const { inbox } = await testInbox(t, { handlerTimeoutMs: 600_000 });
  const [begun, ended] = [gate(), gate()];
  let failures = 1;
  let followUp: Promise<{ outcome: string }> | undefined;
  await inbox.process(message("payment", { key: "alice" }), (_, { afterCommit }) => {
    afterCommit(async () => {
      followUp = inbox.process(message("receipt"), async (_receipt, { tx }) => {
        begun.open();
        await ended.opened;
        if (failures-- > 0) await tx.query(raise("40P01"));
      });
      await begun.opened;
    });
  });
  ended.open();
  assert.equal((await followUp)?.outcome, "applied");
});
