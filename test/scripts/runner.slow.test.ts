import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import test, { type TestContext } from "node:test";
import { testUrl } from "../support/postgres.ts";

const root = resolve(import.meta.dirname, "../..");
const head = `import { after, describe, test } from "node:test"; const fail = () => { throw new Error("on purpose"); };\n`;
const passing = `test("passes", () => {});`;

interface RunnerResult {
  readonly code: unknown;
  readonly output: string;
  readonly directory: string;
}

/** Writes test files, and gives them to the runner. */
async function runRunner(
  t: TestContext,
  files: Readonly<Record<string, string>>,
  variables: NodeJS.ProcessEnv = {},
): Promise<RunnerResult> {
  mkdirSync(join(root, ".cache"), { recursive: true });
  const directory = mkdtempSync(join(root, ".cache", "runner-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const paths = Object.entries(files).map(([name, code]) => {
    const path = join(directory, `${name}.test.ts`);
    writeFileSync(path, head + code);
    return relative(root, path);
  });
  const env = {
    ...process.env,
    NODE_TEST_CONTEXT: undefined,
    DATABASE_URL: await testUrl(),
    TEST_SEED: "42",
    ...variables,
  };
  return await new Promise((done) => {
    execFile(process.execPath, ["scripts/test.ts", ...paths], { cwd: root, env }, (error, stdout, stderr) =>
      done({ code: error === null ? 0 : error.code, output: stdout + stderr, directory }),
    );
  });
}

test("a test that would pass the second time runs once, and fails the run", async (t) => {
  const { code, output, directory } = await runRunner(t, {
    flaky: `
      import { appendFileSync, readFileSync } from "node:fs";
      const runs = import.${"meta"}.dirname + "/runs";
      test("flaky", () => { appendFileSync(runs, "x"); if (readFileSync(runs, "utf8") === "x") fail(); });`,
  });
  assert.equal(code, 1, output);
  assert.equal(readFileSync(join(directory, "runs"), "utf8"), "x");
});

test("the runner reports a failure wherever in a file it happens", async (t) => {
  const files = {
    "describe-throws": `${passing} describe("suite", fail);`,
    "suite-hook-fails": `describe("suite", () => { after(fail); ${passing} });`,
    "file-hook-fails": `after(fail); ${passing}`,
    "fails-after-await": `${passing} await new Promise((done) => setTimeout(done, 500)); test("fails", fail);`,
    "exits-with-zero": `${passing} test("exits", () => new Promise(() => setTimeout(() => process.exit(0), 50))); ${passing}`,
    "throws-while-loading": `${passing} fail();`,
    "throws-after-its-end": `test("passes", () => { setInterval(() => {}, 1000); setTimeout(fail, 100); });`,
    "has-no-test": "",
  };
  const { code, output } = await runRunner(t, files);
  assert.equal(code, 1, output);
  for (const name of Object.keys(files))
    await t.test(name, () => assert.match(output, new RegExp(`^✖ \\S+/${name}\\.test\\.ts \\(`, "m")));
});

test("a passing run ends in spite of an open timer, and gives property tests the seed that it prints", async (t) => {
  const { code, output } = await runRunner(t, {
    seeded: `
      import * as fc from "fast-check";
      setInterval(() => {}, 1000);
      test("seeded", () => { if (fc.readConfigureGlobal().seed !== 42) fail(); });`,
  });
  assert.equal(code, 0, output);
  assert.match(output, /1 passed, 0 failed, 0 skipped.*TEST_SEED=42/);
});

test("a long run shares processes, and still names each file with its time", async (t) => {
  const names = Array.from({ length: 40 }, (_, i) => `file-${i}`);
  const { code, output } = await runRunner(t, Object.fromEntries(names.map((name) => [name, passing])));
  assert.equal(code, 0, output);
  assert.match(output, /^40 passed, 0 failed/m);
  const timed = [...output.matchAll(/^✔ \S+\/(file-\d+)\.test\.ts \(\d+\.\d s in a shared process\)$/gm)];
  assert.deepEqual(timed.map(([, name]) => name).sort(), names.sort());
});

test("only quick files outside CI get the short waits", async (t) => {
  const expecting = (seconds: string): string =>
    `test("waits", () => { if (process.env.TEST_WAIT_SECONDS !== "${seconds}") fail(); });`;
  for (const CI of ["", "true"]) {
    const files = { quick: expecting(CI ? "" : "20"), "long.slow": expecting("") };
    const { code, output } = await runRunner(t, files, { CI, TEST_WAIT_SECONDS: "" });
    assert.equal(code, 0, output);
  }
});
