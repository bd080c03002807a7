import { nameOfRow, outcomeText, type AnyOutcome } from "../operate/show-history.ts";
import type { HistoryRow } from "../store/history/history-row.ts";
import { html, type Html } from "./html.ts";
import { keyLink, messagePath, shownId, tenantLink } from "./message.ts";
import { is } from "./page.ts";
import { capital, short, time } from "./show.ts";
import { table } from "./table.ts";
import { placeName, type Visit } from "./visit.ts";

/** Rows of the history: either messages, or the effects of one destination. */
export function historyTable(
  visit: Visit,
  heading: Html,
  rows: readonly HistoryRow<AnyOutcome>[],
): Html | false {
  const hasTenants = rows.some(({ tenant }) => tenant !== "");
  const areEffects = rows[0]?.destination !== undefined;
  const labels = { ...(hasTenants && { Tenant: "" as const }), Type: "", Key: "" } as const;
  return table({
    heading,
    columns: areEffects
      ? { Effect: "", Outcome: "", Producer: "", ...labels, Ended: "n" }
      : { Message: "", Outcome: "", For: "", ...labels, Handled: "n" },
    rows: rows.map((row) => ({
      cells: [
        html`<a href="${messagePath(visit, nameOfRow(row))}">${shownId({ ...row, id: row.messageId }, 60)}</a>`,
        is(["applied", "sent"].includes(row.outcome) ? "good" : "", capital(outcomeText(row))),
        areEffects ? short(row.producer, 60) : placeName(row),
        ...(hasTenants ? [tenantLink(visit, row.tenant)] : []),
        short(row.type ?? "–", 60),
        row.key === undefined ? "–" : keyLink(visit, row.key),
        time(row.handledAt, visit.now, true),
      ],
    })),
  });
}
