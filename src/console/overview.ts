import { doctor, type Finding } from "../doctor/doctor.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import { routeTraffic } from "../store/queue/route-traffic.ts";
import type { Store } from "../store/store.ts";
import { listFailing } from "../store/stuck/failing.ts";
import { commandLine } from "./command-line.ts";
import { consumerTable, problemsLink } from "./consumer-table.ts";
import { failingTable } from "./failing.ts";
import { headline } from "./headline.ts";
import { html, type Html } from "./html.ts";
import { bar, is, type Page } from "./page.ts";
import { count, counted, duration, mostCounted, short } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, waitingIn, type Visit } from "./visit.ts";

/** All viewers ask every few seconds, and the checks read much more than a page. */
const checkEveryMs = 10_000;
const checked = new WeakMap<Store, { readonly at: number; readonly findings: Promise<readonly Finding[]> }>();

function findingsOf(store: Store): Promise<readonly Finding[]> {
  const last = checked.get(store);
  if (last !== undefined && performance.now() - last.at < checkEveryMs) return last.findings;
  const findings = doctor(store);
  checked.set(store, { at: performance.now(), findings });
  findings.catch(() => checked.delete(store));
  return findings;
}

/** How everything is doing, and the one thing that needs somebody most. */
export async function overview(visit: Visit): Promise<Page> {
  const { store, queues } = visit;
  const [states, findings, traffic] = await Promise.all([
    visit.admin.consumers(),
    findingsOf(store),
    routeTraffic(store),
  ]);
  const refusing = traffic.filter((row) => row.refusing !== undefined);
  const [urgent, consumers] = await Promise.all([
    headline(visit, states, refusing),
    consumerTable(visit, states, traffic),
  ]);
  // The findings may be a few seconds old.
  const current = findings.filter(
    ({ code }) =>
      code !== "consumer-paused" &&
      code !== "consumer-failing" &&
      (code !== "route-refusing" || refusing.length > 0),
  );
  const destinations = queues.flatMap((row) =>
    row.destination === undefined ? [] : destinationRow(visit, row),
  );
  const failing = await listFailing(store);
  const tried = queues.find((row) => row.destination === visit.query.get("tried"))?.destination;
  const command = commandLine(visit, ["status"]);
  return {
    title: "Overview",
    tab: "",
    body: html`<div data-live="alarm">${urgent ?? calm(current.length + failing.length)}</div>
${tried !== undefined && html`<p role="status">The relays were asked to try ${tried}. Its line below shows the result in a few seconds.</p>`}
<div data-live="notes">${notes(visit, current)}</div>
<div data-live="failing">${failingTable(visit, failing)}</div>
<div data-live="consumers">${consumers}</div>
<div data-live="destinations">${
      destinations.length > 0 &&
      table({
        kind: "even",
        heading: bar("Destinations", command),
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
        rows: destinations,
      })
    }</div>`,
  };
}

const calm = (troubles: number): Html =>
  html`<div class="title"><h1>${troubles === 0 ? "Everything is running" : "Nothing needs a decision"}</h1></div>`;

/** What the page shows in another way. */
const shownElsewhere = ["quarantine-open", "keys-blocked"];

function notes(visit: Visit, findings: readonly Finding[]): Html | false {
  const others = findings.filter(({ code }) => !shownElsewhere.includes(code));
  if (others.length === 0) return false;
  const item = ({ problem, why, fix, commands }: Finding): Html =>
    html`<li><details><summary>${problem}</summary><p>${why}</p><p>${fix}</p>${commands.length > 0 && html`<pre>${commands.join("\n")}</pre>`}</details></li>`;
  return html`<section>${bar(`${counted(others.length, "thing")} to look at`, commandLine(visit, ["doctor"]))}<ul class="notes">${others.map(item)}</ul></section>`;
}

function destinationRow(visit: Visit, row: QueueStatus): Row {
  const { destination, lastSentMs } = row;
  const canTry =
    visit.me.may === "decide" &&
    (row.pausedForMs !== undefined || (row.workers > 0 && row.error !== undefined));
  return {
    live: `destination ${destination}`,
    cells: [
      html`<a href="${link(visit, "waiting", { destination })}">${destination}</a>`,
      row.error === undefined ? html`<span class="dim">None</span>` : short(row.error, 120),
      count(row.ready, mostCounted),
      count(row.scheduled + row.behind, mostCounted),
      problemsLink(row.quarantined, link(visit, "problems", { destination })),
      lastSentMs === undefined ? "–" : `${duration(lastSentMs)} ago`,
      duration(row.oldestMs),
      html`${destinationState(row)}${canTry && html` <a class="action" href="${link(visit, "try", { destination })}" aria-label="Try now: ${destination}">Try now</a>`}`,
    ],
  };
}

function destinationState(row: QueueStatus): Html {
  if (row.workers === 0 && row.calledEveryMs !== undefined)
    return row.pausedForMs === undefined
      ? is("good", `Called every ${duration(row.calledEveryMs)}`)
      : is("wait", `Paused for ${duration(row.pausedForMs)}`);
  if (row.workers === 0) return waitingIn(row) > 0 ? is("bad", "No relay is running") : is("", "Idle");
  if (row.paused > 0) return is("wait", `Paused for ${duration(row.pausedForMs)}`);
  return row.rateLimited === undefined ? is("good", "Sending") : is("wait", "At its rate limit");
}
