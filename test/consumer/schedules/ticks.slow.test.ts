import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { quarantine, retryIn, versions, type Message, type Tick } from "../../../src/index.ts";
import { payloadKeys } from "../../history/sending.ts";
import { until } from "../../support/wait.ts";
import { ann } from "../later.ts";
import { quietly } from "../support.ts";
import { jobs } from "./support.ts";

const nightly = "0 2 * * *";
const latest = { cron: nightly, missed: "latest" } as const;
const dayOf = (tick: Message): number => Number((tick.data as Tick).date.slice(8));
const january = (...days: number[]): string[] => days.map((day) => `2030-01-0${day}`);

function fail(): never {
  throw new Error("The report has no currency.");
}

describe("the ticks of a schedule", { concurrency: 3 }, () => {
  test("three replicas commit each second once, in order, with keys and with a consumer that skips", async (t) => {
    const seen: Message[] = [];
    const it = await jobs(t, (tick) => void seen.push(tick));
    const more = {
      payloadKeys,
      order: "skip",
      protect: versions({ entity: () => 1, version: () => 1 }),
    } as const;
    const replicas = [1, 2, 3].map(() => it.at(new Date().toISOString(), "* * * * * *", more));
    await Promise.all(replicas.map((one) => one.start(quietly)));
    const times = (await it.booked(4)).map((entry) => Date.parse(entry.slice(11)));
    assert.deepEqual(
      times,
      times.map((_, n) => times[0]! + n * 1_000),
    );
    const { id, producer, type, key, time } = seen[0]!;
    const written = `job/${time!.toISOString().slice(0, 19)}+00:00`;
    assert.deepEqual([id, producer, type, key], [written, "schedule", "tick", undefined]);
  });

  test("a tick in quarantine holds up no other, and can be retried", async (t) => {
    let isBroken = true;
    const it = await jobs(t, (tick) => (isBroken && dayOf(tick) === 2 ? quarantine("no") : undefined));
    for (const day of ["01T01", "03T04", "04T04"]) await it.call(`2030-01-${day}:00Z`, nightly);
    isBroken = false;
    await it.retryAll();
    await it.call("2030-01-04T05:00Z", nightly);
    assert.deepEqual(await it.dates(), january(1, 3, 4, 2));
  });

  for (const [what, ends, schedule, expected] of [
    ["fails", fail, nightly, january(1, 2, 3, 4)],
    ["asks for a delay", () => retryIn(3_600_000), nightly, january(1, 2, 3, 4)],
    ["fails, with only the latest", fail, latest, january(2, 4)],
  ] as const)
    test(`later ticks wait for one that ${what}`, async (t) => {
      let isBroken = true;
      const it = await jobs(t, (tick) => (isBroken && dayOf(tick) === 2 ? ends() : undefined));
      for (const day of ["01T01", schedule === latest ? "02T04" : "03T04", "03T05", "04T04"])
        await it.call(`2030-01-${day}:00Z`, schedule);
      assert.deepEqual(await it.dates(), schedule === latest ? [] : january(1));
      isBroken = false;
      await it.admin.retryNow({ consumer: "shop" }, ann);
      await it.call("2030-01-04T05:00Z", schedule);
      assert.deepEqual(await it.dates(), expected);
    });

  test("seven bad ticks in a row use the consumer's attempts, hold up no other, and can be retried", async (t) => {
    let failures = 0;
    let isBroken = true;
    const it = await jobs(t, (tick) => {
      if (!isBroken || dayOf(tick) > 7) return;
      failures++;
      fail();
    });
    const retry = { delayMs: 1, maxDelayMs: 1, maxAttempts: 2 };
    await it.call("2030-01-01T01:00Z", nightly);
    await it.at("2030-01-09T04:00Z", nightly, { retry }).start(quietly);
    await it.booked(2);
    assert.deepEqual([await it.dates(), failures], [january(8, 9), 14]);
    isBroken = false;
    await it.retryAll();
    await it.booked(9);
    assert.deepEqual((await it.dates()).toSorted(), january(1, 2, 3, 4, 5, 6, 7, 8, 9));
  });

  test("a tick that an operator gives up on holds up no other", async (t) => {
    const it = await jobs(t, (tick) => (dayOf(tick) === 1 ? fail() : undefined));
    for (const day of ["01T01", "02T04"]) await it.call(`2030-01-${day}:00Z`, nightly);
    await it.admin.giveUp({ consumer: "shop" }, ann, { atMost: 1 });
    await it.at("2030-01-03T04:00Z", nightly).start(quietly);
    await it.booked(2);
    assert.deepEqual(await it.dates(), january(2, 3));
  });

  for (const [schedule, expected] of [
    [nightly, january(1, 2, 3)],
    [latest, january(3)],
  ] as const)
    test(`after a pause, ${expected.length} of three ticks run`, async (t) => {
      const it = await jobs(t);
      await it.call("2030-01-01T01:00Z", schedule);
      await it.admin.pause({ consumer: "shop", route: "job" }, ann);
      await it.call("2030-01-02T04:00Z", schedule);
      await it.at("2030-01-03T04:00Z", schedule).start(quietly);
      await it.admin.resume({ consumer: "shop", route: "job" }, ann);
      await until(it.dates, (dates) => dates.includes("2030-01-03"));
      assert.deepEqual(await it.dates(), expected);
    });

  test("a week of missed seconds is stored a part at a time", async (t) => {
    const it = await jobs(t, fail);
    await it.call("2030-01-01T00:00Z", "* * * * * *");
    await it.call("2030-01-08T00:00Z", "* * * * * *");
    assert.ok((await it.admin.countWaiting()) <= 500);
    const { rows } = await it.pool.query("select from inbox.schedule where next_at < '2030-01-01T01:00Z'");
    assert.equal(rows.length, 1);
  });
});
