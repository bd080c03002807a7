import ts from "typescript";

type Edit = readonly [from: number, to: number, text: string];

/** What `load-module.cjs` replaces. It does not parse, so it would replace this inside a string too. */
const looksLikeModuleSyntax = /^(?:import|export) |import\.meta\.|\/\* later \*\//m;

/**
 * Shortens a built module and keeps it readable: tabs indent it, and the declaration files alone have the doc comments.
 * Each import and the export get one line, and each `import()` a mark, for `load-module.cjs`. Strings stay as they are.
 */
export function compact(path: string, code: string): string {
  const source = ts.createSourceFile(path, code, ts.ScriptTarget.Latest, false, ts.ScriptKind.JS);
  const edits: Edit[] = [];
  const computed = computedTexts(source);
  const visit = (node: ts.Node): void => {
    const from = node.getStart(source);
    const text = (): string => code.slice(from, node.end);
    if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) {
      edits.push([from, node.end, text().replace(/\n */g, " ")]);
    } else if (node.kind === ts.SyntaxKind.ImportKeyword) {
      edits.push([from, node.end, "/* later */ import"]);
    } else if (ts.isLiteralExpression(node) || ts.isTemplateLiteralToken(node)) {
      if (!path.startsWith("cli/") && looksLikeModuleSyntax.test(text()))
        throw new Error(`A string in ${path} looks like an import or an export: ${text()}`);
      edits.push([from, node.end, ts.isRegularExpressionLiteral(node) ? inAscii(text()) : text()]);
    } else if (computed.has(node)) {
      edits.push([from, from, "/* @__PURE__ */ (() => "]);
      ts.forEachChild(node, visit);
      edits.push([node.end, node.end, ")()"]);
    } else ts.forEachChild(node, visit);
  };
  ts.forEachChild(source, visit);
  let done = 0;
  const parts = edits.map(([from, to, text]) => {
    const before = shortened(code.slice(done, from));
    done = to;
    return before + text;
  });
  return parts.join("") + shortened(code.slice(done));
}

/** The module's constants that are templates, such as SQL. A bundler keeps an unused template unless it is marked as pure. */
function computedTexts(source: ts.SourceFile): Set<ts.Node> {
  return new Set(
    source.statements
      .filter(ts.isVariableStatement)
      .flatMap(({ declarationList }) => declarationList.declarations)
      .flatMap(({ initializer }) => initializer ?? [])
      .filter(ts.isTemplateExpression),
  );
}

/** One character such as "…" makes V8 keep the whole module with two bytes for each character. esbuild escapes only those in strings. */
const inAscii = (text: string): string =>
  text.replace(/\\\\|\\?([\u0080-\uffff])/g, (same, other: string | undefined) =>
    other === undefined ? same : `\\u${other.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

const shortened = (code: string): string =>
  inAscii(code)
    .replace(/\n *\/\*\*(?:[^*]|\*(?!\/))*\*\/(?=\n)/g, "")
    .replace(/\n((?: {2})+)/g, (_, spaces: string) => `\n${"\t".repeat(spaces.length / 2)}`);
