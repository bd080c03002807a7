import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { builtinModules } from "node:module";
import { join, resolve } from "node:path";
import test from "node:test";
import { build } from "esbuild";
import { loadedWith } from "../scripts/build/deferred.ts";
import { buildModules } from "../scripts/build/modules.ts";
import { forNode } from "../scripts/bundle.ts";
import { entryPoints, packageExports } from "../scripts/entry-points.ts";
import manifest from "../package.json" with { type: "json" };

const root = resolve(import.meta.dirname, "..");

test("package.json exports what scripts/entry-points.ts names", () => {
  assert.deepEqual(manifest.exports, packageExports);
});

test("a service that consumes loads no command line and no local PostgreSQL", async () => {
  for (const broker of ["http", "kafka", "nats", "pubsub", "rabbitmq", "sqs"]) {
    const { sources, packages } = await loadedBy(["index", broker]);
    assert.ok(sources.includes("src/inbox/attempt/attempt.ts"));
    const wrong = /^src\/(?:cli|testing\/local-postgres)\b/;
    assert.deepEqual(
      sources.filter((path) => wrong.test(path)),
      [],
    );
    // The package's build defers the XML parser.
    assert.deepEqual(packages, ["saxes"], broker);
  }
});

test("the entry point that every page imports loads no engine", async () => {
  const { sources, packages, bytes } = await loadedBy(["joined"]);
  assert.deepEqual(
    [sources.filter((path) => !/^src\/(?:orm|util|errors|joined)\b/.test(path)), packages],
    [[], []],
  );
  assert.ok(bytes < 50_000, `${bytes} bytes`);
});

test("in the package's build, the entry point that every page imports loads no engine", async () => {
  const loaded = await loadedFromBuild("joined.js");
  // `require` runs the same modules through this loader.
  const loader = readFileSync(join(root, "scripts/build/load-module.cjs"), "utf8");
  const bytes = [loader, ...loaded.values()].join("").length;
  assert.ok(bytes < 60_000, `${bytes} bytes in ${[...loaded.keys()].join(", ")}`);
});

test("in the package's build, a service loads no command line and no local PostgreSQL", async () => {
  const marks = ["Add --why.", "initdb"];
  const ofCommand = [...(await loadedFromBuild("cli/main.js")).values()].join("");
  for (const name of ["index", "http", "kafka", "nats", "pubsub", "rabbitmq", "relay", "sqs"]) {
    const code = [...(await loadedFromBuild(`${name}.js`)).values()].join("");
    for (const mark of marks)
      assert.deepEqual([ofCommand.includes(mark), code.includes(mark)], [true, false], name);
  }
});

// Under tsx, `import()` in a required module loads the package a second time, with other classes and other state.
// The command is always an ES module.
test("only the command loads modules of the package with import()", async () => {
  const { metafile } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints: { ...entryPoints, cli: "src/cli/main.ts" },
    outdir: "dist",
    splitting: true,
    metafile: true,
    write: false,
  });
  const later = Object.entries(metafile.inputs).flatMap(([source, { imports }]) =>
    imports.filter(({ kind }) => kind === "dynamic-import").map(({ path }) => ({ source, path })),
  );
  assert.ok(
    later.some(({ path }) => path === "csv-parse"),
    "Other packages may be loaded later.",
  );
  assert.deepEqual(
    later.filter(
      ({ source, path }) => !source.startsWith("src/cli/") && /^(?:src\/|\.|transactional-inbox)/.test(path),
    ),
    [],
  );
});

test("no export is assigned again, because the package's CommonJS form would keep its first value", () => {
  const changing = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" }).filter(
    (path) =>
      path.endsWith(".ts") && /^export (?:let|var) /m.test(readFileSync(join(root, "src", path), "utf8")),
  );
  assert.deepEqual(changing, []);
});

test("the bundle of a service that does not migrate has none of the schema's SQL", async () => {
  const { outputFiles } = await build({
    ...forNode,
    stdin: {
      contents: 'export { defineConsumer, postgres } from "./src/index.ts"',
      resolveDir: root,
    },
    write: false,
  });
  const { text } = outputFiles[0]!;
  assert.ok(text.includes("holds no inbox"), "It still checks the schema.");
  assert.ok(!/create (?:or replace )?function inbox\./.test(text));
});

let built: ReturnType<typeof buildModules> | undefined;

/** The code that Node loads with a file of the package's build, by path. */
async function loadedFromBuild(first: string): Promise<Map<string, string>> {
  const modules = await (built ??= buildModules(root));
  const paths = loadedWith(first, modules);
  return new Map(modules.filter(({ path }) => paths.has(path)).map(({ path, code }) => [path, code]));
}

/** What Node loads for a program that imports these entry points. Packages that it imports later do not count. */
async function loadedBy(names: readonly string[]) {
  const { metafile } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints: Object.fromEntries(names.map((name) => [name, entryPoints[name]!])),
    outdir: "dist",
    splitting: true,
    metafile: true,
    write: false,
  });
  const files = new Set(names.map((name) => `dist/${name}.js`));
  const packages = new Set<string>();
  for (const file of files) {
    for (const { path, kind, external } of metafile.outputs[file]!.imports) {
      if (kind !== "import-statement") continue;
      if (external !== true) files.add(path);
      else if (!builtinModules.includes(path.replace(/^node:/, ""))) packages.add(path);
    }
  }
  const loaded = [...files].map((file) => metafile.outputs[file]!);
  return {
    sources: loaded.flatMap(({ inputs }) => Object.keys(inputs)),
    packages: [...packages],
    bytes: loaded.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}
