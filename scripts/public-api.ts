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
  /** The text of its `@deprecated` tag, if it has one. */
  readonly deprecated: string | undefined;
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
      target: ts.ScriptTarget.ES2023,
      module: ts.ModuleKind.NodeNext,
      lib: ["lib.es2023.d.ts"],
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
      return {
        name: alias.name,
        symbol,
        isTypeOnly,
        deprecated: deprecationOf(alias) ?? deprecationOf(symbol),
      };
    });
    const path = name === "index" ? "transactional-inbox" : `transactional-inbox/${name}`;
    return [path, exports.sort((a, b) => a.name.localeCompare(b.name, "en"))] as const;
  });
  return { checker, modules: new Map(modules) };
}

/** Returns the text of `@deprecated`, if every declaration has the tag: one old overload does not deprecate a function. */
export function deprecationOf({ declarations = [] }: ts.Symbol): string | undefined {
  const tags = declarations.map(ts.getJSDocDeprecatedTag);
  return tags.length > 0 && tags.every(Boolean)
    ? (ts.getTextOfJSDocComment(tags[0]?.comment) ?? "")
    : undefined;
}

/** Turns each page that a text names, such as `docs/advanced/drivers.md`, into a link from a page of `docs/reference`. */
export const withLinks = (text: string): string =>
  text.replaceAll(/`?docs\/((?:[a-z-]+\/)?([a-z-]+)\.md(?:#[a-z-]+)?)`?/g, "[$2](../$1)");

/** Returns the doc comment without its code blocks, with links for the pages that it names. */
export const commentOf = (checker: ts.TypeChecker, symbol: ts.Symbol): string =>
  withLinks(ts.displayPartsToString(symbol.getDocumentationComment(checker)))
    .replaceAll(/```.*?```/gs, "")
    .replaceAll(/\s+/g, " ")
    .trim();

/** An interface of `src/compat` extends a current one with what older releases had. Only the current one is documented. */
function currentMembers(type: ts.Type): readonly ts.Symbol[] {
  const inCompat = type.getSymbol()?.declarations?.[0]?.getSourceFile().fileName.includes("/src/compat/");
  const base = inCompat ? type.getBaseTypes()?.[0] : undefined;
  return base === undefined ? type.getProperties() : currentMembers(base);
}

/** Returns the members of a type that this package declares, including inherited ones, without deprecated and private ones. */
export const membersOf = (type: ts.Type): readonly ts.Symbol[] =>
  currentMembers(type).filter((member) => {
    const file = member.declarations?.[0]?.getSourceFile();
    return (
      file?.isDeclarationFile === false &&
      !/^(__@|#)/.test(member.name) &&
      deprecationOf(member) === undefined
    );
  });
