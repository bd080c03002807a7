import { readFile } from "node:fs/promises";
import { join, posix } from "node:path";
import { build, type Metafile, type Plugin } from "esbuild";
import { forNode } from "../bundle.ts";

const main = "src/index.ts";
/** Every page of an application imports this entry point, so it loads only what it uses. */
const light = "src/joined.ts";
/** A service may import any entry point but these, and must not load a deferred layer for a helper of that layer. */
const forOperators = ["console", "replay", "testing", "cli/main"];

/**
 * A deferred layer holds its files, and what only they import. The main entry point loads it at the first call of one of its functions,
 * and any other entry point that needs it loads it at once. A deployment may replace the files of a running service. So defer only what
 * a service never calls by itself, or what it has already loaded by its start.
 */
const as4 = [
  "src/message/formats/as4.ts",
  "src/message/formats/as4-envelope.ts",
  "src/webhooks/answer/as4-user-message.ts",
];
const migrations = ["src/store/schema/install.ts"];
const operations = [
  "src/operate/admin.ts",
  "src/operate/reconcile/reconcile.ts",
  "src/operate/reconcile/sent-file.ts",
  "src/operate/reconcile/sent-query.ts",
  "src/brokers/files/ndjson.ts",
  "src/brokers/files/documents.ts",
];

/**
 * Where the main entry point's code is cut into modules. A layer holds its file and all that the file imports, unless an
 * earlier layer holds it. Each layer gives stack traces one more name, and costs about a millisecond at the start.
 */
const layers: readonly (string | readonly string[])[] = [
  "src/message/create-message.ts",
  "src/message/formats/formats.ts",
  as4,
  "src/store/postgres.ts",
  "src/inbox/attempt/attempt.ts",
  "src/inbox/worker/worker.ts",
  "src/inbox/route-engine.ts",
  main,
  migrations,
  operations,
];

/** The files at the top of the deferred layers. */
export const deferredSources: ReadonlySet<string> = new Set(
  layers.filter((layer) => typeof layer !== "string").flat(),
);

/** Entry points that only make esbuild cut between the layers. Their own output is not packed. */
export const layerEntries = Object.fromEntries(layers.map((_, at) => [`layer/${at}`, `layer:${at}`]));

/**
 * esbuild makes a module for each set of entry points that share code. That would cut the main entry point into
 * dozens of modules. Here every other entry point imports all layers, so only the layers cut it.
 */
export async function inLayers(root: string, entryPoints: Record<string, string>): Promise<Plugin> {
  const { metafile } = await build({
    ...forNode,
    absWorkingDir: root,
    entryPoints,
    outdir: "dist",
    splitting: true,
    metafile: true,
    write: false,
  });
  const inMain = reached(metafile, [main], new Set());
  const others = Object.values(metafile.outputs).flatMap(({ entryPoint }) =>
    entryPoint === undefined || inMain.has(entryPoint) || entryPoint === light
      ? []
      : [join(root, entryPoint)],
  );
  const forServices = Object.entries(entryPoints).flatMap(([name, source]) =>
    forOperators.includes(name) ? [] : posix.normalize(source),
  );
  const atStart = [...reached(metafile, forServices, deferredSources).intersection(inMain)].filter(
    (source) => source !== main,
  );
  const imports = layers.map((_, at) =>
    sourcesOf(at, atStart, metafile)
      .map((source) => `\nimport ${JSON.stringify(join(root, source))};`)
      .join(""),
  );
  return {
    name: "layers",
    setup(plugin) {
      plugin.onResolve({ filter: /^layer:/ }, ({ path }) => ({
        path: path.slice("layer:".length),
        namespace: "layer",
      }));
      plugin.onLoad({ filter: /^/, namespace: "layer" }, ({ path }) => ({
        contents: imports.slice(0, Number(path) + 1).join(""),
        resolveDir: root,
      }));
      plugin.onLoad({ filter: /\.ts$/ }, async ({ path }) =>
        others.includes(path)
          ? { contents: (await readFile(path, "utf8")) + imports.join(""), loader: "ts" }
          : undefined,
      );
    },
  };
}

/** The files that a layer imports. It also takes what the next layer shares with the rest, if that layer is deferred. */
function sourcesOf(at: number, atStart: readonly string[], metafile: Metafile): readonly string[] {
  const [layer, next] = [layers[at]!, layers[at + 1]];
  if (typeof layer !== "string") return layer;
  if (layer === main) return atStart;
  const ofNext = reached(metafile, typeof next === "object" ? next : [], new Set());
  return [layer, ...atStart.filter((source) => ofNext.has(source))];
}

/** These files, and all that they import other than through the files of `without`. */
function reached({ inputs }: Metafile, first: readonly string[], without: ReadonlySet<string>): Set<string> {
  const found = new Set(first);
  for (const source of found) {
    for (const { path, kind, external } of inputs[source]!.imports)
      if (kind === "import-statement" && external !== true && !without.has(path)) found.add(path);
  }
  return found;
}
