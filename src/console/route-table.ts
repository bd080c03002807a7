import { isSamePart } from "../store/queue/part-pauses.ts";
import { mayBeOlder, routeStatus, type RouteStatus } from "../store/queue/route-status.ts";
import { refusalsOf } from "../store/queue/route-traffic.ts";
import { commandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import { bar, is } from "./page.ts";
import { pauseLink } from "./pause-link.ts";
import { count, duration, mostCounted } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, type Visit } from "./visit.ts";
import { withIgnored } from "./with-ignored.ts";

/** A line for each route of a consumer, with its traffic and links to what waits there. Nothing until a route of the consumer has run. */
export async function routeTable(visit: Visit, consumer: string, current?: string): Promise<Html | false> {
  const routes = await routeStatus(visit.store, { consumer, most: mostCounted + 1 });
  const states = routes.length > 0 ? await visit.admin.consumers() : [];
  const paused = routes.length > 0 ? await visit.admin.pausedParts() : [];
  const failing = states.find((now) => now.consumer === consumer)?.failingRoutes ?? [];
  return table({
    heading: bar(`Routes of ${consumer}`, commandLine(visit, ["status"])),
    columns: {
      Route: "",
      "Last taken": "n",
      "Taken in 24 h": "n",
      "Refused in 24 h": "n",
      "Now or later": "n",
      "Behind another": "n",
      Quarantine: "n",
      "Oldest wait": "n",
      Now: "",
    },
    rows: routes.map((row) => ({
      ...routeRow(visit, row, {
        isFailing: failing.includes(row.route),
        isPaused: paused.some((one) => isSamePart(one, row)),
      }),
      current: row.route === current,
    })),
  });
}

function routeRow(
  visit: Visit,
  row: RouteStatus,
  { isFailing, isPaused }: Record<"isFailing" | "isPaused", boolean>,
): Row {
  const { consumer, route } = row;
  const atLeast = (what: "behind" | "quarantined"): string =>
    row.atLeast.includes(what) ? `${count(Math.min(row[what], mostCounted))}+` : count(row[what]);
  const quarantined = atLeast("quarantined");
  const trouble = row.refusing !== undefined ? is("bad", "Refusing") : isFailing && is("bad", "Failing");
  return {
    cells: [
      html`<a href="${link(visit, "waiting", { consumer, route })}">${route}</a>`,
      row.lastTakenMs === undefined ? "–" : `${duration(row.lastTakenMs)} ago`,
      withIgnored(count(row.taken), row.ignored),
      refusedCell(row),
      count(row.ready + row.scheduled, mostCounted),
      atLeast("behind"),
      quarantined === "0"
        ? "0"
        : html`<a href="${link(visit, "entries", { consumer, route })}">${quarantined}</a>`,
      duration(row.oldestMs) + (mayBeOlder(row) ? "+" : ""),
      html`${trouble || (isPaused ? is("wait", "Paused") : "–")}${pauseLink(visit, row, isPaused)}`,
    ],
  };
}

function refusedCell(row: RouteStatus): Html | string {
  const reasons = Object.entries(row.refused).map(
    ([reason, requests]) => html`<small>${count(requests)} ${reason}</small>`,
  );
  return reasons.length === 0 ? "0" : html`${count(refusalsOf(row))}${reasons}`;
}
