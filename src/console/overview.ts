import { doctor, type Finding } from "../doctor/doctor.ts";
import { routeTraffic } from "../store/queue/route-traffic.ts";
import type { Store } from "../store/store.ts";
import { downRecipients } from "../store/stuck/down-recipients.ts";
import { listFailing, mostStuck, type Failing } from "../store/stuck/failing.ts";
import { commandLine } from "./command-line.ts";
import { consumerTable } from "./consumer-table.ts";
import { destinationTable } from "./destination-table.ts";
import { failingTable } from "./failing.ts";
import { headline, pauseHeadline } from "./headline.ts";
import { html, type Html } from "./html.ts";
import { tenantLink } from "./message.ts";
import { bar, type Page } from "./page.ts";
import { allPauses, pauseTable } from "./pause-table.ts";
import { scheduleTable } from "./schedule-table.ts";
import { counted } from "./show.ts";
import type { Visit } from "./visit.ts";

/** All viewers ask every few seconds, and the checks read much more than a page. */
const checkEveryMs = 10_000;
const checked = new WeakMap<
  object,
  { readonly at: number; readonly findings: Promise<readonly Finding[]> }
>();

function findingsOf(store: Store): Promise<readonly Finding[]> {
  // Each console has its own copy of the store, and the copies share their sealer.
  const last = checked.get(store.sealer);
  if (last !== undefined && performance.now() - last.at < checkEveryMs) return last.findings;
  const findings = doctor(store);
  checked.set(store.sealer, { at: performance.now(), findings });
  findings.catch(() => checked.delete(store.sealer));
  return findings;
}

/** How everything is doing, and the one thing that needs somebody most. */
export async function overview(visit: Visit): Promise<Page> {
  const { store, queues } = visit;
  const [states, paused, findings, traffic, schedules] = await Promise.all([
    visit.admin.consumers(),
    visit.admin.pausedParts(),
    findingsOf(store),
    routeTraffic(store),
    visit.admin.schedules(),
  ]);
  const refusing = traffic.filter((row) => row.refusing !== undefined);
  const [urgent, consumers] = await Promise.all([
    headline(visit, states, refusing),
    consumerTable(visit, states, { routes: traffic, paused }),
  ]);
  // The findings may be a few seconds old.
  const current = findings.filter(
    ({ code }) =>
      code !== "consumer-paused" &&
      code !== "part-paused" &&
      code !== "consumer-failing" &&
      (code !== "schedule-overdue" || schedules.some(({ state }) => state === "overdue")) &&
      (code !== "route-refusing" || refusing.length > 0),
  );
  const failing = await listFailing(store);
  const tried = queues.find((row) => row.destination === visit.query.get("tried"))?.destination;
  const pauses = allPauses(states, paused);
  const isInHeadline = urgent === undefined && pauses.length === 1;
  return {
    title: "Overview",
    tab: "",
    body: html`<div data-live="alarm">${urgent ?? (pauses[0] && pauseHeadline(pauses[0])) ?? calm(current.length + failing.length)}</div>
${tried !== undefined && html`<p role="status">The relays were asked to try ${tried}. Its line below shows the result in a few seconds.</p>`}
<div data-live="pauses">${!isInHeadline && pauseTable(visit, pauses)}</div>
<div data-live="notes">${notes(visit, current, await downTenants(visit, current, failing))}</div>
<div data-live="failing">${failingTable(visit, failing)}</div>
<div data-live="consumers">${consumers}</div>
<div data-live="schedules">${scheduleTable(visit, schedules)}</div>
<div data-live="destinations">${destinationTable(visit, paused, failing)}</div>`,
  };
}

const calm = (troubles: number): Html =>
  html`<div class="title"><h1>${troubles === 0 ? "Everything is running" : "Nothing needs a decision"}</h1></div>`;

/** What the page shows in another way. */
const shownElsewhere = ["quarantine-open", "keys-blocked"];

/** The tenants of the finding `recipient-down`. */
async function downTenants(
  { store }: Visit,
  findings: readonly Finding[],
  failing: readonly Failing[],
): Promise<readonly string[]> {
  if (!findings.some(({ code }) => code === "recipient-down")) return [];
  const tenants = new Set<string>();
  for (const destination of new Set(failing.flatMap((row) => row.destination ?? [])))
    for (const { tenant } of await downRecipients(store, destination, mostStuck))
      if (tenant !== undefined) tenants.add(tenant);
  return [...tenants].slice(0, 50);
}

function notes(visit: Visit, findings: readonly Finding[], tenants: readonly string[]): Html | false {
  const others = findings.filter(({ code }) => !shownElsewhere.includes(code));
  if (others.length === 0) return false;
  const item = ({ code, problem, why, fix, commands }: Finding): Html =>
    html`<li><details><summary>${problem}</summary><p>${why}</p><p>${fix}</p>${commands.length > 0 && html`<pre>${commands.join("\n")}</pre>`}</details>${code === "recipient-down" && tenants.length > 0 && html`<p class="row">Tenants whose effects fail: ${tenants.map((tenant) => tenantLink(visit, tenant))}</p>`}</li>`;
  return html`<section>${bar(`${counted(others.length, "thing")} to look at`, commandLine(visit, ["doctor"]))}<ul class="notes">${others.map(item)}</ul></section>`;
}
