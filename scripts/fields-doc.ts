import type ts from "typescript";
import type { DocumentedType } from "./documented-types.ts";
import { fieldsOf, type Field } from "./fields.ts";
import { markdownTable } from "./markdown-table.ts";
import { commentOf } from "./public-api.ts";
import { declaredTypes, withMembers } from "./reference-groups.ts";
import { subjectOf, subjects, type Subject } from "./reference-subjects.ts";

const head = `# Options and results

The fields of every option, message and result, by subject. The [API reference](api.md) leads from each function to its types.
\`npm run docs\` writes these pages from the comments in \`src/\`.
`;

/** If a result has so many fields of another table, it names them and links to that table. Options always link. */
const sharedFrom = 8;

const isOptions = ({ symbol }: DocumentedType): boolean =>
  /(?:Options?|Definition|^Webhook|^(?:Own|Made)Destination)$/.test(symbol.name);

/** The address of a type's section, from `docs/reference/`. */
export function addressOf(type: DocumentedType): string {
  const page = withMembers.includes(type.title) ? "api" : `options/${subjectOf(type).page}`;
  return `${page}.md#${type.title.toLowerCase().replace(" (", "-").replace(")", "")}`;
}

interface Table {
  readonly type: DocumentedType;
  readonly fields: readonly Field[];
}

const isSame = (one: Field, other: Field): boolean =>
  one.declaration === other.declaration && one.name === other.name && one.meaning === other.meaning;

/** The text of `docs/reference/options.md` and of a page for each subject, by path. They are made from the types and their comments. */
export function optionsDocuments(
  checker: ts.TypeChecker,
  types: readonly DocumentedType[],
): Readonly<Record<string, string>> {
  const tables = types
    .filter(({ title }) => !withMembers.includes(title))
    .map((type): Table => ({ type, fields: fieldsOf(checker, type.symbol) }));
  const named = (title: string): Table => {
    const table = tables.find(({ type }) => type.title === title);
    if (table === undefined) throw new Error(`reference-groups.ts names ${title}, which has no table.`);
    return table;
  };
  const declared = declaredTypes.map(named);
  const others = tables.filter((table) => !declared.includes(table));
  const inOrder = [
    ...declared,
    ...others.filter(({ type }) => isOptions(type)),
    ...others.filter(({ type }) => !isOptions(type)),
  ];
  // The table that describes a field: one of the declared consumer, or else that of the interface which has it first-hand.
  const homeOf = (field: Field, { type: own }: Table): DocumentedType | undefined => {
    const all = inOrder
      .filter(({ fields }) => fields.some((one) => isSame(one, field)))
      .map(({ type }) => type);
    const ofConsumer = all.find((type) => declaredTypes.includes(type.title));
    const firstHand = all.find(({ symbol }) =>
      symbol.declarations?.some((one) => one === field.declaration.parent),
    );
    if (!isOptions(own)) return ofConsumer ?? firstHand;
    // The options of each destination thus link to DeliveryOptions alone, although a declared destination has most of them too.
    const isUsual = firstHand !== undefined && isOptions(firstHand);
    return isUsual && !declaredTypes.includes(own.title) ? firstHand : (ofConsumer ?? firstHand);
  };
  const tablesOf = (subject: Subject): readonly Table[] =>
    inOrder.filter(({ type }) => subjectOf(type) === subject);
  const pages = subjects.map((subject): [string, string] => [
    `docs/reference/options/${subject.page}.md`,
    [
      `# ${subject.title}`,
      "",
      `This page of the [options and results](../options.md) covers ${subject.about}. A field with \`?\` can be missing.`,
      "",
      // The addresses, and the links in comments, begin in the folder above.
      ...tablesOf(subject)
        .flatMap((table) => section(table, { checker, types, homeOf }))
        .map((line) =>
          line.replaceAll(/\]\((?=[\w./-]+\.md[#)])(options\/)?/g, (_, same) => (same ? "](" : "](../")),
        ),
    ].join("\n"),
  ]);
  const index = subjects.flatMap((subject) => [
    `## ${subject.title}`,
    "",
    `[${subject.title}](options/${subject.page}.md) covers ${subject.about}. Its types are:`,
    "",
    tablesOf(subject)
      .map(({ type }) => `[${type.title}](${addressOf(type)})`)
      .join(", "),
    "",
  ]);
  return { "docs/reference/options.md": [head, ...index].join("\n"), ...Object.fromEntries(pages) };
}

interface Page {
  readonly checker: ts.TypeChecker;
  readonly types: readonly DocumentedType[];
  readonly homeOf: (field: Field, table: Table) => DocumentedType | undefined;
}

function section(table: Table, { checker, types, homeOf }: Page): readonly string[] {
  const { type, fields: all } = table;
  const takesOptions = isOptions(type) || all.some(({ usual }) => usual !== undefined);
  // A required option is described wherever it is required.
  const homes = all.map((field) => (takesOptions && !field.isOptional ? undefined : homeOf(field, table)));
  const shared = [...new Set(homes)]
    .filter((home) => home !== undefined)
    .map((home) => ({ home, fields: all.filter((_, at) => homes[at] === home) }))
    .filter(({ home, fields }) => home !== type && (takesOptions || fields.length >= sharedFrom));
  const fields = all.filter((field) => !shared.some((one) => one.fields.includes(field)));
  // The type's name makes the heading's anchor unique, and tells the results of a search apart.
  const option = ({ name, type: written, isOptional, usual, meaning }: Field): readonly string[] => [
    `### ${type.symbol.name}.${name}`,
    "",
    meaning,
    "",
    `Type: ${typeCell(written, types)}. ${usual !== undefined ? `Default: ${usual}.` : isOptional ? "Optional." : "Required."}`,
    "",
  ];
  const row = ({ name, type: written, isOptional, meaning }: Field): readonly string[] => [
    `\`${name}${isOptional ? "?" : ""}\``,
    typeCell(written, types),
    meaning,
  ];
  const origin = type.path === undefined ? "Not exported by name." : `From \`${type.path}\`.`;
  return [
    `## ${type.title}`,
    "",
    `${commentOf(checker, type.symbol)} ${origin}`.trim(),
    "",
    ...shared.flatMap((one) => [
      `It has these fields of [${one.home.title}](${addressOf(one.home)}): ${one.fields.map(({ name }) => `\`${name}\``).join(", ")}.`,
      "",
    ]),
    ...(takesOptions ? fields.flatMap(option) : markdownTable(["field", "type", "meaning"], fields.map(row))),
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
