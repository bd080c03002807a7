import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { test } from "node:test";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");

function exists(citation: string): boolean {
  const [page = "", anchor] = citation.split("#");
  if (!existsSync(join(root, page))) return false;
  return anchor === undefined || new RegExp(`^#+ ${anchor.replaceAll("-", "[ -]")}$`, "im").test(read(page));
}

test("every page that the source cites exists", () => {
  const cited = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts"))
    .flatMap((path) => read(`src/${path}`).match(/\bdocs\/[a-z/-]+\.md(#[a-z-]+)?/g) ?? []);
  assert.ok(cited.length > 0);
  assert.deepEqual(
    cited.filter((citation) => !exists(citation)),
    [],
  );
});

const core = read("docs/README.md").split("## Core")[1]!.split("\n## ")[0]!;
const corePages = [...core.matchAll(/\]\(([a-z-]+\.md)\)/g)].map(([, page]) => `docs/${page}`);

test("the index lists the core pages", (t) => {
  assert.equal(corePages.length, 16);
  t.diagnostic(`They have ${corePages.map(read).join("\n").match(/\S+/g)!.length} words.`);
});

test("no line of code in the core pages and the README has more than 88 characters", () => {
  const long = [...corePages, "README.md"].flatMap((page) =>
    (read(page).match(/^```.*?^```/gms) ?? [])
      .flatMap((block) => block.split("\n"))
      .filter((line) => line.length > 88)
      .map((line) => `${page}: ${line}`),
  );
  assert.deepEqual(long, []);
});

test("the routes that a newcomer copies keep failed webhooks, and use up no ids of other types", () => {
  const examples = readdirSync(join(root, "examples"), { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".ts") && !/node_modules|generated|\.next/.test(path))
    .map((path) => `examples/${path}`);
  const withoutSender = /^( +)webhook: \{(?:\n[^]*?^\1\}(?:,\n +format: .*)?|.*)/gm;
  for (const path of ["README.md", ...corePages, ...examples]) {
    for (const [webhook] of read(path).matchAll(withoutSender))
      assert.match(webhook, /keepFailed|"idempotency-key"/, path);
    assert.doesNotMatch(read(path), /\.type !== .*\) return\b/, path);
    assert.doesNotMatch(read(path), /": (async )?\(\) => (\[\]|\{\}|undefined)/, path);
  }
});
