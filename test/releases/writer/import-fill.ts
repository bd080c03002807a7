import { realpathSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type Plugin } from "esbuild";
import { forNode } from "../../../scripts/bundle.ts";
import { releasedPackage } from "../build-release.ts";
import type { Released } from "../releases.ts";
import type * as fill from "./fill-database.ts";

const root = resolve(import.meta.dirname, "../../..");

/** Redirects each import of the working tree's `src` to the same file in `folder`. */
const sourceFrom = (folder: string): Plugin => ({
  name: "released-source",
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\..*\/src\// }, ({ path, resolveDir }) => {
      const file = relative(root, resolve(resolveDir, path));
      return file.startsWith("src/") ? { path: join(folder, file) } : undefined;
    }),
});

/** Builds fill-database.ts with the source of a release in place of today's, and loads it. */
export async function importFill(commit: Released): Promise<typeof fill> {
  // A stack names the real path, and .cache may be a link.
  const folder = realpathSync(releasedPackage(commit));
  const outfile = join(folder, "fill-database.mjs");
  const entryPoints = [join(import.meta.dirname, "fill-database.ts")];
  await build({
    ...forNode,
    entryPoints,
    outfile,
    plugins: [...forNode.plugins, sourceFrom(folder)],
    logLevel: "silent",
  });
  // An encrypted error stores its file and line, where no search of the dump would find this machine's path.
  Error.prepareStackTrace = (error, frames) =>
    [error, ...frames].map(String).join("\n    at ").replaceAll(folder, "/shop");
  return (await import(pathToFileURL(outfile).href)) as typeof fill;
}
