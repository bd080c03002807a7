import { hash } from "node:crypto";
import { posix } from "node:path";
import type { BuiltModule } from "./modules.ts";

/** An import as `compact.ts` writes it. */
const anImport = /^import (?:\{(.*)\} from )?"([^"]+)";\n/gm;
const theExport = /^export \{(.*)\};\n/m;
const aLaterImport = /\/\* later \*\/ import\(("[^"]+")\)/g;

/**
 * Keeps Node from reading and compiling the modules at `paths` until they are needed. Returns all modules of the package.
 *
 * The code of such a module becomes one function in a CommonJS file, because `require` is synchronous and bundlers follow it. The function
 * gets all that it needs from this package as its argument. So no loader can make a second copy of the package for it.
 */
export function deferring(modules: readonly BuiltModule[], paths: ReadonlySet<string>): BuiltModule[] {
  const ofMain = loadedWith("index.js", modules);
  const called = new Map([...paths].map((path) => [path, new Set<string>()]));
  const linked = modules.map((module) => ({
    ...module,
    code: module.code.replace(anImport, (statement, list: string | undefined, from: string) => {
      const names = called.get(resolved(module.path, from));
      if (names === undefined || list === undefined) return statement;
      if (!ofMain.has(module.path)) return statement.replace(from, loadedPath(from));
      for (const [name] of pairsIn(list)) names.add(name);
      return statement;
    }),
  }));
  return [
    ...linked.flatMap((module) =>
      paths.has(module.path) ? split(module, called.get(module.path)!) : module,
    ),
    // Without this, a bundler would keep the files that a program never calls.
    { path: "deferred/package.json", code: '{ "sideEffects": false }\n', exports: [] },
  ];
}

/** Makes the four files of a deferred module. `called`: the functions that the main entry point imports from it. */
function split(module: BuiltModule, called: ReadonlySet<string>): BuiltModule[] {
  const name = posix.basename(module.path, ".js");
  const own = [...module.code.matchAll(anImport)].filter(([, , from]) => from!.startsWith("."));
  const needed = own.flatMap(([, list = ""]) => pairsIn(list).map(([, local]) => local));
  const packages = new Map([...module.code.matchAll(aLaterImport)].map(([call, from]) => [from!, call]));
  const loaders = [...packages].map(([from, call]) => `${from}: () => ${call}`);
  const exported = pairsIn(theExport.exec(module.code)![1]!).map(([, outer]) => outer);
  const code = asFunction(module.code, [...needed, "__packages"]);
  // After a deployment, a process that still runs must not get the code of another release.
  const file = `${name}.${hash("sha256", code).slice(0, 8)}.cjs`;
  const stubs = [
    ...own.map(([statement]) => statement),
    `import __read from "../deferred/${name}.cjs";\n`,
    "var __exports;\n",
    `var __load = () => __exports ??= __read()({ ${[...needed, `__packages: { ${loaders.join(", ")} }`].join(", ")} });\n`,
    ...[...called].map((one) => stubOf(one, module)),
    `export { ${["__load", ...called].join(", ")} };\n`,
  ];
  const all = `{ ${exported.join(", ")} }`;
  return [
    { path: module.path, code: stubs.join(""), exports: ["__load", ...called] },
    {
      path: loadedPath(module.path),
      code: `import { __load } from "./${name}.js";\nvar ${all} = __load();\nexport ${all};\n`,
      exports: exported,
    },
    { path: `deferred/${name}.cjs`, code: `module.exports = () => require("./${file}");\n`, exports: [] },
    { path: `deferred/${file}`, code, exports: [] },
  ];
}

/** The parentheses make V8 parse the function once instead of twice. */
function asFunction(code: string, parameters: readonly string[]): string {
  const body = code
    .replace(anImport, (_, list: string | undefined, from: string) => {
      if (from.startsWith(".") || list === undefined) return "";
      // A bundle that is an ES module cannot require Node's own modules.
      const load = from.startsWith("node:") ? "process.getBuiltinModule" : "require";
      return `var {${list.replaceAll(" as ", ": ")}} = ${load}("${from}");\n`;
    })
    // In Jest, a CommonJS file cannot use `import()`.
    .replace(aLaterImport, "__packages[$1]()")
    .replace(
      theExport,
      (_, list: string) => `return {${list.replace(/([\w$]+) as ([\w$]+)/g, "$2: $1")}};\n`,
    );
  const left = /^import .*|import\.meta|\/\* later \*\/.*/m.exec(body);
  if (left !== null) throw new Error(`A deferred module cannot have this: ${left[0]}`);
  return `"use strict";\nmodule.exports = (function ({ ${parameters.join(", ")} }) {\n${body}});\n`;
}

function stubOf(name: string, { path, code }: BuiltModule): string {
  const found = new RegExp(
    String.raw`^(?:(async )?function ${name}\(|var ${name} = (async )?\(.*\) => )`,
    "m",
  ).exec(code);
  if (found === null)
    throw new Error(
      `${path} is deferred, so the main entry point can import only its functions, and not ${name}.`,
    );
  return `${found[1] ?? found[2] ?? ""}function ${name}(...args) { return __load().${name}(...args); }\n`;
}

/** Returns the paths of a module and of all that Node loads with it. */
export function loadedWith(first: string, modules: readonly BuiltModule[]): Set<string> {
  const loaded = new Set([first]);
  for (const path of loaded) {
    const { code } = modules.find((module) => module.path === path)!;
    for (const [, from] of code.matchAll(/^import (?:.+ from )?"(\.[^"]+)";$/gm))
      loaded.add(resolved(path, from!));
  }
  return loaded;
}

/** The module that loads a deferred one at once, and has all its exports. */
const loadedPath = (path: string): string => path.replace(/\.js$/, ".loaded.js");

const resolved = (importer: string, from: string): string => posix.join(posix.dirname(importer), from);

/** Reads a list such as `a, b as c`. A name without `as` is both parts of its pair. */
const pairsIn = (list: string): (readonly [string, string])[] =>
  [...list.matchAll(/([\w$]+)(?: as ([\w$]+))?/g)].map(([, first, second]) => [first!, second ?? first!]);
