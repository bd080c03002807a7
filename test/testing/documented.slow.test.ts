import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { runInbox } from "../cli/run-inbox.ts";
import { compileErrors } from "../support/compile-examples.ts";
import { testDatabase, testUrl } from "../support/postgres.ts";
import { examplesOf, runExample } from "../support/run-example.ts";

const [consumer = "", kit = "", tests = ""] = examplesOf("docs/testing.md");
/** For the command, the page asks for the consumer as a default export, and `prepare`. */
const module = `${consumer}
export default consumer;
export const prepare = (db: pg.Pool) =>
  db.query("create table account (id text primary key, balance int); insert into account values ('a', 100)");`;
/** Both files in one. */
const withConsumer = (file: string): string =>
  `${consumer}\n${file.replace(/^import .* "\.\/accounting\.js";\n/m, "")}`;
const program = withConsumer(tests);

test("the examples of docs/testing.md and docs/operations/encryption.md compile under strict", () => {
  assert.deepEqual(
    compileErrors([withConsumer(kit), program, module, ...examplesOf("docs/operations/encryption.md")]),
    [],
  );
});

test("the test of docs/testing.md certifies its handler", async (t) => {
  const output = await runExample(t, await testDatabase(t), "testing", program, { NODE_TEST_CONTEXT: "" });
  assert.match(output, /pass 9\b/);
});

test("inbox certify certifies the handler of docs/testing.md, and prints an object for each case", async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "inbox-docs-"));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  const [file, messages] = [join(directory, "consumer.ts"), join(directory, "sample.ndjson")];
  writeFileSync(
    file,
    module.replace(/from "(pg|zod)"/g, (_, name: string) => `from "${import.meta.resolve(name)}"`),
  );
  writeFileSync(messages, [5, 7].map((amount) => `{"account":"a","amount":${amount}}\n`).join(""));
  const env = { DATABASE_URL: await testUrl() };
  const { code, stdout, stderr } = await runInbox(
    ["certify", file, "--route", "payments", "--messages", messages, "--json"],
    {
      env,
    },
  );
  assert.equal(code, 0, stdout + stderr);
  const passed = stdout
    .trim()
    .split("\n")
    .map((line) => (JSON.parse(line) as { passed: boolean }).passed);
  assert.deepEqual(
    passed,
    Array.from({ length: 9 }, () => true),
  );
});
