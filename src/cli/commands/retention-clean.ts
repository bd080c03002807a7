import type { Command } from "commander";
import { showDuration } from "../../util/duration.ts";
import { createCleanup } from "../../inbox/maintenance/cleanup.ts";
import type { Cleaned } from "../../inbox/maintenance/run-cleanup.ts";
import { createLog } from "../../observe/log.ts";
import { needsAttention } from "../../operate/retention/retention-status.ts";
import { rotate, type Rotated } from "../../operate/retention/rotate.ts";
import { storeCommand, withStore, type Opened, type StoreOptions } from "../command.ts";
import { exitCodes } from "../exit-codes.ts";
import { loggerFor, type Io } from "../io.ts";
import { obstacleLines } from "../output/retention-status-output.ts";
import { cell, counted } from "../output/table.ts";
import { stopSignal } from "../service/stop-signals.ts";

interface Options extends StoreOptions {
  readonly rotate?: true;
}

const notes = `
Running services clean up automatically. Run this command from cron if your
processes live for only seconds, or run on AWS Lambda. A consumer's ids are
deleted only while all of its sources are making progress: see "inbox status".
Ctrl-C stops the command after the current batch.

--rotate is for ledgers that are too large to clean row by row. It empties one
of the ledger's two tables once everything in it is older than the longest
retention window. Every consumer needs a window, and you must own the tables.
Run it from cron, at an interval shorter than the window. A rotation holds up
new messages for up to 1.5 seconds. After you add or rename a consumer,
rotations wait until that consumer is older than its window.

Exit code 3: something is preventing expired ids from being deleted, or you have
stopped the command.`;

/** `inbox retention clean`: deletes ids and effects that are older than their window. */
export const retentionCleanCommand = (io: Io): Command =>
  storeCommand("clean", "delete ids and effects that are past their retention window", notes)
    .option("--rotate", "delete a whole generation of ids at once")
    .action((options: Options) =>
      withStore(io, options, async (opened) => {
        if (!options.rotate) return clean(io, opened, options);
        const rotated = await rotate(opened.store);
        if (options.json) io.print(JSON.stringify(rotated));
        io.say(describeRotated(rotated));
        if (rotated.ended === "busy" || rotated.ended === "waits") io.end(exitCodes.foundSomething);
      }),
    );

async function clean(io: Io, { store, admin }: Opened, options: Options): Promise<void> {
  using signal = stopSignal(io);
  const log = createLog(loggerFor(io));
  for (const cleaned of await createCleanup({ store, log }).once({ signal })) {
    if (options.json) io.print(JSON.stringify(cleaned));
    io.say(describe(cleaned));
    if (cleaned.ended === "stopped") io.end(exitCodes.foundSomething);
  }
  const status = await admin.retention();
  for (const line of obstacleLines(status)) io.say(line);
  if (needsAttention(status)) io.end(exitCodes.foundSomething);
}

function describe({ task, ended, deleted, locked, durationMs }: Cleaned): string {
  const [one, many] = task === "messages" ? ["id", "ids"] : ["effect", "effects"];
  if (ended === "busy") return `Another process is deleting ${many} now.`;
  const what = `Deleted ${counted(deleted, one, many)} in ${(durationMs / 1_000).toFixed(1)} s.`;
  const tries = locked === 0 ? "" : ` Rows were locked ${counted(locked, "time", "times")}.`;
  const end = { lost: " Then another process took over.", stopped: " Stopped before the end." };
  return `${what}${tries}${ended === "lost" || ended === "stopped" ? end[ended] : ""}`;
}

function describeRotated({ ended, windowMs, waitsFor }: Rotated): string {
  switch (ended) {
    case "rotated":
      return "A new generation is open.";
    case "too young":
      return `It is too early. The previous generation is kept for ${showDuration(windowMs)}.`;
    case "waits":
      return `Nothing was deleted, because ${waitsFor.map((source) => cell(source)).join(", ")} makes no progress, or is younger than its window.`;
    case "busy":
      return "Claims were in the way. Try again soon.";
  }
}
