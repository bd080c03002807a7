import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { message } from "../inbox/support.ts";
import { subjectNames } from "./subjects.ts";
import { testOrm } from "./test-orm.ts";

for (const name of subjectNames)
  test(`${name}: a transaction commits although its question about the pause has failed`, async (t) => {
    const { inbox, add, balance, pool, logged } = await testOrm(t, name);
    await inbox.process(message("before"), () => undefined);
    await pool.query("alter table decision rename to elsewhere");
    // Until the last answer is outdated.
    await sleep(1_600);
    const { outcome, error } = await inbox.process(
      message("m1"),
      async (_, { db }) => void (await add(db, "a")),
    );
    assert.deepEqual([outcome, error, await balance()], ["applied", undefined, 1]);
    assert.match(logged.join("\n"), /The pause in schema .* cannot be read/);
  });
