import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { describeHistory, shrink } from "./failure.ts";
import { killPlanOf, planOf, type Plan } from "./history.ts";
import { Journal } from "./world/journal.ts";

/** Breaks one promise if the steps 2 and 5 are played, and another if only the first is. */
async function play({ steps }: Plan): Promise<Journal> {
  const journal = new Journal();
  const has = (wanted: number): boolean => steps.some(({ number }) => number === wanted);
  if (has(2)) journal.violate(has(5) ? "one commit for each id" : "keys keep their order", "twice", "m1");
  journal.note("m1 is delivered", "m1");
  journal.note("m2 is delivered", "m2");
  return journal;
}

test("a seed always gives the same plan, and a plan of kills has as many as it is asked for", () => {
  assert.deepEqual(planOf(7, "src"), planOf(7, "src"));
  assert.notDeepEqual(planOf(7, "src").steps, planOf(8, "src").steps);
  const kills = killPlanOf(7, "src", 25).steps.filter(
    ({ kind }) => kind === "kill" || kind === "kill-server",
  );
  assert.equal(kills.length, 25);
});

test("a failure is shrunk to the steps that break the same promise, and shows only its own message", async () => {
  const plan = planOf(7, "src");
  const text = describeHistory(await shrink({ plan, journal: await play(plan) }, play));
  assert.match(
    text,
    /^seed 7 BREAKS "one commit for each id": m1: twice\n {2}npm run simulate -- --seed 7 --steps 2,5\n/,
  );
  assert.match(text, /m1 is delivered/);
  assert.doesNotMatch(text, /m2 is delivered/);
});

test("a failure shows the end of the log, even if that names no message", async () => {
  const plan = planOf(7, "src");
  const journal = await play(plan);
  for (let n = 0; n < 100; n++) journal.note(`warning ${n}`, "log");
  const text = describeHistory({ plan, journal });
  assert.match(text, /warning 99/);
  assert.doesNotMatch(text, /warning 0/);
});

test("the command refuses a wrong option, and says how it is used", async () => {
  const command = ["--import", "tsx", join(import.meta.dirname, "main.ts"), "--kills", "0"];
  await assert.rejects(promisify(execFile)(process.execPath, command), {
    code: 2,
    stderr: /whole number above 0[^]*Usage: npm run simulate/,
  });
});
