import { mayBeOlder, routeStatus, type RouteStatus } from "../store/queue/route-status.ts";
import { commandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import { bar } from "./page.ts";
import { count, duration, mostCounted } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, type Visit } from "./visit.ts";

/** A line for each route of a consumer, with links to what waits there. Nothing unless the consumer is declared. */
export async function routeTable(visit: Visit, consumer: string, current?: string): Promise<Html | false> {
  const routes = await routeStatus(visit.store, { consumer, most: mostCounted + 1 });
  return (
    routes.length > 0 &&
    table({
      kind: "list",
      heading: bar(`Routes of ${consumer}`, commandLine(visit, ["status"])),
      columns: { Route: "", "Now or later": "n", "Behind another": "n", Quarantine: "n", "Oldest wait": "n" },
      rows: routes.map((row) => ({ ...routeRow(visit, row), current: row.route === current })),
    })
  );
}

function routeRow(visit: Visit, row: RouteStatus): Row {
  const { consumer, route } = row;
  const atLeast = (what: "behind" | "quarantined"): string =>
    row.atLeast.includes(what) ? `${count(Math.min(row[what], mostCounted))}+` : count(row[what]);
  const quarantined = atLeast("quarantined");
  return {
    cells: [
      html`<a href="${link(visit, "waiting", { consumer, route })}">${route}</a>`,
      count(row.ready + row.scheduled, mostCounted),
      atLeast("behind"),
      quarantined === "0"
        ? "0"
        : html`<a href="${link(visit, "entries", { consumer, route })}">${quarantined}</a>`,
      duration(row.oldestMs) + (mayBeOlder(row) ? "+" : ""),
    ],
  };
}
