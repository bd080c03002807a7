import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { until } from "../../support/wait.ts";
import { quietly } from "../support.ts";
import { jobs } from "./support.ts";

const [two, three] = ["0 2 * * *", "0 3 * * *"];

describe("a schedule that changes", { concurrency: 3 }, () => {
  for (const [old, next, expected] of [
    [two, three, ["01-01T02:00", "01-02T03:00"]],
    [three, two, ["01-01T02:00", "01-02T02:00"]],
  ] as const)
    test(`"${old}" and "${next}" in turns at 02:30 give that date one tick`, async (t) => {
      const it = await jobs(t);
      await it.call("2030-01-01T01:00Z", old);
      for (const cron of [old, next, old, next]) await it.call("2030-01-01T02:30Z", cron);
      await it.call("2030-01-02T04:00Z", next);
      assert.deepEqual(await it.times(), expected);
    });

  test("the old expression's missed ticks run, and the new one begins with its next tick", async (t) => {
    const it = await jobs(t);
    await it.call("2030-01-01T01:00Z", two);
    const { nextDueInMs } = await it.call("2030-01-03T10:30Z", "0 * * * *");
    assert.ok(nextDueInMs! > 0 && nextDueInMs! <= 1_800_000, `${nextDueInMs}`);
    await it.call("2030-01-03T11:30Z", "0 * * * *");
    assert.deepEqual(await it.times(), ["01-01T02:00", "01-02T02:00", "01-03T02:00", "01-03T11:00"]);
  });

  test("if an old replica has started last, the new expression holds once that replica is gone", async (t) => {
    const it = await jobs(t);
    const cron = async () =>
      (await it.pool.query<{ cron: string }>("select cron from inbox.schedule")).rows[0]!.cron;
    await it.call("2030-01-01T01:00Z", three);
    await it.at("2030-01-01T02:30Z", two).start(quietly);
    const old = await it.at("2030-01-01T02:30Z", three).start(quietly);
    await it.booked(1);
    assert.equal(await cron(), three);
    await old.stop();
    await until(async () => (await cron()) === two);
    await it.call("2030-01-02T04:00Z", two);
    assert.deepEqual(
      (await it.booked(2)).map((entry) => entry.slice(16, 27)),
      ["01-01T02:00", "01-02T02:00"],
    );
  });

  test("renames keep the schedule's place", async (t) => {
    const it = await jobs(t);
    const renamed = (formerNames: string[]) => ({
      routes: { night: { schedule: two, handler: it.handler, formerNames } },
    });
    await it.call("2030-01-01T01:00Z", two);
    await it.call("2030-01-01T04:00Z", two);
    await it.call("2030-01-02T04:00Z", two, renamed(["job"]));
    await it.call("2030-01-03T04:00Z", two, renamed([]));
    await it.call("2030-01-04T04:00Z", two, { ...renamed([]), name: "store", formerConsumer: "shop" });
    await it.call("2030-01-04T04:00Z", two, renamed([]));
    assert.deepEqual(await it.dates(), firstDates(4));
  });

  test("a schedule that was ended begins with its next tick", async (t) => {
    const it = await jobs(t);
    await it.call("2030-01-01T01:00Z", two);
    await it.pool.query("update inbox.schedule set next_at = null, periods = null");
    for (const day of [5, 6]) await it.call(`2030-01-0${day}T04:00Z`, two);
    assert.deepEqual(await it.dates(), ["2030-01-06"]);
  });
});

function firstDates(days: number): string[] {
  return Array.from({ length: days }, (_, n) => `2030-01-0${n + 1}`);
}
