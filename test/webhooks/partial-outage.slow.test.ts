import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { idempotent } from "../../src/index.ts";
import { gate, until } from "../support/wait.ts";
import { entries, fail, senders, vendorShop } from "./kept-support.ts";

const down = (): Promise<never> =>
  Promise.reject(Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" }));
const once = { webhook: senders["sends once"]({ secret: "s" }) };
const quickly = { retry: { delayMs: 100, maxDelayMs: 1_000 } };

for (const [name, trouble] of Object.entries({ "a bug": fail, "an outage": down }))
  test(`a type that fails through ${name} keeps its order, and another type is run twice at most once`, async (t) => {
    const { replica, state, booked, isIdle } = await vendorShop(t, once, quickly);
    let goodRuns = 0;
    state.trouble = (id) => (Number(id) < 100 ? trouble() : void goodRuns++);
    const one = replica();
    await one.start();
    for (let n = 1; n <= 6; n++) {
      await one.status(n, { type: "push" });
      await one.status(100 + n, { type: "star" });
      await booked(n);
    }
    await isIdle();
    state.trouble = undefined;
    assert.deepEqual(await booked(12), [...entries(101, 106), ...entries(1, 6)]);
    assert.ok(goodRuns <= 7, `${goodRuns} runs`);
  });

for (const [name, more] of Object.entries({ "one schema": {}, "many schemas": { schema: () => "tenant_a" } }))
  for (const [end, trouble] of Object.entries({ fails: down, works: (): undefined => undefined }))
    test(`with ${name} and two workers, a slow request that ${end} goes before those that were stored meanwhile`, async (t) => {
      const webhook = senders["sends once"]({ secret: "s", storeAfterMs: 1_000 });
      const { replica, state, booked } = await vendorShop(t, { webhook }, more);
      const [one, begun, goOn] = [replica(), gate(), gate()];
      await Promise.all([one.start(), replica().start()]);
      state.trouble = () => ((state.trouble = undefined), begun.open(), goOn.opened.then<unknown>(trouble));
      const first = one.status(1);
      await begun.opened;
      assert.deepEqual(await one.statuses(2, 3).finally(goOn.open), [202, 202]);
      await first;
      assert.deepEqual(await booked(3), entries(1, 3));
    });

const withoutNote = { fingerprint: { by: "json", except: ["/note"] } } as const;
for (const { name, afterMs, more, note } of [
  { name: "repeat", afterMs: 300 },
  { name: "repeat", afterMs: 7_000 },
  { name: "repeat, different in an excluded field,", afterMs: 7_000, more: withoutNote, note: "second try" },
])
  test(`a sender's ${name} of a request that fails ${afterMs} ms later keeps that request's place`, async (t) => {
    const webhook = senders.repeats({ secret: "s", storeAfterMs: 1_000, keepFailed: true });
    const { replica, state, booked } = await vendorShop(t, { webhook }, more);
    const [one, begun, goOn] = [replica(), gate(), gate()];
    await one.start();
    state.trouble = () => ((state.trouble = undefined), begun.open(), goOn.opened.then(down));
    const first = one.status(1);
    await begun.opened;
    assert.deepEqual(await one.statuses(2, 3), [202, 202]);
    const repeat = one.status(1, { note });
    await sleep(afterMs).finally(goOn.open);
    await Promise.all([first, repeat]);
    assert.deepEqual(await booked(3), entries(1, 3));
  });

test("another event with the id of a slow request does not take that request's place", async (t) => {
  const webhook = senders["sends once"]({ secret: "s", storeAfterMs: 1_000 });
  const { replica, state, booked } = await vendorShop(t, { webhook, protect: idempotent() });
  const [one, begun, goOn] = [replica(), gate(), gate()];
  await one.start();
  state.trouble = () => ((state.trouble = undefined), begun.open(), goOn.opened);
  const first = one.status(1);
  await begun.opened;
  await one.status(2);
  const other = one.status(1, { note: "another event" });
  await sleep(300).finally(goOn.open);
  await Promise.all([first, other]);
  assert.deepEqual(await booked(3), ["a1", "a2", "a1"]);
});

test("requests that wait in memory stay behind one that meets an outage", async (t) => {
  const { replica, state, booked } = await vendorShop(t, once);
  const [one, begun, goOn] = [replica(), gate(), gate()];
  await one.start();
  state.trouble = () => ((state.trouble = undefined), begun.open(), goOn.opened.then(down));
  const first = one.status(1);
  await begun.opened;
  const later = [one.status(2), one.status(3)];
  await one.status(9, { key: "other" }).finally(goOn.open);
  await Promise.all([first, ...later]);
  assert.deepEqual(await booked(4), ["a9", ...entries(1, 3)]);
});

test("a request that has waited for another replica's key keeps its place when it meets an outage", async (t) => {
  const { replica, state, booked } = await vendorShop(t, once);
  const [one, other, held, begun, goOn] = [replica(), replica(), gate(), gate(), gate()];
  await Promise.all([one.start(), other.start()]);
  state.trouble = () => (held.open(), sleep(600));
  const holder = other.status(1);
  await held.opened;
  state.trouble = () => ((state.trouble = undefined), begun.open(), goOn.opened.then(down));
  const first = one.status(2);
  await begun.opened;
  const later = [one.status(3), one.status(4)];
  await one.status(9, { key: "other" }).finally(goOn.open);
  await Promise.all([holder, first, ...later]);
  assert.deepEqual(await booked(5), ["a1", "a9", ...entries(2, 4)]);
});

test("the tries that later webhooks cause use none of an earlier one's attempts", async (t) => {
  const { replica, state, waiting } = await vendorShop(t, once, {
    retry: { delayMs: 300_000, maxAttempts: 3 },
  });
  state.trouble = fail;
  const one = replica();
  await one.start();
  for (const n of [1, 2, 3]) {
    await one.status(n);
    await until(waiting, (rows) => rows.every((row) => row.state === "scheduled"));
  }
  assert.deepEqual(
    (await waiting()).map(({ attempts }) => attempts),
    [2, 2, 2],
  );
});

test("a bad event that was overtaken costs a later outage none of its order", async (t) => {
  const { replica, state, booked, isIdle } = await vendorShop(t, once, { retry: { delayMs: 60_000 } });
  const onlyOne = (id: string) => (id === "0" ? down() : undefined);
  state.trouble = onlyOne;
  const one = replica();
  await one.start();
  await one.statuses(0, 1);
  await booked(1);
  state.trouble = down;
  await one.statuses(2, 4);
  await isIdle();
  state.trouble = onlyOne;
  await one.statuses(5, 6);
  assert.deepEqual(await booked(6), entries(1, 6));
});

test("if every second event fails, the good ones need two trials in all, and a glitch needs none", async (t) => {
  const { replica, state, booked, isIdle, retryNow } = await vendorShop(t, once, {
    retry: { delayMs: 60_000 },
  });
  const runs: string[] = [];
  state.trouble = (id) => (Number(id) < 100 ? down() : void runs.push(id));
  const one = replica();
  await one.start();
  for (let n = 1; n <= 5; n++) {
    await one.status(n);
    await isIdle();
    await one.status(100 + n);
    await booked(n);
  }
  assert.equal(runs.splice(0).length, 7);
  state.trouble = (id) => (Number(id) < 100 || runs.push(id) === 1 ? down() : undefined);
  await one.status(106);
  await booked(6);
  assert.deepEqual(runs, ["106", "106"]);
  state.trouble = undefined;
  await retryNow();
  assert.deepEqual(await booked(11), [...entries(101, 106), ...entries(1, 5)]);
});

test("a webhook that shares a bad one's cause stays behind it, although a glitch of its type has overtaken", async (t) => {
  const { replica, state, booked, isIdle } = await vendorShop(t, once, { retry: { delayMs: 60_000 } });
  const haveRun = new Set<string>();
  let isOver = false;
  state.trouble = (id) => {
    const isFirstRun = !haveRun.has(id);
    haveRun.add(id);
    // The cause ends between a run of the first webhook and the retry of the third.
    isOver ||= id === "3" && !isFirstRun;
    return (id === "2" ? isFirstRun : !isOver) ? fail() : undefined;
  };
  const one = replica();
  await one.start();
  await one.status(1, { type: "push" });
  await isIdle();
  await one.status(2, { type: "comment" });
  await booked(1);
  await isIdle();
  await one.status(3, { type: "comment" });
  assert.deepEqual(
    await booked(3),
    [2, 1, 3].flatMap((n) => entries(n, n)),
  );
});
