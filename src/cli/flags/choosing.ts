import type { Command, Option } from "commander";
import {
  choosingFields,
  emptyRangeText,
  meantValue,
  refuseRepeated,
  trimmed,
} from "../../operate/typed-input.ts";
import { isStoredName } from "../../store/explain/stored-name.ts";
import { withStore, type StoreOptions } from "../command.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { type Call, has } from "./declared-flags.ts";

/** These choose too, but are used as they are typed, or are checked by their parser. */
const alsoChoosing = "since from until outcome state status schema source file messages".split(" ");

/** Whether an option chooses messages or parts. A run or a repair gives some of the same options to the messages that it makes. */
function chooses(command: Command, option: Option): boolean {
  const name = option.attributeName();
  if (has({ command }, "--max-line-bytes") && ["producer", "tenant"].includes(name)) return false;
  if (has({ command }, "--id-from") && ["id", "producer", "tenant", "key", "type"].includes(name))
    return false;
  return Object.hasOwn(choosingFields, name) || alsoChoosing.includes(name);
}

/** A script may give these a default, and let its caller override it. */
const places = ["--schema", "--source", "--file", "--messages"];

/**
 * Throws `invalid-option` if an option that chooses was given different values. Of other options, the last value counts. So it does of
 * `places`, with a warning.
 */
export function refuseRepeatedChoices(io: Io, { command, given }: Call): void {
  for (const [option, values] of given) {
    const flag = option.long!;
    if (!chooses(command, option) || new Set(values).size < 2) continue;
    if (!places.includes(flag)) refuseRepeated(flag, values);
    io.say(`warning: ${flag} is given more than once. Only the last value counts.`);
  }
}

/** Replaces each value that chooses messages, and has spaces or a line end around it, by its `meantValue`. */
export async function trimChoices(io: Io, command: Command): Promise<void> {
  const { schema, config } = command.opts<Partial<StoreOptions>>();
  if (schema === undefined || (command.name() === "run" && command.parent?.name() !== "replay")) return;
  async function meant(field: string, label: string, value: unknown): Promise<unknown> {
    if (!Object.hasOwn(choosingFields, field) || typeof value !== "string" || trimmed(value) === value)
      return value;
    const used = await withStore(io, { schema: schema!, config: config! }, async ({ store }) => {
      const stores = io.manySchemas?.map((name) => ({ ...store, schema: name })) ?? [store];
      const name = await meantValue(stores, { field, value, inLedger: true });
      // An erasure removes the key. So a second run would take it for a pasted one, and erase the messages of another key.
      const isDoubtful = name !== value && field === "key" && command.name() === "erase";
      if (isDoubtful && (await isStoredName(stores, { kind: "key", name, inLedger: false })))
        throw new UsageError("Remove the spaces or the line end around --key. Nothing was erased.");
      return name;
    });
    const how = used === value ? "They count, because stored messages have them too." : "They are left out.";
    io.say(`${label} has spaces or a line end around it. ${how}`);
    return used;
  }
  const values = command.opts();
  for (const option of command.options.filter((one) => chooses(command, one))) {
    const name = option.attributeName();
    if (name in values) values[name] = await meant(name, option.long!, values[name]);
  }
  for (const [at, argument] of command.registeredArguments.entries())
    command.processedArgs[at] = await meant(argument.name(), "An argument", command.processedArgs[at]);
}

/** Warns of a range of time that nothing can be in, unless the command says that itself. */
export function warnOfEmptyRange(io: Io, command: Command): void {
  const { from, since = from, until } = command.opts<Partial<Record<"from" | "since" | "until", Date>>>();
  const text = emptyRangeText({ since, until });
  const saysIt = ["history list", "history resend", "inbox reconcile"].includes(
    `${command.parent?.name()} ${command.name()}`,
  );
  if (text !== undefined && !saysIt) io.say(`warning: ${text}`);
}
