// Makes a program of each `ts` block of the README and the guides. A block that calls `defineConsumer` is a program by itself. Any other block
// is a fragment, and goes into the consumer of its page.
import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import ts from "typescript";

/** A block, and the program that it is a part of. */
export interface GuideProgram {
  /** The page and the line, such as `docs/http.md:6`. */
  readonly place: string;
  readonly block: string;
  readonly code: string;
  /** The module that the block means if it imports a file such as `./billing.js`. */
  readonly consumer: string;
}

/** The page whose first consumer a page continues, if it shows none itself. */
const continued: Readonly<Record<string, string>> = {
  "docs/advanced/drivers.md": "docs/handlers.md",
  "docs/advanced/protection.md": "docs/handlers.md",
  "docs/advanced/serverless.md": "docs/handlers.md",
  "docs/advanced/transactions.md": "docs/handlers.md",
  "docs/operations/console.md": "docs/operations/encryption.md",
  "docs/operations/reconcile.md": "docs/operations/encryption.md",
  "docs/operations/repairs.md": "docs/operations/encryption.md",
  "docs/operations/replay.md": "docs/operations/encryption.md",
  "docs/sources/kafka.md": "docs/brokers.md",
  "docs/sources/nats.md": "docs/brokers.md",
  "docs/sources/pubsub.md": "docs/brokers.md",
  "docs/sources/sqs.md": "docs/brokers.md",
};

/** What the fragments of a page leave to their reader. */
const leftToReader: Readonly<Record<string, string>> = {
  "docs/advanced/protection.md": 'import { idempotent, versions } from "transactional-inbox";',
  "docs/handlers.md": "declare const cachedBalances: Map<string, number>;",
  "docs/operations/console.md":
    'declare function userOf(request: import("express").Request): import("transactional-inbox/console").Operator | undefined;',
};

/** Returns a program for each block of the checkout in `root`. */
export function guidePrograms(root: string): readonly GuideProgram[] {
  const guides = readdirSync(join(root, "docs"), { recursive: true, encoding: "utf8" });
  const pages = [
    "README.md",
    ...guides.filter((path) => path.endsWith(".md")).map((path) => `docs/${path}`),
    ...readdirSync(join(root, "examples")).map((name) => `examples/${name}/README.md`),
  ];
  return pages.filter((page) => existsSync(join(root, page))).flatMap((page) => programsOf(root, page));
}

const isProgram = (block: string): boolean => block.includes("defineConsumer({");

function blocksOf(root: string, page: string): readonly Pick<GuideProgram, "place" | "block">[] {
  const text = readFileSync(join(root, page), "utf8");
  return [...text.matchAll(/^ *```(?:ts|typescript)\b.*\n([^]*?)^ *```/gm)].map(
    ({ index, 1: block = "" }) => ({
      place: `${page}:${text.slice(0, index).split("\n").length}`,
      block,
    }),
  );
}

function programsOf(root: string, page: string): readonly GuideProgram[] {
  const consumer = blocksOf(root, continued[page] ?? page).find(({ block }) => isProgram(block))?.block ?? "";
  // A fragment may use what the fragments above it have declared.
  let above = withStatements(consumer, leftToReader[page] ?? "");
  return blocksOf(root, page).map(({ place, block }) => {
    if (consumer === "" || isProgram(block)) return { place, block, consumer, code: block };
    const isRoute = /^\w+: \{/.test(block);
    const [head = "", ...parts] = isRoute ? ["", "routes", block] : block.split(/^\/\/ in (.+):\n/m);
    let code = withStatements(above, head);
    if (parts.length === 0) above = code;
    for (let at = 0; at < parts.length; at += 2) code = withPart(code, parts[at]!, parts[at + 1]!);
    return { place, block, consumer, code };
  });
}

const parse = (code: string): ts.SourceFile =>
  ts.createSourceFile("block.ts", code, ts.ScriptTarget.Latest, true);

/** Adds statements to a program. If they declare a name that the program has, they take the place of that declaration. */
function withStatements(program: string, added: string): string {
  const names = new Set(parse(added).statements.flatMap(namesOf));
  const isReplaced = (node: ts.Node): boolean => namesOf(node).some((name) => names.has(name));
  const { statements } = parse(program);
  const texts = statements.map((one) =>
    !isReplaced(one) ? one.getText() : ts.isImportDeclaration(one) ? remainingImports(one, names) : "",
  );
  const at = statements.findIndex((one) => isReplaced(one) && !ts.isImportDeclaration(one));
  return texts.toSpliced(at < 0 ? texts.length : at, 0, added).join("\n");
}

/** Returns the names that a statement declares. */
function namesOf(node: ts.Node): readonly string[] {
  if (ts.isIdentifier(node)) return [node.text];
  if (ts.isExportAssignment(node)) return ["default"];
  if (ts.isVariableStatement(node)) return node.declarationList.declarations.flatMap(namesOf);
  if (ts.isObjectBindingPattern(node) || ts.isNamedImports(node)) return [...node.elements].flatMap(namesOf);
  if (ts.isImportDeclaration(node)) {
    const { name, namedBindings } = node.importClause ?? {};
    return [name, namedBindings].flatMap((one) => (one ? namesOf(one) : []));
  }
  const { name } = node as ts.NamedDeclaration;
  return name === undefined ? [] : namesOf(name);
}

function remainingImports(statement: ts.ImportDeclaration, taken: ReadonlySet<string>): string {
  const bindings = statement.importClause?.namedBindings;
  if (bindings === undefined || !ts.isNamedImports(bindings)) return "";
  const left = bindings.elements.filter(({ name }) => !taken.has(name.text)).map((one) => one.getText());
  return statement.getText().replace(bindings.getText(), `{ ${left.join(", ")} }`);
}

/** Puts a part where its comment says: `// in the handler:`, or into the options of a call, as with `// in kafka():`. */
function withPart(program: string, where: string, part: string): string {
  const nodes = nodesOf(parse(program));
  const propertyNamed = (name: string, among: readonly ts.Node[] = nodes): ts.Node | undefined =>
    among.find((node) => ts.isObjectLiteralElement(node) && node.name?.getText() === name);
  const replace = (node: ts.Node, text: string): string =>
    program.slice(0, node.getStart()) + text + program.slice(node.end).replace(/^,/, "");
  if (where === "the handler")
    return replace(propertyNamed("handler")!, `async handler({ id }, { db }) {\n${part}},`);

  const call = nodes
    .filter(ts.isCallExpression)
    .find((one) => one.expression.getText() === where.replace("()", ""));
  const object =
    call?.arguments[0] ?? (propertyNamed(where) as ts.PropertyAssignment | undefined)?.initializer;
  assert.ok(object && ts.isObjectLiteralExpression(object), `The page's program has no ${where}.`);
  const old = propertyNamed(/^(?:async )?(\w+)/.exec(part)![1]!, object.properties);
  const start = object.properties.pos;
  return old ? replace(old, part) : `${program.slice(0, start)}\n${part}${program.slice(start)}`;
}

const nodesOf = (node: ts.Node): readonly ts.Node[] => [node, ...node.getChildren().flatMap(nodesOf)];
