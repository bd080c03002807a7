// Builds the package into `dist/`: a file for each entry point, as an ES module and in CommonJS, each with its types.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { build } from "esbuild";
import { forNode } from "./bundle.ts";
import { entryPoints } from "./entry-points.ts";

const root = resolve(import.meta.dirname, "..");
const dist = join(root, "dist");
const commonJs = join(dist, "cjs");

rmSync(dist, { recursive: true, force: true });
await buildModules();
buildTypes();

async function buildModules(): Promise<void> {
  // Code that entry points share goes to `dist/shared`. A service loads few files: it starts in half the time.
  const { metafile } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints: { ...entryPoints, "cli/main": "src/cli/main.ts" },
    outdir: dist,
    splitting: true,
    chunkNames: "shared/[hash]",
    metafile: true,
    logLevel: "warning",
  });
  await build({
    absWorkingDir: root,
    entryPoints: importedBy(
      metafile.outputs,
      Object.keys(entryPoints).map((name) => `dist/${name}.js`),
    ),
    outbase: dist,
    outdir: commonJs,
    format: "cjs",
    platform: "node",
    target: forNode.target,
    // Jest cannot import ES modules, but require them.
    supported: { "dynamic-import": false },
    define: { "import.meta.url": "__filename", "import.meta.dirname": "__dirname" },
    logLevel: "warning",
  });
  writeFileSync(join(commonJs, "package.json"), '{ "type": "commonjs" }\n');
}

type Outputs = Readonly<
  Record<string, { readonly imports: readonly { readonly path: string; external?: boolean }[] }>
>;

/** These files and all that they import. The command line is an ES module only. */
function importedBy(outputs: Outputs, files: readonly string[]): string[] {
  const found = new Set(files);
  for (const file of found) {
    for (const { path, external } of outputs[file]!.imports) if (external !== true) found.add(path);
  }
  return [...found];
}

/** Declarations stay one file for each source file. Only those that an entry point needs are packed. */
function buildTypes(): void {
  const all = join(root, ".cache", "types");
  rmSync(all, { recursive: true, force: true });
  const compiler = join(root, "node_modules/typescript/bin/tsc");
  execFileSync(process.execPath, [compiler, "-p", "tsconfig.build.json", "--noCheck", "--outDir", all], {
    cwd: root,
    stdio: "inherit",
  });
  const declaration = (source: string): string => source.replace(/^\.\/src\//, "").replace(/\.ts$/, ".d.ts");
  const needed = new Set(Object.values(entryPoints).map(declaration));
  for (const file of needed) {
    const text = readFileSync(join(all, file), "utf8");
    for (const [, path = ""] of text.matchAll(/(?:from |import[ (])"(\.[^"]+)\.[jt]s"/g)) {
      needed.add(join(dirname(file), `${path}.d.ts`));
    }
    for (const directory of [dist, commonJs]) {
      const target = join(directory, "types", file);
      mkdirSync(dirname(target), { recursive: true });
      cpSync(join(all, file), target);
    }
  }
  for (const [name, source] of Object.entries(entryPoints)) {
    const text = `export * from "./types/${declaration(source).replace(/\.d\.ts$/, ".js")}";\n`;
    for (const directory of [dist, commonJs]) writeFileSync(join(directory, `${name}.d.ts`), text);
  }
}
