// This file imports no joined client, because that changes how each handler of the process ends.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Knex } from "knex";
import { message } from "../inbox/support.ts";
import { testOrm } from "./test-orm.ts";

test("an unsent write of Knex fails its message, although compiling it counts as a use", async (t) => {
  const { inbox, balance } = await testOrm(t, "Knex");
  const { error } = await inbox.process(message("m"), async (_, { db }) => {
    await (db as Knex)("account").first();
    void (db as Knex)("account").increment("balance", 5);
  });
  assert.match(String(error), /but did not send it/);
  assert.equal(await balance(), 0);
});
