import { Option, type Command } from "commander";
import { storeCommand, withStore, type DecisionOptions, type Opened } from "../../cli/command.ts";
import { UsageError } from "../../cli/exit-codes.ts";
import type { Io } from "../../cli/io.ts";
import { time, wholeNumber } from "../../cli/flags/options.ts";
import { factLines, printRows, type Value } from "../../cli/output/table.ts";
import type { AdminOptions } from "../../operate/admin-types.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { WaitingState } from "../../store/queue/list-waiting.ts";

/** Everything that chooses messages or effects. A command has only some of it. */
export interface Filter extends QuarantineFilter {
  readonly effectId?: string;
  readonly state?: WaitingState;
  readonly limit?: number;
  readonly after?: string;
}

/** The options of an old command. */
export type Flags = Filter & DecisionOptions & { readonly all?: true; readonly expected?: number };

/** What the action of an old command works with. */
export interface Call<More = unknown> extends Opened {
  readonly io: Io;
  readonly args: readonly string[];
  readonly flags: Flags & More;
  readonly filter: Filter;
  /** For `createQuarantine` and the like. */
  readonly access: AdminOptions;
}

const ofEntries = ["code", "group", "producer", "tenant", "type", "key", "since", "until", "text"];
/** The flags that choose quarantined messages. */
export const messageFlags = ["consumer", "message-id", ...ofEntries];
/** The flags that choose quarantined effects. */
export const effectFlags = ["destination", "effect-id", ...ofEntries];
const filterNames = [
  ...ofEntries,
  "consumer",
  "messageId",
  "destination",
  "effectId",
  "status",
  "state",
  "limit",
  "after",
];

/** Adds options that take a value, by their names. */
export function withFlags(command: Command, names: readonly string[]): Command {
  for (const name of names) {
    const option = new Option(`--${name} <value>`);
    if (name === "since" || name === "until") option.argParser(time);
    if (name === "limit")
      option.argParser(wholeNumber(1, command.name() === "groups" ? 10_000 : 1_000)).default(100);
    if (name === "status") option.choices(["open", "retried", "repaired", "discarded", "all"]);
    if (name === "state") option.choices(["ready", "scheduled", "behind", "quarantined", "aside"]);
    command.addOption(option);
  }
  return command;
}

/** Gives a command an action that runs with the database open. */
export const connected = <More>(
  io: Io,
  command: Command,
  action: (call: Call<More>) => Promise<void>,
): Command =>
  command.action(() => {
    const flags = command.opts<Flags>() as Flags & More;
    const { args, parent } = command;
    if (io.manySchemas && parent?.name() === "outbox" && args.length > 0)
      throw new UsageError("Each schema has another entry with this id. Name the schema that you mean.");
    const filter = Object.fromEntries(Object.entries(flags).filter(([name]) => filterNames.includes(name)));
    return withStore(io, flags, (opened) => {
      const { redact, redactHeaders } = opened.config;
      const access = { store: opened.store, redact, redactHeaders };
      return action({ ...opened, io, args, flags, filter, access });
    });
  });

/** The description of an old command. */
export const replacedBy = (command: string): string => `deprecated: use inbox ${command}`;

/** Makes an old command with these flags. Its description names the command that replaces it. */
export const oldCommand = (name: string, replacement: string, flags: readonly string[] = []): Command =>
  withFlags(storeCommand(name, replacedBy(replacement)), flags);

const valueOf = (value: unknown): Value =>
  value instanceof Date || ["string", "number", "undefined"].includes(typeof value)
    ? (value as Value)
    : JSON.stringify(value);

/** Prints rows as JSON, or these columns as a table. */
export function printList<Row>(
  { io, flags }: Call,
  rows: readonly Row[],
  columns: readonly (keyof Row & string)[],
): void {
  const cells = (row: Row): Record<string, Value> =>
    Object.fromEntries(columns.map((name) => [name, valueOf(row[name])]));
  printRows(io, rows, { json: flags.json, none: "Nothing matches.", cells });
  if (rows.length === flags.limit) io.say(`There may be more: the limit is ${flags.limit}.`);
}

/** Prints an object as JSON, or a line for each field. */
export const printOne = ({ io, flags }: Call, one: object): void =>
  io.print(
    flags.json
      ? JSON.stringify(one)
      : factLines(Object.entries(one).map(([name, value]) => [name, valueOf(value)])).join("\n"),
  );
