import assert from "node:assert/strict";
import { test } from "node:test";
import { exampleDatabase, examplesOf, runExample } from "../../support/run-example.ts";

const [inboxAndHandler = "", acceptAndWork = ""] = examplesOf("docs/advanced/pending.md");

test("the examples of docs/advanced/pending.md store a payment and work on it, once", async (t) => {
  const database = await exampleDatabase(t);
  const rest = `
    const again = await accounting.route("payments").accept(payment);
    const due = async () => (await accounting.runDue({ timeLimitMs: 50_000 })).messages.applied;
    console.log(answer.outcome, again.settle, await due(), await due());
    await accounting.close();`;
  assert.equal(
    await runExample(t, database, "pending", inboxAndHandler + acceptAndWork + rest, {}),
    "stored ack 1 0\n",
  );
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
});
