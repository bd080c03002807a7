import ts from "typescript";
import { markdownTable } from "./markdown-table.ts";
import { commentOf, membersOf, writtenType, type PublicApi } from "./public-api.ts";

/** The tables of `docs/options.md`: a title, and the exported type whose options it lists. */
const tables: readonly (readonly [title: string, type: string])[] = [
  ["postgres", "PostgresOptions"],
  ["migrate", "MigrateOptions"],
  ["createInbox", "InboxOptions"],
  ["createInbox: retry", "RetryOptions"],
  ["inbox.run", "RunOptions"],
  ["inbox.work", "WorkOptions"],
  ["createRelay", "RelayOptions"],
  ["Every destination of a relay", "DeliveryOptions"],
];

/** The text of `docs/options.md`, made from the types and their comments. */
export function optionsDocument({ checker, modules }: PublicApi): string {
  const sections = tables.flatMap(([title, type]) => {
    const found = [...modules.values()]
      .flat()
      .find(({ name, deprecated }) => name === type && deprecated === undefined);
    if (found === undefined) throw new Error(`The package does not export ${type}.`);
    const rows = membersOf(checker.getDeclaredTypeOfSymbol(found.symbol)).map((option) =>
      rowOf(checker, option),
    );
    return [`## ${title}`, "", ...markdownTable(["option", "type", "default", "description"], rows)];
  });
  return [
    "# Options",
    "",
    "Made from the types and their comments in `src/` by `npm run docs`. The options of each broker's source are on its page.",
    "",
    ...sections,
  ].join("\n");
}

/** The sentence that begins with "Default" moves from the comment into a column of its own. */
function rowOf(checker: ts.TypeChecker, option: ts.Symbol): string[] {
  const comment = commentOf(checker, option);
  const [sentence = "", value = ""] = / Default:? (.*?)\.(?= |$)/.exec(comment) ?? [];
  const optional = (option.flags & ts.SymbolFlags.Optional) !== 0;
  return [
    `\`${option.name}\``,
    `\`${writtenType(option)}\``,
    optional ? value : "required",
    comment.replace(sentence, ""),
  ];
}
