import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";

for (const [others, runs] of [
  ["are slow", 1],
  ["wait for its lock", 2],
  ["ask for connections too", 2],
] as const)
  test(`a handler that asks its full pool for a connection runs ${runs} times if the others ${others}`, async (t) => {
    const { inboxWith, pool } = await testInbox(t, {}, { max: 3 });
    const inbox = inboxWith({ orm: pool });
    const begun: string[] = [];
    const outcomes = await Promise.all(
      ["asks", "b", "c"].map((id) =>
        inbox.process(message(id, { key: id }), async (_, { tx }) => {
          const lock = () => tx.query("select pg_advisory_xact_lock(hashtext(current_schema()))");
          if (id === "asks") await lock();
          begun.push(id);
          await until(() => begun.length >= 3);
          if (id !== "asks") await sleep(100);
          if (id === "asks" || others === "ask for connections too") await pool.query("select 1");
          else await (others === "are slow" ? sleep(5_000) : lock());
        }),
      ),
    );
    assert.deepEqual(new Set(outcomes.map(({ outcome }) => outcome)), new Set(["applied"]));
    assert.equal(begun.length, 2 + runs);
  });
