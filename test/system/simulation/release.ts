import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type BuildOptions } from "esbuild";
import { forNode } from "../../../scripts/bundle.ts";
import { releasedPackage } from "../../releases/build-release.ts";
import type * as product from "./product.ts";

/** The public API. An older release lacks some of it. */
export type Product = typeof product;

/** The releases whose processes may run during an upgrade, oldest first, and the working tree. */
export const releaseNames = ["4b8679f", "a35947f0", "src"] as const;

export type ReleaseName = (typeof releaseNames)[number];

/** A built release. Processes import it from `url`. */
export interface Release {
  readonly name: ReleaseName;
  readonly url: string;
  readonly product: Product;
}

/** Builds a release into a directory of this repository, and loads it. */
export async function buildRelease(name: ReleaseName, directory: string): Promise<Release> {
  const root = name === "src" ? join(import.meta.dirname, "../../..") : releasedPackage(name);
  const outfile = join(directory, `${name}.mjs`);
  // Its tsconfig.json says where the entry points of a release are.
  await build({
    ...small,
    entryPoints: [join(import.meta.dirname, "product.ts")],
    tsconfig: join(root, "tsconfig.json"),
    outfile,
  });
  const url = pathToFileURL(outfile).href;
  return { name, url, product: (await import(url)) as Product };
}

/** Builds the service with its clients, and returns its path. Loading them from their own files would take most of a seed's time. */
export async function buildService(outdir: string): Promise<string> {
  await build({
    ...small,
    entryPoints: [join(import.meta.dirname, "service/service.ts")],
    packages: "bundle",
    external: ["knex", "pg-native"],
    banner: { js: 'const require = (await import("node:module")).createRequire(import.meta.url);' },
    splitting: true,
    outExtension: { ".js": ".mjs" },
    outdir,
  });
  return join(outdir, "service.mjs");
}

const small: BuildOptions = { ...forNode, minifyWhitespace: true, lineLimit: 200, logLevel: "silent" };
