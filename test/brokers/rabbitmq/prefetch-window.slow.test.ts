import assert from "node:assert/strict";
import test from "node:test";
import * as fc from "fast-check";
import { PrefetchWindow, type WindowOptions } from "../../../src/brokers/rabbitmq/prefetch-window.ts";
import { clientOf, drive, testQueue } from "./support.ts";

const options: WindowOptions = {
  least: 1,
  most: 4_000,
  mostBytes: 64_000_000,
  ackTimeoutMs: 1_800_000,
};

/** A broker that keeps the window full with messages of one size, each settled after the same time. */
function runFull(bytes: number, inHandMs: number, rounds: number, given = options): number {
  const window = new PrefetchWindow(given);
  for (let round = 0; round < rounds; round++) {
    const { size } = window;
    for (let i = 0; i < size; i++) window.arrived(bytes);
    for (let i = 0; i < size; i++) window.done(inHandMs);
    window.adapt(size, size * bytes);
  }
  return window.size;
}

test("small and quick messages get all that the run takes, in a few steps", () => {
  assert.equal(runFull(300, 50, 4), 4_000);
  assert.equal(new PrefetchWindow({ ...options, most: 7 }).size, 7);
});

test("large messages never fill more than the bytes that the run takes", () => {
  const size = runFull(1_000_000, 50, 10);
  assert.ok(size * 1_000_000 <= options.mostBytes, String(size));
});

test("slow messages are not sent ahead for longer than the broker waits for them", () => {
  // Two seconds each, one after another: the last of a full window has waited for all the others.
  const window = new PrefetchWindow(options);
  for (let round = 0; round < 10; round++) {
    const { size } = window;
    for (let i = 0; i < size; i++) window.arrived(300);
    for (let i = 1; i <= size; i++) window.done(i * 2_000);
    window.adapt(size, size * 300);
  }
  assert.ok(window.size * 2_000 <= options.ackTimeoutMs / 2, String(window.size));
});

test("messages that turn out large later make it shrink, before more of them come", () => {
  const window = new PrefetchWindow(options);
  for (let round = 0; round < 4; round++) {
    for (let i = 0; i < window.size; i++) window.arrived(100);
    for (let i = 0; i < window.size; i++) window.done(5);
    window.adapt(window.size, window.size * 100);
  }
  assert.equal(window.size, 4_000);
  assert.ok(window.adapt(200, 70_000_000));
  assert.ok(window.size <= 100, String(window.size));
});

test("whatever happens, the size is from 1 to what the protocol and the options allow, and comes to rest", async () => {
  const facts = fc.tuple(fc.nat(100_000), fc.nat(2 ** 31));
  await fc.assert(
    fc.property(
      fc.record({ most: fc.integer({ min: 1, max: 65_535 }) }),
      fc.array(fc.tuple(fc.nat(10_000_000), fc.nat(3_600_000), facts), { maxLength: 40 }),
      (given, steps) => {
        const window = new PrefetchWindow({ ...options, ...given });
        for (const [bytes, ms, seen] of steps) {
          for (let i = 0; i < 50; i++) {
            window.arrived(bytes);
            window.done(ms);
          }
          window.adapt(...seen);
          assert.ok(Number.isInteger(window.size) && window.size >= 1, String(window.size));
          assert.ok(window.size <= Math.min(65_535, given.most));
        }
        // The same picture again and again, with nothing new settled, must not make it ask the broker for ever.
        const last = steps.at(-1)?.[2] ?? [1, 1];
        let moves = 0;
        while (moves < 100 && window.adapt(...last)) moves++;
        assert.ok(moves < 40, `${moves} moves`);
      },
    ),
  );
});

test("it grows only as far as the run can begin messages soon, and shrinks when the handler has become slow", () => {
  const window = new PrefetchWindow(options);
  const round = (inHandMs: number, wanted: number): number => {
    const { size } = window;
    for (let i = 0; i < size; i++) {
      window.arrived(300);
      window.done(inHandMs);
    }
    window.adapt(size, size * 300, wanted - size);
    return window.size;
  };
  assert.deepEqual([round(20_000, 24), round(20_000, 24)], [32, 32]);
  assert.deepEqual([round(5, 4_000), round(5, 4_000), round(5, 24)], [128, 512, 512]);
  assert.equal(round(20_000, 24), 48);
});

test("a size that the user chose stays", () => {
  const window = new PrefetchWindow({ ...options, least: 17, most: 17 });
  window.arrived(1e9);
  window.done(1e9);
  assert.ok(!window.adapt(17, 1e10));
  assert.equal(window.size, 17);
});

test("a single active consumer stays active: its prefetch does not grow, so the one that stands by gets nothing", async (t) => {
  const there = await testQueue(t, { "x-queue-type": "quorum", "x-single-active-consumer": true });
  if (there === undefined) return;
  const options = {
    ...{ client: clientOf(there.url), queue: there.queue },
    queueFacts: { type: "quorum", singleActiveConsumer: true } as const,
  };
  const active = await drive(t, options);
  const standsBy = await drive(t, options);
  const count = 400;
  for (let i = 0; i < count; i++) {
    there.admin.sendToQueue(there.queue, Buffer.from("{}"), { messageId: `m${i}` });
  }
  await there.admin.waitForConfirms();
  // Enough at once, and settled soon: a growing window would grow.
  for (let left = count; left > 0; left -= 100) {
    for (const delivery of await active.take(100)) await active.settle(delivery);
  }
  assert.equal(standsBy.untaken, 0);
});
