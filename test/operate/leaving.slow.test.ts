import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { byType, defineConsumer, quarantine, sent, sql } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { databaseOf } from "../examples/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";

const page = readFileSync(join(import.meta.dirname, "../../docs/deploying.md"), "utf8");
const [, leave = ""] = /^## Stop using the inbox$.*?^```sql\n(.*?)^```/ms.exec(page)!;

test("who leaves as docs/deploying.md says keeps the bookings, and the ids of what was applied or discarded", async (t) => {
  const { url, pool } = await databaseOf(t, "lambda-sqs");
  await pool.query("insert into account (id) values ('a')");
  const inbox = async (line: string): Promise<string> =>
    (await runHere(line.split(" "), { env: { DATABASE_URL: url } })).stdout;
  const rows = async (query: string): Promise<object[]> => (await pool.query<object>(query)).rows;
  const billing = defineConsumer({
    name: "billing",
    pool,
    routes: {
      payments: {
        handler: byType(
          {
            paid(_, { outbox }) {
              outbox.send({ destination: "email", json: {} });
              return sql`update account set balance = balance + 5`;
            },
            bad: () => quarantine("a test order"),
          },
          { others: "ignore" },
        ),
      },
    },
    destinations: { email: { deliver: () => sent() } },
  });
  onTestEnd(t, () => billing.close());
  const route = billing.route("payments");
  for (const type of ["paid", "bad", "other"])
    await route.process({ producer: "bank", id: type, type, json: {} });
  await route.accept({ producer: "bank", id: "stored", type: "paid", json: {} });
  const waiting = await inbox("waiting --json");
  assert.match(waiting, /"stored"/);
  assert.match(waiting, /email/);

  const service = await billing.start({ port: false, signals: false });
  await inbox("quarantine discard 1 --by ann --why leaving");
  assert.equal(await inbox("quarantine list --json"), "");
  await until(async () => (await inbox("waiting --json")) === "");
  await service.stop();
  await pool.query(leave);

  assert.deepEqual(await rows("select balance::int from account"), [{ balance: 10 }]);
  assert.deepEqual(await rows("select message_id as id from handled_message order by 1"), [
    { id: "bad" },
    { id: "paid" },
    { id: "stored" },
  ]);
  assert.deepEqual(await rows("select nspname from pg_namespace where nspname like 'inbox%'"), []);
});
