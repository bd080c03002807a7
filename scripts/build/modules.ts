import { posix, relative, sep } from "node:path";
import { build, type Metafile, type Plugin } from "esbuild";
import manifest from "../../package.json" with { type: "json" };
import { forNode } from "../bundle.ts";
import { entryPoints } from "../entry-points.ts";
import { compact } from "./compact.ts";
import { deferring } from "./deferred.ts";
import { deferredSources, inLayers, layerEntries } from "./layers.ts";

/** A file of the package's code. */
export interface BuiltModule {
  /** Its place in `dist/`. */
  readonly path: string;
  readonly code: string;
  readonly exports: readonly string[];
}

/** More would make the paths too long for Windows. */
const namesInModule = 2;

/** Of `package.json`, the code needs only the version. */
const onlyVersion: Plugin = {
  name: "only-version",
  setup(plugin) {
    const contents = JSON.stringify({ version: manifest.version });
    plugin.onLoad({ filter: /package\.json$/ }, () => ({ contents, loader: "json" }));
  },
};

type Output = Metafile["outputs"][string];

/**
 * Builds a module for each entry point, and modules for the code that entry points share. A service loads about a
 * dozen files instead of six hundred.
 */
export async function buildModules(root: string): Promise<BuiltModule[]> {
  const entries = { ...entryPoints, "cli/main": "src/cli/main.ts" };
  const { metafile, outputFiles } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints: { ...entries, ...layerEntries },
    plugins: [...forNode.plugins, await inLayers(root, entries), onlyVersion],
    outdir: "dist",
    splitting: true,
    chunkNames: "shared/[hash]",
    metafile: true,
    write: false,
    logLevel: "warning",
  });
  const places = placesOf(metafile);
  const modules = outputFiles.flatMap(({ path, text }) => {
    const file = relative(root, path).replaceAll(sep, "/");
    const place = places.get(file)!;
    if (place.startsWith("layer/")) return [];
    let code = withPlainNamespaces(withoutRepeatedImports(withLazyBuiltins(text), file, metafile));
    for (const { path: imported, external } of metafile.outputs[file]!.imports) {
      if (external === true) continue;
      code = code.replaceAll(specifier(file, imported), specifier(place, places.get(imported)!));
    }
    return { path: place, code: compact(place, code), exports: metafile.outputs[file]!.exports };
  });
  const deferred = Object.entries(metafile.outputs)
    .filter(([, { inputs }]) => Object.keys(inputs).some((source) => deferredSources.has(source)))
    .map(([file]) => places.get(file)!);
  return deferring(modules, new Set(deferred));
}

/**
 * Names each shared module after its source files, because stack traces show that name: `src/store/postgres.ts` gives
 * `dist/src/store.postgres.js`. With a folder for each part of the path, Node took about 5% longer to load them.
 */
function placesOf({ inputs, outputs }: Metafile): Map<string, string> {
  const dotted = (source: string): string => source.slice("src/".length, -".ts".length).replaceAll("/", ".");
  const places = new Map(
    Object.entries(outputs).map(([file, output]) => {
      if (!file.startsWith("dist/shared/")) return [file, posix.relative("dist", file)];
      const name = topSources(output, inputs).slice(0, namesInModule).map(dotted).join("+");
      // A module without code only passes on the exports that the command asks for with `import()`.
      return [file, `src/${name || `${dotted(output.entryPoint!)}.exports`}.js`];
    }),
  );
  if (new Set(places.values()).size < places.size) throw new Error("Two modules have the same name.");
  return places;
}

/** The source files of a module that no other one in it imports. The first brings the most code with it. */
function topSources({ inputs: held }: Output, sources: Metafile["inputs"]): string[] {
  const trees = Object.keys(held).map((top) => {
    const found = new Set([top]);
    for (const source of found)
      for (const { path } of sources[source]!.imports) if (path in held) found.add(path);
    return { top, found, bytes: [...found].reduce((sum, source) => sum + held[source]!.bytesInOutput, 0) };
  });
  trees.sort((a, b) => b.bytes - a.bytes || b.found.size - a.found.size);
  return trees
    .filter(({ top }, at) => !trees.slice(0, at).some(({ found }) => found.has(top)))
    .map(({ top }) => top);
}

/** esbuild imports every module that a module needs indirectly. Node would resolve each of those paths again. */
function withoutRepeatedImports(code: string, file: string, { outputs }: Metafile): string {
  const loaded = new Set<string>();
  return code.replace(
    /^import (\{[^}]*\} from )?"(\.[^"]+)";\n/gm,
    (statement, names: unknown, path: string) => {
      const imported = posix.join(posix.dirname(file), path);
      if (names === undefined && loaded.has(imported)) return "";
      loaded.add(imported);
      for (const one of loaded) {
        for (const { path, kind, external } of outputs[one]!.imports)
          if (kind === "import-statement" && external !== true) loaded.add(path);
      }
      return statement;
    },
  );
}

/** An import of one of Node's own modules reads all its exports. For these two, that loads about thirty more modules. */
function withLazyBuiltins(code: string): string {
  return code.replace(
    /^import (\{[^}]*\}) from ("node:(?:fs|util)");$/gm,
    (_, names: string, from: string) =>
      `var ${names.replaceAll(" as ", ": ")} = process.getBuiltinModule(${from});`,
  );
}

/** esbuild fills a namespace such as `formats` by a call, which a bundler must keep. It can leave out an unused object. */
function withPlainNamespaces(code: string): string {
  return code.replace(
    /^var (\w+) = \{\};\n__export\(\1, (\{[^}]*\})\);$/gm,
    (_, name: string, members: string) =>
      `var ${name} = ${members.replace(/(\w+): \(\) => (\w+)/g, "get $1() { return $2; }")};`,
  );
}

function specifier(from: string, to: string): string {
  const path = posix.relative(posix.dirname(from), to);
  return JSON.stringify(path.startsWith(".") ? path : `./${path}`);
}
