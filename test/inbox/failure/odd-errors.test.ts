import assert from "node:assert/strict";
import test from "node:test";
import { PermanentError } from "../../../src/index.ts";
import { batch } from "../../support/route.ts";
import { kindOf } from "../../../src/relay/answer.ts";
import { answerOfError } from "../../../src/relay/failure.ts";
import { runOf } from "../memory-run.ts";
import { message, recordEffect, testInbox } from "../support.ts";

function revoked(): object {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  return proxy;
}

const fail = (): never => {
  throw new Error("not readable");
};
const errorWith = (name: string, property: PropertyDescriptor): Error =>
  Object.defineProperty(new Error("odd"), name, property);

const values: readonly unknown[] = [
  revoked(),
  new Error("odd", { cause: revoked() }),
  new AggregateError([revoked()]),
  new Proxy({}, { get: fail }),
  Object.create(null),
  Symbol("odd"),
  ...["cause", "parent", "meta", "message", "name", "code", "stack", "constructor"].flatMap((name) => [
    errorWith(name, { get: fail }),
    ...[revoked(), Symbol("odd"), 5, null].map((value) => errorWith(name, { value })),
  ]),
];

const throwing = (value: unknown) => (): never => {
  throw value;
};

test("whatever a handler throws fails only its message", async (t) => {
  const { inbox, effects } = await testInbox(t, { retry: { delayMs: 60_000 } });
  for (const [i, value] of values.entries()) {
    assert.equal((await inbox.process(message(`one ${i}`), throwing(value))).outcome, "failed", `value ${i}`);
    const [inBatch] = await inbox.processBatch([message(`batch ${i}`)], batch(throwing(value)));
    assert.equal(inBatch?.outcome, "failed", `value ${i}`);
  }
  await inbox.process(message("good"), recordEffect);
  assert.deepEqual(await effects(), { good: 1 });
});

test("a run outlives such errors, and a classifyError that throws", async (t) => {
  const { inbox } = await testInbox(t, { classifyError: fail, retry: { delayMs: 60_000 } });
  const run = runOf(t, inbox, async ({ id }) => throwing(values[Number(id)])());
  assert.deepEqual(await run.deliver([message("0"), message("1")]), ["ack", "ack"]);
  await run.stop();
});

test("an unreadable cause does not hide that an error is permanent", async (t) => {
  const { inbox } = await testInbox(t);
  const { outcome } = await inbox.process(
    message("1"),
    throwing(new PermanentError("no", { cause: revoked() })),
  );
  assert.equal(outcome, "rejected");
});

test("whatever a destination throws means that its effect is sent again", () => {
  for (const value of values) assert.equal(kindOf(answerOfError(value)), "again");
});
