import { hasMoreRows, mostIdsRead } from "../store/explain/has-more-rows.ts";
import { lastApplied } from "../store/explain/last-applied.ts";
import { ignoredVersion } from "../store/ledger/ignored.ts";
import { listFailing, mostStuck, type Failing } from "../store/stuck/failing.ts";
import { destinationTable } from "./destination-table.ts";
import { entryLink } from "./entries.ts";
import { html, type Html } from "./html.ts";
import { messagePath } from "./message.ts";
import { bar, empty, notice, type Page } from "./page.ts";
import { count, duration, mostCounted, short, time } from "./show.ts";
import { table } from "./table.ts";
import { link, waitingIn, type Visit } from "./visit.ts";
import { routeTable } from "./route-table.ts";
import { scheduleTable } from "./schedule-table.ts";

const shown = 15;

/** What a consumer failed on, and what it applied last. */
export async function consumerPage(visit: Visit): Promise<Page> {
  const { store, query, queues } = visit;
  const consumer = query.get("consumer") ?? "";
  const queue = queues.find((row) => row.consumer === consumer);
  const applied = await appliedSection(visit, consumer);
  const routes = await routeTable(visit, consumer);
  const schedules = (await visit.admin.schedules()).filter((one) => one.consumer === consumer);
  const isKnown =
    schedules.length > 0 ||
    queue !== undefined ||
    routes !== false ||
    (await visit.admin.consumers()).some((one) => one.consumer === consumer);
  if (!isKnown && applied === undefined)
    return notice(404, "There is no such consumer", "The overview lists all of them.");
  return {
    title: consumer,
    tab: "",
    body: html`<div class="title"><p class="dim">Consumer</p><h1>${consumer}</h1>
<p class="row"><a href="${link(visit, "waiting", { consumer })}">${count(queue ? waitingIn(queue) : 0, mostCounted)} waiting</a>
<a href="${link(visit, "entries", { consumer })}">${count(queue?.quarantined ?? 0, mostCounted)} in quarantine</a></p></div>
${routes}
${scheduleTable(visit, schedules)}
${routes !== false && destinationTable(visit, await visit.admin.pausedParts())}
${failingSection(visit, await listFailing(store, { consumer }))}
${await quarantineSection(visit, consumer)}
${applied ?? html`<section>${bar("Applied last")}${empty("No id of an applied message is kept.", "Only the protection ids() keeps them.")}</section>`}`,
  };
}

const routeBelow = ({ route }: { readonly route?: string | undefined }): Html | false =>
  route !== undefined && html`<small>${route}</small>`;

function failingSection(visit: Visit, failing: readonly Failing[]): Html | false {
  const last = failing
    .toSorted((a, b) => b.lastFailedAt.getTime() - a.lastFailedAt.getTime())
    .slice(0, shown);
  return table({
    heading: bar(
      `Failing${failing.length > shown ? `: the last ${shown} of ${count(failing.length, mostStuck)}` : ""}`,
    ),
    columns: { Message: "", Error: "words", "Waits for": "", "Failing for": "n", "Last failed": "n" },
    none: empty("No failed message waits for another attempt."),
    rows: last.map((row) => ({
      cells: [
        html`<a href="${messagePath(visit, { ...row, id: row.messageId })}">${short(row.messageId, 60)}</a>${routeBelow(row)}`,
        short(row.error ?? row.code),
        row.waitsFor === "sender" ? "its sender" : "the next attempt",
        duration(row.forMs),
        time(row.lastFailedAt, visit.now, true),
      ],
    })),
  });
}

async function quarantineSection(visit: Visit, consumer: string): Promise<Html | false> {
  const rows = await visit.admin.listQuarantine({ consumer, limit: 5 });
  return table({
    heading: html`<div class="bar"><h2>Newest in quarantine</h2><a href="${link(visit, "entries", { consumer })}">List all</a></div>`,
    columns: { Message: "", Error: "words", "Last failed": "n" },
    rows: rows.map((row) => ({
      cells: [
        html`${entryLink(visit, row)}${routeBelow(row)}`,
        short(row.error),
        time(row.lastFailedAt, visit.now, true),
      ],
    })),
  });
}

async function appliedSection(visit: Visit, consumer: string): Promise<Html | undefined> {
  const { store, query, now } = visit;
  const heading = bar("Applied last");
  if (query.get("read") !== "all" && (await hasMoreRows(store, "ledger")))
    return html`<section id="applied">${heading}<p class="empty">This inbox keeps more than ${count(mostIdsRead)} ids. <a href="${link(visit, "consumer", { consumer, read: "all" })}#applied">Search them for the newest</a>, which can take some seconds.</p></section>`;
  const rows = await lastApplied(store, consumer, shown);
  if (rows.length === 0) return undefined;
  const hasIgnored = rows.some(({ handlerVersion }) => handlerVersion === ignoredVersion);
  return html`<section id="applied">${table({
    heading: hasIgnored ? bar("Applied or ignored last") : heading,
    columns: { Message: "", Producer: "", Tenant: "", Handler: "", [hasIgnored ? "Time" : "Applied"]: "n" },
    rows: rows.map((row) => ({
      cells: [
        html`<a href="${messagePath(visit, { ...row, consumer })}">${short(row.id, 60)}</a>`,
        short(row.producer, 60),
        short(row.tenant || "–", 60),
        short(row.handlerVersion, 60),
        time(row.processedAt, now, true),
      ],
    })),
  })}</section>`;
}
