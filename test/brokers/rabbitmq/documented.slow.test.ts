import assert from "node:assert/strict";
import test from "node:test";
import { exampleDatabase, examplesOf, stoppedAfter, runExample } from "../../support/run-example.ts";
import { testQueue } from "./support.ts";

const [process_ = ""] = examplesOf("docs/sources/rabbitmq.md");
const payment = JSON.stringify({ account: "a", amount: 5 });

test("the process of docs/sources/rabbitmq.md applies a payment once, as it says", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const database = await exampleDatabase(t);
  for (let i = 0; i < 2; i++) await at.publish(payment, { messageId: "e1", headers: { account: "a" } });
  const env = { AMQP_URL: at.url, QUEUE: at.queue };
  assert.equal(
    await runExample(t, database, "rabbitmq", stoppedAfter(2, process_), env),
    "applied duplicate\n",
  );
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
  assert.equal(await at.ready(), 0);
});
