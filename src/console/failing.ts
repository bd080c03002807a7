import { errorShape } from "../store/error-shape.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import { mostStuck, type Failing } from "../store/stuck/failing.ts";
import { html, type Html } from "./html.ts";
import { messagePath, tenantLink } from "./message.ts";
import { bar } from "./page.ts";
import { count, duration, shape, short } from "./show.ts";
import { table, type Row } from "./table.ts";
import { placeName, type Visit } from "./visit.ts";

const mostCauses = 50;

/** What has failed and is not in quarantine, a line for each cause. `rows`: the oldest first. */
export function failingTable(visit: Visit, rows: readonly Failing[]): Html | false {
  const causes = Map.groupBy(
    rows,
    (row) =>
      `${row.waitsFor} ${row.code} ${errorShape(row.code, row.error ?? "").shape} ${row.route} ${queueOf(row)}`,
  );
  const largest = [...causes.values()].sort((a, b) => b.length - a.length).slice(0, mostCauses);
  const hasTenants = rows.some(({ tenant }) => tenant !== "");
  return table({
    heading: bar(`${count(rows.length, mostStuck)} failed, and not in quarantine`),
    columns: {
      Error: "",
      Messages: "n",
      For: "",
      "Waits for": "",
      Oldest: "",
      ...(hasTenants && { "Its tenant": "" }),
      Since: "n",
    },
    rows: largest.map((same) => causeRow(visit, same, hasTenants)),
  });
}

function causeRow(visit: Visit, same: readonly Failing[], hasTenants: boolean): Row {
  const oldest = same[0]!;
  const { code, error = code, messageId: id } = oldest;
  return {
    cells: [
      shape(errorShape(code, error).shape),
      count(same.length, mostStuck),
      placeName(oldest),
      oldest.waitsFor === "sender" ? "its sender" : "the next attempt",
      html`<a href="${messagePath(visit, { ...oldest, id })}">${short(id, 60)}</a>`,
      ...(hasTenants ? [tenantLink(visit, oldest.tenant)] : []),
      duration(oldest.forMs),
    ],
  };
}
