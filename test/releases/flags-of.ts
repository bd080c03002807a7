import type { Command } from "commander";

/** Lists the flags of a command and of all commands below it, by path. Hidden commands and flags count too. */
export const flagsOf = (command: Command, path: string): [string, string[]][] => [
  [path, ["-h", "--help", ...command.options.flatMap(({ flags }) => flags.split(/[ ,]+/))]],
  ...command.commands.flatMap((below) =>
    [below.name(), ...below.aliases()].flatMap((name) => flagsOf(below, `${path} ${name}`)),
  ),
];
