import { existsSync, readFileSync } from "node:fs";
import { createRequire, isBuiltin } from "node:module";
import { dirname, join } from "node:path";
import type { Jiti, JSXOptions, TransformOptions, TransformResult } from "jiti";
import { importPackage } from "../../util/import-package.ts";
import { asNamespace, hasDefaultKey, withDefault } from "./as-namespace.ts";
import { findingEarlyStatement, likeTypeScript, onSourceLines } from "./babel-plugins.ts";
import { compileTypeScript } from "./compile-typescript.ts";
import { meaningsIn, tsconfigOf } from "./tsconfig.ts";

type Load = (specifier: string, options?: unknown) => unknown;

/** The module gets these from this command's copy of the package, even if its project has another copy, or none. */
const own = new Set(["transactional-inbox", "transactional-inbox/relay"]);
const isOwnEntry = (specifier: string): boolean =>
  /^transactional-inbox\/[a-z]+$/.test(specifier) && !own.has(specifier);
const isJson = (specifier: string): boolean => specifier.endsWith(".json") && !specifier.startsWith("file:");

/**
 * Runs a module that Node.js cannot load as its compiler means it. jiti runs the project's files, and Node.js the packages.
 *
 * This serves the modules of consumers, handlers, `--config` and `--decoder`, and works in the same way on every supported Node.js:
 * - `./credit.js`, `./credit` and `@/lib/credit` find `credit.ts`, by `paths` and `baseUrl` of the nearest `tsconfig.json`.
 * - JSON, enums, JSX, and types that are imported without `type` are accepted. Each file is compiled alone, as with `isolatedModules`.
 * - Decorators follow `experimentalDecorators` and `emitDecoratorMetadata`. Both are on without a `tsconfig.json`, and the first is also
 *   on in a file that decorates a parameter.
 * - A file with a class is compiled by the project's TypeScript, if that has a version from 5.4 to 6. A project on version 7 can add
 *   `@typescript/typescript6`. Otherwise Babel compiles the file. It calls every decorator as an experimental one, and refuses a standard
 *   decorator of a field, or one that replaces its method.
 * - In CommonJS, a statement above an import runs first, as with `tsc`. That needs such a TypeScript, and a `module` setting that emits
 *   CommonJS. With TypeScript 7 alone, or if the statement uses a later import, the imports run first, with a warning. There is also a
 *   warning if the project or its workspace lists `tsx`.
 * - Without `esModuleInterop`, `import * as express` gives the exported function or object itself.
 * - Of a package with two builds, a CommonJS project with a `tsconfig.json` gets the build for `require`.
 * - In CommonJS, the files that an ORM requires by a pattern such as `*.entity{.ts,.js}` are compiled too, and `exports.default` is the
 *   default export.
 */
export async function importSource(file: string): Promise<unknown> {
  const { createJiti } = await import("jiti");
  // Its cache lies in the shared temporary directory, where other users of the machine could put code for us to run.
  const options = { interopDefault: false, fsCache: false };
  const babel = createJiti(file, options);
  const jiti = createJiti(file, {
    ...options,
    virtualModules: {
      "transactional-inbox": await import("../../index.ts"),
      "transactional-inbox/relay": await import("../../relay.ts"),
      "inbox:imports": importsOf,
    },
    transform: (given) => transform(babel, given),
  });
  // A package may load the project's files by itself, as TypeORM does with a pattern for its entities.
  createRequire(file).extensions[".ts"] ??= (module, path) => void (module.exports = jiti(path) as unknown);
  const known = jiti.cache[file];
  if (known?.loaded) return known.exports as unknown;
  const source = readFileSync(file, "utf8");
  return await jiti.evalModule(source, { filename: file, async: true, forceTranspile: true });
}

function transform(babel: Jiti, given: TransformOptions): TransformResult {
  const file = given.filename!;
  const source = given.source.replace(/^#!/, "//");
  // Without a tsconfig.json, programs of earlier releases rely on experimental decorators.
  const stated = tsconfigOf(file)?.config ?? {
    compilerOptions: { experimentalDecorators: true, emitDecoratorMetadata: true },
  };
  const { target = "esnext", ...rest } = stated.compilerOptions ?? {};
  const settings = { useDefineForClassFields: !/^es([356]|201.|202[01])$/i.test(target), ...rest };
  const isCommonJs = !isEsModule(file) && !/^(?:es|preserve)/i.test(settings.module ?? "commonjs");
  // Babel is faster, and differs from TypeScript only in these.
  const mayDiffer =
    file.endsWith("x") ||
    /\b(?:class|enum|namespace)\s/.test(source) ||
    (isCommonJs && /[)=][^]*?\b(?:import\s|from\s*["'])/.test(source));
  const compiled =
    given.ts && mayDiffer
      ? compileTypeScript(file, source, { settings, isCommonJs, mayWait: given.async === true })
      : undefined;
  if (compiled?.first !== undefined) warnOfOrder(file, compiled.first);
  const jsx =
    settings.jsx === "react" ? {} : { runtime: "automatic", importSource: settings.jsxImportSource };
  const code = babel.transform({
    ...given,
    ...(compiled === undefined
      ? {
          source,
          jsx: file.endsWith("x") && (jsx as JSXOptions),
          babel: {
            plugins: [
              likeTypeScript(settings),
              findingEarlyStatement(() => isCommonJs && given.ts && warnOfOrder(file, "import")),
            ],
          },
        }
      : { source: compiled.code, ts: false, babel: { plugins: [onSourceLines(compiled.map)] } }),
    // Below a `require`, each import becomes a `require` too.
    interopDefault: !given.async,
  });
  // jiti gives each module these two functions.
  const imports = `[require, jitiImport] = require("inbox:imports")(${JSON.stringify(file)}, require, jitiImport);`;
  const linked = code.replace(
    /\b(?:_interopRequireWildcard|__importStar)(?=\(require\()/g,
    "require.asNamespace",
  );
  return { code: linked.replace(/^(?:\s*(["'])use strict\1;)?/, (strict) => strict + imports) };
}

/** Warns if the project's own service may run a file in another order. */
function warnOfOrder(file: string, first: "statement" | "import"): void {
  const differing = first === "statement" ? /"tsx"\s*:/ : /"typescript"\s*:/;
  if (!manifestsOf(file).some((text) => differing.test(text))) return;
  process.emitWarning(
    `${file} has a statement above an import. tsc runs the statement first, tsx the import, and this command the ${first}. ` +
      'For the same result in all, move the statement into a module and import that, as in: import "dotenv/config"',
  );
}

/** Returns the `require` and the `import` of one file. */
function importsOf(file: string, required: Load & Jiti, imported: Load): readonly [Load, Load] {
  const tsconfig = tsconfigOf(file);
  const isRequired = tsconfig !== undefined && /\.[cm]?tsx?$/.test(file) && !isEsModule(file);
  const meanings = meaningsIn(tsconfig);
  function find(specifier: string): string {
    const all = own.has(specifier) || isBuiltin(specifier) ? [] : meanings(specifier);
    return (all.length > 1 && all.find((one) => required.esmResolve(one, { try: true }))) || specifier;
  }
  function now(specifier: string): unknown {
    if (isOwnEntry(specifier)) return createRequire(import.meta.url)(specifier);
    // jiti would add the key `default` to the data.
    return isJson(specifier)
      ? createRequire(file)(required.resolve(find(specifier)))
      : required(find(specifier));
  }
  /** A package may have two builds. If a part of the project got the other one, each part would have its own settings and classes. */
  function build(specifier: string): string {
    if (!isRequired || own.has(specifier) || !/^[@\w][^:]*$/.test(specifier)) return specifier;
    try {
      return createRequire(file).resolve(specifier);
    } catch {
      // It has no build for `require`, or is missing.
      return specifier;
    }
  }
  /** Without `esModuleInterop`, `import * as` leaves a key named `default` alone. */
  const keepsDefault = (module: unknown): boolean =>
    isRequired && !tsconfig.config.compilerOptions?.esModuleInterop && hasDefaultKey(module);
  const whole = (module: unknown): unknown => (keepsDefault(module) ? module : asNamespace(module, true));
  async function later(given: string, options: unknown): Promise<unknown> {
    const specifier = String(given);
    if (isOwnEntry(specifier)) return importPackage(specifier);
    const isData = isJson(specifier);
    const module = isData ? now(specifier) : await imported(build(find(specifier)), options);
    if (keepsDefault(module) && importsAll(file, specifier)) return module;
    return isData ? withDefault(module) : asNamespace(module, isRequired);
  }
  return [Object.assign(now, required, { asNamespace: whole }), later];
}

/** Whether a file has `import * as` for this module. */
const importsAll = (file: string, specifier: string): boolean =>
  [...readFileSync(file, "utf8").matchAll(/\bimport\s*\*\s*as\s+[\w$]+\s+from\s*["']([^"']+)/g)].some(
    ([, name]) => name === specifier,
  );

/** Whether its extension or its `package.json` says that a file is an ES module. */
export function isEsModule(file: string): boolean {
  if (/\.[cm][jt]sx?$/.test(file)) return /\.m\w+$/.test(file);
  return /"type"\s*:\s*"module"/.test(manifestsOf(file)[0] ?? "");
}

/** Returns the text of each `package.json` above a file, the nearest first. */
function manifestsOf(file: string): readonly string[] {
  const folder = dirname(file);
  if (folder === file) return [];
  const manifest = join(folder, "package.json");
  return [...(existsSync(manifest) ? [readFileSync(manifest, "utf8")] : []), ...manifestsOf(folder)];
}
