import type { Command, Option } from "commander";
import { processIo } from "../src/cli/io.ts";
import { createProgram } from "../src/cli/program.ts";
import { redactFor } from "../src/cli/output/redact.ts";
import { markdownTable } from "./markdown-table.ts";

const head = `# Command line reference

Run a command as \`npx --no-install inbox COMMAND\`. \`--help\` adds examples, and \`inbox --version\` prints the version.
\`npm run docs\` writes this page from the commands in \`src/cli\`.

Commands find the database through \`DATABASE_URL\`, or through \`PGHOST\` and the other libpq variables. They write data to stdout and
everything else to stderr.

With \`--module\`, a command reads the schema, the routes, the encryption keys and the hidden fields from your consumer's module. Without it, pass \`--schema\` if yours is not
\`inbox\`, or a pattern such as \`'tenant_*'\`. Then name a module that exports \`payloadKeys\` with \`--config\` or \`INBOX_CONFIG\`.

## Exit codes

| code | meaning |
| --- | --- |
| 0 | it has done all that you asked |
| 1 | failed, or refused |
| 2 | usage error, or an unknown name |
| 3 | it has left something, could not search everything, or has found something that needs your attention |
| 130 | aborted by a second Ctrl-C |

With exit code 3, the command says how to finish the work. If only you can judge the case, add \`--allow-doubts\` to accept it.
For example, the inbox cannot tell a misspelt \`--type\` from one that it has not stored.
`;

/** An option that so many commands share is described once. */
const commonFrom = 6;

const leavesOf = (command: Command): Command[] =>
  command.commands.length === 0 ? [command] : command.createHelp().visibleCommands(command).flatMap(leavesOf);
const optionsOf = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);
const pathOf = (command: Command): string =>
  command.parent ? `${pathOf(command.parent)} ${command.name()}` : command.name();
const plain = (text: string): string => text.replaceAll(/[*<]/g, "\\$&");

/** The text of `docs/reference/cli.md`, made from the same definitions as `--help`. */
export function cliDocument(): string {
  const program = createProgram(processIo(redactFor({})));
  const help = program.createHelp();
  const commands = leavesOf(program);
  const rowOf = (option: Option): string[] => [
    `\`${option.flags}\``,
    plain(help.optionDescription(option)) + (option.mandatory ? " (required)" : ""),
  ];
  const keyOf = (option: Option): string => rowOf(option).join();
  const all = commands.flatMap(optionsOf);
  const keys = all.map(keyOf);
  const isCommon = (option: Option): boolean =>
    keys.filter((key) => key === keyOf(option)).length >= commonFrom;

  const section = (command: Command): string[] => {
    const common = optionsOf(command)
      .filter(isCommon)
      .map(({ long }) => `\`${long}\``);
    return [
      `## ${pathOf(command)}`,
      "",
      `\`${pathOf(command)} ${command.usage()}\`: ${plain(command.description())}.`,
      "",
      ...markdownTable(
        ["argument or option", "description"],
        [
          ...command.registeredArguments.map((one) => [
            `\`${one.name()}\``,
            plain(help.argumentDescription(one)),
          ]),
          ...optionsOf(command)
            .filter((option) => !isCommon(option))
            .map(rowOf),
        ],
      ),
      ...(common.length === 0 ? [] : [`Common options: ${common.join(", ")}.`, ""]),
    ];
  };
  return [
    head,
    "## Common options",
    "",
    ...markdownTable(
      ["option", "description"],
      all.filter((option, i) => isCommon(option) && keys.indexOf(keyOf(option)) === i).map(rowOf),
    ),
    ...commands.flatMap(section),
  ].join("\n");
}
