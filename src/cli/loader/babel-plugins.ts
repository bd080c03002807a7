// Plugins for the Babel inside jiti.
import type { SourceMap } from "node:module";
import type { TsConfigJson } from "get-tsconfig";

/** The fields of Babel's nodes that are used here. */
interface Node {
  readonly type: string;
  loc?: { readonly start: { readonly line: number; readonly column: number }; readonly end: unknown };
  decorators?: readonly { expression: Node }[] | null;
  readonly key?: Node;
  readonly name?: string;
  readonly value?: unknown;
  readonly computed?: boolean;
  readonly static?: boolean;
  readonly source?: Node | null;
  readonly declaration?: Node | null;
  readonly declarations?: readonly { readonly init: Node | null }[];
}

interface Path {
  readonly node: Node;
  traverse(visitor: Readonly<Record<string, (path: Path) => void>>): void;
  insertAfter(node: Node): void;
  remove(): void;
}

interface Babel {
  readonly types: {
    traverseFast(node: Node, visit: (node: Node) => void): void;
    stringLiteral(text: string): Node;
    staticBlock(statements: readonly Node[]): Node;
  };
  readonly template: Readonly<
    Record<"statement" | "expression", (code: string) => (parts: Readonly<Record<string, Node>>) => Node>
  >;
}

/** Puts compiled code on the line that it has in the source, so that an error names the right line. */
export const onSourceLines = (map: SourceMap) => (babel: Babel) => ({
  pre: ({ ast }: { readonly ast: Node }) =>
    babel.types.traverseFast(ast, (node) => {
      const found = node.loc && map.findEntry(node.loc.start.line - 1, node.loc.start.column);
      const start = { line: found && "originalLine" in found ? found.originalLine + 1 : 1, column: 0 };
      node.loc = { start, end: start };
    }),
});

/** Calls `found` if a statement such as `dotenv.config()` stands above an import. Babel runs the import first. */
export const findingEarlyStatement = (found: () => void) => () => ({
  pre({ ast }: { readonly ast: { readonly program: { readonly body: readonly Node[] } } }): void {
    const { body } = ast.program;
    if (body.slice(0, body.findLastIndex(({ source }) => source) + 1).some(computes)) found();
  },
});

function computes({ type, declaration, declarations }: Node): boolean {
  if (declaration) return computes(declaration);
  if (declarations)
    return declarations.some(
      ({ init }) => init && !/^(?:String|Numeric|BigInt|RegExp)Literal$/.test(init.type),
    );
  return /(?<!Empty)Statement$|Expression$|^ClassDeclaration$/.test(type);
}

const needsCompiler =
  "Standard decorators need TypeScript 5.4 to 6. Run: npm install -D @typescript/typescript6";

/** Treats fields as TypeScript does. jiti cannot decorate a field, and takes every decorator for an experimental one. */
export const likeTypeScript = (settings: TsConfigJson.CompilerOptions) => (babel: Babel) => {
  // Without reflect-metadata, jiti's own decorators return their target, which would replace the descriptor.
  // Only a standard decorator returns a function, and the method would run without it.
  const checked = babel.template.expression(`((decorate) => (target, ...rest) => {
    const result = decorate(target, ...rest);
    if (result === target) return undefined;
    if (typeof result === "function") throw new Error(TEXT);
    return result;
  })(DECORATOR)`);
  function method({ node }: Path): void {
    for (const one of node.decorators ?? [])
      one.expression = checked({ DECORATOR: one.expression, TEXT: babel.types.stringLiteral(needsCompiler) });
  }
  function field(path: Path): void {
    const { node } = path;
    if (node.decorators?.length && !settings.experimentalDecorators) throw new Error(needsCompiler);
    const KEY =
      node.computed || node.key!.name === undefined ? node.key! : babel.types.stringLiteral(node.key!.name);
    const call = babel.template.statement(`DECORATOR(${node.static ? "this" : "this.prototype"}, KEY)`);
    const calls = (node.decorators ?? [])
      .toReversed()
      .map(({ expression }) => call({ DECORATOR: expression, KEY }));
    node.decorators = null;
    if (calls.length > 0) path.insertAfter(babel.types.staticBlock(calls));
    if (!node.value && !settings.useDefineForClassFields) path.remove();
  }
  // Before the plugin for decorators reaches the classes, and after the one for their metadata.
  return {
    visitor: { Program: (path: Path) => path.traverse({ ClassMethod: method, ClassProperty: field }) },
  };
};
