import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { test, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { importModule } from "../../src/cli/loader/import-module.ts";
import { loadConsumer } from "../../src/cli/loader/load-consumer.ts";
import { loadHandler } from "../../src/cli/loader/load-handler.ts";
import { isOfThisCopy } from "../../src/consumer/define-consumer.ts";
import { onTestEnd } from "../support/cleanup.ts";

type Files = Readonly<Record<string, string | object>>;

/** Writes a project, and returns a function that gives the path of its files. */
function project(t: TestContext, files: Files): (name: string) => string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "inbox-module-")));
  onTestEnd(t, () => rmSync(folder, { recursive: true, force: true }));
  for (const [name, text] of Object.entries({ "package.json": {}, ...files })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof text === "string" ? text : JSON.stringify(text));
  }
  return (name) => join(folder, name);
}

const settings = (compilerOptions: object): Files => ({ "tsconfig.json": { compilerOptions } });
// The test runner would replace the whole name with the folder of this file.
const meta = "import.meta";
const five = "export const five: number = 5;";
const from = (specifier: string): string => `import { five } from "${specifier}"; export default five;`;
const aliases = settings({ paths: { "@/*": ["./lib/*"] } });
const compiledPackage = {
  "node_modules/rates/index.js":
    'Object.defineProperty(exports, "__esModule", { value: true }); exports.default = 5; Object.assign(exports, { five: 5 });',
};
const functionPackage = {
  "node_modules/add/index.js": "module.exports = Object.assign((a, b) => a + b, { one: 1 });",
  ...settings({ module: "commonjs" }),
};
const legacyField = `const seen: string[] = [];
const Column = (_: object, name: string) => void seen.push(name);
class Account { @Column cents!: number; @Column count = 4; }
export default seen.join() === "cents,count" && new Account().count + 1;`;

/** The default export of the first file is 5. */
const accepted: Readonly<Record<string, Files>> = {
  "./x.js for x.ts": { "a.ts": from("./b.js"), "b.ts": five },
  "./x.mjs for x.mts": { "a.mts": from("./b.mjs"), "b.mts": five },
  "./x.ts": { "a.ts": from("./b.ts"), "b.ts": five },
  "no extension": { "a.ts": from("./b.service"), "b.service.ts": five },
  "a folder": { "a.ts": from("./b"), "b/index.ts": five },
  "a path alias": { "a.ts": from("@/b.js"), "lib/b.ts": five, ...aliases },
  "an alias of JavaScript with declarations": {
    "a.ts": from("@/client"),
    "lib/client/index.js": "exports.five = 5;",
    "lib/client/index.d.ts": "export declare const five: number;",
    ...aliases,
  },
  "baseUrl, in a file that tsconfig.json extends": {
    "a.ts": from("lib/b"),
    "lib/b.ts": five,
    "tsconfig.json": '{ "extends": "./base.json", /* a comment */ }',
    "base.json": { compilerOptions: { baseUrl: "." } },
  },
  "an extends that is not installed": {
    "a.ts": from("./b"),
    "b.ts": five,
    "tsconfig.json": { extends: "@tsconfig/node20" },
  },
  "the settings of a referenced project": {
    "a.ts": legacyField,
    "tsconfig.json": { files: [], references: [{ path: "./tsconfig.app.json" }] },
    "tsconfig.app.json": { compilerOptions: { experimentalDecorators: true } },
  },
  "types that are imported and exported without `type`": {
    "a.ts": 'import { Cents, five } from "./b"; export { Cents } from "./b"; export default five as Cents;',
    "b.ts": `export type Cents = number; ${five}`,
  },
  JSON: {
    "a.ts": `import b, { two } from "./b.json"; import c from "./b.json" with { type: "json" };
      export default b.two + two + c.one;`,
    "b.json": { one: 1, two: 2 },
  },
  "JSON with or without the key default": {
    "a.ts": `import rates from "./b.json"; import plain from "@/c.json";
      export default rates.CH + rates.default + ("default" in plain ? 100 : plain.one);`,
    "b.json": { default: 1, CH: 3 },
    "lib/c.json": { one: 1 },
    ...aliases,
  },
  "a statement that prepares the next import, in a CommonJS project": {
    "a.ts": `import { load } from "./env"; load({ path: "./url" });
      import url from "./url"; import rates from "./rates.json"; export default url + rates.default;`,
    "env.ts": "export const settings = { url: 0 }; export const load = (_: object) => (settings.url = 4);",
    "url.ts": 'import { settings } from "./env"; export default settings.url;',
    "rates.json": { default: 1 },
    ...settings({ module: "nodenext" }),
  },
  ...Object.fromEntries(
    Object.entries({
      "an assignment": "globalThis.cents = 5;",
      "a key with a later import's name": "Object.assign(globalThis, { cents: { read: 5 }.read });",
      "a type of a later import": "const n: typeof read = 5; globalThis.cents = n;",
      "a function that will use a later import": "const later = () => read; globalThis.cents = 5;",
      "a renamed variable": "const { read: own } = { read: 5 }; globalThis.cents = own;",
      "a class whose instances use a later import": "class C { n = read; } globalThis.cents = 5;",
      "a condition": "if (!globalThis.cents) globalThis.cents = 5;",
    }).map(([name, statement]) => [
      `${name} that prepares the next import, in a CommonJS project`,
      {
        "a.ts": `${statement}\nimport { read } from "./b"; export default read;`,
        "b.ts": "export const read = globalThis.cents; delete globalThis.cents;",
        ...settings({ module: "commonjs" }),
      },
    ]),
  ),
  ...Object.fromEntries(
    ["node", "bundler", "node16", "nodenext"].map((moduleResolution) => [
      `a statement that prepares the next import by export, in a CommonJS project that resolves as ${moduleResolution}`,
      {
        "a.ts": 'globalThis.cents = 5; export { read as default } from "./b";',
        "b.ts": "export const read = globalThis.cents; delete globalThis.cents;",
        ...settings({
          module: /^node./.test(moduleResolution) ? moduleResolution : "commonjs",
          moduleResolution,
        }),
      },
    ]),
  ),
  "a class that a CommonJS module inherits, in a CommonJS project": {
    "a.ts": 'import * as money from "./b.js"; export default money.Cents.four + new money.Cents().one;',
    "b.js": "module.exports = Object.create({ Cents: class { static four = 4; one = 1; } });",
    ...settings({ module: "commonjs" }),
  },
  "one build of a package that has two, in a CommonJS project": {
    "a.ts": `import Money from "money"; import * as Same from "money"; import { rounding } from "./b.js"; import { one } from "only-import";
      Money.rounding = 3; export default rounding() + new Same().one + one;`,
    "b.js": 'exports.rounding = () => require("money").rounding;',
    "node_modules/money/package.json": { exports: { import: "./money.mjs", require: "./money.js" } },
    "node_modules/money/money.mjs": "export default class { one = 1; }; export const other = 0;",
    "node_modules/money/money.js": "module.exports = class { static rounding = 0; one = 1; };",
    "node_modules/only-import/package.json": { exports: { import: "./index.mjs" } },
    "node_modules/only-import/index.mjs": "export const one = 1;",
    ...settings({ module: "commonjs" }),
  },
  "a key named default, by `import *` in a CommonJS project": {
    "a.ts": `import * as rates from "./rates.json"; import * as fees from "./b"; import whole from "./more.json";
      export default rates.default + fees.default + require("./c").default + whole.default;`,
    "b.ts": "export = { default: 1 };",
    "c.ts": 'import * as rates from "./rates.json"; export default rates.default;',
    "rates.json": { default: 1 },
    "more.json": { default: 2 },
    ...settings({ module: "commonjs" }),
  },
  "a default export that is passed on, after a statement that prepares the next import, in a CommonJS project":
    {
      "a.ts": 'import { rates } from "./b"; export default rates.default;',
      "b.ts": 'export const currency = String("EUR"); export { default as rates } from "./rates.json";',
      "rates.json": { default: 5 },
      ...settings({ module: "commonjs", esModuleInterop: true }),
    },
  "modules that wait, after a statement that prepares the next import, in a CommonJS project": {
    "a.ts": `const none = Number(0); import "./waits.mjs"; import one from "./b.js"; import * as all from './waits.mjs';
      export { two } from "./waits.mjs"; export * from "./waits.mjs"; import same = require("./c.js");
      const later = () => import("./late.mjs");
      export default none + one + all.two + (await later()).one + (same === require("./c.js") ? 1 : 0);`,
    "b.ts": "export default await Promise.resolve(1);",
    "c.js": "module.exports = {};",
    "waits.mjs": "export const two = await 2;",
    "late.mjs": "export const one = await 1;",
    ...settings({ module: "nodenext" }),
  },
  "JSX after a statement that prepares the next import, in a CommonJS project": {
    "a.tsx": `const h = (_: string, { n }: { n: number }) => n; globalThis.cents = 5;
      import { read } from "./b"; export default <p n={read} />;`,
    "b.ts": "export const read = globalThis.cents; delete globalThis.cents;",
    ...settings({ module: "commonjs", jsx: "react", jsxFactory: "h" }),
  },
  "a package that is a function, by `import *` in a CommonJS project": {
    "a.ts": `import * as add from "add"; import same from "add"; const { four } = require("./b");
      export default add(four, same(0, add.one));`,
    "b.ts": 'import * as add from "add"; export const four = add(3, add.default(0, 1));',
    ...functionPackage,
  },
  "the keys and methods of CommonJS and JSON, by `import *` in a CommonJS project": {
    "a.ts": `import * as fees from "./fees.js"; import * as rates from "./rates.json"; import * as cache from "./cache.js";
      export default Object.keys({ ...fees, ...rates }).join() === "EUR,USD,CHF" && "EUR" in fees && cache.get("cents");`,
    "fees.js": "module.exports = { EUR: 1, USD: 2 };",
    "rates.json": { CHF: 3 },
    "cache.js": 'module.exports = new Map([["cents", 5]]);',
    ...settings({ module: "commonjs" }),
  },
  "a promise or a frozen object as the default export, in a CommonJS project": {
    "a.ts": `import b from "./b.mjs"; import c from "./c.js"; import * as d from "./d.mjs";
      export default (await b) + c.one + d.two;`,
    "b.mjs": "export default Promise.resolve(2);",
    "c.js": "module.exports = Object.freeze({ one: 1, then: 0 });",
    "d.mjs": "export const two = 2; export default { two: 0 };",
    ...settings({ module: "commonjs" }),
  },
  "a package that is a function, after a statement that prepares the next import, in a CommonJS project": {
    "a.ts": 'Date.now(); import * as add from "add"; export default add(4, add.one);',
    ...functionPackage,
  },
  "all names of an ES module whose default is a function, in a CommonJS project": {
    "a.ts": from("./b"),
    "b.ts": 'export * from "rates";',
    "node_modules/rates/package.json": { type: "module", exports: "./index.js" },
    "node_modules/rates/index.js": "export const five = 5; export default () => 0;",
    ...settings({ module: "commonjs" }),
  },
  "a package that requires the project's files, in a CommonJS project": {
    "a.ts": `import load from "orm"; const { B } = load(__dirname + "/lib/b.ts"); const c = await import("@/c");
      export default new B().c === c.C && load(__dirname + "/lib/c.ts").C === c.C && 5;`,
    "lib/b.ts": 'import { C } from "@/c"; export class B { c: unknown = C; }',
    "lib/c.ts": 'import { B } from "./b"; export class C { b = (): unknown => B; }',
    "node_modules/orm/index.js": "module.exports = (file) => require(file);",
    ...aliases,
  },
  "a statement that needs a later import": {
    "a.ts": 'export default Number(five); import { five } from "./b";',
    "b.ts": five,
    ...settings({ module: "commonjs" }),
  },
  "enums, namespaces and parameter properties": {
    "a.ts": `const enum E { Two = 2 } namespace N { export let one = 1; } class C { constructor(readonly n: number) {} }
      export default E.Two + N.one + new C(2).n;`,
  },
  "decorated fields": { "a.ts": legacyField, ...settings({ experimentalDecorators: true }) },
  "experimental decorators without a tsconfig.json": { "a.ts": legacyField },
  "standard decorators": {
    "a.ts": `const more = (method: () => number, { kind }: DecoratorContext) => () => method() + (kind === "method" ? 1 : 0);
      class C { @more four() { return 4; } } export default new C().four();`,
    ...settings({}),
  },
  "an experimental decorator that wraps a method": {
    "a.ts": `const more = (_: object, __: string, own: PropertyDescriptor) => { const four = own.value; own.value = () => four() + 1; };
      class C { @more four() { return 4; } } export default new C().four();`,
    ...settings({ experimentalDecorators: true }),
  },
  "a decorator of both kinds, as in 0.5.0": {
    "a.ts":
      "let n = 0; const mark = (..._: unknown[]) => { n = 5; }; class C { @mark m() {} } export default n;",
    ...settings({}),
  },
  "a decorated parameter without experimentalDecorators, as in 0.5.0": {
    "a.ts": `let n = 0; const at = (_: object, __: unknown, place: number) => { n = 4 + place; };
      class C { constructor(a: number, @at b: number) {} } export default n;`,
    ...settings({}),
  },
  "the metadata of decorators, among classes that import each other": {
    "a.ts": `import ${JSON.stringify(import.meta.resolve("reflect-metadata"))}; import { B } from "./b"; import { C } from "./c";
      export default Reflect.getMetadata("design:type", B.prototype, "c") === C && new C().b() === B && 5;`,
    "b.ts": 'import { C } from "./c"; export class B { @((..._: unknown[]) => {}) c!: C; }',
    "c.ts":
      'import { B } from "./b"; export class C { @((..._: unknown[]) => {}) of!: B; b() { return B; } }',
    ...settings({ experimentalDecorators: true, emitDecoratorMetadata: true }),
  },
  "a field that an older target leaves alone": {
    "a.ts": `class Row { constructor() { Object.assign(this, { cents: 5 }); } } class Account extends Row { cents!: number; }
      export default new Account().cents;`,
    ...settings({ target: "es2021" }),
  },
  "React's JSX": {
    "a.ts": from("./b.js"),
    "b.tsx": "export const five = <p n={5} />;",
    "node_modules/react/package.json": { exports: { "./jsx-runtime": "./index.js" } },
    "node_modules/react/index.js": "exports.jsx = (_, { n }) => n;",
    ...settings({ jsx: "preserve" }),
  },
  "a package with the name of a file under baseUrl": {
    "a.ts": from("rates"),
    "rates.json": {},
    ...compiledPackage,
    ...settings({ baseUrl: "." }),
  },
  "JSX with its own factory": {
    "a.ts": from("./b.js"),
    "b.tsx": "const h = (_: string, { n }: { n: number }) => n; export const five = <p n={5} />;",
    ...settings({ jsx: "react", jsxFactory: "h" }),
  },
  "import = and export =": {
    "a.cts": 'import b = require("@/b"); export = { __esModule: true, default: b };',
    "lib/b.ts": 'import c from "./c.cjs"; export = c;',
    "lib/c.cjs": "module.exports = 5;",
    ...aliases,
  },
  "a name that Node.js does not see in a CommonJS package": { "a.ts": from("rates"), ...compiledPackage },
  "exports.default of a package, in a CommonJS project": {
    "a.ts": 'import five from "rates"; export default five;',
    ...compiledPackage,
    ...settings({ module: "commonjs" }),
  },
  "all exports of that package as the default, in an ES module": {
    "a.mts": 'import rates from "rates"; export default rates.default;',
    ...compiledPackage,
    ...settings({ module: "nodenext" }),
  },
  "await, import(), import.meta and __dirname in one file": {
    "a.ts": `#!/usr/bin/env node
      const { five } = await import("@/b"); export default ${meta}.dirname === __dirname && five;`,
    "lib/b.ts": five,
    ...aliases,
  },
  "exports.default": { "a.cjs": compiledPackage["node_modules/rates/index.js"] },
  "JavaScript that imports TypeScript": { "a.mjs": from("./b.ts"), "b.ts": five },
  "JavaScript that imports without an extension": { "a.mjs": from("./b"), "b.mjs": "export const five = 5;" },
};

const compiler = {
  "node_modules/typescript/index.js": `module.exports = require(${JSON.stringify(fileURLToPath(import.meta.resolve("typescript")))});`,
};
const needCompiler = /prepares the next import|^standard|^JSX|namespaces/;

for (const [name, files] of Object.entries(accepted))
  test(`a module may use ${name}`, async (t) => {
    for (const type of ["module", "commonjs"]) {
      if (type === "module" && /CommonJS project|with declarations/.test(name)) continue;
      for (const tools of needCompiler.test(name) ? [compiler] : [compiler, {}]) {
        const path = project(t, { ...files, ...tools, "package.json": { type } });
        const loaded = await importModule(path(Object.keys(files)[0]!));
        assert.equal(loaded["default"], 5, `${type}, ${tools === compiler ? "with" : "without"} TypeScript`);
      }
    }
  });

test("standard decorators are refused if the project has no TypeScript that can be called", async (t) => {
  const path = project(t, { ...accepted["standard decorators"], "node_modules/typescript/index.js": "" });
  await assert.rejects(importModule(path("a.ts")), /npm install -D @typescript\/typescript6/);
});

test("a statement above an import gets a warning if the service may run it in another order", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  /** Loads a module of a workspace, and returns what its warning says that the command runs first. */
  async function warningOf(
    source: string,
    tool: string,
    tools: Files = compiler,
  ): Promise<string | undefined> {
    const root = { ...tools, "package.json": { devDependencies: { [tool]: "*" } } };
    warn.mock.resetCalls();
    await importModule(
      project(t, { ...root, "api/package.json": {}, "api/a.ts": source, "api/b.ts": five })("api/a.ts"),
    );
    return /a\.ts has a statement above an import.*this command the (\w+)/.exec(
      String(warn.mock.calls[0]?.arguments[0]),
    )?.[1];
  }
  const early = `Date.now(); ${from("./b")}`;
  assert.equal(await warningOf(early, "typescript"), undefined);
  assert.equal(await warningOf(early, "tsx"), "statement");
  assert.equal(await warningOf(`export const version = 1; ${from("./b")}`, "tsx"), undefined);
  assert.equal(await warningOf(`Number(five); ${from("./b")}`, "typescript"), "import");
  const version7 = { "node_modules/typescript/index.js": "" };
  assert.equal(await warningOf(early, "typescript", version7), "import");
  assert.equal(await warningOf(early, "tsx", {}), undefined);
  const reexport = 'export { five } from "./b";';
  const sources = {
    [`Date.now(); ${reexport}`]: true,
    'Date.now(); export * from "./b";': true,
    [`export const now = Date.now(); ${reexport}`]: true,
    [`if (Date.now() < 0) throw new Error(); ${reexport}`]: true,
    [`class Rate { static now = Date.now(); } ${reexport}`]: true,
    [`export const version = 1; type Cents = number; function rate(): void {} ${reexport}`]: false,
    [`${reexport} Date.now();`]: false,
  };
  for (const [source, isEarly] of Object.entries(sources)) {
    assert.equal(await warningOf(source, "tsx"), isEarly ? "statement" : undefined, source);
    assert.equal(await warningOf(source, "typescript", version7), isEarly ? "import" : undefined, source);
  }
});

test("a handler is found in each form of CommonJS", async (t) => {
  const forms = {
    "whole.cjs": "module.exports = () => [];",
    "named.cjs": "exports.handler = () => [];",
    "whole.cts": "export = (): never[] => [];",
    "named.cts": "module.exports = { handler: (): never[] => [] };",
  };
  const path = project(t, forms);
  for (const name of Object.keys(forms))
    assert.equal(typeof (await loadHandler(path(name))).handler, "function");
});

test("a consumer in TypeScript is made by the command's copy of the package, whatever its project has", async (t) => {
  const path = project(t, {
    "node_modules/transactional-inbox/index.js": 'throw new Error("another copy");',
    "a.ts": `import { defineConsumer } from "transactional-inbox";
      export default defineConsumer({ name: "a", pool: () => ({}), routes: { a: { format: "cloudevents", handler() {} } } });`,
  });
  assert.ok(isOfThisCopy((await loadConsumer(path("a.ts")))!.given));
});

test("each file runs once, also if several modules import it, or if it throws", async (t) => {
  const ran: string[] = [];
  Object.assign(globalThis, { filesThatRan: ran });
  const runs = (name: string, rest = ""): Files => ({ [name]: `filesThatRan.push("${name}"); ${rest}` });
  const path = project(t, {
    ...runs("pool.ts"),
    ...runs("log.mjs"),
    ...runs("handler.ts", 'import "./log.mjs"; import "./pool";'),
    ...runs("config.mjs", 'import "./log.mjs"; import "./pool.ts";'),
    ...runs("bare.mjs", 'import "./log.mjs"; import "./pool";'),
    ...runs("throws.ts", 'throw new Error("no key");'),
    ...runs("throws.mjs", 'await import("./missing.mjs");'),
  });
  for (const name of ["handler.ts", "config.mjs", "bare.mjs", "pool.ts", "handler.ts"])
    await importModule(path(name));
  for (const name of ["throws.ts", "throws.ts"]) await assert.rejects(importModule(path(name)), /no key/);
  await assert.rejects(importModule(path("throws.mjs")), /missing\.mjs/);
  assert.equal(ran.join(" "), "log.mjs pool.ts handler.ts config.mjs bare.mjs throws.ts throws.mjs");
});

test("an error names the line of the source, and a mistake stops the module", async (t) => {
  const path = project(t, {
    ...compiler,
    "throws.ts": `interface A {\n  a: 1;\n}\nenum E { A, B, C }\n@((_: unknown) => {}) class C {}\n\nthrow new Error("here");`,
    "syntax.ts": "class A {}\nexport const b = (;",
    "missing.ts": from("@/nothing"),
    "misspelled.mjs": 'import { nothing } from "node:fs";',
  });
  await assert.rejects(importModule(path("throws.ts")), { stack: /throws\.ts:7:/ });
  await assert.rejects(importModule(path("syntax.ts")), /syntax\.ts:2:19: Expression expected/);
  await assert.rejects(importModule(path("missing.ts")), /Cannot find module '@\/nothing'/);
  await assert.rejects(importModule(path("misspelled.mjs")), /does not provide an export named 'nothing'/);
});

test("the error of a module that needs a condition says how to give it", async (t) => {
  const path = project(t, {
    ...settings({ customConditions: ["@shop/source"] }),
    "node_modules/server-only/index.js":
      'throw new Error("This module cannot be imported from a Client Component module.");',
    "node_modules/unbuilt/package.json": { exports: { "@shop/source": "./a.ts", default: "./dist/a.js" } },
    "node_modules/source/package.json": { exports: { "@shop/source": "./a.ts" } },
    "server.ts": 'import "server-only";',
    "unbuilt.ts": from("unbuilt"),
    "source.mjs": from("source"),
    "throws.ts": 'throw new Error("no key");',
  });
  await assert.rejects(
    importModule(path("server.ts")),
    /server\.ts .*NODE_OPTIONS='--conditions=react-server --conditions=@shop\/source'$/,
  );
  for (const name of ["unbuilt.ts", "source.mjs"])
    await assert.rejects(importModule(path(name)), /NODE_OPTIONS='--conditions=@shop\/source'$/);
  await assert.rejects(importModule(path("throws.ts")), { message: "no key" });
});
