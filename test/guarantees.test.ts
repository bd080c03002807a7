import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { chosenFiles, testFiles } from "../scripts/chosen-tests.ts";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const rows = [...read("test/guarantees.md").matchAll(/^\| (\w+) \| (test\/\S+) \| (.*)/gm)].map(
  ([, promise = "", path = "", list = ""]) => ({
    promise,
    path,
    names: [...list.matchAll(/“(.*?)”/g)].map(([, name = ""]) => name),
  }),
);

/** Runs a script after the definitions of `.ci/run`, and returns what it prints. */
function withSteps(script: string): string {
  const [definitions, rest] = read(".ci/run").split("\ndeclare -A pids\n");
  assert.ok(rest, "the steps of .ci/run end where its work begins");
  return execFileSync("bash", ["-c", `${definitions}\n${script}`, join(root, ".ci/run")], {
    encoding: "utf8",
  });
}

const stepsOf = (...lists: readonly string[]): readonly string[] =>
  lists.flatMap((list) => withSteps(`echo \${${list}[*]}`).trim().split(" "));

/** Runs those of the steps that begin with `npm test`, with an `npm` that only prints its arguments. */
function filesOf(steps: readonly string[]): readonly string[] {
  const printed = withSteps(`npm() { echo "tests \${*:3}"; }
for step in ${steps.join(" ")}; do
  if [[ $(declare -f "step_$step" | sed -n 3p) == *"npm test"* ]]; then "step_$step"; fi
done`);
  return [...printed.matchAll(/^tests (.*)/gm)].flatMap(
    ([, words = ""]) => chosenFiles(words.split(" ").filter(Boolean)).files,
  );
}

const filesOfEachPush = (): ReadonlySet<string> => new Set(filesOf(stepsOf("usual")));

test("every test that test/guarantees.md names exists in the file it names", () => {
  for (const { path, names } of rows) {
    const source = read(path).replace(/\s+/g, " ");
    for (const name of names) assert.ok(source.includes(name), `${path} has no test “${name}”`);
  }
  assert.ok(rows.length >= 60, `${rows.length} rows`);
});

test("each push runs a named test of each guarantee, of failover, of PgBouncer and of the cleanup", () => {
  const numbers = [...read("docs/guarantees.md").matchAll(/^(\d+)\. /gm)].map(([, number]) => number);
  assert.equal(numbers.length, 16);
  const files = filesOfEachPush();
  const run = rows.filter(({ path, names }) => names.length > 0 && files.has(path));
  assert.ok(run.length < rows.length, "it tells the tests of each push from the others");
  assert.deepEqual(
    [...numbers, "failover"].filter((one) => !run.some(({ promise }) => promise === one)),
    [],
  );
  assert.deepEqual(
    ["pgbouncer", "cleanup"].filter((word) => !run.some(({ path }) => path.includes(word))),
    [],
  );
});

test("each push runs the tests of order and of redeliveries", () => {
  const files = filesOfEachPush();
  for (const name of ["webhooks/order", "webhooks/repeats", "history/keys"])
    assert.ok(files.has(`test/${name}.slow.test.ts`), name);
});

test("each test file is in exactly one step of .ci/run --all", () => {
  assert.deepEqual(filesOf(stepsOf("usual", "wider", "rest")).toSorted(), testFiles());
});

test("the jobs on GitHub have every step of a push, and only steps that exist", () => {
  const inJobs = [...read(".github/workflows/ci.yml").matchAll(/^ +- \{ steps: ([\w ]+),/gm)].flatMap(
    ([, steps = ""]) => steps.split(" "),
  );
  for (const step of stepsOf("background", "usual", "wider"))
    assert.ok(inJobs.includes(step) || inJobs.includes(`all_${step}`), `no job runs ${step}`);
  const defined = withSteps("compgen -A function step_").split("\n");
  for (const step of inJobs) assert.ok(defined.includes(`step_${step}`), `there is no step ${step}`);
});
