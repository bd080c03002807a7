import assert from "node:assert/strict";
import { test } from "node:test";
import { exampleDatabase, examplesOf, runExample } from "../../support/run-example.ts";

const accepting = `${examplesOf("docs/handlers.md")[0]!}
  const payment = { producer: "bank", id: "p-1", json: { account: "a", amount: 5 } };
  const answer = await accounting.route("payments").accept(payment);`;

test("accept stores a payment and runDue applies it once, as docs/advanced/pending.md says", async (t) => {
  const database = await exampleDatabase(t);
  const rest = `
    const again = await accounting.route("payments").accept(payment);
    const due = async () => (await accounting.runDue({ timeLimitMs: 50_000 })).messages.applied;
    console.log(answer.outcome, again.settle, await due(), await due());
    await accounting.close();`;
  assert.equal(await runExample(t, database, "pending", accepting + rest, {}), "stored ack 1 0\n");
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
});
