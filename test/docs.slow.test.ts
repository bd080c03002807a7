import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { test } from "node:test";
import { checks } from "../src/doctor/all-checks.ts";
import { metrics } from "../src/observe/metrics.ts";
import { prometheusName } from "../src/telemetry/prometheus.ts";
import { compileErrors } from "./support/compile-examples.ts";
import { testDatabase, type TestDatabase } from "./support/postgres.ts";
import { examplesOf, runExample } from "./support/run-example.ts";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const documents = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "examples/two-services/README.md"].concat(
  readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".md"))
    .map((path) => join("docs", path)),
);

/** The fenced blocks of one language. */
const blocks = (path: string, language: string): string[] =>
  [...read(path).matchAll(new RegExp(`^\`\`\`${language}\n([\\s\\S]*?)^\`\`\``, "gm"))].map(
    (match) => match[1] ?? "",
  );

test("every test that test/guarantees.md names exists in the file it names", () => {
  const flat = (text: string): string => text.replace(/\s+/g, " ");
  let named = 0;
  for (const [, path = "", list = ""] of read("test/guarantees.md").matchAll(/\| (test\/\S+) \| (.*)/g)) {
    const source = flat(read(path));
    for (const [, name = ""] of list.matchAll(/“(.*?)”/g)) {
      assert.ok(source.includes(name), `${path} has no test “${name}”`);
      named++;
    }
  }
  assert.ok(named >= 30, `${named} tests named`);
});

test("every promise of docs/guarantees.md has a test", () => {
  const tests = read("test/guarantees.md");
  const promises = [...read("docs/guarantees.md").matchAll(/^(\d+)\. /gm)];
  assert.equal(promises.length, 14);
  for (const [, number] of promises) assert.ok(tests.includes(`\n| ${number} | test/`), `promise ${number}`);
});

const anchorsOf = (path: string): string[] =>
  [...read(path).matchAll(/^#+ (.*)/gm)].map(([, title = ""]) =>
    title
      .toLowerCase()
      .replaceAll(/[^\w -]/g, "")
      .replaceAll(" ", "-"),
  );

test("every link of a document leads to a file, and to a heading if it names one", () => {
  const broken: string[] = [];
  for (const document of documents) {
    for (const [link, target, anchor] of read(document)
      .replaceAll(/^```.*?^```/gms, "")
      .matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)/g)) {
      const path = target ? join(dirname(document), target) : document;
      if (!existsSync(join(root, path)) || (anchor !== undefined && !anchorsOf(path).includes(anchor)))
        broken.push(`${document}: ${link}`);
    }
  }
  assert.deepEqual(broken, []);
});

test("the README names every page", () => {
  const pages = documents.filter((path) => dirname(path) === "docs");
  assert.deepEqual(
    pages.filter((path) => !read("README.md").includes(path)),
    [],
  );
});

test("docs/signals.md names every event that there is and no other", () => {
  const declared = read("src/observe/events.ts").split("export interface Events {")[1]!.split("\n}")[0]!;
  const names = [...declared.matchAll(/^  readonly "?([a-z-]+)"?: \{/gm)].map(([, name]) => name);
  assert.ok(names.length >= 10);
  const named = [...read("docs/signals.md").matchAll(/^\| `([a-z-]+)` \| `/gm)].map(([, name]) => name);
  assert.deepEqual(named.sort(), names.sort());
});

test("docs/signals.md says of every metric what it means", () => {
  const rows = [...read("docs/signals.md").matchAll(/^\| `(inbox_\w+)` \| .+ \| .+ \|$/gm)];
  assert.deepEqual(
    rows.map(([, name]) => name),
    metrics.map(prometheusName),
  );
});

test("docs/doctor.md lists everything that the doctor can find", () => {
  const [, section = ""] = read("docs/doctor.md").split("## Findings");
  const rows = [...section.split("\n## ")[0]!.matchAll(/^\| `([a-z-]+)` \| /gm)];
  assert.deepEqual(
    rows.map(([, code]) => code),
    Object.keys(checks),
  );
});

test("the commands that documents name are the package's scripts", () => {
  const { scripts } = JSON.parse(read("package.json")) as { scripts: Record<string, string> };
  for (const document of documents) {
    for (const [, name = ""] of read(document).matchAll(/npm run ([a-z-]+)/g)) {
      assert.ok(name in scripts, `${document} names npm run ${name}`);
    }
  }
});

test("the examples of docs/http.md, docs/nestjs.md and docs/outbox.md compile under strict", () => {
  const examples = ["docs/http.md", "docs/nestjs.md", "docs/outbox.md"].flatMap(examplesOf);
  assert.ok(examples.length >= 13);
  assert.deepEqual(compileErrors(examples), []);
});

test("the examples of byType, around and afterCommit in docs/handlers.md compile under strict", () => {
  const given = 'import { createInbox, type Store } from "transactional-inbox"; declare const store: Store;';
  const examples = examplesOf("docs/handlers.md").filter((text) => /byType|around|afterCommit/.test(text));
  assert.equal(examples.length, 3);
  assert.deepEqual(compileErrors(examples.map((text) => given + text)), []);
});

test("the handlers of docs/handlers.md credit the same payments, one by one and as a batch", async (t) => {
  const database = await testDatabase(t);
  const examples = blocks("docs/handlers.md", "ts")
    .filter((text) => /\b(credit\w*|payloadSchema)\b/.test(text))
    .map((text) => text.replace(/^import .* from "transactional-inbox";\n/m, ""));
  const output = await runExample(
    t,
    database,
    "handlers",
    `
    import pg from "pg";
    import { batch, createInbox, migrate, postgres, quarantine, sql, type Message, type MessageHandler } from "transactional-inbox";
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    await ${migrateIn(database)};
    await pool.query("create table account (id text primary key, balance bigint not null, closed boolean not null default false)");
    await pool.query("insert into account values ('a', 0), ('b', 0)");
    const store = postgres(pool);
    ${examples.join("\n")}
    const messages = ["a", "b", "a", "a"].map((account, i) => ({ producer: "p", id: "m" + i, key: account, payload: JSON.stringify({ account, amount: i + 1 }) }));
    for (const [consumer, handler] of [["one", credit], ["two", creditOpenAccount], ["all", creditAll]] as const) {
      await createInbox({ store, consumer }).processBatch(messages, handler);
      console.log((await pool.query("select balance from account order by id")).rows.map((row) => row.balance).join(" "));
    }
    const wrong = await inbox.process({ producer: "p", id: "wrong", payload: '{"account":"a"}' }, credit);
    console.log(wrong.outcome);
    await pool.end();`,
    {},
  );
  assert.equal(output, "8 2\n16 4\n24 6\nrejected\n");
});

/** Creates the tables in the test's own schema. */
const migrateIn = ({ schema }: TestDatabase): string =>
  `migrate(pool, { schema: ${JSON.stringify(schema)} })`;
