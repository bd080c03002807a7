import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import { testDatabase, testUrl } from "../support/postgres.ts";
import { examplesOf, runExample } from "../support/run-example.ts";

test("the tests of examples/marketplace pass", async () => {
  const env = { ...process.env, DATABASE_URL: await testUrl(), NODE_TEST_CONTEXT: "" };
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--import", "tsx", "examples/marketplace/marketplace.test.ts"],
    { cwd: resolve(import.meta.dirname, "../.."), env },
  );
  assert.match(stdout, /pass 5\b/);
});

test("the program of docs/advanced/payment-provider.md books a transfer, and returns a cancelled payout", async (t) => {
  const code = `${examplesOf("docs/advanced/payment-provider.md")[0]}
    import { createAdmin } from "transactional-inbox";
    import { createTestKit } from "transactional-inbox/testing";
    const kit = await createTestKit({
      url: ${JSON.stringify(await testUrl())},
      prepare: (db) => db.query(\`
        create table seller as select 's' as id, 100 as balance;
        create table payout (id text, seller text, cents int, state text, transfer text)\`),
    });
    const own = await kit.use(marketplace);
    globalThis.fetch = async () => Response.json({ id: "tr_1" });
    for (const id of ["a", "b"]) await kit.deliver(own.route("payouts"), { id, json: { seller: "s", cents: 30 } });
    const second = { destination: "provider", producer: "marketplace", id: "b" };
    await createAdmin({ store: await own.store() }).cancel(second, { by: "ann", why: "a mistake" });
    await kit.drain({ relay: own });
    const books = "select concat_ws(' ', balance, state, transfer) as line from seller, payout order by payout.id";
    for (const { line } of (await kit.pool.query(books)).rows) console.log(line);
    await kit.close();`;
  const printed = await runExample(t, await testDatabase(t), "provider", code, {});
  assert.equal(printed, "70 paid tr_1\n70 returned\n");
});
