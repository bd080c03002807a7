import { shellWord } from "../util/show-value.ts";

/** Runs the project's own `inbox`. Without `--no-install`, npx would fetch the unrelated package of that name. */
export const launcher = "npx --no-install";

/** The options of a command by their long names. `--` is its argument, if that is a text from a message. */
export type CommandOptions = Readonly<Record<string, string | number | undefined>>;

/** An `inbox` command that runs as it is printed: its name with what it is about, and then each option. */
export function commandParts(
  schema: string,
  words: readonly (string | undefined)[],
  { "--": argument, ...options }: CommandOptions = {},
): readonly string[] {
  const word = argument === undefined ? undefined : String(argument);
  const looksLikeOption = word?.startsWith("-") === true;
  const first = ["inbox", ...words, looksLikeOption ? undefined : word].filter((one) => one !== undefined);
  return [
    `${launcher} ${first.map(shellWord).join(" ")}`,
    ...Object.entries({ ...options, schema: schema === "inbox" ? undefined : schema }).flatMap(
      ([name, value]) => (value === undefined ? [] : `--${name} ${shellWord(String(value))}`),
    ),
    ...(looksLikeOption ? [`-- ${shellWord(word)}`] : []),
  ];
}

/** `commandParts` in one line. `name`: the fixed words, such as `quarantine list --groups`. */
export const printedCommand = (schema: string, name: string, options?: CommandOptions): string =>
  commandParts(schema, name.split(" "), options).join(" ");
