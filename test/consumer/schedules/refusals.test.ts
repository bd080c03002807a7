import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { byType, idempotent, type ConsumerDefinition } from "../../../src/index.ts";
import { define } from "../later.ts";
import { quietly } from "../support.ts";

const handler = (): void => {};
const start = async (route: object, more: Partial<ConsumerDefinition> = {}) =>
  define({
    name: "shop",
    pool: () => new pg.Pool({ host: "127.0.0.1", port: 1 }),
    routes: { job: { schedule: "0 2 * * *", handler, ...route } },
    ...more,
  }).start(quietly);

test("a wrong expression or zone is refused at the start", async () => {
  for (const schedule of [
    "",
    "0 2 * *",
    "0 25 * * *",
    "H 2 * * *",
    "0 0 30 2 *",
    "0 0 2 * * * 2040",
    "2040-01-01T02:00:00",
    "@reboot",
  ])
    await assert.rejects(
      start({ schedule }),
      { code: "invalid-option", message: /^routes\.job: .* is not a cron expression/ },
      schedule,
    );
  for (const [schedule, message] of [
    [{ cron: "0 2 * * *", timeZone: "Europe/Berlim" }, /timeZone must be a time zone/],
    [{ cron: "0 2 * * *", missed: "none" }, /missed must be one of/],
    [{ cron: "0 2 * * *", timezone: "UTC" }, /timeZone/],
    [{ timeZone: "UTC" }, /cron must be a cron expression/],
    [5, /cron must be a cron expression/],
    [null, /schedule/],
  ] as const)
    await assert.rejects(start({ schedule }), { code: "invalid-option", message });
});

test("an expression that other tools read differently is refused, with its five fields if they are certain", async () => {
  const unknown = "Write the minute";
  for (const [schedule, advice] of [
    ["0 2 * * ? *", 'Write "0 2 * * *"'],
    ["0 2 1 * ? *", 'Write "0 2 1 * *"'],
    ["0/15 9 ? * 2-6 *", 'Write "*/15 9 * * mon-fri"'],
    ["0 9 ? * 3#2 *", 'Write "0 9 * * tue#2"'],
    ["0 2 1 * ? 2040", unknown],
    ["0 0 2 * * ?", 'Write "0 2 * * *"'],
    ["0 0 2 ? * MON *", 'Write "0 2 * * MON"'],
    ["0 0 2 ? * 2", unknown],
    ["30 0 2 * * ?", unknown],
    ["0 2 ? * 1", 'Write "0 2 * * 1"'],
    ["0 0 2 * * 1-5", "names of the days"],
    ["0 0 2 1-7 * mon", "put + before the weekday"],
    ["0 2 */2 * mon", "put + before the weekday"],
    ["0 2 1 * */2", "put + before the weekday"],
  ] as const)
    await assert.rejects(
      start({ schedule }),
      ({ message }: Error) => message.includes("does not mean the same") && message.includes(advice),
      schedule,
    );
});

test("an option that would lose or reorder ticks is refused", async () => {
  for (const [route, more, message] of [
    [{ source: handler }, {}, /has no source/],
    [{ protect: idempotent() }, {}, /leave protect out/],
    [{ order: "skip" }, {}, /run in order/],
    [{ handler: byType({ paid: handler }, { others: "ignore" }) }, {}, /would ignore each tick/],
    [{}, { name: "shop@2" }, /version in its name.*name: "shop-jobs"/],
    [{}, { schema: () => "tenant", schemas: "tenant%" }, /needs one schema/],
    [{}, { destinations: { job: { route: "job", failureRoute: "job" } } }, /cannot be a failureRoute/],
  ] as const)
    await assert.rejects(start(route, more), { code: "invalid-option", message });
});
