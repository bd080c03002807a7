import { createRequire, SourceMap, type SourceMapPayload } from "node:module";
import type { TsConfigJson } from "get-tsconfig";
import type * as TypeScript from "typescript";

/** How a file is loaded. */
interface Loading {
  readonly settings: TsConfigJson.CompilerOptions;
  /** Whether the project's own build makes CommonJS of it. */
  readonly isCommonJs: boolean;
  /** Whether it may use `await` at its top. It may not if it is required. */
  readonly mayWait: boolean;
}

/** JavaScript that still has its `import` and `export`, unless their place matters. */
export interface Compiled {
  readonly code: string;
  readonly map: SourceMap;
  /** What runs first, if a statement stands above an import in CommonJS. */
  readonly first: "statement" | "import" | undefined;
}

/**
 * Compiles one file with the TypeScript of its project, and checks no types. Returns `undefined` if the project has no compiler that
 * can be called. Throws a `SyntaxError` with the place.
 */
export function compileTypeScript(
  file: string,
  source: string,
  { settings, isCommonJs, mayWait }: Loading,
): Compiled | undefined {
  const ts = compilerOf(file);
  if (ts === undefined) return undefined;
  const own = ts.convertCompilerOptionsFromJson(settings, ".").options;
  const tree = ts.createSourceFile("module.ts", source, ts.ScriptTarget.Latest, true);
  const first = isCommonJs ? firstToRun(ts, tree) : undefined;
  const isInOrder = first === "statement";
  const { outputText, sourceMapText, diagnostics } = ts.transpileModule(source, {
    fileName: file.endsWith("x") ? "module.tsx" : "module.ts",
    reportDiagnostics: true,
    compilerOptions: {
      experimentalDecorators: decoratesParameter(ts, tree),
      ...own,
      target: ts.ScriptTarget.ES2022,
      ...(isInOrder
        ? {
            module: ts.ModuleKind.Node16,
            moduleResolution: ts.ModuleResolutionKind.Node16,
            esModuleInterop: true,
            verbatimModuleSyntax: false,
          }
        : { module: ts.ModuleKind.Preserve }),
      jsx: own.jsx === ts.JsxEmit.React ? own.jsx : ts.JsxEmit.ReactJSX,
      importHelpers: false,
      noEmitHelpers: false,
      rewriteRelativeImportExtensions: false,
      removeComments: true,
      sourceMap: true,
      inlineSourceMap: false,
    },
  });
  for (const { file: parsed, start = 0, messageText } of diagnostics ?? []) {
    if (parsed === undefined) continue;
    const { line, character } = parsed.getLineAndCharacterOfPosition(start);
    const text = ts.flattenDiagnosticMessageText(messageText, " ");
    throw new SyntaxError(`${file}:${line + 1}:${character + 1}: ${text}`);
  }
  return {
    // Types are read only if someone keeps them, because a class may be declared further down.
    code: (isInOrder && mayWait ? awaitingImports(ts, tree, outputText) : outputText)
      .replaceAll('__metadata("design:', 'Reflect.metadata?.("design:')
      .replace(/\/\/# sourceMappingURL=.*$/, ""),
    map: new SourceMap(JSON.parse(sourceMapText!) as SourceMapPayload),
    first,
  };
}

/** A decorated parameter can only be experimental, and would otherwise be left out in silence. */
const decoratesParameter = (ts: typeof TypeScript, node: TypeScript.Node): boolean =>
  (ts.isDecorator(node) && ts.isParameter(node.parent)) ||
  ts.forEachChild(node, (child) => decoratesParameter(ts, child)) === true;

/**
 * Looks for a statement such as `dotenv.config()` above an import. In CommonJS, `tsc` runs it first, and Babel would run it last.
 * A statement that needs a later import only works in Babel's order.
 */
function firstToRun(ts: typeof TypeScript, { statements }: TypeScript.SourceFile): Compiled["first"] {
  function isRun(one: TypeScript.Statement): boolean {
    const computes = (value: TypeScript.Node | undefined): boolean =>
      value !== undefined && !ts.isLiteralExpression(value);
    if (ts.isExpressionStatement(one)) return computes(one.expression);
    if (ts.isVariableStatement(one))
      return one.declarationList.declarations.some(({ initializer }) => computes(initializer));
    return ts.isExportAssignment(one) || ts.isClassDeclaration(one) || !ts.isDeclarationStatement(one);
  }
  /** Lists the variables that an import declares, or that a statement reads at once. */
  function namesIn(node: TypeScript.Node): string[] {
    if (ts.isIdentifier(node)) return [node.text];
    if (ts.isFunctionLike(node) || ts.isPartOfTypeNode(node)) return [];
    if (ts.isPropertyAccessExpression(node)) return namesIn(node.expression);
    if (ts.isPropertyAssignment(node) && ts.isIdentifier(node.name)) return namesIn(node.initializer);
    if (ts.isBindingElement(node)) return node.initializer ? namesIn(node.initializer) : [];
    if (ts.isPropertyDeclaration(node) && !(ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Static))
      return [];
    if (ts.isImportSpecifier(node)) return [node.name.text];
    return node.getChildren().flatMap(namesIn);
  }
  const early = statements.slice(0, statements.findLastIndex((one) => importedBy(ts, one) !== undefined) + 1);
  const needsLater = (one: TypeScript.Statement, at: number): boolean => {
    const later = early.slice(at).filter(ts.isImportDeclaration).flatMap(namesIn);
    return namesIn(one).some((name) => later.includes(name));
  };
  if (!early.some(isRun)) return undefined;
  return early.some((one, at) => isRun(one) && needsLater(one, at)) ? "import" : "statement";
}

/** Returns the module of an `import … from` or an `export … from`. */
const importedBy = (ts: typeof TypeScript, one: TypeScript.Statement): string | undefined =>
  ts.isImportDeclaration(one) || ts.isExportDeclaration(one)
    ? one.moduleSpecifier?.getText().slice(1, -1)
    : undefined;

/** Turns each `require` that TypeScript has made of an import into an awaited `import()`, because its module may use `await` at the top. */
function awaitingImports(ts: typeof TypeScript, { statements }: TypeScript.SourceFile, code: string): string {
  const imported = statements.map((one) => importedBy(ts, one));
  // An `export { default } from` must not wrap what the import gives a second time.
  return code
    .replace(/\b__importDefault\(([\w$]+)\)\.default\b/g, "$1.default")
    .replace(
      /^((?:const|var) [\w$]+ = |__exportStar\()?(?:__import\w+\(require\(["'](.+)["']\)\)|require\(["'](.+)["']\))(?=(?:, exports\))?;$)/gm,
      (all, before: string = "", wrapped?: string, plain?: string) =>
        imported.includes(wrapped ?? plain)
          ? `${before}await import(${JSON.stringify(wrapped ?? plain)})`
          : all,
    );
}

/** TypeScript has had `module: preserve` since 5.4. Version 7 cannot be called, so such projects keep version 6 under a second name. */
function compilerOf(file: string): typeof TypeScript | undefined {
  for (const name of ["typescript", "@typescript/typescript6"]) {
    try {
      const ts = createRequire(file)(name) as Partial<typeof TypeScript>;
      if (ts.transpileModule && ts.ModuleKind?.Preserve) return ts as typeof TypeScript;
    } catch {
      // It is not installed.
    }
  }
  return undefined;
}
