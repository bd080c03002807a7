import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate } from "node:timers/promises";
import { onStopRequest } from "../../src/util/stop-request.ts";

/** Without a listener, a signal ends the process. */
const listeners = (): number => process.listenerCount("SIGTERM") + process.listenerCount("SIGINT");

async function passSecond(t: TestContext): Promise<void> {
  t.mock.timers.tick(1_000);
  await setImmediate();
}

test("copies of a signal stop each of two services once, and a later signal finds no listener", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const before = listeners();
  const stops: string[] = [];
  const quick = onStopRequest((signal) => stops.push(`quick ${signal}`));
  using _slow = onStopRequest((signal) => stops.push(`slow ${signal}`));
  process.emit("SIGTERM", "SIGTERM");
  quick[Symbol.dispose]();
  t.mock.timers.tick(999);
  process.emit("SIGTERM", "SIGTERM");
  process.emit("SIGINT", "SIGINT");
  assert.deepEqual(stops, ["quick SIGTERM", "slow SIGTERM"]);
  assert.equal(listeners(), before + 4);
  await passSecond(t);
  assert.equal(listeners(), before);
});

test("a copy that waited for a blocked event loop does not abort, and a later signal does", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const abort = t.mock.fn();
  using _requests = onStopRequest(() => undefined, abort);
  process.emit("SIGINT", "SIGINT");
  const passing = passSecond(t);
  process.emit("SIGINT", "SIGINT");
  await passing;
  assert.equal(abort.mock.callCount(), 0);
  process.emit("SIGINT", "SIGINT");
  assert.equal(abort.mock.callCount(), 1);
});

test("work that ends without a signal leaves no listener", () => {
  const before = listeners();
  onStopRequest(() => undefined)[Symbol.dispose]();
  assert.equal(listeners(), before);
});
