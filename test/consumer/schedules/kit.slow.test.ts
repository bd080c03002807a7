import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { createAdmin, type Tick } from "../../../src/index.ts";
import { createTestKit } from "../../../src/testing.ts";
import { keepLog } from "../../support/log.ts";
import { testUrl } from "../../support/postgres.ts";
import { ann, define } from "../later.ts";

test("a tick splits its job by integer ids, and a pause leaves the schedule out of a year", async () => {
  await using kit = await createTestKit({ url: await testUrl() });
  const billed: unknown[] = [];
  const reports = await kit.use(
    define({
      name: "reports",
      pool: (url) => new pg.Pool({ connectionString: url }),
      logger: keepLog().logger,
      routes: {
        nightly: {
          schedule: "0 2 * * *",
          handler({ data }, { outbox }) {
            const { date } = data as Tick;
            for (const id of [1, 2])
              outbox.send({ destination: "bill", id: `bill/${id}/${date}`, key: String(id), json: {} });
          },
        },
        bill: { handler: ({ key }) => void billed.push(key) },
      },
      destinations: { bill: { route: "bill" } },
    }),
  );
  await kit.advance("1d", { relay: reports });
  assert.deepEqual(billed.toSorted(), ["1", "2"]);

  const admin = createAdmin({ store: await reports.store() });
  await admin.pause({ consumer: "reports", route: "nightly" }, ann);
  await kit.advance("365d", { relay: reports });
  assert.deepEqual([billed.length, await admin.countWaiting()], [2, 0]);
});
