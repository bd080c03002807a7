import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { exampleDatabase, runExample } from "../support/run-example.ts";

/** Sends events from both sides of the switch in both shapes: the new one first, the old one first, and both at once. Then all come again. */
const stripe = `
  import { createHmac } from "node:crypto";
  async function send(n, isNew) {
    const created = switchAt.getTime() / 1000 - 6 + n;
    const object = { id: "in_" + n, customer: "a", amount_paid: isNew ? 1000 : 1 };
    const api_version = isNew ? newVersion : "2024-06-20";
    const body = JSON.stringify({ id: "evt_" + n, type: "invoice.paid", created, api_version, data: { object } });
    const time = Math.floor(Date.now() / 1000);
    const signature = createHmac("sha256", isNew ? "new" : "old").update(time + "." + body).digest("hex");
    const url = "http://127.0.0.1/webhooks/stripe" + (isNew ? "?version=2025-03-31" : "");
    const headers = { "stripe-signature": "t=" + time + ",v1=" + signature };
    const response = await billing.route("stripe").fetch(new Request(url, { method: "POST", headers, body }));
    if (!response.ok) throw new Error("The answer is " + response.status);
  }
  for (let n = 0; n < 24; n++) {
    if (n % 3 === 2) await Promise.all([send(n % 12, true), send(n % 12, false)]);
    else for (const isNew of [n % 3 === 0, n % 3 !== 0]) await send(n % 12, isNew);
  }
  await billing.close();`;

test("the guide's recipe for a new API version books each of Stripe's events once, in the shape of its time", async (t) => {
  const database = await exampleDatabase(t);
  const recipe = readFileSync(new URL("../../examples/senders/stripe-versions.ts", import.meta.url), "utf8");
  await runExample(t, database, "stripe-upgrade", recipe + stripe, { OLD_SECRET: "old", NEW_SECRET: "new" });
  const { rows } = await database.pool.query(
    `select balance::int, (select count(*)::int from ${database.schema}.quarantine) as entries from account`,
  );
  assert.deepEqual(rows, [{ balance: 6_006, entries: 0 }]);
});
