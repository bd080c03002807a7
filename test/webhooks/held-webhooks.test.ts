// Rule: a route's webhooks are not refused for the memory that other routes hold, and the process stays bounded.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { receiveMessage } from "../../src/message/create-message.ts";
import { HeldWebhooks } from "../../src/webhooks/keep/held-webhooks.ts";

const limit = 64 * 1024 * 1024;
const [large, small] = [Buffer.alloc(950_000), Buffer.alloc(2_000)];
const countedBytes = (body: Buffer): number => 24 * 1024 + 2 * body.length;

/** A process that holds one large webhook of the route `slow`. `stall` lets five seconds pass. */
function slowProcess(t: TestContext) {
  let now = 0;
  t.mock.method(performance, "now", () => now);
  const held = new HeldWebhooks(limit);
  const releases: (() => void)[] = [];
  function admits(route: object, payload: Buffer): boolean {
    const all = [receiveMessage({ producer: "p", id: "m", payload })];
    if (held.refuses(all, route)) return false;
    releases.push(held.hold(all, route));
    return true;
  }
  /** Sends to these routes in turn until all refuse, and returns how many webhooks they have admitted. */
  function flood(routes: readonly object[], body: Buffer): number {
    const before = releases.length;
    while (routes.filter((route) => admits(route, body)).length > 0);
    return releases.length - before;
  }
  const slow = {};
  admits(slow, large);
  const stall = (): void => void (now += 5_000);
  return { admits, flood, slow, stall, releaseAll: () => releases.splice(0).forEach((release) => release()) };
}

test("a slow route gets the limit, and another route has room beside it", (t) => {
  const { flood, slow, stall } = slowProcess(t);
  stall();
  assert.equal(1 + flood([slow], large), Math.ceil(limit / countedBytes(large)));
  assert.equal(flood([{}], small), Math.floor(limit / 6 / countedBytes(small) + 1 / 3));
});

test("a burst beyond the limit does not use up the reserve", (t) => {
  const { admits, slow, stall } = slowProcess(t);
  for (let n = 0; n < 200; n++) assert.ok(admits(slow, large));
  stall();
  assert.deepEqual([admits(slow, small), admits({}, large)], [false, true]);
});

for (const when of ["at once", "one after another"])
  test(`200 routes that stall ${when} stay within the reserve, and leave room for small webhooks`, (t) => {
    const { flood, stall, releaseAll, admits, slow } = slowProcess(t);
    const routes = Array.from({ length: 200 }, () => ({}));
    const floodAll = (): number =>
      when === "at once"
        ? flood(routes, large)
        : routes.reduce<number>((sum, one) => sum + flood([one], large), 0);
    stall();
    const admitted = floodAll();
    assert.ok(admitted * countedBytes(large) <= 1.5 * limit, `${admitted} webhooks`);
    assert.ok(flood([{}], small) >= 10);

    releaseAll();
    admits(slow, large);
    stall();
    assert.equal(floodAll(), admitted);
  });
