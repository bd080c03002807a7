import { createHash } from "node:crypto";
import { existsSync, mkdirSync, realpathSync, renameSync, writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { build, type Plugin } from "esbuild";
import { readSqlIn } from "../src/store/schema/read-sql.ts";

const cache = resolve(import.meta.dirname, "../.cache");
const directory = join(cache, "bundles");
/** Packages that are installed here, such as Confluent's client, find their own files. The client is a link. */
const installed = [cache, join(cache, "confluent")]
  .filter(existsSync)
  .map((at) => join(realpathSync(at), "*"));

/** Puts the texts of the schema's `.sql` files into the module that would read them. */
const inlinedSql: Plugin = {
  name: "inlined-sql",
  setup(plugin) {
    plugin.onLoad({ filter: /schema[/\\]sql-files\.ts$/ }, ({ path }) => ({
      contents: `export const sqlFiles = () => (${JSON.stringify(readSqlIn(dirname(path)))});`,
    }));
  },
};

/** How the project's code is made JavaScript for Node.js; packages stay outside. */
export const forNode = {
  bundle: true,
  platform: "node",
  format: "esm",
  target: "node26",
  packages: "external",
  plugins: [inlinedSql] as Plugin[],
} as const;

/** A program that is no file: its code, as if it were one of this name in this directory. */
export interface ProgramText {
  readonly name: string;
  readonly directory: string;
  readonly code: string;
  /** Modules that it imports only when something happens that never does. May contain `*`. */
  readonly without?: readonly string[];
}

/**
 * Makes one JavaScript file of a program and returns its path. Consumers are killed by the hundred here, and a process
 * starts in 0.13 s from such a file where loading its TypeScript takes 0.4 s.
 */
export async function bundle(
  program: string | ProgramText,
  alias: Readonly<Record<string, string>> = {},
): Promise<string> {
  const { outputFiles } = await build({
    ...(typeof program === "string"
      ? { entryPoints: [program] }
      : { stdin: { contents: program.code, resolveDir: program.directory, loader: "ts" } }),
    ...forNode,
    alias: { ...alias },
    external: [...installed, ...(typeof program === "string" ? [] : (program.without ?? []))],
    write: false,
    logLevel: "silent",
  });
  const { contents } = outputFiles[0]!;
  const hash = createHash("sha256").update(contents).digest("hex").slice(0, 16);
  const name = typeof program === "string" ? basename(program, ".ts") : program.name;
  const path = join(directory, `${name}-${hash}.mjs`);
  if (existsSync(path)) return path;
  mkdirSync(directory, { recursive: true });
  // Under its name only when it is whole: another process may be about to start it.
  const partial = `${path}.${process.pid}`;
  writeFileSync(partial, contents);
  renameSync(partial, path);
  return path;
}
