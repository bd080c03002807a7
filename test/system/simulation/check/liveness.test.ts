import assert from "node:assert/strict";
import { test } from "node:test";
import type { Stuck } from "transactional-inbox";
import { planOf } from "../history.ts";
import { consumer } from "../protocol.ts";
import type { Stage } from "../stage.ts";
import { GaveUp, World } from "../world/world.ts";
import { missingEffect, missingMessage } from "./liveness.ts";
import { effectOf, entryOf, madeUp } from "./made-up.ts";
import { falseAlarm, unreported, type Reports } from "./reports.ts";

const silence: Reports = { findings: [], stuck: [] };
const finding = (code: string): Reports => ({ ...silence, findings: [{ code, problem: "It is so." }] });
const stuck = (queue: Partial<Stuck>): Reports => ({
  ...silence,
  stuck: [{ waitsFor: "attempt", ...queue } as Stuck],
});

test("a message is missing unless it is done, or a lasting fault holds it up", () => {
  const history = madeUp();
  assert.equal(missingMessage(history), undefined);
  history.bookings.pop();
  assert.equal(missingMessage(history)?.id, "m2");
  assert.equal(missingMessage({ ...history, paused: true }), undefined);
  assert.equal(missingMessage({ ...history, broken: true }), undefined);
  const behind = { ...history, bookings: [], entries: [entryOf({ message: history.m1 })] };
  assert.equal(missingMessage(behind), undefined);
  assert.equal(missingMessage({ ...behind, setup: { ...history.setup, order: "skip" } })?.id, "m2");
});

test("a message that is applied is missing until it is acknowledged", () => {
  const history = madeUp();
  delete history.m1.acknowledgedAt;
  assert.equal(missingMessage(history)?.id, "m1");
});

test("an effect is missing unless it is done, or its own destination or key holds it up", () => {
  const history = madeUp();
  assert.equal(missingEffect(history), undefined);
  history.owed[1]!.outcome = "waiting";
  assert.equal(missingEffect({ ...history, moods: { mail: "well", bank: "down" } })?.id, "m2");
  assert.equal(missingEffect({ ...history, moods: { mail: 500, bank: "well" } })?.id, "m2");
  assert.equal(missingEffect({ ...history, moods: { mail: "down", bank: "well" } }), undefined);
  assert.equal(missingEffect({ ...history, entries: [entryOf({ effect: effectOf("m1") })] }), undefined);
});

test("the product must report a quarantine, a pause, a failing message and a destination that is down", () => {
  const [quarantine, pause, failing, down] = [madeUp(), madeUp(), madeUp(), madeUp()];
  quarantine.entries.push(entryOf({ message: quarantine.m1 }));
  pause.paused = true;
  failing.broken = true;
  failing.bookings.pop();
  failing.journal.failed.set("m2", 1);
  down.moods = { mail: "down", bank: "well" };
  down.owed[1]!.outcome = "waiting";
  for (const [history, reports] of [
    [quarantine, finding("quarantine-open")],
    [pause, finding("consumer-paused")],
    [failing, stuck({ consumer })],
    [down, stuck({ destination: "mail" })],
  ] as const) {
    assert.notEqual(unreported(history, silence), undefined);
    assert.notEqual(unreported(history, stuck({ destination: "bank" })), undefined);
    assert.equal(unreported(history, reports), undefined);
  }
  assert.notEqual(unreported(failing, stuck({ consumer, waitsFor: "turn" })), undefined);
  assert.match(
    unreported(pause, { ...finding("consumer-paused"), stuck: stuck({ consumer }).stuck })!.detail,
    /paused/,
  );
});

test("a healthy system must report nothing", () => {
  assert.equal(falseAlarm(madeUp(), silence), undefined);
  assert.match(falseAlarm(madeUp(), finding("consumer-stopped"))!.detail, /consumer-stopped/);
  assert.match(falseAlarm(madeUp(), stuck({ consumer }))!.detail, /books is stuck/);
});

test("the doctor may report turned-away requests only if a pause or an outage has turned a webhook away", () => {
  const [history, reports] = [madeUp(), finding("requests-turned-away")];
  const pauses = [{ firstProcess: 1, begunAt: 1, endedAt: 2 }];
  assert.notEqual(falseAlarm({ ...history, pauses }, reports), undefined);
  Object.assign(history.m1, { way: "http", wasTurnedAway: true });
  assert.notEqual(falseAlarm(history, reports), undefined);
  assert.equal(falseAlarm({ ...history, pauses }, reports), undefined);
});

/** A world that is never opened, so it needs no server. */
function closedWorld(): World {
  const plan = { ...planOf(1, "src"), setup: madeUp().setup };
  return new World(plan, { databaseUrl: "postgres://127.0.0.1/unused", patienceMs: 10 } as Stage);
}

const promisesIn = ({ journal }: World): string[] => journal.violations.map(({ promise }) => promise);

test("waiting ends with a violation if the same stays missing, but not while there is progress", async () => {
  const world = closedWorld();
  let left = 4;
  await world.eventually("it goes on", () => (--left > 0 ? { detail: `${left} are open` } : undefined));
  await assert.rejects(
    world.eventually("it drains", () => ({ detail: "1 is open" })),
    GaveUp,
  );
  assert.deepEqual(promisesIn(world), ["it drains"]);
});

test("a process that started in a pause must take nothing until it ends", () => {
  const world = closedWorld();
  const { m1 } = madeUp();
  world.journal.sent.set(m1.text, m1);
  world.pauses.push({ firstProcess: 2, begunAt: 0, endedAt: 100 });
  world.hear({ kind: "delivered", text: m1.text, at: 50 }, { process: 1 });
  world.hear({ kind: "delivered", text: m1.text, at: 150 }, { process: 2 });
  assert.deepEqual(promisesIn(world), []);
  world.hear({ kind: "delivered", text: m1.text, at: 50 }, { process: 2 });
  assert.deepEqual(promisesIn(world), ["a paused run takes nothing"]);
});

test("a relay that was told to wait must not call early", () => {
  const world = closedWorld();
  world.hear({ kind: "told to wait", destination: "mail", at: 0, forMs: 1_000 }, { process: 1 });
  world.hear({ kind: "called", destination: "bank", tenant: "", at: 500 }, { process: 1 });
  world.hear({ kind: "called", destination: "mail", tenant: "", at: 1_000 }, { process: 1 });
  assert.deepEqual(promisesIn(world), []);
  world.hear({ kind: "called", destination: "mail", tenant: "", at: 500 }, { process: 1 });
  assert.deepEqual(promisesIn(world), ["a relay waits as long as it is asked to"]);
});
