import type { PausedPart } from "../store/queue/part-pauses.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import type { Failing } from "../store/stuck/failing.ts";
import { commandLine } from "./command-line.ts";
import { problemsLink } from "./consumer-table.ts";
import { html, type Html } from "./html.ts";
import { bar, is } from "./page.ts";
import { pauseLink } from "./pause-link.ts";
import { count, duration, mostCounted, short } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, waitingIn, type Visit } from "./visit.ts";

/** A paused destination may have neither effects nor a relay. */
const unused = { ready: 0, scheduled: 0, behind: 0, quarantined: 0 } as QueueStatus;

/** A line for each destination, if there are any. */
export function destinationTable(
  visit: Visit,
  paused: readonly PausedPart[],
  failing: readonly Failing[] = [],
): Html | false {
  const { queues } = visit;
  const names = new Set([...queues, ...paused].flatMap(({ destination }) => destination ?? []));
  const rows = [...names].map((destination) =>
    destinationRow(
      visit,
      queues.find((row) => row.destination === destination) ?? { ...unused, destination },
      paused.some((one) => one.destination === destination),
      // A success for one recipient clears the error that a relay reports.
      failing.findLast((one) => one.destination === destination)?.error,
    ),
  );
  return table({
    kind: "even",
    heading: bar("Destinations", commandLine(visit, ["status"])),
    columns: {
      Name: "",
      "Last error": "",
      Waiting: "n",
      Later: "n",
      Refused: "n",
      "Last sent": "n",
      "Oldest wait": "n",
      Now: "",
    },
    rows,
  });
}

function destinationRow(
  visit: Visit,
  row: QueueStatus,
  isPaused: boolean,
  ofFailing: string | undefined,
): Row {
  const { destination, lastSentMs, error = ofFailing } = row;
  const canTry =
    visit.me.may === "decide" &&
    !isPaused &&
    (row.pausedForMs !== undefined || (row.workers > 0 && error !== undefined));
  return {
    live: `destination ${destination}`,
    cells: [
      html`<a href="${link(visit, "waiting", { destination })}">${destination}</a>`,
      error === undefined ? html`<span class="dim">None</span>` : short(error, 120),
      count(row.ready, mostCounted),
      count(row.scheduled + row.behind, mostCounted),
      problemsLink(row.quarantined, link(visit, "problems", { destination })),
      lastSentMs === undefined ? "–" : `${duration(lastSentMs)} ago`,
      duration(row.oldestMs),
      html`${isPaused ? is("wait", "Paused by hand") : destinationState(row)}${pauseLink(visit, { destination }, isPaused)}${canTry && html` <a class="action" href="${link(visit, "try", { destination })}" aria-label="Try now: ${destination}">Try now</a>`}`,
    ],
  };
}

function destinationState(row: QueueStatus): Html {
  if (row.workers === 0 && row.calledEveryMs !== undefined)
    return row.pausedForMs === undefined
      ? is("good", `Called every ${duration(row.calledEveryMs)}`)
      : is("wait", `Backing off for ${duration(row.pausedForMs)}`);
  if (row.workers === 0) return waitingIn(row) > 0 ? is("bad", "No relay is running") : is("", "Idle");
  if (row.paused > 0) return is("wait", `Backing off for ${duration(row.pausedForMs)}`);
  if (row.rateLimited !== undefined) return is("wait", "At its rate limit");
  return row.error !== undefined && row.failed > 0
    ? is("wait", "Last attempt failed")
    : is("good", "Sending");
}
