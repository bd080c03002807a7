import { warnOfOption } from "../../options/known-options.ts";
import { refuseOption } from "../../message/refuse-option.ts";
import { showValue } from "../../message/show-value.ts";
import type { RunOptions } from "./run.ts";
import type { WorkOptions } from "./work.ts";

/**
 * Checks the values of the options of `run`, `acceptFrom` and `work`, and returns those to use. Throws `invalid-option` for a value
 * that would switch off a limit or an alarm. It only warns of a value that works although its type is wrong.
 */
export function checkRunOptions<Options extends RunOptions & WorkOptions>(options: Options): Options {
  const numbers: Record<string, number> = {};
  for (const field of ["maxInHand", "maxInHandBytes", "stalledAfterMs"] as const) {
    const value: unknown = options[field];
    if (value === undefined || value === null) continue;
    const number = typeof value === "string" && value.trim() !== "" ? Number(value) : value;
    if (typeof number !== "number" || !(number >= 0))
      refuseOption(`${field} must be a number that is not negative`, value);
    if (number !== value)
      warnOfOption(`${field} must be a number; got ${showValue(value)}. Using ${number}.`);
    numbers[field] = number;
  }
  for (const field of ["listen", "untilDrained"] as const)
    if (typeof (options[field] ?? false) !== "boolean")
      warnOfOption(`${field} must be true or false; got ${showValue(options[field])}.`);
  if (options.kept && typeof options.kept !== "function")
    refuseOption("kept must be a function, such as async () => kafkaFacts(topic, config)", options.kept);
  return { ...options, ...numbers };
}
