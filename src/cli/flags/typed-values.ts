import type { Command } from "commander";
import type { Io } from "../io.ts";
import { duration } from "./options.ts";
import { minutesWarning } from "../../util/duration.ts";

/** Warns of a duration that may have been meant in months. */
export function warnOfMinutes(io: Io, ms: number): void {
  const text = minutesWarning(ms);
  if (text !== undefined) io.say(`warning: ${text}`);
}

/** These never last months. */
const shortByNature: readonly string[] = ["margin", "requestTolerance", "every", "skew"];

/** `warnOfMinutes` for each duration among the options of a command. */
export function warnOfDurations(io: Io, command: Command): void {
  for (const option of command.options) {
    const name = option.attributeName();
    const isTyped = command.getOptionValueSource(name) === "cli";
    if (option.parseArg === duration && isTyped && !shortByNature.includes(name))
      warnOfMinutes(io, command.getOptionValue(name) as number);
  }
}
