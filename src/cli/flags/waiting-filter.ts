import { Option, type Command } from "commander";
import { time } from "./options.ts";

/** Adds the filters that `waiting` and `cancel` share. */
export const addWaitingFilter = (command: Command): Command =>
  command
    .addOption(new Option("--state <state>", "only in this state").choices(["ready", "scheduled", "behind"]))
    .option("--producer <name>", "only from this producer (default for a destination of --module: its own)")
    .option("--tenant <name>", "only for this tenant")
    .option("--key <key>", "only with this key")
    .option("--type <type>", "only of this type")
    .option("--code <code>", "only if the last attempt failed with this code")
    .option("--text <text>", "only with this text in the payload or a header, or as the id or key")
    .option("--since <time>", "only items stored at or after this time, such as 2030-01-31T12:00Z", time)
    .option("--until <time>", "only items stored before this time", time);
