import assert from "node:assert/strict";
import test from "node:test";
import { isPublished } from "../../../src/nats.ts";
import { exampleDatabase, stoppedAfter, runExample } from "../../support/run-example.ts";
import { brokerService } from "../documented-programs.ts";
import { service } from "../../support/services/service.ts";
import { streamAt } from "./support.ts";

const process_ = brokerService("nats");
const payment = JSON.stringify({ account: "a", amount: 5 });

test("the process of docs/sources/nats.md applies a payment and keeps one without an id, as it says", async (t) => {
  const facts = await service(t, "nats");
  if (facts === undefined) return;
  const at = await streamAt(t, facts, { durable_name: "accounting" });
  const database = await exampleDatabase(t);
  await at.publish(payment, "e1");
  await at.publish(payment);
  const env = { NATS_URL: facts.url, STREAM: at.stream };
  assert.equal(await runExample(t, database, "nats", stoppedAfter(2, process_), env), "applied rejected\n");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
});

test("docs/sources/nats.md counts an answered duplicate as published", () => {
  assert.equal(isPublished({ stream: "ORDERS", seq: 3093156, duplicate: true }), true);
});
