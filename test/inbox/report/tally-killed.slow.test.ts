import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { linesOf, payments, runCase } from "../../cli/run-case.ts";
import { until } from "../../support/wait.ts";

test("a killed process takes its last counts with it, and nothing is counted twice", async (t) => {
  const { pool, spawn, run, file, total } = await runCase(t);
  const counted = async (outcome: string): Promise<number> => {
    const { rows } = await pool.query<{ n: number }>(
      "select coalesce(sum(messages), 0)::int as n from tally where outcome = $1",
      [outcome],
    );
    return rows[0]!.n;
  };
  const child = spawn("credit", "--source", "-");
  child.stdin!.write(linesOf(payments(100)));
  await until(async () => (await total().catch(() => 0)) === 100);
  await until(async () => (await counted("applied")) === 100);
  child.stdin!.write(linesOf(payments(50, 100)));
  await until(async () => (await total()) === 150);
  child.kill("SIGKILL");
  await once(child, "exit");
  const before = await counted("applied");
  assert.ok(before === 100 || before === 150, `${before} are counted`);

  await run("credit", "--source", file("all", payments(160)));
  assert.deepEqual([await counted("applied"), await counted("duplicate")], [before + 10, 150]);
});
