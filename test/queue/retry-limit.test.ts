import assert from "node:assert/strict";
import { test } from "node:test";
import { probeEveryMs, putBackMs, RetryLimit } from "../../src/queue/retry-limit.ts";

const retry = (position: number, type = "crm") => ({
  position: String(position),
  digest: `digest ${position}`,
  type,
  lastCode: "handler-failed",
  attempts: 0,
  deferrals: 1,
});
const timeout = { end: "outside", tookMs: 5_000, wasInTheWay: false } as const;
const success = { end: "applied", tookMs: 10, wasInTheWay: false } as const;

/** A limit for eight lanes, after retries of these types have timed out. */
function limitAfterTimeouts(...types: string[]) {
  const clock = { now: 0 };
  const limit = new RetryLimit(8, () => clock.now);
  const end = (position: number | string, run: Parameters<RetryLimit["ran"]>[1]) => {
    limit.ran(String(position), run);
    limit.release(String(position));
  };
  for (const type of types)
    for (let n = 0; n < 4; n++) {
      assert.ok(limit.admits(retry(n, type)));
      end(n, timeout);
      clock.now += probeEveryMs;
    }
  const recalled = () => limit.recall().flatMap(({ positions }) => positions.map(Number));
  return { limit, clock, end, recalled };
}

test("only the retries of the type and the failure that keep failing are limited", () => {
  const { limit } = limitAfterTimeouts("crm");
  assert.deepEqual([limit.admits(retry(1)), limit.admits(retry(2))], [true, false]);
  for (const other of [
    retry(3, "payment"),
    { ...retry(4), attempts: 1, deferrals: 0 },
    { ...retry(5), lastCode: undefined },
    { ...retry(6), lastCode: "handler-deferred" },
  ])
    assert.ok(limit.admits(other), JSON.stringify(other));
});

test("probes are spaced, and use a quarter of the lanes at most", () => {
  const { limit, clock, end, recalled } = limitAfterTimeouts("crm");
  for (let n = 1; n <= 9; n++) limit.admits(retry(n));
  assert.deepEqual(recalled(), []);
  clock.now += probeEveryMs;
  assert.deepEqual(recalled(), [2]);
  assert.ok(limit.admits(retry(2)));
  clock.now += 10 * probeEveryMs;
  assert.deepEqual(recalled(), []);
  end(1, timeout);
  assert.deepEqual(recalled(), [9]);
});

test("probes take turns between the retry that has waited longest, and the newest that has failed least often", () => {
  const { limit, clock, end, recalled } = limitAfterTimeouts("crm");
  limit.admits(retry(1));
  for (const n of [2, 3, 4, 5, 2]) limit.admits({ ...retry(n), deferrals: n === 5 ? 3 : 1 });
  end(1, timeout);
  clock.now += probeEveryMs;
  assert.deepEqual([recalled(), recalled(), recalled(), recalled()], [[2], [4], [3], [5]]);
});

test("a retry whose last failure had another cause is not limited", () => {
  const { limit } = limitAfterTimeouts("crm");
  limit.failed("digest 3", "ECONNRESET");
  assert.deepEqual(
    [1, 2, 3].map((n) => limit.admits(retry(n))),
    [true, false, true],
  );
});

test("a probe that was in the way of other messages is followed by a rest of its length", () => {
  const { limit, clock, end, recalled } = limitAfterTimeouts("crm");
  for (const n of [1, 2]) limit.admits(retry(n));
  end(1, { ...timeout, wasInTheWay: true });
  clock.now += timeout.tookMs - 1;
  assert.deepEqual(recalled(), []);
  clock.now++;
  assert.deepEqual(recalled(), [2]);
});

test("a small group gets its probes beside a large one", () => {
  const { limit, clock, end, recalled } = limitAfterTimeouts("crm", "tax");
  for (let n = 1; n <= 100; n++) limit.admits(retry(n));
  limit.admits(retry(500, "tax"));
  end(1, timeout);
  clock.now += probeEveryMs;
  assert.equal(limit.admits(retry(101)), false, "one that is just due does not take the probe");
  assert.deepEqual([recalled(), recalled()], [[2], [500]]);
});

test("each success doubles the room", () => {
  const { limit, end, recalled } = limitAfterTimeouts("crm");
  for (let n = 1; n <= 2_000; n++) limit.admits(retry(n));
  end(1, success);
  const waves: number[] = [];
  for (let wave = recalled(); wave.length > 0; wave = recalled()) {
    waves.push(wave.length);
    assert.ok(wave.every((n) => limit.admits(retry(n))));
    for (const n of wave) end(n, success);
  }
  assert.deepEqual(waves, [1, 3, 31, 1_024, 940]);
});

test("quick failures that use attempts are not limited", () => {
  const limit = new RetryLimit(8, () => 0);
  for (let n = 0; n < 100; n++) {
    assert.ok(limit.admits({ ...retry(n), attempts: 1, deferrals: 0 }));
    limit.ran(String(n), { end: "own", tookMs: 100, wasInTheWay: true });
  }
});

test("a retry that is due by itself again is forgotten", () => {
  const { limit, clock, recalled } = limitAfterTimeouts("crm");
  for (const n of [1, 2]) limit.admits(retry(n));
  assert.ok(limit.holdsBack());
  clock.now += putBackMs;
  assert.deepEqual([recalled(), limit.holdsBack()], [[], false]);
});
