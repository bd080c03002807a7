import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type BuildOptions, type Plugin } from "esbuild";
import { forNode } from "../../../scripts/bundle.ts";
import { releasedPackage, versionIn } from "../../releases/build-release.ts";
import type * as product from "./product.ts";
import type { ReleaseName } from "./release-names.ts";

/** The public API. The last release may lack some of it. */
export type Product = typeof product;

/** A built release. */
export interface Release {
  readonly name: ReleaseName;
  readonly version: string;
  /** For the operator. */
  readonly product: Product;
  /** The service with this release, for service/launch.mjs. */
  readonly program: string;
  /** Builds the command `inbox` when it is first needed, and resolves with its path. */
  readonly command: () => Promise<string>;
}

/** The drivers of other databases, which knex and pg name. */
const unused = ["pg-native", "pg-query-stream", "*sqlite3", "mariadb*", "mysql*", "oracledb", "tedious"];

/** Google's client would slow down the start of every process. The product also loads it itself, and both must get one copy. */
const pubsubClient = "@google-cloud/pubsub";

/** The service shortens its times with a symbol, which must be that of its own release. */
const tuningOf = (root: string): Plugin => ({
  name: "tuning",
  setup: ({ onResolve }) =>
    onResolve({ filter: /\/src\/util\/tuning\.ts$/ }, () => ({ path: join(root, "src/util/tuning.ts") })),
});

/** Builds a release into a directory of this repository, and loads it. */
export async function buildRelease(name: ReleaseName, directory: string): Promise<Release> {
  const root = name === "src" ? join(import.meta.dirname, "../../..") : releasedPackage(name);
  const [library, program] = [join(directory, `${name}.mjs`), join(directory, `${name}-service.js`)];
  const common: BuildOptions = {
    ...forNode,
    // It says where the entry points of a release are.
    tsconfig: join(root, "tsconfig.json"),
    minifyWhitespace: true,
    lineLimit: 200,
    logLevel: "silent",
  };
  await build({ ...common, entryPoints: [join(import.meta.dirname, "product.ts")], outfile: library });
  await build({
    ...common,
    entryPoints: [join(import.meta.dirname, "service/service.ts")],
    format: "cjs",
    packages: "bundle",
    external: [...unused, pubsubClient],
    supported: { "dynamic-import": false },
    define: { "import.meta.url": JSON.stringify(pathToFileURL(program).href) },
    banner: { js: '(function (require) { "use strict";' },
    footer: { js: "})" },
    plugins: [...forNode.plugins, tuningOf(root)],
    outfile: program,
  });
  let command: Promise<string> | undefined;
  async function buildCommand(): Promise<string> {
    const [main, outfile] = [join(root, "src/cli/main.ts"), join(directory, `${name}-inbox.mjs`)];
    const define = { "import.meta.url": JSON.stringify(pathToFileURL(main).href) };
    await build({ ...common, entryPoints: [main], define, outfile });
    return outfile;
  }
  return {
    name,
    version: versionIn(root),
    program,
    command: () => (command ??= buildCommand()),
    product: (await import(pathToFileURL(library).href)) as Product,
  };
}
