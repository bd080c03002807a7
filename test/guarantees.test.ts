import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { chosenFiles } from "../scripts/chosen-tests.ts";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const rows = [...read("test/guarantees.md").matchAll(/^\| (\w+) \| (test\/\S+) \| (.*)/gm)].map(
  ([, promise = "", path = "", list = ""]) => ({
    promise,
    path,
    names: [...list.matchAll(/“(.*?)”/g)].map(([, name = ""]) => name),
  }),
);

/** Runs the usual steps of `.ci/run` with an `npm` that only prints its arguments. */
function filesOfEachPush(): ReadonlySet<string> {
  const [definitions, rest] = read(".ci/run").split("\ndeclare -A pids\n");
  assert.ok(rest, "the steps of .ci/run end where its work begins");
  const script = `${definitions}
npm() { [ "$1" != test ] || echo "tests \${*:3}"; }
node() { :; }
for step in \${usual[*]}; do "step_$step"; done`;
  const printed = execFileSync("bash", ["-c", script, join(root, ".ci/run")], { encoding: "utf8" });
  const calls = [...printed.matchAll(/^tests (.*)/gm)].map(([, words = ""]) =>
    words.split(" ").filter(Boolean),
  );
  return new Set(calls.flatMap((words) => chosenFiles(words).files));
}

test("every test that test/guarantees.md names exists in the file it names", () => {
  for (const { path, names } of rows) {
    const source = read(path).replace(/\s+/g, " ");
    for (const name of names) assert.ok(source.includes(name), `${path} has no test “${name}”`);
  }
  assert.ok(rows.length >= 60, `${rows.length} rows`);
});

test("each push runs a named test of each guarantee, of failover, of PgBouncer and of the cleanup", () => {
  const numbers = [...read("docs/guarantees.md").matchAll(/^(\d+)\. /gm)].map(([, number]) => number);
  assert.equal(numbers.length, 15);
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
