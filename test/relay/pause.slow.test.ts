import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { again, sent } from "../../src/relay/answer.ts";
import type { Destination } from "../../src/relay/destination.ts";
import { Pause } from "../../src/relay/pause.ts";
import { tryDestinationNow } from "../../src/store/workers/report.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, startRelay, taken, until } from "./support.ts";

const ownFault = again("500");
const away = again("403", { fault: "destination" });
const at = (now: number, startedAt = now) => ({ now, startedAt });
const one = (n: number, more: Parameters<typeof taken>[0] = {}) => taken({ digest: `e${n}`, ...more });
const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));

test("effects that failed among good ones do not pause their destination when they fail again, in any process", () => {
  const [first, second] = [new Pause(5, 60_000), new Pause(5, 60_000)];
  for (let i = 0; i < 200; i++) {
    first.answered(one(-1), 0);
    first.failed(one(i), ownFault, at(0));
  }
  for (const pause of [first, second])
    for (let i = 0; i < 200; i++)
      assert.deepEqual(pause.failed(one(i, { attempts: 1 }), ownFault, at(1)), {
        counts: true,
        pausedForMs: undefined,
      });
});

test("a failed probe keeps new effects waiting only if it was new itself", () => {
  const pause = new Pause(5, 60_000);
  for (let i = 0; i < 5; i++) pause.failed(one(i), away, at(0));
  assert.ok(pause.waitMs(0, true) > 0);
  pause.failed(one(0, { deferrals: 1 }), away, at(10_000));
  assert.deepEqual([pause.waitMs(10_000, true), pause.waitMs(10_000, false) > 0], [0, true]);
  pause.failed(one(5), away, at(20_000));
  assert.ok(pause.waitMs(20_000, true) > 0);
});

test("a call that began before the destination asked for a pause does not end it", () => {
  const pause = new Pause(5, 60_000);
  pause.failed(one(1), again("429", { fault: "destination", pauseMs: 10_000 }), at(100));
  assert.equal(pause.answered(one(2), 200), false);
  pause.failed(one(3), away, at(300, 0));
  assert.equal(pause.waitMs(300, true), 9_800);
  assert.equal(pause.answered(one(4), 10_200), true);
});

test("a fault of the destination counts only against an effect that fails again right after a success", () => {
  const pause = new Pause(5, 60_000);
  const counts = (n: number, deferrals: number): boolean =>
    pause.failed(one(n, { deferrals }), away, at(0)).counts;
  pause.answered(one(-1), 0);
  assert.deepEqual([counts(1, 0), counts(1, 1)], [false, false]);
  pause.answered(one(-2), 0);
  assert.deepEqual([counts(1, 2), counts(2, 1), counts(1, 3)], [true, false, false]);
});

test("an effect that is forbidden while others are accepted goes to quarantine", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  await startRelay(t, place, {
    there: {
      retry: { maxAttempts: 3, delayMs: 1 },
      deliver: async ({ id }) => (id === "bad" ? away : sent()),
    },
  });
  await place.commit((client) => place.outbox.send(client, effect("bad")));
  let others = 0;
  await until(async () => {
    await place.commit((client) => place.outbox.send(client, effect(`other-${others++}`)));
    return (await admin.countQuarantine()) === 1;
  });
  assert.equal((await admin.listQuarantine())[0]?.code, "attempts-exhausted");
});

for (const recipientOf of [undefined, () => "customer"]) {
  test(`a paused ${recipientOf ? "recipient" : "destination"} is tried with a new effect, however many bad ones are due`, async (t) => {
    const place = await testOutbox(t);
    await place.commit((client) =>
      place.outbox.sendAll(
        client,
        times(600, (i) => effect(`old-${i}`, { key: `k${i}` })),
      ),
    );
    await place.pool.query("update waiting set deferrals = 1");
    const there: Destination = {
      recipientOf,
      retry: { delayMs: 0 },
      deliver: async ({ id }) => (id === "new" ? sent() : away),
    };
    const relay = await startRelay(t, place, { there });
    await until(() => relay.health()["there"]!.failed >= 5);
    await place.commit((client) => place.outbox.send(client, effect("new")));
    await until(place.attempts, (attempts) => attempts.includes("new: sent"));
  });
}

test("a paused destination is not tried with the same bad effect each time", async (t) => {
  const place = await testOutbox(t);
  const effects = times(12, (i) => effect(`e${i}`));
  await place.commit((client) => place.outbox.sendAll(client, effects));
  const probes: string[] = [];
  const there: Destination = {
    retry: { delayMs: 0 },
    async deliver({ id, attempt }) {
      if (attempt === 1) return again("429", { fault: "destination", pauseMs: 500 });
      probes.push(id);
      return id === probes[0] ? away : sent();
    },
  };
  await startRelay(t, place, { there });
  await until(place.waiting, (waiting) => waiting.length === 1);
  assert.notEqual(probes[1], probes[0]);
});

test("someone can end a pause from another process, and delayed effects keep waiting", async (t) => {
  const place = await testOutbox(t);
  const long = again("429", { fault: "destination", pauseMs: 3_600_000 });
  await startRelay(t, place, { there: { deliver: async ({ attempt }) => (attempt === 1 ? long : sent()) } });
  await place.commit((client) =>
    place.outbox.sendAll(client, [effect("now"), effect("later", { delayMs: 3_600_000 })]),
  );
  await until(
    () => place.pool.query("select from worker where report ? 'pausedForMs'"),
    ({ rowCount }) => rowCount === 1,
  );
  await tryDestinationNow(place.store, "there", { by: "ann", why: "it is back" });
  await until(place.attempts, (attempts) => attempts.includes("now: sent"));
  assert.deepEqual(await place.waiting(), ["later"]);
  await until(
    () => place.pool.query("select from worker where report ? 'pausedForMs'"),
    ({ rowCount }) => rowCount === 0,
  );
});

test("while effects fail by their own fault, each round of probes tries twice as many new ones", () => {
  const pause = new Pause(5, 60_000);
  let [now, n] = [0, 0];
  const rounds = times(10, () => {
    const before = n;
    while (pause.waitMs(now, true) === 0) pause.failed(one(n++), ownFault, at(now));
    assert.ok(pause.waitMs(now, true) <= 3_000);
    now += 3_000;
    return n - before;
  });
  assert.deepEqual(rounds, [5, 2, 4, 8, 16, 32, 64, 128, 256, 512]);
  pause.failed(one(n), away, at(now));
  assert.deepEqual([pause.freshProbes, pause.waitMs(now, true) > 30_000], [1, true]);
});
