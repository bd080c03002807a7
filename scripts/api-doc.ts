import ts from "typescript";
import type { DocumentedType } from "./documented-types.ts";
import { addressOf } from "./fields-doc.ts";
import { markdownTable } from "./markdown-table.ts";
import { commentOf, membersOf, type Exported, type PublicApi } from "./public-api.ts";
import { mainGroups, type ExportGroup } from "./reference-groups.ts";

const mainPath = "transactional-inbox";

const head = `# API reference

Every export of the package, by import path. Begin with \`defineConsumer\`.
See also [options and results](options.md), [errors](errors.md) and the [command line](cli.md).
\`npm run docs\` writes this page from the comments in \`src/\`.
`;

interface Page {
  readonly checker: ts.TypeChecker;
  readonly types: readonly DocumentedType[];
}

const isValue = ({ symbol, isTypeOnly }: Exported): boolean =>
  !isTypeOnly && (symbol.flags & ts.SymbolFlags.Value) !== 0;
const isIn = ({ calls, objects }: ExportGroup, { name }: Exported): boolean =>
  calls.includes(name) || objects.includes(name);
const headed = (heading: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [heading, "", ...lines];

/** The text of `docs/reference/api.md`, made from the exports and their comments. */
export function apiDocument({ checker, modules }: PublicApi, types: readonly DocumentedType[]): string {
  const page = { checker, types };
  const sections = [...modules].flatMap(([path, exports]) =>
    headed(`## ${path}`, path === mainPath ? mainSection(page, exports) : moduleSection(page, exports)),
  );
  return [head, ...sections].join("\n");
}

function mainSection(page: Page, exports: readonly Exported[]): readonly string[] {
  const others = exports.filter((one) => !mainGroups.some((group) => isIn(group, one)));
  return [
    ...mainGroups.flatMap((group) => headed(`### ${group.title}`, groupTables(page, exports, group))),
    ...headed("### Other exports", valueTable(page, others.filter(isValue))),
    ...headed("### Types", typeTable(page, others)),
  ];
}

const moduleSection = (page: Page, exports: readonly Exported[]): readonly string[] => [
  ...valueTable(page, exports.filter(isValue)),
  ...typeTable(page, exports),
];

/** The calls of a group in its own order, and then the members of each of its objects. */
function groupTables(page: Page, exports: readonly Exported[], group: ExportGroup): readonly string[] {
  const named = (names: readonly string[]): readonly Exported[] =>
    names.flatMap((name) => exports.filter((one) => one.name === name));
  return [
    ...valueTable(page, named(group.calls)),
    ...named(group.objects).flatMap((one) => headed(`#### ${one.name}`, memberTable(page, one))),
  ];
}

const valueRow = ({ checker, types }: Page, name: string, symbol: ts.Symbol): string[] => [
  `\`${name}${parametersOf(checker, symbol)}\``,
  `${describeValue(checker, symbol)} ${seeAlso(checker, symbol, types)}`.trim(),
];

const valueTable = (page: Page, values: readonly Exported[]): readonly string[] =>
  markdownTable(
    ["export", "description"],
    values.map(({ name, symbol }) => valueRow(page, name, symbol)),
  );

function memberTable(page: Page, one: Exported): readonly string[] {
  const { checker } = page;
  const type = isValue(one)
    ? checker.getTypeOfSymbol(one.symbol)
    : checker.getDeclaredTypeOfSymbol(one.symbol);
  return markdownTable(
    ["member", "description"],
    membersOf(type).map((member) => valueRow(page, member.name, member)),
  );
}

/** The types without a table of their own are described here. The others are only named, with a link. */
function typeTable({ checker, types }: Page, exports: readonly Exported[]): readonly string[] {
  const all = exports
    .filter((one) => !isValue(one))
    .map((one) => ({ ...one, listed: types.find(({ symbol }) => symbol === one.symbol) }));
  const links = all.flatMap(({ name, listed }) => (listed ? `[\`${name}\`](${addressOf(listed)})` : []));
  return [
    ...markdownTable(
      ["type", "description"],
      all
        .filter(({ listed }) => listed === undefined)
        .map(({ name, symbol }) => [`\`${name}\``, describeType(checker, symbol)]),
    ),
    ...(links.length === 0 ? [] : [`Types with a list of their fields: ${links.join(", ")}.`, ""]),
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
