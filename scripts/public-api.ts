import { relative, resolve } from "node:path";
import ts from "typescript";
import { entryPoints } from "./entry-points.ts";

const root = resolve(import.meta.dirname, "..");

/** What the package exports, as the compiler sees it. */
export interface PublicApi {
  readonly checker: ts.TypeChecker;
  /** By import path, such as `transactional-inbox/kafka`. */
  readonly modules: ReadonlyMap<string, readonly Exported[]>;
}

export interface Exported {
  readonly name: string;
  readonly symbol: ts.Symbol;
  /** Whether it is exported with `type`, even if it is a class. */
  readonly isTypeOnly: boolean;
}

/** Reads the sources of all entry points. */
export function readPublicApi(): PublicApi {
  // The types of other packages would take most of the time, and no page shows them.
  const host: ts.CompilerHost = {
    ...ts.createCompilerHost({}),
    fileExists: (path) => !relative(root, path).includes("node_modules") && ts.sys.fileExists(path),
  };
  const program = ts.createProgram(
    Object.values(entryPoints).map((source) => resolve(root, source)),
    {
      strict: true,
      target: ts.ScriptTarget.ES2025,
      module: ts.ModuleKind.NodeNext,
      lib: ["lib.es2025.d.ts"],
      types: [],
    },
    host,
  );
  const checker = program.getTypeChecker();
  const modules = Object.entries(entryPoints).map(([name, source]) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(resolve(root, source))!)!;
    const exports = checker.getExportsOfModule(module).map((alias): Exported => {
      const symbol = alias.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(alias) : alias;
      const isTypeOnly = alias.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) ?? false;
      return { name: alias.name, symbol, isTypeOnly };
    });
    const path = name === "index" ? "transactional-inbox" : `transactional-inbox/${name}`;
    return [path, exports.sort((a, b) => a.name.localeCompare(b.name, "en"))] as const;
  });
  return { checker, modules: new Map(modules) };
}

/** Whether a declaration is only for the package itself. It has the tag `@deprecated`, so that editors strike it out and list it last. */
export const isInternal = ({ declarations = [] }: ts.Symbol): boolean =>
  declarations.length > 0 && declarations.every((one) => ts.getJSDocDeprecatedTag(one) !== undefined);

/** Turns each page that a text names, such as `docs/advanced/drivers.md`, into a link from a page of `docs/reference`. */
export const withLinks = (text: string): string =>
  text.replaceAll(/`?docs\/((?:[a-z-]+\/)?([a-z-]+)\.md(?:#[a-z-]+)?)`?/g, "[$2](../$1)");

/** Returns the doc comment without its code blocks, with links for the pages that it names. */
export const commentOf = (checker: ts.TypeChecker, symbol: ts.Symbol): string =>
  withLinks(ts.displayPartsToString(symbol.getDocumentationComment(checker)))
    .replaceAll(/```.*?```/gs, "")
    .replaceAll(/\s+/g, " ")
    .trim();

/** Returns the members of a type that this package declares, including inherited ones, without internal and private ones. */
export const membersOf = (type: ts.Type): readonly ts.Symbol[] =>
  type.getProperties().filter((member) => {
    const file = member.declarations?.[0]?.getSourceFile();
    return file?.isDeclarationFile === false && !/^(__@|#)/.test(member.name) && !isInternal(member);
  });
