import { showDuration } from "../util/duration.ts";
import { showBytes } from "../util/show-value.ts";
import type { RetentionRow } from "../store/retention/list-retention.ts";
import { isOverdue, whyKept } from "../store/retention/overdue.ts";
import { storageSize } from "../store/storage-size.ts";
import { commandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import { bar, empty, is, refusal, type Page } from "./page.ts";
import { duration, time } from "./show.ts";
import { table } from "./table.ts";
import type { Visit } from "./visit.ts";

/** How long ids are kept, whether they are deleted in time, and what the tables take. */
export async function retention(visit: Visit): Promise<Page> {
  const { admin, store, now } = visit;
  const { windows, cleanups, ...all } = await admin.retention();
  const sources = all.sources.filter(({ source }) => source !== "");
  const tables = await storageSize(store);
  const failed = cleanups.flatMap(({ lastError }) => lastError ?? []);
  const late = failed.length > 0 || windows.some((row) => isOverdue(row));
  const total = tables.reduce((sum, { bytes }) => sum + bytes, 0);
  const kept = bar("How long ids are kept", commandLine(visit, ["retention", "plan"]));
  return {
    title: "Retention",
    tab: "retention",
    body: html`<div class="title"><h1>Old ids are ${late && "not "}deleted in time</h1><p class="dim">A message that comes again after its id was deleted is held for your decision.</p></div>
${failed.map((error) => refusal("The last cleanup failed.", error))}
${table({
  heading: kept,
  columns: { Consumer: "", Producer: "", "Kept for": "", "Old ids": "", "Late if sent before": "" },
  rows: windows.map((row) => ({
    cells: [
      row.consumer,
      row.producer ?? "all others",
      row.windowMs === undefined ? "ever" : showDuration(row.windowMs),
      oldIds(row),
      row.horizon === undefined ? "–" : time(row.horizon, now),
    ],
  })),
  none: empty("No consumer has deleted ids yet.", "The first one appears after it has run for some minutes."),
})}
${table({
  heading: bar("Where messages come from", commandLine(visit, ["status"])),
  columns: { Consumer: "", Source: "", State: "", Lag: "n", Processes: "n" },
  rows: sources.map(({ consumer, source, state, behindMs, workers }) => ({
    cells: [
      consumer,
      source,
      is(state === "stalled" ? "bad" : "good", state),
      duration(behindMs),
      String(workers),
    ],
  })),
})}
${table({ heading: bar(`${showBytes(total)} on disk`), columns: { Tables: "", Size: "n" }, rows: tables.map((one) => ({ cells: [one.table, showBytes(one.bytes)] })) })}`,
  };
}

const oldIds = (row: RetentionRow): Html | string =>
  isOverdue(row) ? is("bad", `${duration(row.overdueMs)} late`) : (whyKept(row) ?? is("good", "are deleted"));
