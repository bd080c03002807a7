import type { Command } from "commander";
import { listReplays, type ReplayRow } from "../../store/replay/runs.ts";
import { storeCommand, withStore, type StoreOptions } from "../command.ts";
import type { Io } from "../io.ts";
import { wholeNumber } from "../flags/options.ts";
import { printRows } from "../output/table.ts";

interface Options extends StoreOptions {
  readonly consumer?: string;
  readonly limit: number;
}

/** `inbox replay list`: who replayed what, and why. */
export const replayListCommand = (io: Io): Command =>
  storeCommand("list", "list replays: who started them, why, and how they ended")
    .option("--consumer <name>", "only replays under this name, such as balances@3")
    .option("--limit <n>", "the maximum number of lines to print", wholeNumber(1, 10_000), 100)
    .action((options: Options) =>
      withStore(io, options, async ({ store }) => {
        const rows = await listReplays(store, { consumer: options.consumer, limit: options.limit });
        printRows(io, rows, { json: options.json, none: "There are no replays yet.", cells });
      }),
    );

const cells = (row: ReplayRow) => ({
  id: row.id,
  policy: row.policy,
  "processed under": row.consumer,
  source: row.source,
  started: row.startedAt,
  ended: row.ended ?? `last seen ${row.seenAt.toISOString()}`,
  applied: row.counts["applied"] as number | undefined,
  by: row.by,
  why: row.why,
});
