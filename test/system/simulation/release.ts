import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build, type BuildOptions, type Plugin } from "esbuild";
import { forNode } from "../../../scripts/bundle.ts";
import { releasedPackage } from "../../releases/build-release.ts";
import type * as product from "./product.ts";
import { isSince, type ReleaseName } from "./release-names.ts";

/** The public API. An older release lacks some of it. */
export type Product = typeof product;

/** A built release. */
export interface Release {
  readonly name: ReleaseName;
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

/** A declared service shortens its times with a symbol, which must be that of its own release. */
const tuningOf = (root: string): Plugin => ({
  name: "tuning",
  setup: ({ onResolve }) =>
    onResolve({ filter: /\/src\/util\/tuning\.ts$/ }, () => ({ path: join(root, "src/util/tuning.ts") })),
});

/** Stands in for the entry point that releases before 0.6.0 lack. */
const withoutSenders: Plugin = {
  name: "without-senders",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^transactional-inbox\/senders$/ }, ({ path }) => ({ path, namespace: "empty" }));
    onLoad({ filter: /^/, namespace: "empty" }, () => ({ contents: "export {};" }));
  },
};

/** Builds a release into a directory of this repository, and loads it. */
export async function buildRelease(name: ReleaseName, directory: string): Promise<Release> {
  const root = name === "src" ? join(import.meta.dirname, "../../..") : releasedPackage(name);
  const [library, program] = [join(directory, `${name}.mjs`), join(directory, `${name}-service.js`)];
  const plugins = isSince(name, "2f2d290d") ? [] : [withoutSenders];
  const common: BuildOptions = {
    ...forNode,
    plugins,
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
    external: [...unused, pubsubClient, ...(isSince(name, "bdd1d3b9") ? [] : ["transactional-inbox/pubsub"])],
    supported: { "dynamic-import": false },
    define: { "import.meta.url": JSON.stringify(pathToFileURL(program).href) },
    banner: { js: '(function (require) { "use strict";' },
    footer: { js: "})" },
    plugins: isSince(name, "02e4e385") ? [...plugins, tuningOf(root)] : plugins,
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
    program,
    command: () => (command ??= buildCommand()),
    product: (await import(pathToFileURL(library).href)) as Product,
  };
}
