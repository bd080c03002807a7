// A handler sends a statement after a later handler of its shared transaction has sent one. Both must run again, one after the other.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type HandlerTx, type MessageHandler } from "../../../src/index.ts";
import { message, testInbox } from "../support.ts";

const record = (id: string) => sql`insert into applied (message_id) values (${id})`;

const endings: Record<string, (tx: HandlerTx) => unknown> = {
  "is awaited": async (tx) => void (await tx.query(record("earlier"))),
  "has its error caught": async (tx) => void (await tx.query(record("earlier")).catch(() => undefined)),
  "is returned": () => record("earlier"),
};

for (const [name, ending] of Object.entries(endings)) {
  test(`a statement out of turn that ${name} takes effect once, and in order`, async (t) => {
    const { inbox, pool } = await testInbox(t, { lanes: 1, transactions: "shared" });
    let runs = 0;
    const handler: MessageHandler = async ({ id }, { tx }) => {
      await tx.query(id === "later" ? record(id) : sql`select 1`);
      if (id !== "earlier") return;
      runs++;
      return await ending(tx);
    };
    const process = (ids: readonly string[]) =>
      inbox.processBatch(
        ids.map((id) => message(id, { key: id })),
        handler,
      );
    // After these, handlers of different keys run at the same time.
    await process(Array.from({ length: 40 }, (_, n) => `m${n}`));
    const outcomes = await process(["earlier", "later"]);
    assert.deepEqual(
      outcomes.map(({ outcome }) => outcome),
      ["applied", "applied"],
    );
    const { rows } = await pool.query("select message_id from applied order by ctid");
    assert.deepEqual(rows, [{ message_id: "earlier" }, { message_id: "later" }]);
    assert.equal(runs, 2);
  });
}
