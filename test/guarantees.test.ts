import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";
import { filesOf, stepsOf } from "./support/ci-steps.ts";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const rows = [...read("test/guarantees.md").matchAll(/^\| (\w+) \| (test\/\S+) \| (.*)/gm)].map(
  ([, promise = "", path = "", list = ""]) => ({
    promise,
    path,
    names: [...list.matchAll(/“(.*?)”/g)].map(([, name = ""]) => name),
  }),
);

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
  assert.equal(numbers.length, 18);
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
