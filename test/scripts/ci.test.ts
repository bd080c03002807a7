import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { test } from "node:test";
import { chosenFiles, testFiles } from "../../scripts/chosen-tests.ts";
import { eachPush } from "../../scripts/test-lists.ts";
import { ciRun, filesOf, stepsOf, withSteps } from "../support/ci-steps.ts";

function assertDefined(steps: readonly string[]): void {
  const defined = withSteps("compgen -A function step_").split("\n");
  for (const step of steps) assert.ok(defined.includes(`step_${step}`), `there is no step ${step}`);
}

test("the steps and shards of .ci/run --all run each test file exactly once", () => {
  const steps = execFileSync("bash", [ciRun, "--list"], { encoding: "utf8" }).trim().split("\n");
  assertDefined(steps);
  assert.deepEqual(filesOf(steps).toSorted(), testFiles());
});

test("the jobs on GitHub have every file and step of a push, and only steps that exist", () => {
  const workflow = readFileSync(resolve(import.meta.dirname, "../../.github/workflows/ci.yml"), "utf8");
  const inJobs = [...workflow.matchAll(/^ +- steps: ([\w -]+)$/gm)].flatMap(([, steps = ""]) =>
    steps.split(" "),
  );
  assertDefined(inJobs);
  const steps = [...stepsOf("background", "usual"), "wider"];
  for (const step of steps)
    assert.ok(
      [step, `all_${step}`, `${step}-1`].some((name) => inJobs.includes(name)),
      `no job runs ${step}`,
    );
  assert.deepEqual(filesOf(inJobs).toSorted(), filesOf(steps).toSorted());
});

test("each entry for a push names a slow file, so that a renamed file does not drop out", () => {
  for (const [list, starts] of Object.entries(eachPush)) {
    const { files } = chosenFiles(["--list", list]);
    for (const start of starts)
      assert.ok(
        files.some((path) => path.startsWith(`test/${start}`)),
        start,
      );
  }
});

test("plain .ci/run tests kafkajs, which the README teaches", () => {
  const files = filesOf(stepsOf("usual"));
  for (const name of ["brokers/kafka/kafkajs.slow", "system/conformance/kafka-kafkajs"])
    assert.ok(files.includes(`test/${name}.test.ts`), name);
});

test("the runner refuses a shard or a list that does not exist", () => {
  for (const shard of ["0/2", "3/2", "1/0", "2", "1/2/3", ""])
    assert.throws(() => chosenFiles(["--shard", shard]), /--shard must be like 2\/3/);
  assert.throws(() => chosenFiles(["--list", "guard"]), /--list must be one of guards, wider, rest/);
});
