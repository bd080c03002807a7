import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import test from "node:test";
import ts from "typescript";
import { entryPoints } from "../scripts/entry-points.ts";

const root = resolve(import.meta.dirname, "..");
const src = join(root, "src");

interface Import {
  readonly from: string;
  readonly to: string;
  /** Erased when compiled: no cycle at run time, but still an arrow between layers. */
  readonly typeOnly: boolean;
  readonly dynamic: boolean;
}

/** Small helpers that every layer may import. */
const ground = ["errors", "util"];

/** What each layer of `src/` may import, besides itself and the ground. A layer may use what stands above it here. */
const arrows: Readonly<Record<string, readonly string[]>> = {
  errors: [],
  util: [],
  message: [],
  orm: [],
  store: ["orm", "message"],
  outbox: ["store", "message", "observe/log"],
  observe: ["message"],
  queue: ["store", "message", "observe"],
  doctor: ["store", "message", "observe"],
  inbox: ["orm", "queue", "outbox", "doctor", "store", "message", "observe"],
  relay: ["queue", "outbox", "doctor", "store", "message", "observe"],
  webhooks: [
    "queue/wait-after",
    "store/queue/reserved-place",
    "store/queue/unapplied",
    "store/queue/webhook-state",
    "inbox",
    "message",
    "observe",
  ],
  brokers: ["webhooks", "relay", "inbox", "message", "observe"],
  operate: ["brokers", "inbox", "outbox", "store", "message", "observe"],
  console: [
    "consumer",
    "operate",
    "doctor",
    "webhooks/hosts/node-listener",
    "webhooks/answer/problem",
    "webhooks/read/read-body",
    "inbox",
    "store",
    "message",
    "observe",
  ],
  consumer: [
    "operate",
    "webhooks",
    "brokers",
    "relay",
    "inbox",
    "queue",
    "outbox",
    "doctor",
    "orm",
    "store",
    "message",
    "observe",
  ],
  testing: [
    "consumer",
    "queue/scheduled-call",
    "webhooks",
    "brokers",
    "relay",
    "inbox",
    "outbox",
    "orm",
    "store",
    "message",
    "observe/log",
  ],
  integrations: [
    "consumer",
    "webhooks/hosts/node-listener",
    "webhooks/answer/problem",
    "relay",
    "inbox",
    "orm",
    "outbox",
    "store",
    "message",
    "observe",
  ],
  "entry point": ["*"],
  cli: ["*"],
};

const files = readdirSync(src, { recursive: true, encoding: "utf8" })
  .filter((path) => path.endsWith(".ts"))
  .map((path) => join(src, path));
const parsed = new Map(files.map((file) => [file, parse(file)]));
const imports = files.flatMap((file) => importsOf(file));

function parse(file: string): ts.SourceFile {
  return ts.createSourceFile(file, readFileSync(file, "utf8"), ts.ScriptTarget.Latest, true);
}

function importsOf(file: string): Import[] {
  const found: Import[] = [];
  const add = (specifier: string, typeOnly: boolean, dynamic: boolean): void => {
    if (specifier.startsWith(".") && !specifier.endsWith("/package.json"))
      found.push({ from: file, to: resolve(dirname(file), specifier), typeOnly, dynamic });
  };
  const visit = (node: ts.Node): void => {
    if (ts.isImportDeclaration(node) && ts.isStringLiteral(node.moduleSpecifier)) {
      const bindings = node.importClause?.namedBindings;
      const named = bindings !== undefined && ts.isNamedImports(bindings) ? bindings.elements : [];
      const allTypes =
        named.length > 0 && node.importClause?.name === undefined && named.every((one) => one.isTypeOnly);
      add(node.moduleSpecifier.text, node.importClause?.isTypeOnly === true || allTypes, false);
    } else if (
      ts.isExportDeclaration(node) &&
      node.moduleSpecifier &&
      ts.isStringLiteral(node.moduleSpecifier)
    ) {
      add(node.moduleSpecifier.text, node.isTypeOnly, false);
    } else if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword) {
      const [specifier] = node.arguments;
      if (specifier !== undefined && ts.isStringLiteral(specifier)) add(specifier.text, false, true);
    }
    ts.forEachChild(node, visit);
  };
  visit(parsed.get(file)!);
  return found;
}

const nameOf = (file: string): string => relative(src, file).replaceAll("\\", "/").replace(/\.ts$/, "");

function layerOf(file: string): string {
  const name = nameOf(file);
  if (name.includes("/")) return name.slice(0, name.indexOf("/"));
  return name in entryPoints ? "entry point" : name;
}

function cyclesIn(edges: ReadonlyMap<string, readonly string[]>): string[][] {
  const cycles: string[][] = [];
  const done = new Set<string>();
  const path: string[] = [];
  const visit = (node: string): void => {
    const at = path.indexOf(node);
    if (at !== -1) return void cycles.push([...path.slice(at), node]);
    if (done.has(node)) return;
    path.push(node);
    for (const next of edges.get(node) ?? []) visit(next);
    path.pop();
    done.add(node);
  };
  for (const node of edges.keys()) visit(node);
  return cycles;
}

function edgesOf(list: readonly Import[]): Map<string, string[]> {
  const edges = new Map<string, string[]>();
  for (const { from, to } of list) edges.set(nameOf(from), [...(edges.get(nameOf(from)) ?? []), nameOf(to)]);
  return edges;
}

test("the checks below see the imports: the entry point reaches the store", () => {
  assert.ok(imports.some(({ from, to }) => nameOf(from) === "index" && layerOf(to) === "store"));
  assert.ok(files.length > 30);
  assert.deepEqual(
    cyclesIn(
      new Map([
        ["a", ["b"]],
        ["b", ["c"]],
        ["c", ["b"]],
      ]),
    ),
    [["b", "c", "b"]],
  );
});

test("no module imports itself in a circle", () => {
  const cycles = cyclesIn(edgesOf(imports.filter(({ typeOnly, dynamic }) => !typeOnly && !dynamic)));
  assert.deepEqual(
    cycles.map((cycle) => cycle.join(" -> ")),
    [],
  );
});

/** The modules that a module imports, directly or through others. */
function reachedFrom(edges: ReadonlyMap<string, readonly string[]>, start: string): Set<string> {
  const reached = new Set(edges.get(start));
  for (const node of reached) for (const next of edges.get(node) ?? []) reached.add(next);
  return reached;
}

test("counting the imports of types too, no circle has more than 23 modules", () => {
  const edges = edgesOf(imports.filter(({ dynamic }) => !dynamic));
  const reached = new Map([...edges.keys()].map((node) => [node, reachedFrom(edges, node)]));
  const [largest = []] = [...reached]
    .map(([node, others]) => [...others].filter((other) => reached.get(other)?.has(node)))
    .sort((a, b) => b.length - a.length);
  assert.ok(
    largest.length <= 23,
    `${largest.length} modules import each other: ${largest.sort().join(", ")}`,
  );
});

test("each entry point is a file of src itself, above the layers", () => {
  for (const [name, file] of Object.entries(entryPoints)) assert.equal(file, `./src/${name}.ts`);
});

test("imports between layers point one way", () => {
  const wrong = imports.filter(({ from, to }) => {
    const [here, there] = [layerOf(from), layerOf(to)];
    if (here === there || ground.includes(there) || ground.includes(nameOf(to))) return false;
    const allowed = arrows[here];
    assert.ok(allowed !== undefined, `src/${here} is a layer that test/structure.test.ts does not know`);
    return !allowed.some(
      (name) => name === "*" || name === there || (name.includes("/") && name === nameOf(to)),
    );
  });
  assert.deepEqual(
    wrong.map(({ from, to }) => `${nameOf(from)} -> ${nameOf(to)}`),
    [],
  );
});

test("no import points upward", () => {
  const rows = [
    ["entry point", "cli"],
    ["console", "testing", "integrations"],
    ["consumer"],
    ["operate"],
    ["brokers"],
    ["webhooks", "relay"],
    ["inbox"],
    ["queue", "outbox", "doctor"],
    ["store", "observe"],
    ["message", "orm"],
    ground,
  ];
  const rowOf = (file: string): number => rows.findIndex((row) => row.includes(layerOf(file)));
  assert.deepEqual(
    files.filter((file) => rowOf(file) === -1),
    [],
  );
  const upward = imports.filter(({ from, to }) => rowOf(to) < rowOf(from));
  assert.deepEqual(
    upward.map(({ from, to }) => `${nameOf(from)} -> ${nameOf(to)}`),
    [],
  );
});

test("a message goes one way: attempt, decide, record, finish", () => {
  const importsInto = (from: RegExp, to: RegExp): string[] =>
    imports
      .filter((one) => from.test(nameOf(one.from)) && to.test(nameOf(one.to)))
      .map((one) => `${nameOf(one.from)} -> ${nameOf(one.to)}`);
  assert.ok(importsInto(/^inbox\/path\/lane$/, /^inbox\/(attempt\/attempt|path\/finish)$/).length === 2);
  assert.deepEqual(importsInto(/^inbox\/attempt\//, /^inbox\/(failure|report|path)\//), []);

  const waits = nodesOf(parsed.get(join(src, "inbox/path/decide.ts"))!).filter(
    (node) =>
      ts.isAwaitExpression(node) ||
      node.kind === ts.SyntaxKind.AsyncKeyword ||
      (ts.isIdentifier(node) && ["Promise", "then", "LaneContext"].includes(node.text)),
  );
  assert.deepEqual(waits, []);

  const runtime = edgesOf(imports.filter(({ typeOnly }) => !typeOnly));
  assert.ok(reachedFrom(runtime, "inbox/path/conclude").has("inbox/path/finish"));
  assert.ok(!reachedFrom(runtime, "inbox/path/record").has("inbox/path/finish"), "record gives no outcome");
  assert.ok(!reachedFrom(runtime, "inbox/path/finish").has("inbox/path/decide"), "finish decides nothing");
});

test("optional packages are imported where they are asked for, never when the library is loaded", () => {
  const { peerDependencies = {} } = JSON.parse(readFileSync(join(root, "package.json"), "utf8")) as {
    peerDependencies?: Record<string, string>;
  };
  const optional = new Set(Object.keys(peerDependencies));
  assert.ok(optional.has("pg"));
  // Only who imports `transactional-inbox/nestjs` or `transactional-inbox/opentelemetry` loads these.
  const integration = [
    "integrations/nestjs/consumer-module",
    "integrations/nestjs/consumer-service",
    "nestjs",
  ].concat(
    "opentelemetry",
    "integrations/nestjs/nest-logger",
    "integrations/telemetry/opentelemetry",
    "integrations/telemetry/traced",
  );
  assert.deepEqual(
    imports.filter(({ from, to }) => integration.includes(nameOf(to)) && !integration.includes(nameOf(from))),
    [],
  );
  const wrong: string[] = [];
  for (const [file, tree] of parsed) {
    if (integration.includes(nameOf(file))) continue;
    for (const node of tree.statements) {
      if (!ts.isImportDeclaration(node) && !ts.isExportDeclaration(node)) continue;
      const typeOnly = ts.isImportDeclaration(node)
        ? node.importClause?.isTypeOnly === true
        : node.isTypeOnly;
      const specifier = node.moduleSpecifier;
      if (typeOnly || specifier === undefined || !ts.isStringLiteral(specifier)) continue;
      if (optional.has(specifier.text)) wrong.push(`${nameOf(file)} imports ${specifier.text}`);
    }
  }
  assert.deepEqual(wrong, []);
});

function nodesOf(tree: ts.Node): ts.Node[] {
  const nodes: ts.Node[] = [];
  const visit = (node: ts.Node): void => {
    nodes.push(node);
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return nodes;
}

const sample = (code: string): ts.SourceFile =>
  ts.createSourceFile("sample.ts", code, ts.ScriptTarget.Latest, true);

/** Every use of `Date` as a value counts, except those that are known not to read the clock. */
function readsClock(tree: ts.SourceFile): boolean {
  return nodesOf(tree).some((node) => {
    if (!ts.isIdentifier(node)) return false;
    if (node.text === "timeOrigin") return true;
    if (node.text !== "Date") return false;
    const { parent } = node;
    if (ts.isNewExpression(parent)) return (parent.arguments?.length ?? 0) === 0;
    if (ts.isPropertyAccessExpression(parent))
      return !["parse", "UTC", "prototype"].includes(parent.name.text);
    if (ts.isBinaryExpression(parent)) return parent.operatorToken.kind !== ts.SyntaxKind.InstanceOfKeyword;
    return !ts.isTypeReferenceNode(parent);
  });
}

/** The modules that may read the wall clock, and why. */
const clockReaders: Readonly<Record<string, string>> = {
  "brokers/http/destination": "signatures and Retry-After hold the time of day",
  "webhooks/receiver": "signatures hold the time of day",
  "doctor/doctor": "compares this clock with the database's",
  "observe/id-watch": "only warns",
  "outbox/check-effect": "dates an effect by the test kit's time",
  "outbox/clock": "turns the application's date into a delay, which the database counts",
  "testing/signed-request": "signatures hold the time of day",
  "testing/kit-clock": "tells a test the time from which its dates count",
};

test("no machine's wall clock decides anything: leases, windows and schedules are the database's", () => {
  for (const code of [
    "Date.now()",
    "f({ now: Date.now })",
    "const { now } = Date",
    "new Date",
    'Date["now"]()',
  ])
    assert.ok(readsClock(sample(code)), code);
  assert.ok(!readsClock(sample("const at: Date = x instanceof Date ? x : new Date(Date.parse(x))")));
  const readers = files.filter((file) => readsClock(parsed.get(file)!)).map(nameOf);
  assert.deepEqual(readers.sort(), Object.keys(clockReaders).sort());
});

/** Returns the expression that `node` changes, if it changes one. */
function changedBy(node: ts.Node): ts.Expression | undefined {
  const { FirstAssignment, LastAssignment, PlusPlusToken, MinusMinusToken } = ts.SyntaxKind;
  if (ts.isBinaryExpression(node))
    return node.operatorToken.kind >= FirstAssignment && node.operatorToken.kind <= LastAssignment
      ? node.left
      : undefined;
  if (ts.isPrefixUnaryExpression(node) || ts.isPostfixUnaryExpression(node))
    return node.operator === PlusPlusToken || node.operator === MinusMinusToken ? node.operand : undefined;
  if (ts.isDeleteExpression(node)) return node.expression;
  if (!ts.isCallExpression(node)) return undefined;
  if (node.expression.getText() === "Object.assign") return node.arguments[0];
  return /\.(set|add|delete|clear|push|pop|shift|unshift|splice)$/.test(node.expression.getText())
    ? node.expression
    : undefined;
}

/**
 * Returns the top-level names that are variables, that the module changes, or that start as an empty collection. Weak
 * collections do not count: their entries belong to the objects that are their keys.
 */
function stateOf(tree: ts.SourceFile): string[] {
  const changed = new Set(
    nodesOf(tree)
      .map((node) => changedBy(node)?.getText() ?? "")
      .filter((target) => !target.endsWith(".lastIndex"))
      .map((target) => /^\w+(?=[.[])/.exec(target)?.[0]),
  );
  return tree.statements
    .filter(ts.isVariableStatement)
    .flatMap(({ declarationList }) => declarationList.declarations)
    .filter(({ name, type, initializer, parent }) => {
      const value = initializer?.getText() ?? "";
      if ((parent.flags & ts.NodeFlags.Const) === 0) return true;
      if (/^(?:new Weak|privateSlot)/.test(value) || /^readonly/i.test(type?.getText() ?? "")) return false;
      return changed.has(name.getText()) || /^(new (Map|Set)(<.*>)?\(\)|\[\])$/s.test(value);
    })
    .map(({ name }) => name.getText());
}

/** The state that all inboxes of a process share, and why. */
const sharedState: Readonly<Record<string, string>> = {
  "brokers/http/in-turn: pending": "the whole process shares two threads for lookups",
  "cli/loader/import-module: modules": "a module of the user runs once in a process",
  "cli/loader/tsconfig: warned": "each warning is given once in a process",
  "relay/fit-trace: warned": "a process warns once for each destination",
  "inbox/crash/lost-connection: running": "a crash of the server ends the connections of every route",
  "message/json-meaning: openKeys": "scratch space of one synchronous call",
  "message/run-sieve: bytes": "scratch space of one synchronous call",
  "message/run-sieve: size": "scratch space of one synchronous call",
  "message/large-integers: recent":
    "a string does not show that it was parsed from a number, and any consumer may forward it",
  "observe/events: listeners": "subscriptions are for the whole process",
  "observe/log: anySeals": "a listener sees the messages of all consumers",
  "observe/log: unflushed": "written when the process exits",
  "observe/messaging-system: systems": "the broker of each queue, for spans",
  "orm/handler-scope: tasks": "a service function finds its handler without an argument",
  "store/built-work: watching": "sql must find the handler that calls it",
  "store/effects/effect-gate: gates": "any outbox must find the replay that owns its transaction",
  "store/effects/requests: listeners": "a handler's commit must find the relays of its process",
  "store/in-schema: texts": "a cache of statement texts",
  "store/statement: textPlaces": "a cache of the places where statements are built",
  "testing/databases: own": "one test server for each process",
  "util/io-batch: batch": "all sockets share one event loop",
  "store/drivers/tracers: depth": "tracing is suppressed only while a call of a driver is on the stack",
  "util/next-beat: phases": "consumers that share a pool must not all poll at one moment",
};

test("modules hold no state, except what is listed with a reason", () => {
  for (const code of [
    "let a = 1",
    "const a = new Map()",
    "const a = { n: 0 }; () => a.n++",
    "const a = [1]; () => a.push(2)",
  ])
    assert.deepEqual(stateOf(sample(code)), ["a"], code);
  assert.deepEqual(stateOf(sample("const a = new Set([1]); () => a.has(1)")), []);
  const state = files.flatMap((file) => stateOf(parsed.get(file)!).map((name) => `${nameOf(file)}: ${name}`));
  assert.deepEqual(state.sort(), Object.keys(sharedState).sort());
});

test("files are named in kebab-case", () => {
  assert.deepEqual(
    files.map(nameOf).filter((name) => !/^(\.?[a-z0-9-]+\/)*[a-z0-9-]+$/.test(name)),
    [],
  );
});

test("no file of the project names a registry's host or a path of one machine", () => {
  const listed = execFileSync("git", ["ls-files", "-z", "--cached", "--others", "--exclude-standard"], {
    cwd: root,
  });
  // Written in parts, so that this file does not hold what it looks for.
  const forbidden = [
    ["registry", "npmjs", "org"].join("\\."),
    ["npm", "pkg", "github", "com"].join("\\."),
    `"resolved":\\s*"http`,
    ["(?<![\\w.-])", "(root|work|home|Users)", "[a-z]"].join("/"),
    ["[A-Z]:", "Users"].join("\\\\"),
  ].map((pattern) => new RegExp(pattern));
  const wrong: string[] = [];
  for (const file of listed.toString("utf8").split("\0")) {
    if (file === "" || file.startsWith("test/support/samples/")) continue;
    let text: string;
    try {
      text = readFileSync(join(root, file), "utf8");
    } catch {
      continue;
    }
    for (const pattern of forbidden) {
      const found = pattern.exec(text);
      if (found !== null) wrong.push(`${file}: ${found[0]}`);
    }
  }
  assert.deepEqual(wrong, []);
});
