import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { chosenFiles } from "../../scripts/chosen-tests.ts";

/** The path of `.ci/run`. */
export const ciRun: string = resolve(import.meta.dirname, "../../.ci/run");

/** Runs a script after the definitions of `.ci/run`, and returns what it prints. */
export function withSteps(script: string): string {
  const [definitions, rest] = readFileSync(ciRun, "utf8").split("\ndeclare -A pids\n");
  assert.ok(rest, "the steps of .ci/run end where its work begins");
  return execFileSync("bash", ["-c", `${definitions}\n${script}`, ciRun], {
    encoding: "utf8",
  });
}

/** Returns the steps in these lists of `.ci/run`. */
export const stepsOf = (...lists: readonly string[]): readonly string[] =>
  lists.flatMap((list) => withSteps(`echo \${${list}[*]}`).trim().split(" "));

/** Runs those of the steps that begin with `npm test`, with an `npm` that only prints its arguments. */
export function filesOf(steps: readonly string[]): readonly string[] {
  const printed = withSteps(`npm() { echo "tests \${*:3}"; }
for step in ${steps.join(" ")}; do
  if [[ $(declare -f "step_$step" | sed -n 3p) == *"npm test"* ]]; then "step_$step"; fi
done`);
  return [...printed.matchAll(/^tests (.*)/gm)].flatMap(
    ([, words = ""]) => chosenFiles(words.split(" ").filter(Boolean)).files,
  );
}
