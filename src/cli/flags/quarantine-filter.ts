import { Option, type Command } from "commander";
import type { Admin } from "../../operate/admin-types.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { QuarantineRow } from "../../store/quarantine/quarantine-row.ts";
import { time } from "./options.ts";

/** Adds `--consumer` and `--destination`, for commands that work on messages and on effects. */
export const addQueueOptions = (command: Command): Command =>
  command
    .option("--consumer <name>", "only messages of this consumer")
    .addOption(new Option("--destination <name>", "only effects to this destination").conflicts("consumer"));

/** `--route` as a filter. Unlike that of `inbox run`, it needs no module. */
export const routeFilter = (): Option =>
  new Option("--route <name>", "only messages of this route").conflicts("destination");

/** Adds the options that choose entries. Everything that is given must match. */
export const addFilter = (command: Command): Command =>
  addQueueOptions(command)
    .addOption(routeFilter())
    .option("--code <code>", "only entries with this code, such as payload-conflict")
    .option("--group <group>", "only errors in this group, as shown by list --groups")
    .option("--producer <name>", "only from this producer (default for a destination of --module: its own)")
    .option("--tenant <name>", "only for this tenant")
    .option("--message-id <id>", "only this message or effect")
    .option("--type <type>", "only of this type")
    .option("--key <key>", "only with this key")
    .option("--since <time>", "only failures at or after this time, such as 2030-01-31T12:00Z", time)
    .option("--until <time>", "only failures before this time", time)
    .option("--text <text>", "only errors that contain this text");

/** The ids of all entries that match, oldest first. */
export async function allEntries(
  admin: Admin,
  filter: QuarantineFilter,
  fits: (row: QuarantineRow) => boolean = () => true,
): Promise<readonly string[]> {
  const ids: string[] = [];
  for (let after: string | undefined; ;) {
    const rows = await admin.listQuarantine({ ...filter, after, limit: 1_000 });
    ids.push(...rows.filter(fits).map(({ id }) => id));
    after = rows.at(-1)?.id;
    if (rows.length < 1_000) return ids.toReversed();
  }
}
