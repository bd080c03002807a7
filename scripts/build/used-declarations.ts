import { posix } from "node:path";
import ts from "typescript";

/** Stands for all exports of a file. */
const everything = "*";

/** A declaration, or one name of an import or export list. */
type Part = ts.Statement | ts.ImportSpecifier | ts.ExportSpecifier;

/**
 * Returns the text of each declaration file that the entry points need, without the declarations that they do not reach.
 * A file is named by its path without an extension. In doubt a declaration stays.
 */
export function usedDeclarations(
  entries: readonly string[],
  read: (file: string) => string,
): Map<string, string> {
  const files = new Map<string, ts.SourceFile>();
  const asked = new Set<string>();
  const used = new Set<Part>();

  function useExport(file: string, name: string): void {
    if (asked.has(`${file} ${name}`)) return;
    asked.add(`${file} ${name}`);
    if (!files.has(file))
      files.set(file, ts.createSourceFile(file, read(file), ts.ScriptTarget.Latest, true));
    for (const statement of files.get(file)!.statements) {
      if (ts.isImportDeclaration(statement)) {
        // An import without names, and a file's additions to other modules, act by being there.
        if (statement.importClause === undefined)
          useFrom(file, statement, statement.moduleSpecifier, everything);
      } else if (ts.isExportDeclaration(statement)) useExportList(file, statement, name);
      else if (isAugmentation(statement)) use(file, statement);
      else if (name === everything ? isExported(statement) : namesOf(statement).includes(name))
        use(file, statement);
    }
  }

  function useExportList(file: string, statement: ts.ExportDeclaration, name: string): void {
    const { exportClause: list, moduleSpecifier: from } = statement;
    if (list === undefined) return useFrom(file, statement, from!, name);
    if (ts.isNamespaceExport(list)) return useFrom(file, statement, from!, everything);
    for (const element of list.elements) {
      if (name !== everything && element.name.text !== name) continue;
      const original = (element.propertyName ?? element.name).text;
      used.add(element);
      if (from === undefined) useLocal(file, original, everything);
      else useFrom(file, element, from, original);
    }
  }

  function useFrom(file: string, part: Part, from: ts.Node, name: string): void {
    used.add(part);
    const path = from.getText().slice(1, -1);
    if (path.startsWith(".")) useExport(posix.join(posix.dirname(file), path.replace(/\.[jt]s$/, "")), name);
  }

  /** @param member What is taken from `name`, if that is a whole imported module. */
  function useLocal(file: string, name: string, member: string): void {
    for (const statement of files.get(file)!.statements) {
      if (namesOf(statement).includes(name)) use(file, statement);
      if (!ts.isImportDeclaration(statement) || statement.importClause === undefined) continue;
      const { name: byDefault, namedBindings: bindings } = statement.importClause;
      const from = statement.moduleSpecifier;
      if (byDefault?.text === name) useFrom(file, statement, from, everything);
      if (bindings === undefined) continue;
      if (ts.isNamespaceImport(bindings)) {
        if (bindings.name.text === name) useFrom(file, statement, from, member);
        continue;
      }
      const element = bindings.elements.find((one) => one.name.text === name);
      if (element !== undefined) useFrom(file, element, from, (element.propertyName ?? element.name).text);
    }
  }

  function use(file: string, statement: ts.Statement): void {
    if (used.has(statement)) return;
    used.add(statement);
    const visit = (node: ts.Node): void => {
      if (ts.isImportTypeNode(node))
        useFrom(file, statement, node.argument, node.qualifier?.getText().split(".")[0] ?? everything);
      else if (ts.isIdentifier(node) && isReference(node)) useLocal(file, node.text, memberAfter(node));
      ts.forEachChild(node, visit);
    };
    visit(statement);
  }

  for (const entry of entries) useExport(entry, everything);
  return new Map([...files].map(([file, source]) => [file, textOf(source, used)]));
}

function textOf(source: ts.SourceFile, used: ReadonlySet<Part>): string {
  const kept = source.statements.map((statement) => {
    if (used.has(statement)) return statement.getFullText();
    const list = ts.isImportDeclaration(statement)
      ? statement.importClause?.namedBindings
      : ts.isExportDeclaration(statement)
        ? statement.exportClause
        : undefined;
    if (list === undefined || !("elements" in list)) return "";
    const names = [...list.elements].filter((element) => used.has(element));
    if (names.length === 0) return "";
    const [before, after] = [
      source.text.slice(statement.pos, list.getStart()),
      source.text.slice(list.end, statement.end),
    ];
    return `${before}{${names.map((element) => element.getFullText()).join(",")} }${after}`;
  });
  // Without an export list, a declaration file exports its private declarations too.
  return `${kept.join("").trimStart()}\nexport {};\n`;
}

function namesOf(statement: ts.Statement): string[] {
  if (ts.isVariableStatement(statement))
    return statement.declarationList.declarations.map(({ name }) => name.getText());
  const { name } = statement as ts.DeclarationStatement;
  return name === undefined ? [] : [name.text];
}

const isExported = (statement: ts.Statement): boolean =>
  ts.isExportAssignment(statement) ||
  (ts.canHaveModifiers(statement) &&
    (ts.getModifiers(statement) ?? []).some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword));

const isAugmentation = (statement: ts.Statement): boolean =>
  ts.isModuleDeclaration(statement) && (statement.flags & ts.NodeFlags.Namespace) === 0;

/** False for the name of a member or a parameter, which says nothing about a declaration of the same name. */
function isReference(node: ts.Identifier): boolean {
  const { parent } = node;
  if (ts.isQualifiedName(parent)) return parent.left === node;
  return !(
    (ts.isTypeElement(parent) || ts.isClassElement(parent) || ts.isParameter(parent)) &&
    parent.name === node
  );
}

function memberAfter({ parent }: ts.Identifier): string {
  if (ts.isQualifiedName(parent)) return parent.right.text;
  return ts.isPropertyAccessExpression(parent) ? parent.name.text : everything;
}
