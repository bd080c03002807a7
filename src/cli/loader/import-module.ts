import { existsSync, readFileSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { fileURLToPath, pathToFileURL } from "node:url";
import { UsageError } from "../exit-codes.ts";
import { importSource, isEsModule } from "./import-source.ts";
import { withConditionsNamed } from "./name-conditions.ts";

type Exports = Record<string, unknown>;

const packageName = "transactional-inbox";
/** A command may ask for a module several times. One that fails must not run again either. */
const modules = new Map<string, Promise<Exports>>();

/**
 * Imports a JavaScript or TypeScript module of the user, once. Throws a usage error if the file does not exist. Errors of the module
 * itself are passed on.
 */
export async function importModule(path: string): Promise<Exports> {
  if (!existsSync(path)) throw new UsageError(`There is no file ${path}.`);
  const file = realpathSync(path);
  return modules.getOrInsertComputed(file, () =>
    load(file).then(exportsOf, (error: unknown) => {
      throw withConditionsNamed(file, error);
    }),
  );
}

async function load(file: string): Promise<unknown> {
  if (!hasLoaderFor(file) && (await needsCompiler(file))) return importSource(file);
  try {
    const module: unknown = await import(pathToFileURL(file).href);
    refuseAnotherCopy(file);
    return module;
  } catch (error) {
    const code = (error as NodeJS.ErrnoException | undefined)?.code;
    if (code !== "ERR_UNKNOWN_FILE_EXTENSION" && code !== "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX") throw error;
    return importSource(file);
  }
}

/** Node's own reading of TypeScript is never tried: it differs between versions, and may fail after a part of the module has run. */
async function needsCompiler(file: string): Promise<boolean> {
  if (/\.[cm]?tsx?$/.test(file)) return true;
  if (/\b(?:from|import|require)[\s(]*["'][^"']+\.[cm]?tsx?["']/.test(readFileSync(file, "utf8")))
    return true;
  // Node.js resolves all imports before it runs the first one, which throws. So the file's own code never runs.
  const trial = `import "data:text/javascript,throw {}"; import ${JSON.stringify(pathToFileURL(file).href)};`;
  return import(`data:text/javascript,${encodeURIComponent(trial)}`).then(
    () => false,
    ({ code = "" }: NodeJS.ErrnoException) =>
      /^ERR_(?:MODULE_NOT_FOUND|UNKNOWN_FILE|UNSUPPORTED_|IMPORT_A)/.test(code),
  );
}

/** Whether the command was started with a loader of the user's choice. For CommonJS, `tsx` would make a second copy of this package. */
function hasLoaderFor(file: string): boolean {
  if ("bun" in process.versions || "deno" in process.versions) return true;
  const options = [...process.execArgv, process.env["NODE_OPTIONS"]].join(" ");
  return /\b(?:tsx|ts-node|tsimp|swc-node|oxc-node)\b/.test(options) && isEsModule(file);
}

/** Node.js gives all exports of a module that was compiled to CommonJS as its default export. */
function exportsOf(module: unknown): Exports {
  const given = Object(module) as Exports;
  const inner = given["default"] as Exports | undefined;
  if (inner?.["__esModule"]) return inner;
  // `export = handler`
  return typeof module === "function" || !("default" in given || given["__esModule"])
    ? { ...given, default: module }
    : given;
}

/**
 * Throws if the handler uses another copy of this package. Its `sql` and `PermanentError` are other classes there, so its statements
 * would not run.
 */
function refuseAnotherCopy(file: string): void {
  let theirs: string;
  let ours: string;
  try {
    theirs = realpathSync(createRequire(file).resolve(packageName));
    ours = realpathSync(fileURLToPath(new URL("../index.js", import.meta.url)));
  } catch {
    // It uses none, or this runs from its sources.
    return;
  }
  if (theirs !== ours) {
    throw new UsageError(
      `${file} uses the ${packageName} at ${theirs}, this command is another copy. Run that one's: npx --no-install inbox run ...`,
    );
  }
}
