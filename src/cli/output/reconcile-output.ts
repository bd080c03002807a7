import { printable } from "../../util/show-value.ts";
import type { Difference } from "../../operate/reconcile/difference.ts";
import type { ReconcileReport } from "../../operate/reconcile/reconcile.ts";
import type { Io } from "../io.ts";
import { counted, countsOf, tableOfRows, withTenant } from "./table.ts";

/** Prints differences: each one at once with JSON, otherwise in a table before the report. */
export interface Printer {
  readonly difference: (difference: Difference) => void;
  readonly report: (report: ReconcileReport) => void;
}

export function createPrinter(io: Io, json: true | undefined, limit: number | undefined): Printer {
  const most = limit ?? (json ? Number.POSITIVE_INFINITY : 100);
  const kept: Difference[] = [];
  let told = 0;
  return {
    difference(difference) {
      told += 1;
      if (told > most) return;
      if (json) io.print(JSON.stringify(difference));
      else kept.push(difference);
    },
    report(report) {
      if (json) io.print(JSON.stringify({ kind: "report", ...report }));
      else {
        if (kept.length > 0) io.print(tableOfRows(kept, withTenant(kept, cells)));
        io.print(summaryOf(report).join("\n"));
      }
      if (told > most)
        io.say(`${told - most} more differences were not printed. To see them, raise --limit.`);
    },
  };
}

/** Whether someone should look at the result. Messages that are on their way do not count. */
export const needsAttention = ({ differences: d }: ReconcileReport): boolean =>
  d.missing + d.extra + d.conflicting + d.quarantined + d.unaccounted + d.unchecked > 0;

const cells = ({ kind, producer, id, sentAt, appliedAt, entry }: Difference) => ({
  "": kind,
  producer,
  "message id": id,
  sent: sentAt,
  applied: appliedAt,
  entry,
});

function summaryOf(report: ReconcileReport): readonly string[] {
  const { differences, sent, applied, since, until, consumer, sentBy, payloads, repeated, atEdge } = report;
  const span = `${since?.toISOString() ?? "the beginning"} to ${until.toISOString()}`;
  const found = countsOf(differences) || "no differences";
  const lines = [
    `${printable(consumer)} compared with ${printable(sentBy)}, ${span}, by ${payloads ? "id and payload" : "id"}`,
    `${sent} sent, ${applied} of them applied; ${found}`,
  ];
  if (sent > 0 && differences.missing === sent)
    lines.push(
      "None of these ids is known. If your messages have tenants, give each row its tenant, or pass --tenant",
    );
  if (report.ignored !== undefined)
    lines.push(`${report.ignored} of the applied ones came, but no handler took them`);
  if (repeated > 0) lines.push(`${counted(repeated, "copy", "copies")} in the list`);
  if (atEdge > 0)
    lines.push(
      `${atEdge} more are applied and not in the list, but too close to an edge of the time span to call them extra`,
    );
  return lines;
}
