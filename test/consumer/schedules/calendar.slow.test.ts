import assert from "node:assert/strict";
import { describe, test } from "node:test";
import pg from "pg";
import { defineConsumer, sql } from "../../../src/index.ts";
import { createTestKit } from "../../../src/testing.ts";
import { keepLog } from "../../support/log.ts";
import { testUrl } from "../../support/postgres.ts";
import { jobs } from "./support.ts";

// The zone of the process must not matter.
process.env["TZ"] = "Australia/Sydney";

const year = Array.from({ length: 365 }, (_, days) =>
  String(Temporal.PlainDate.from("2025-01-01").add({ days })),
);

describe("the times of a schedule", { concurrency: 3 }, () => {
  for (const [cron, timeZone, ...changes] of [
    ["30 2 * * *", "Europe/Berlin", "2025-03-30 2025-03-30T01:00", "2025-10-26 2025-10-26T00:30"],
    ["0 0 * * *", "America/Santiago", "2025-04-06 2025-04-06T04:00", "2025-09-07 2025-09-07T04:00"],
    ["30 23 * * *", "America/Santiago", "2025-04-05 2025-04-06T02:30", "2025-09-06 2025-09-07T03:30"],
    ["30 23 * * *", "America/Nuuk", "2025-03-29 2025-03-30T00:59", "2025-10-25 2025-10-26T00:30"],
  ] as const)
    test(`a year of "${cron}" in ${timeZone} gives one tick for each date`, async (t) => {
      const it = await jobs(t);
      for (const date of ["2024-12-31", "2025-12-31"]) {
        const end = Temporal.ZonedDateTime.from(`${date}T23:45[${timeZone}]`);
        await it.call(String(end.toInstant()), { cron, timeZone });
      }
      assert.deepEqual(await it.dates(), year);
      const booked = (await it.bookings()).map((entry) => entry.slice(0, 27));
      for (const change of changes) assert.ok(booked.includes(change), change);
    });

  for (const [date, timeZone] of [
    ["2025-03-30", "Europe/Berlin"],
    ["2025-10-26", "Europe/Berlin"],
  ] as const)
    test(`an hourly job runs each real hour on ${date}`, async (t) => {
      const it = await jobs(t);
      const start = Date.parse(`${date}T00:00Z`) - 7_200_000;
      for (const ms of [-60_000, 5.5 * 3_600_000])
        await it.call(new Date(start + ms).toISOString(), { cron: "0 * * * *", timeZone });
      const hours = [0, 1, 2, 3, 4, 5].map((n) => new Date(start + n * 3_600_000).toISOString().slice(5, 16));
      assert.deepEqual(await it.times(), hours);
    });

  // The first of January 2030 is a Tuesday.
  for (const [cron, ...days] of [
    ["0 2 1 * mon", "01", "07", "14"],
    ["0 2 1-7 * +mon", "07"],
    ["0 2 */2 * +mon", "07"],
    ["0 2 * * 1", "07", "14"],
    ["0 0 2 * * mon#2", "14"],
  ] as const)
    test(`"${cron}" runs on the days ${days.join(", ")}`, async (t) => {
      const it = await jobs(t);
      for (const day of ["01", "15"]) await it.call(`2030-01-${day}T01:00Z`, cron);
      assert.deepEqual(
        await it.dates(),
        days.map((day) => `2030-01-${day}`),
      );
    });

  test("with the test kit, a monthly job runs once a month, although its ids are deleted", async (t) => {
    const prepare = (db: pg.Pool) => db.query("create table billed (date text)");
    await using kit = await createTestKit({ url: await testUrl(), prepare });
    const lags: number[] = [];
    const billing = await kit.use(
      defineConsumer({
        name: "billing",
        pool: (url) => new pg.Pool({ connectionString: url }),
        logger: keepLog().logger,
        routes: {
          monthly: {
            schedule: "0 2 1 * *",
            handler({ data, time }) {
              lags.push(kit.now().getTime() - time!.getTime());
              return sql`insert into billed values (${data.date.slice(0, 7)})`;
            },
          },
        },
      }),
    );
    t.after(() => billing.close());
    const now = kit.now();
    const first = Temporal.PlainYearMonth.from(new Date(now.getTime() - 7_200_000).toISOString().slice(0, 7));
    const months = [1, 2, 3].map((months) => String(first.add({ months })));
    await kit.advance(Date.parse(`${months[2]}-27T09:00Z`) - now.getTime());
    assert.ok((await kit.pool.query("select from inbox.ledger")).rowCount! < 3);
    await kit.pool.query("delete from inbox.message");
    await billing.runDue({ timeLimitMs: 60_000 });
    await kit.advance("10m");
    const { rows } = await kit.pool.query<{ date: string }>("select date from billed order by date");
    assert.deepEqual([rows.map(({ date }) => date), lags], [months, [0, 0, 0]]);
  });
});
