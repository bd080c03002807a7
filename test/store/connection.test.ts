import assert from "node:assert/strict";
import { test } from "node:test";
import { hasCode } from "../../src/errors.ts";
import { transaction } from "../../src/store/connection.ts";
import { testInbox } from "../inbox/support.ts";

test("a refused commit has the error of the statement that was not awaited as its cause", async (t) => {
  const { store } = await testInbox(t);
  const refused = transaction(store, async (connection) => {
    void connection.rows("select 1 / 0");
    void connection.rows("select 1");
  });
  await assert.rejects(refused, (error) => hasCode(error, "commit-refused") && hasCode(error, "22012"));
});
