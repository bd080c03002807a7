"use strict";
// Runs this package's ES modules as CommonJS: in Jest, and in a Node.js whose require(esm) is switched off.
// It understands only what the build writes: each import and the export on one line, no cycles, and no export that changes.
// Bundlers, which never run this file, must neither follow these calls nor warn about them.
const requirePackage = Reflect.get(module, "require").bind(module);
const { dirname, join } = requirePackage("node:path");
const { pathToFileURL } = requirePackage("node:url");
const { runInThisContext } = requirePackage("node:vm");
// A test may have replaced node:fs with a mock.
const { readFileSync } = process.getBuiltinModule?.("node:fs") ?? requirePackage("node:fs");

// Jest gives each test file its own globals, which only eval reaches. Elsewhere eval may be forbidden.
const evaluate = runInThisContext("globalThis") === globalThis ? runInThisContext : globalThis.eval;
const loaded = new Map();

/** Returns the exports of a file in `dist/`. */
module.exports = (path) => load(join(__dirname, "..", path));

function load(file) {
  if (loaded.has(file)) return loaded.get(file);
  const meta = { url: pathToFileURL(file).href, dirname: dirname(file) };
  const code = asFunctionBody(readFileSync(file, "utf8"));
  // A sourceURL cannot hold a space.
  const name = /\s/.test(file) ? meta.url : file;
  const run = evaluate(
    `(function (__import, __later, __meta) { "use strict"; ${code}\n})\n//# sourceURL=${name}`,
  );
  const importNow = (from) => {
    if (!from.startsWith(".")) return fromPackage(from);
    return (from.endsWith(".cjs") ? fromPackage : load)(join(meta.dirname, from));
  };
  const exports = Object.defineProperty(
    run(importNow, async (from) => importNow(from), meta) ?? {},
    "__esModule",
    { value: true },
  );
  loaded.set(file, exports);
  return exports;
}

/** As with Node's `import`, the default export of a CommonJS package is the package itself. */
function fromPackage(name) {
  const exports = requirePackage(name);
  return new Proxy({}, { get: (_, key) => (key === "default" ? exports : exports[key]) });
}

/** Every line keeps its number, so stack traces point into the file. */
function asFunctionBody(code) {
  return code
    .replace(/^import (?:(.+) from )?("[^"]+");$/gm, (_, names, from) =>
      names === undefined ? `__import(${from});` : `const ${asPattern(names)} = __import(${from});`,
    )
    .replace(
      /^export (\{.*\});$/m,
      (_, names) => `return ${names.replace(/([\w$]+) as ([\w$]+)/g, "$2: $1")};`,
    )
    .replaceAll("/* later */ import(", "__later(")
    .replaceAll("import.meta.", "__meta.");
}

function asPattern(names) {
  if (names.startsWith("* as ")) return names.slice("* as ".length);
  return names.replace(/^([\w$]+)(?:, \{(.*)\})?$/, "{ default: $1,$2 }").replaceAll(" as ", ": ");
}
