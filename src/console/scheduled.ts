import { listScheduled } from "../store/effects/list-scheduled.ts";
import type { WaitingRow } from "../store/queue/list-waiting.ts";
import { cancelButton } from "./cancel-button.ts";
import { commandLine } from "./command-line.ts";
import { html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import { bar, empty, type Page } from "./page.ts";
import { count, duration, mostCounted, short, time } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, type Visit } from "./visit.ts";
import { holdingPauses } from "../operate/holding-pauses.ts";
import { isPastLifetime } from "../operate/past-lifetime.ts";

const shown = 50;

/** The effects of a destination that wait for a time, each with a button that cancels it. */
export async function scheduled(visit: Visit): Promise<Page> {
  const { queues, query, store } = visit;
  const busy = queues.filter((row) => row.destination !== undefined && row.scheduled > 0);
  const destination = query.get("destination") ?? busy[0]?.destination;
  const page = { after: query.get("after") ?? undefined, limit: shown + 1 };
  const rows = destination === undefined ? [] : await listScheduled(store, destination, page);
  const isPaused = rows.length > 0 && (await holdingPauses(store, { destination }))({}).length > 0;
  const choices = busy.map(
    (row, at) =>
      html`${at > 0 && " · "}<a href="${link(visit, "scheduled", { destination: row.destination })}"${row.destination === destination && html` aria-current="true"`}>${row.destination} (${count(row.scheduled, mostCounted)})</a>`,
  );
  const list = table({
    heading: bar(
      `For ${destination}, the next one first`,
      commandLine(visit, ["waiting"], { destination, state: "scheduled" }),
    ),
    columns: { Effect: "", Due: "", "Waits for": "words", Type: "", Tenant: "", Key: "", Action: "" },
    rows: rows.slice(0, shown).map((row) => scheduledRow(visit, row, isPaused)),
  });
  return {
    title: "Scheduled effects",
    tab: "waiting",
    body: html`<div class="title"><h1>Scheduled effects</h1>${busy.length > 0 && html`<p>${choices}</p>`}</div>
${rows.length > 0 ? list : html`<section>${empty("Nothing is scheduled here.", "Effects with a delay appear here, and those that are tried again.")}</section>`}
${rows.length > shown && html`<p><a href="${link(visit, "scheduled", { destination, after: rows[shown - 1]!.position })}">Later ones</a></p>`}`,
  };
}

function scheduledRow(visit: Visit, row: WaitingRow, isPaused: boolean): Row {
  const { destination = "", messageId: id, dueAt, rateLimited, error, type, tenant, key } = row;
  const leftMs = dueAt!.getTime() - visit.now.getTime();
  const due = html`${time(dueAt!, visit.now, true)}${leftMs > 0 && html` <span class="dim">in ${duration(leftMs)}</span>`}`;
  const why = error === undefined ? "its time" : `its next attempt, after: ${short(error)}`;
  return {
    cells: [
      html`<a href="${messagePath(visit, { ...row, id })}">${shownId({ ...row, id }, 60)}</a>`,
      isPastLifetime(row) ? "never: it has expired" : rateLimited ? "–" : due,
      `${isPaused ? "the end of the pause, and " : ""}${rateLimited ? "the rate limit of its tenant" : why}`,
      ...[type, tenant, key].map((text) => short(text || "–", 60)),
      cancelButton(visit, { ...row, destination, id }) || "–",
    ],
  };
}
