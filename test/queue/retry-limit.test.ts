import assert from "node:assert/strict";
import { test } from "node:test";
import { probeEveryMs, putBackMs, RetryLimit } from "../../src/queue/retry-limit.ts";

const retry = (position: number, type = "crm") => ({
  position: String(position),
  digest: `digest ${position}`,
  tenant: "",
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

/** Plays a worker with eight lanes in steps of 100 ms. Each tenant has so many retries, which fail at once while it is down. */
function playTenants(backlogs: Record<string, number>) {
  let now = 0;
  const limit = new RetryLimit(8, () => now);
  const waiting = new Map<string, ReturnType<typeof retry> & { dueAt: number }>();
  const down = new Set<string>();
  const calls: string[] = [];
  let positions = 0;
  function fail(tenant: string, count: number) {
    down.add(tenant);
    for (let n = 0; n < count; n++)
      waiting.set(String(++positions), { ...retry(positions), tenant, dueAt: now });
  }
  function run(ms: number) {
    for (const end = now + ms; now < end; now += 100) {
      for (const position of limit.recall().flatMap((one) => one.positions))
        waiting.get(position)!.dueAt = now;
      const due = [...waiting.values()].filter(({ dueAt }) => dueAt <= now);
      for (const one of due) one.dueAt = now + putBackMs;
      for (const one of due.filter((each) => limit.admits(each))) {
        calls.push(one.tenant);
        limit.ran(one.position, { ...success, end: down.has(one.tenant) ? "outside" : "applied" });
        limit.release(one.position);
        if (down.has(one.tenant)) one.dueAt = now + 1_000 * 2 ** one.deferrals++;
        else waiting.delete(one.position);
      }
    }
    return calls.splice(0);
  }
  for (const [tenant, count] of Object.entries(backlogs)) fail(tenant, count);
  run(30_000);
  const left = (tenant: string) => [...waiting.values()].filter((one) => one.tenant === tenant).length;
  return { fail, run, down, left, waiting };
}

const manyTenants = (count: number, each: number) =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`tenant ${n}`, each]));

for (const count of [1, 20])
  test(`a tenant's short outage ends within seconds while ${count} stay down, and does not lift their limit`, () => {
    const { fail, run, down, left } = playTenants(manyTenants(count, 400 / count));
    fail("b", 200);
    run(3_000);
    down.delete("b");
    const ofOthers = run(8_000).filter((tenant) => tenant !== "b");
    assert.equal(left("b"), 0);
    assert.ok(ofOthers.length <= 8_000 / probeEveryMs + 2, `${ofOthers.length} calls`);
  });

test("many tenants that call one service share one limit, and catch up together", () => {
  const { run, down, waiting } = playTenants(manyTenants(500, 1));
  assert.ok(run(10_000).length <= 10_000 / probeEveryMs + 1);
  down.clear();
  run(2_000);
  // The others wait out the backoff after their probes.
  assert.equal([...waiting.values()].filter(({ deferrals }) => deferrals === 1).length, 0);
});

test("first retries get three of four probes", () => {
  const { fail, run, waiting } = playTenants({ a: 300 });
  for (const one of waiting.values()) one.deferrals = 5;
  run(putBackMs);
  fail("a", 30);
  run(8_000);
  assert.ok([...waiting.values()].slice(-30).filter(({ deferrals }) => deferrals > 1).length >= 15);
});
