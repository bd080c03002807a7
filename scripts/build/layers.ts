import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { forNode } from "../bundle.ts";

const main = "src/index.ts";
/** Every page of an application imports this entry point, so it loads only what it uses. */
const light = "src/joined.ts";

/**
 * Where the main entry point's code is cut into modules. A layer holds its file and all that the file imports, unless an
 * earlier layer holds it. Each layer gives stack traces one more name, and costs about a millisecond at the start.
 */
const layers = [
  "src/message/create-message.ts",
  "src/message/formats/formats.ts",
  "src/store/postgres.ts",
  "src/store/schema/install.ts",
  "src/inbox/attempt/attempt.ts",
  "src/inbox/worker/worker.ts",
  "src/inbox/route-engine.ts",
  "src/operate/admin.ts",
  "src/consumer/define-consumer.ts",
];

/** Entry points that only make esbuild cut between the layers. Their own output is not packed. */
export const layerEntries = Object.fromEntries(layers.map((_, at) => [`layer/${at}`, `layer:${at}`]));

/**
 * esbuild makes a module for each set of entry points that share code. That would cut the main entry point into
 * dozens of modules. Here every other entry point imports all of it, so only the layers cut it.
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
  const inMain = new Set([main]);
  for (const source of inMain) {
    for (const { path, kind, external } of metafile.inputs[source]!.imports)
      if (kind === "import-statement" && external !== true) inMain.add(path);
  }
  const others = Object.values(metafile.outputs).flatMap(({ entryPoint }) =>
    entryPoint === undefined || inMain.has(entryPoint) || entryPoint === light
      ? []
      : [join(root, entryPoint)],
  );
  const importOf = (source: string): string => `\nimport ${JSON.stringify(join(root, source))};`;
  return {
    name: "layers",
    setup(plugin) {
      plugin.onResolve({ filter: /^layer:/ }, ({ path }) => ({
        path: path.slice("layer:".length),
        namespace: "layer",
      }));
      plugin.onLoad({ filter: /^/, namespace: "layer" }, ({ path }) => ({
        contents: layers
          .slice(0, Number(path) + 1)
          .map(importOf)
          .join(""),
        resolveDir: root,
      }));
      plugin.onLoad({ filter: /\.ts$/ }, async ({ path }) =>
        others.includes(path)
          ? { contents: (await readFile(path, "utf8")) + importOf(main), loader: "ts" }
          : undefined,
      );
    },
  };
}
