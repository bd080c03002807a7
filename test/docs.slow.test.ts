import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { test } from "node:test";
import { metrics } from "../src/observe/metrics.ts";
import { prometheusName } from "../src/prometheus.ts";
import { compileErrors } from "./support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "./support/run-example.ts";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

const documents = ["README.md", "CHANGELOG.md", "CONTRIBUTING.md"].concat(
  readdirSync(join(root, "examples"))
    .map((name) => `examples/${name}/README.md`)
    .filter((path) => existsSync(join(root, path))),
  ["RELEASING.md", "SECURITY.md", "bench/README.md", "test/system/README.md"],
  ["docs", "contributing"].flatMap((folder) =>
    readdirSync(join(root, folder), { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".md"))
      .map((path) => join(folder, path)),
  ),
);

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

/** The pages that errors and findings of 0.5.0 and later name. Their texts are in users' logs and quarantine entries, so these paths must stay. */
const namedByReleases = [
  ...["consumer", "deploying", "identity", "testing", "reference/tested"],
  ...["drivers", "nestjs", "scaling"].map((name) => `advanced/${name}`),
  ...["adopting", "console", "failover", "migration-tools", "replay", "upgrading"].map(
    (name) => `operations/${name}`,
  ),
]
  .map((page) => `docs/${page}.md`)
  .concat("docs/sources/kafka.md#message-ids");

test("each page that a release or today's source names is still there", () => {
  const named = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts"))
    .flatMap((path) => read(join("src", path)).match(/(?<![\w/])docs\/[\w/-]+\.md(?:#[\w-]+)?/g) ?? []);
  const gone = [...namedByReleases, ...named].filter((link) => {
    const [path = "", anchor] = link.split("#");
    return !existsSync(join(root, path)) || (anchor !== undefined && !anchorsOf(path).includes(anchor));
  });
  assert.deepEqual(gone, []);
});

test("the index names every page", () => {
  const indexOf = (page: string): string =>
    /decisions\/\d/.test(page)
      ? "contributing/decisions/README.md"
      : page.includes("/options/")
        ? "docs/reference/options.md"
        : "docs/README.md";
  const missing = documents
    .filter((page) => /^docs\/|decisions\/\d/.test(page) && page !== "docs/README.md")
    .filter((page) => !read(indexOf(page)).includes(relative(dirname(indexOf(page)), page)));
  assert.deepEqual(missing, []);
});

test("docs/reference/metrics.md names every event that there is and no other", () => {
  const declared = read("src/observe/events.ts").split("export interface Events {")[1]!.split("\n}")[0]!;
  const names = [...declared.matchAll(/^  readonly "?([a-z-]+)"?: \{/gm)].map(([, name]) => name);
  assert.ok(names.length >= 10);
  const named = [...read("docs/reference/metrics.md").matchAll(/^\| `([a-z-]+)` \| `/gm)].map(
    ([, name]) => name,
  );
  assert.deepEqual(named.sort(), names.sort());
});

test("docs/reference/metrics.md says of every metric what it means", () => {
  const rows = [...read("docs/reference/metrics.md").matchAll(/^\| `(inbox_\w+)` \| .+ \| .+ \|$/gm)];
  assert.deepEqual(
    rows.map(([, name]) => name),
    metrics.map(prometheusName),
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

// test/examples/guide-blocks.slow.test.ts compiles every block, but lets it use the imports of its page's program.
test("the examples of the pages on webhooks, effects and NestJS have all their imports", () => {
  const pages = ["http", "sources/webhooks", "advanced/effects", "advanced/destinations", "advanced/nestjs"];
  const examples = pages.flatMap((page) => examplesOf(`docs/${page}.md`));
  examples.push(examplesOf("docs/advanced/later.md")[0]!);
  assert.ok(examples.length >= 11);
  assert.deepEqual(compileErrors([...examples, examplesOf("docs/outbox.md").join("\n")]), []);
});

const isRoute = (example: string): boolean => /^\w+: \{/.test(example);

/** The consumer of docs/handlers.md, with all routes of that page and of the page on transactions. */
function handlerExample(): string {
  const [first = "", ...routes] = ["docs/handlers.md", "docs/advanced/transactions.md"].flatMap(examplesOf);
  return (
    first.replace("routes: {\n", (start) => start + routes.filter(isRoute).join("")) +
    "const cachedBalances = new Map<string, number>();"
  );
}

test("the handlers of docs/handlers.md credit the same payments, and fail for an unknown account", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query("alter table account add closed boolean; insert into account (id) values ('b')");
  const rest = `
    const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
    for (const route of ["payments", "deposits", "bonuses", "transfers"] as const) {
      const results = await accounting.route(route).processBatch(
        ["a", "b", "a", "a", "unknown"].map((account, i) => ({ producer: "bank", id: route + i, key: account, json: { account, amount: i + 1 } })),
      ).catch((error) => error.results);
      console.log((await pool.query("select balance from account order by id")).rows.map((row) => row.balance).join(" "), results[4].outcome);
    }
    const wrong = await accounting.route("payments").process({ producer: "bank", id: "wrong", json: { account: "a" } });
    console.log(wrong.outcome);
    await Promise.all([pool.end(), accounting.close()]);`;
  const output = await runExample(t, database, "handlers", handlerExample() + rest, {});
  assert.equal(output, "8 2 failed\n16 4 failed\n24 6 failed\n32 8 failed\nrejected\n");
});
