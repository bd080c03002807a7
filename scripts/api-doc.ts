import ts from "typescript";
import type { DocumentedType } from "./documented-types.ts";
import { addressOf, withMembers } from "./fields-doc.ts";
import { markdownTable } from "./markdown-table.ts";
import { commentOf, membersOf, type Exported, type PublicApi } from "./public-api.ts";

const isValue = ({ symbol, isTypeOnly }: Exported): boolean =>
  !isTypeOnly && (symbol.flags & ts.SymbolFlags.Value) !== 0;

/** The text of `docs/reference/api.md`, made from the exports and their comments. */
export function apiDocument({ checker, modules }: PublicApi, types: readonly DocumentedType[]): string {
  return [
    "# API reference",
    "",
    "Every export of the package, by import path. See also [options](options.md), [results and other types](types.md), [errors](errors.md) and the [command line](cli.md).",
    "`npm run docs` writes this page from the comments in `src/`.",
    "",
    ...[...modules].flatMap(([path, exports]) => [
      `## ${path}`,
      "",
      ...moduleSection(checker, exports, types),
    ]),
  ].join("\n");
}

function moduleSection(
  checker: ts.TypeChecker,
  exports: readonly Exported[],
  types: readonly DocumentedType[],
): string[] {
  const current = exports.filter(({ deprecated }) => deprecated === undefined);
  const deprecated = exports.filter((one) => !current.includes(one)).map(({ name }) => `\`${name}\``);
  const valueRow = (name: string, symbol: ts.Symbol): string[] => [
    `\`${name}${parametersOf(checker, symbol)}\``,
    `${describeValue(checker, symbol)} ${seeAlso(checker, symbol, types)}`.trim(),
  ];
  const typeRow = ({ name, symbol }: Exported): string[] => {
    const listed = types.find((type) => type.symbol === symbol);
    return listed === undefined
      ? [`\`${name}\``, describeType(checker, symbol)]
      : [`[\`${name}\`](${addressOf(listed)})`, commentOf(checker, symbol)];
  };
  const memberTable = (one: Exported): string[] => {
    const type = isValue(one)
      ? checker.getTypeOfSymbol(one.symbol)
      : checker.getDeclaredTypeOfSymbol(one.symbol);
    return [
      `### ${one.name}`,
      "",
      ...markdownTable(
        ["member", "description"],
        membersOf(type).map((member) => valueRow(member.name, member)),
      ),
    ];
  };
  const members = withMembers
    .flatMap((name) => current.filter((one) => one.name === name))
    .flatMap(memberTable);
  return [
    ...markdownTable(
      ["export", "description"],
      current.filter(isValue).map(({ name, symbol }) => valueRow(name, symbol)),
    ),
    ...(members.length === 0 ? [] : [...members, "### Types", ""]),
    ...markdownTable(["type", "description"], current.filter((one) => !isValue(one)).map(typeRow)),
    ...(deprecated.length === 0
      ? []
      : [`Deprecated, and kept for older programs: ${deprecated.join(", ")}.`, ""]),
  ];
}

/** Returns `(pool, options?)` for a function, and nothing for another value. */
function parametersOf(checker: ts.TypeChecker, symbol: ts.Symbol): string {
  const declaration = checker.getTypeOfSymbol(symbol).getCallSignatures()[0]?.getDeclaration();
  if (declaration === undefined) return "";
  const names = declaration.parameters.map((one) => {
    const name = /Options?\b/.test(one.type?.getText() ?? "") ? "options" : nameOf(checker, one);
    return one.dotDotDotToken ? `...${name}` : checker.isOptionalParameter(one) ? `${name}?` : name;
  });
  return `(${names.join(", ")})`;
}

/** A parameter that is taken apart is named after its fields. */
function nameOf(checker: ts.TypeChecker, parameter: ts.ParameterDeclaration): string {
  if (ts.isIdentifier(parameter.name)) return parameter.name.text;
  const names = membersOf(checker.getNonNullableType(checker.getTypeAtLocation(parameter))).map(
    ({ name }) => name,
  );
  return names.length === 0 ? "options" : `{ ${names.join(", ")} }`;
}

/** Links to the tables of a function's options and of its result. */
function seeAlso(checker: ts.TypeChecker, symbol: ts.Symbol, types: readonly DocumentedType[]): string {
  const declaration = checker.getTypeOfSymbol(symbol).getCallSignatures()[0]?.getDeclaration();
  const namesIn = (node: ts.Node | undefined): readonly string[] => node?.getText().match(/\w+/g) ?? [];
  const taken = declaration?.parameters.flatMap((one) => namesIn(one.type)) ?? [];
  const names = [
    ...taken.filter((name) => /(?:Options?|Filter|Input)$/.test(name)),
    ...namesIn(declaration?.type),
  ];
  const links = [...new Set(names)].flatMap((name) => {
    const [only, other] = types.filter((type) => type.symbol.name === name);
    return only === undefined || other !== undefined ? [] : `[${name}](${addressOf(only)})`;
  });
  return links.length === 0 ? "" : `See ${links.join(", ")}.`;
}

/** A value without a comment is described by its type. */
function describeValue(checker: ts.TypeChecker, symbol: ts.Symbol): string {
  if (symbol.flags & ts.SymbolFlags.ValueModule) return "A namespace. Its members are listed below.";
  const comment = commentOf(
    checker,
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol,
  );
  if (comment !== "") return comment;
  const type = checker.getTypeOfSymbol(symbol);
  const [call] = type.getCallSignatures();
  if (call === undefined) return `\`${checker.typeToString(type)}\``;
  return `Returns \`${checker.typeToString(call.getReturnType())}\`.`;
}

/** A type without a comment is described by its definition. */
const describeType = (checker: ts.TypeChecker, symbol: ts.Symbol): string =>
  commentOf(checker, symbol) ||
  `\`${symbol.declarations?.find(ts.isTypeAliasDeclaration)?.type.getText() ?? symbol.name}\``;
