import assert from "node:assert/strict";
import { test } from "node:test";
import { RecentOutcomes } from "../../src/queue/recent-outcomes.ts";

const message = (id: number) => ({ tenant: "", producer: "shop", id: String(id) });
const error = new Error("no table");

test("a consumer is failing while at most one in ten of its last 100 messages was applied", () => {
  const recent = new RecentOutcomes();
  for (let id = 0; id < 200; id++) recent.applied(message(id));
  for (let id = 200; id < 289; id++) assert.equal(recent.failed(message(id), error), false);
  assert.equal(recent.failing(), undefined, "11 of 100 were applied");
  assert.equal(recent.failed(message(289), error), true);
  assert.equal(recent.failing(), error, "10 of 100 were applied");
  assert.equal(recent.failed(message(290), error), false, "it had begun");
  for (let id = 200; id < 211; id++) assert.equal(recent.applied(message(id)), false);
  assert.equal(recent.failing(), undefined);
  assert.equal(recent.applied(message(211)), true, "its end, said once");
  assert.equal(recent.applied(message(212)), false);
});

test("a few messages without an id after many good ones do not make the consumer fail", () => {
  const recent = new RecentOutcomes();
  for (let id = 0; id < 1_000; id++) recent.applied(message(id));
  for (let i = 0; i < 10; i++) recent.failed(undefined, error);
  assert.equal(recent.failing(), undefined);
});

test("what is older than ten minutes does not count", () => {
  let now = 0;
  const recent = new RecentOutcomes(() => now);
  for (let i = 0; i < 3; i++) recent.failed(undefined, error);
  now = 599_999;
  assert.equal(recent.failing(), error);
  now = 600_000;
  assert.equal(recent.failing(), undefined);
});

test("a conflict does not replace the success of the same id", () => {
  const recent = new RecentOutcomes();
  recent.applied(message(1));
  recent.failed(undefined, error);
  recent.failed(message(1), error);
  recent.failed(message(2), error);
  assert.equal(recent.failing(), undefined);
});

test("one message that fails again and again does not make a working consumer fail", () => {
  const recent = new RecentOutcomes();
  for (let id = 0; id < 5; id++) recent.applied(message(id));
  for (let attempt = 0; attempt < 50; attempt++) recent.failed(message(5), error);
  assert.equal(recent.failing(), undefined);
});

test("a consumer that has applied nothing yet is failing after three failures", () => {
  const recent = new RecentOutcomes();
  recent.failed(message(1), error);
  recent.failed(message(1), error);
  assert.equal(recent.failing(), undefined);
  recent.failed(message(1), error);
  assert.equal(recent.failing(), error);
  recent.applied(message(1));
  assert.equal(recent.failing(), undefined, "its retry was applied");
});

test("rejected messages without an id count one by one", () => {
  const recent = new RecentOutcomes();
  for (let i = 0; i < 3; i++) recent.failed(undefined, error);
  assert.equal(recent.failing(), error);
});

test("an open breaker means failing only while failures go on", () => {
  let time = 0;
  const outcomes = new RecentOutcomes(() => time);
  const broken = new Error("broken");
  outcomes.applied(undefined);
  outcomes.failed(undefined, broken);
  assert.deepEqual([outcomes.failing(), outcomes.failing(true)], [undefined, broken]);
  time = 10_000;
  assert.equal(outcomes.failing(true), undefined);
});

test("retries alone are not failing while other processes apply messages, but three new messages are", () => {
  let now = 0;
  const recent = new RecentOutcomes(() => now);
  recent.applied(message(0));
  now = 60_000;
  for (let id = 1; id < 20; id++) recent.failed(message(id), error, "retry");
  assert.equal(recent.lastApplied(59_900), false, "that was its own success");
  assert.equal(recent.lastApplied(5_000), true);
  assert.equal(recent.failing(), undefined);
  assert.equal(recent.failing(true), error, "an open breaker always counts");
  assert.deepEqual(
    [20, 21, 22].map((id) => {
      recent.failed(message(id), error);
      now++;
      recent.lastApplied(0);
      return recent.failing();
    }),
    [undefined, undefined, error],
  );
});

test("the last success of a replaced replica does not excuse a broken release", () => {
  let now = 0;
  const recent = new RecentOutcomes(() => now);
  now = 60_000;
  for (let i = 0; i < 3; i++) recent.failed(message(1), error);
  recent.lastApplied(30_000);
  assert.equal(recent.failing(), error);
});

test("a success from before the start of the process does not count", () => {
  const recent = new RecentOutcomes(() => 0);
  for (let i = 0; i < 3; i++) recent.failed(message(1), error);
  recent.lastApplied(1_000);
  assert.equal(recent.failing(), error);
});

test("stored messages that failed here stop counting once other processes go on applying", () => {
  let now = 60_000;
  const recent = new RecentOutcomes(() => now);
  for (const id of [1, 2, 3]) recent.failed(message(id), error, "stored");
  now += 2_000;
  recent.lastApplied(0);
  assert.equal(recent.failing(), error);
  now += 4_000;
  assert.deepEqual(
    [recent.dependsOnOthers(), recent.lastApplied(0), recent.failing()],
    [true, true, undefined],
  );
});
