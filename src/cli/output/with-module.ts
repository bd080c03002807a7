import { printedCommand, type CommandOptions } from "../../message/printed-command.ts";
import { shellWord } from "../../util/show-value.ts";
import type { Io } from "../io.ts";

/** Gives a printed command the `--module` and the `--config` of the running one, so that it has the same keys and hides the same parts. */
export function withModule({ declared, configPath }: Io, line: string): string {
  // SQL and help need neither, and the command of a replay has its own.
  if (/;$|--help$|inbox replay run /.test(line)) return line;
  const flags: string[] = [];
  if (configPath !== undefined && configPath !== declared?.path && !/inbox (?:migrate|reconcile) /.test(line))
    flags.push(` --config ${shellWord(configPath)}`);
  // These show no payload, and refuse the module of another consumer.
  const about = /inbox (?:resume (?!--)|(?:reconcile|retention (?:retire|set) .*) --consumer )(.*)/.exec(
    line,
  )?.[1];
  if (declared === undefined && line.includes("inbox quarantine repair ")) flags.push(" --module MODULE");
  if (declared !== undefined && (about?.startsWith(`${shellWord(declared.definition.name)} `) ?? true)) {
    flags.push(` --module ${shellWord(declared.path)}`);
    // With such a module, the console takes no schema, and other commands would run in all schemas.
    if (typeof declared.definition.schema === "function") {
      if (line.includes("inbox console")) return line.replace(/ --schema \S+/, "") + flags.join("");
      if (!line.includes(" --schema ")) flags.push(" --schema inbox");
    }
  }
  return line.replace(/(?= -- |$)/, () => flags.join(""));
}

/** Makes the commands that a command prints as advice. */
export type Advise = (name: string, options?: CommandOptions) => string;

/** `printedCommand` for this schema, `withModule`. */
export const adviser =
  (io: Io, schema: string): Advise =>
  (name, options) =>
    withModule(io, printedCommand(schema, name, options));
