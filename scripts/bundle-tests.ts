import { mkdirSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { forNode } from "./bundle.ts";
import { isSlow } from "./chosen-tests.ts";

const root = resolve(import.meta.dirname, "..");
const directory = join(root, ".cache", "tests");
const measuresCoverage = Boolean(process.env["NODE_V8_COVERAGE"]);

export interface TestBundles {
  /** A program for each group of test files, in the same order. */
  readonly programs: readonly string[];
  remove(): void;
}

/**
 * Compiles test files to JavaScript, with shared code in chunks beside them, and makes one program of each group. Loading
 * the TypeScript of a test file takes 1 s of processor time. Loading this takes 0.3 s, once a group.
 */
export async function bundleTests(groups: readonly (readonly string[])[]): Promise<TestBundles> {
  removeOldBundles();
  // Node reads a source map from its real path. If `.cache` is a link to another checkout, stacks would name the files there.
  const own = join(realpathSync(directory), String(process.pid));
  await build({
    entryPoints: ["scripts/test-process.ts", ...groups.flat()].map((path) => join(root, path)),
    outbase: root,
    outdir: own,
    outExtension: { ".js": ".mjs" },
    ...forNode,
    splitting: true,
    sourcemap: "linked",
    logLevel: "warning",
    plugins: [sourcePlaces, chosenPg, ...(measuresCoverage ? [unbundledSources] : [])],
  });
  const programs = groups.map((group, i) => {
    const program = join(own, `group-${i}.mjs`);
    const imports = group.map((path) => `() => import("./${path.replace(/\.ts$/, ".mjs")}"),\n`);
    // A slow test may wait for a broker's restart or for thousands of messages, and CI's machine is busy.
    const waitsLong = process.env["CI"] === "true" || group.some(isSlow);
    const lines = [
      ...(measuresCoverage ? ['import "tsx";'] : []),
      'import { runTestFiles } from "./scripts/test-process.mjs";',
      ...(waitsLong ? [] : ['process.env.TEST_WAIT_SECONDS ||= "20";']),
      `runTestFiles([\n${imports.join("")}]);\n`,
    ];
    writeFileSync(program, lines.join("\n"));
    return program;
  });
  return { programs, remove: () => rmSync(own, { recursive: true, force: true }) };
}

/** Seeds fast-check wherever it is used, so that no property test can forget it. Appended, to keep the line numbers. */
function withSeed(code: string): string {
  if (!code.includes('from "fast-check"')) return code;
  return `${code}\nimport ${JSON.stringify(join(root, "test/support/seed-fast-check.ts"))};`;
}

/** A module finds the files beside it by the place of its source, not of its bundle. */
const sourcePlaces: Plugin = {
  name: "source-places",
  setup({ onLoad }) {
    onLoad({ filter: /\.ts$/ }, ({ path }) => ({
      loader: "ts",
      contents: withSeed(readFileSync(path, "utf8"))
        .replaceAll("import.meta.dirname", JSON.stringify(dirname(path)))
        .replaceAll("import.meta.filename", JSON.stringify(path))
        .replaceAll("import.meta.url", JSON.stringify(pathToFileURL(path).href)),
    }));
  },
};

/** Leaves the files of src to tsx. In a bundle, c8 counts lines as reached that never ran. */
const unbundledSources: Plugin = {
  name: "unbundled-sources",
  setup({ onResolve }) {
    onResolve({ filter: /^\..*\.ts$/ }, ({ path: given, resolveDir }) => {
      const path = resolve(resolveDir, given);
      return path.startsWith(join(root, "src/")) ? { path, external: true } : undefined;
    });
  },
};

/** TEST_PG=8.11.5 gives the tests the `pg` in `.cache/pg-8.11.5`. */
const chosenPg: Plugin = {
  name: "chosen-pg",
  setup({ onResolve }) {
    const version = process.env["TEST_PG"];
    if (!version) return;
    const path = createRequire(import.meta.url).resolve(join(root, `.cache/pg-${version}/node_modules/pg`));
    onResolve({ filter: /^pg$/ }, () => ({ path, external: true }));
  },
};

/** A run that was killed leaves its bundles. */
function removeOldBundles(): void {
  mkdirSync(directory, { recursive: true });
  for (const pid of readdirSync(directory)) {
    try {
      process.kill(Number(pid), 0);
    } catch {
      rmSync(join(directory, pid), { recursive: true, force: true });
    }
  }
}
