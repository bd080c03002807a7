import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { test } from "node:test";
import { build } from "esbuild";
import { forNode } from "../scripts/bundle.ts";
import { documentedTypes } from "../scripts/documented-types.ts";
import { entryPoints } from "../scripts/entry-points.ts";
import { fieldsOf } from "../scripts/fields.ts";
import { readPublicApi } from "../scripts/public-api.ts";
import { referencePages } from "../scripts/reference-pages.ts";
import { unnamedTypes } from "../scripts/returned-types.ts";
import { runHere } from "./cli/in-process.ts";
import { listedCommands } from "./cli/listed-commands.ts";

const root = resolve(import.meta.dirname, "..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const sectionOf = (page: string, title: string): string =>
  read(page)
    .split("\n## ")
    .find((text) => text.startsWith(`${title}\n`)) ?? assert.fail(`${page} has no section ${title}`);
const fieldsIn = (subject: string, type: string): string =>
  sectionOf(`docs/reference/options/${subject}.md`, type);

const api = readPublicApi();

test("the reference pages are up to date", () => {
  const stale = Object.entries(referencePages(api)).filter(([path, text]) => read(path) !== text);
  assert.deepEqual(
    stale.map(([path]) => `${path}: run npm run docs`),
    [],
  );
});

test("an entry point exports each type that its calls return", () => {
  const missing = (given: typeof api): string[] =>
    unnamedTypes(given).map(({ module, type, from }) => `${module} must export ${type.name}, for ${from}`);
  assert.deepEqual(missing(api), []);

  const main = api.modules.get("transactional-inbox")!.filter(({ name }) => !/^(RetryIn|Found)$/.test(name));
  assert.deepEqual(missing({ ...api, modules: new Map([["transactional-inbox", main]]) }), [
    "transactional-inbox must export RetryIn, for retryIn()",
    "transactional-inbox must export Found, for createAdmin().find()",
  ]);
});

test("every field of an option or result type has a meaning", () => {
  const fields = documentedTypes(api).flatMap(({ title, symbol }) =>
    fieldsOf(api.checker, symbol).map((field) => ({ ...field, title })),
  );
  assert.ok(fields.length > 1_000, `${fields.length} fields`);
  assert.deepEqual(
    fields
      .filter(({ meaning }) => meaning === "")
      .map(({ title, name }) => `${title}.${name} needs a doc comment`),
    [],
  );
});

test("an option has a heading, a meaning, a type and a default, also if it is in a variant of a union", () => {
  assert.match(
    fieldsIn("brokers", "NdjsonOptions"),
    /^### NdjsonOptions\.maxLineBytes\n\nThe longest line.*\n\nType: `number`\. Default: 16 MiB\.$/m,
  );
  assert.match(
    fieldsIn("quarantine", "RedactionOptions"),
    /^### RedactionOptions\.redact\n\n.+\n\nType: `string\[\]`/m,
  );
  assert.match(
    fieldsIn("handlers", "FingerprintOptions"),
    /^### FingerprintOptions\.by\n\n.+\n\nType: `"bytes" \| "json"`\. Required\.$/m,
  );
});

test("the fields of a result are in a table", () => {
  assert.match(fieldsIn("handlers", "Processed"), /^\| `outcome` \| `Outcome` \|/m);
});

test("a type with many fields of another type names them, and the consumer's page describes them", () => {
  assert.match(fieldsIn("consumer", "ConsumerDefinition"), /^### ConsumerDefinition\.handlerTimeoutMs$/m);
  assert.match(
    fieldsIn("consumer", "RouteDefinition"),
    /^It has these fields of \[ConsumerDefinition\].*`handlerTimeoutMs`/m,
  );
});

test("each inherited option links to a section that describes it", () => {
  const pages = Object.keys(referencePages(api)).filter((path) => path.includes("/options/"));
  const links = pages.flatMap((page) => [
    ...read(page).matchAll(/^It has these fields of \[(.+?)\]\(([\w-]+)\.md#.+?\): (.+)\.$/gm),
  ]);
  assert.ok(links.length > 50, `${links.length} links`);
  const missing = links.flatMap(([, type = "", subject = "", names = ""]) =>
    names
      .split(", ")
      .map((name) => name.slice(1, -1))
      .filter(
        (name) =>
          !new RegExp(`^(### \\w+\\.${name}$|\\| \`${name}\\??\`)`, "m").test(fieldsIn(subject, type)),
      )
      .map((name) => `${type}.${name}`),
  );
  assert.deepEqual(missing, []);
  assert.match(
    fieldsIn("consumer", "ConsumerModuleOptions"),
    /^It has these fields of \[RedactionOptions\].*`redact`/m,
  );
});

// The next two ask the bundler and --help, so they also notice what the generators overlook.
test("docs/reference/api.md names every export under its import path", async () => {
  const { metafile } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints,
    outdir: "dist",
    metafile: true,
    write: false,
  });
  for (const [file, { exports }] of Object.entries(metafile.outputs)) {
    const path = `transactional-inbox/${basename(file, ".js")}`.replace("/index", "");
    const section = sectionOf("docs/reference/api.md", path);
    assert.ok(exports.length > 0, path);
    for (const name of exports)
      assert.ok(new RegExp(`^\\| \`${name}[(\`]`, "m").test(section), `${path}: ${name}`);
  }
});

test("docs/reference/cli.md names every flag under its command", async () => {
  const commands: string[][] = [[]];
  let checked = 0;
  for (const words of commands) {
    const { stdout } = await runHere([...words, "--help"]);
    const below = listedCommands(stdout);
    if (below.length > 0) {
      commands.push(...below.map((name) => [...words, name]));
      continue;
    }
    const section = sectionOf("docs/reference/cli.md", `inbox ${words.join(" ")}`);
    for (const [, flag] of stdout.matchAll(/^ {2}(?:-\w, )?(--(?!help)[a-z-]+)/gm)) {
      assert.match(section, new RegExp(`\`(-\\w, )?${flag}[ \`]`));
      checked++;
    }
  }
  assert.ok(checked > 200, `${checked} flags`);
});
