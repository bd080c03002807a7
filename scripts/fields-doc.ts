import type ts from "typescript";
import type { DocumentedType } from "./documented-types.ts";
import { fieldsOf, type Field } from "./fields.ts";
import { markdownTable } from "./markdown-table.ts";
import { commentOf } from "./public-api.ts";

/** The objects whose members `docs/reference/api.md` lists. */
export const withMembers: readonly string[] = ["Inbox", "Run", "Work", "Admin", "Outbox", "Relay", "formats"];

const isOptions = ({ symbol }: DocumentedType): boolean => /Options?$/.test(symbol.name);

/** The address of a type's table. */
export function addressOf(type: DocumentedType): string {
  const page = withMembers.includes(type.title) ? "api" : isOptions(type) ? "options" : "types";
  return `${page}.md#${type.title.toLowerCase().replace(" (", "-").replace(")", "")}`;
}

/** The text of `docs/reference/options.md`, made from the types and their comments. */
export const optionsDocument = (checker: ts.TypeChecker, types: readonly DocumentedType[]): string =>
  [
    "# Options",
    "",
    "Every object of options, by the name of its type. The [API reference](api.md) leads from each function to its options.",
    "`npm run docs` writes this page from the comments in `src/`.",
    "",
    ...types.filter(isOptions).flatMap((type) => section(checker, type, types)),
  ].join("\n");

/** The text of `docs/reference/types.md`. */
export const typesDocument = (checker: ts.TypeChecker, types: readonly DocumentedType[]): string =>
  [
    "# Results and other types",
    "",
    "The fields of results, messages, filters and all other types except [options](options.md). A field with `?` can be missing.",
    "`npm run docs` writes this page from the comments in `src/`.",
    "",
    ...types
      .filter((type) => !isOptions(type) && !withMembers.includes(type.title))
      .flatMap((type) => section(checker, type, types)),
  ].join("\n");

function section(
  checker: ts.TypeChecker,
  type: DocumentedType,
  types: readonly DocumentedType[],
): readonly string[] {
  const fields = fieldsOf(checker, type.symbol);
  const hasDefaults = isOptions(type) || fields.some(({ usual }) => usual !== undefined);
  const row = ({ name, type: written, isOptional, usual, meaning }: Field): readonly string[] => [
    `\`${name}${isOptional && !isOptions(type) ? "?" : ""}\``,
    typeCell(written, types),
    ...(hasDefaults ? [usual ?? (!isOptions(type) ? "" : isOptional ? "not set" : "required")] : []),
    meaning,
  ];
  const origin = type.path === undefined ? "Not exported by name." : `From \`${type.path}\`.`;
  return [
    `## ${type.title}`,
    "",
    `${commentOf(checker, type.symbol)} ${origin}`.trim(),
    "",
    ...markdownTable(["field", "type", ...(hasDefaults ? ["default"] : []), "meaning"], fields.map(row)),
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
