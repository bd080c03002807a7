import ts from "typescript";
import { markdownTable } from "./markdown-table.ts";
import { commentOf, membersOf, type Exported, type PublicApi } from "./public-api.ts";

/** The objects whose members get a table of their own. */
const withMembers = [
  "Inbox",
  "Run",
  "Work",
  "Message",
  "HandlerContext",
  "Admin",
  "Outbox",
  "Relay",
  "formats",
];

const isValue = ({ symbol }: Exported): boolean => (symbol.flags & ts.SymbolFlags.Value) !== 0;

/** The text of `docs/api.md`, made from the exports and their comments. */
export function apiDocument({ checker, modules }: PublicApi): string {
  return [
    "# API reference",
    "",
    "Every export of the package, by import path. See also [options](options.md), [errors](errors.md) and the [command line](cli.md).",
    "`npm run docs` writes this page from the comments in `src/`.",
    "",
    ...[...modules].flatMap(([path, exports]) => [`## ${path}`, "", ...moduleSection(checker, exports)]),
  ].join("\n");
}

function moduleSection(checker: ts.TypeChecker, exports: readonly Exported[]): string[] {
  const current = exports.filter(({ deprecated }) => deprecated === undefined);
  const deprecated = exports.filter((one) => !current.includes(one)).map(({ name }) => `\`${name}\``);
  const valueRow = (name: string, symbol: ts.Symbol): string[] => [
    `\`${name}${parametersOf(checker, symbol)}\``,
    describeValue(checker, symbol),
  ];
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
    ...markdownTable(
      ["type", "description"],
      current
        .filter((one) => !isValue(one))
        .map(({ name, symbol }) => [`\`${name}\``, describeType(checker, symbol)]),
    ),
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
    const name = ts.isIdentifier(one.name) ? one.name.text : "options";
    return one.dotDotDotToken ? `...${name}` : checker.isOptionalParameter(one) ? `${name}?` : name;
  });
  return `(${names.join(", ")})`;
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

/** Options, and types without a comment, are described by their fields or their definition. */
function describeType(checker: ts.TypeChecker, symbol: ts.Symbol): string {
  const comment = commentOf(checker, symbol);
  if (comment !== "" && !symbol.name.endsWith("Options")) return comment;
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const fields = membersOf(type).map(({ name }) => `\`${name}\``);
  if (fields.length > 0) return `${comment} Has ${fields.join(", ")}.`.trim();
  return comment || `\`${symbol.declarations?.find(ts.isTypeAliasDeclaration)?.type.getText() ?? "{}"}\``;
}
