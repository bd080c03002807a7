import type ts from "typescript";
import type { DocumentedType } from "./documented-types.ts";
import { fieldsOf, type Field } from "./fields.ts";
import { markdownTable } from "./markdown-table.ts";
import { commentOf } from "./public-api.ts";
import { declaredTypes, lowerLevelTypes, withMembers } from "./reference-groups.ts";

const head = `# Options and results

The fields of every option, message and result, by the name of its type. The [API reference](api.md) leads from each function to its types.
A field with \`?\` can be missing. \`npm run docs\` writes this page from the comments in \`src/\`.
`;

/** If a type has so many fields of another table, it names them and links to that table. */
const sharedFrom = 8;

const isOptions = ({ symbol }: DocumentedType): boolean =>
  /(?:Options?|Definition|^Webhook|^(?:Own|Made)Destination)$/.test(symbol.name);

/** The address of a type's table. */
export function addressOf(type: DocumentedType): string {
  const page = withMembers.includes(type.title) ? "api" : "options";
  return `${page}.md#${type.title.toLowerCase().replace(" (", "-").replace(")", "")}`;
}

interface Table {
  readonly type: DocumentedType;
  readonly fields: readonly Field[];
}

/** The text of `docs/reference/options.md`, made from the types and their comments. */
export function optionsDocument(checker: ts.TypeChecker, types: readonly DocumentedType[]): string {
  const tables = types
    .filter(({ title }) => !withMembers.includes(title))
    .map((type): Table => ({ type, fields: fieldsOf(checker, type.symbol) }));
  const named = (title: string): Table => {
    const table = tables.find(({ type }) => type.title === title);
    if (table === undefined) throw new Error(`reference-groups.ts names ${title}, which has no table.`);
    return table;
  };
  const [declared, lower] = [declaredTypes.map(named), lowerLevelTypes.map(named)];
  const others = tables.filter((table) => !declared.includes(table) && !lower.includes(table));
  // The table that describes a field: one of the declared consumer, or else that of the interface which has it first-hand.
  const homeOf = ({ declaration }: Field): DocumentedType | undefined =>
    declared.find(({ fields }) => fields.some((field) => field.declaration === declaration))?.type ??
    types.find(({ symbol }) => symbol.declarations?.some((one) => one === declaration.parent));
  const part = (title: string, own: readonly Table[]): readonly string[] => [
    `## ${title}`,
    "",
    ...own.flatMap((table) => section(table, { checker, types, homeOf })),
  ];
  return [
    head,
    ...part("The declared consumer", declared),
    ...part(
      "Other options",
      others.filter(({ type }) => isOptions(type)),
    ),
    ...part(
      "Results and other types",
      others.filter(({ type }) => !isOptions(type)),
    ),
    ...part("Lower-level calls", lower),
  ].join("\n");
}

interface Page {
  readonly checker: ts.TypeChecker;
  readonly types: readonly DocumentedType[];
  readonly homeOf: (field: Field) => DocumentedType | undefined;
}

function section({ type, fields: all }: Table, { checker, types, homeOf }: Page): readonly string[] {
  const shared = [...new Set(all.map(homeOf))]
    .filter((home) => home !== undefined)
    .map((home) => ({ home, fields: all.filter((field) => homeOf(field) === home) }))
    .filter(({ home, fields }) => home !== type && fields.length >= sharedFrom);
  const fields = all.filter((field) => !shared.some((one) => one.fields.includes(field)));
  const hasDefaults = isOptions(type) || fields.some(({ usual }) => usual !== undefined);
  const row = ({ name, type: written, isOptional, usual, meaning }: Field): readonly string[] => [
    `\`${name}${isOptional && !isOptions(type) ? "?" : ""}\``,
    typeCell(written, types),
    ...(hasDefaults ? [usual ?? (!isOptions(type) ? "" : isOptional ? "not set" : "required")] : []),
    meaning,
  ];
  const origin = type.path === undefined ? "Not exported by name." : `From \`${type.path}\`.`;
  return [
    `### ${type.title}`,
    "",
    `${commentOf(checker, type.symbol)} ${origin}`.trim(),
    "",
    ...markdownTable(["field", "type", ...(hasDefaults ? ["default"] : []), "meaning"], fields.map(row)),
    ...shared.flatMap((one) => [
      `It has these fields of [${one.home.title}](${addressOf(one.home)}): ${one.fields.map(({ name }) => `\`${name}\``).join(", ")}.`,
      "",
    ]),
  ];
}

/** A type that names one other type, and is not a function, is a link to it. */
function typeCell(written: string, types: readonly DocumentedType[]): string {
  const names: readonly string[] = written.match(/\w+/g) ?? [];
  const [only, other] = types.filter(({ symbol }) => names.includes(symbol.name));
  const code = written.includes("`") ? `\`\` ${written} \`\`` : `\`${written}\``;
  return only === undefined || other !== undefined || written.includes("=>")
    ? code
    : `[${code}](${addressOf(only)})`;
}
