import { listQuarantine, type QuarantineGroup } from "../store/quarantine/list-quarantine.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import { commandLine } from "./command-line.ts";
import { decidePanel } from "./decide-panel.ts";
import type { Refused } from "./form.ts";
import { exact, html, type Html } from "./html.ts";
import { tenantLink } from "./message.ts";
import { bar, empty, type Page } from "./page.ts";
import { filterIn, hiddenFields, selectionIn, typedFields } from "./selection.ts";
import { count, mostCounted, problem, short, time } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, placeName, type Query, type Visit } from "./visit.ts";
import { readRouteNames } from "../store/queue/route-names.ts";

const pageSize = 100;

/** The entry's address, with the id of its message as the text. */
export const entryLink = (visit: Visit, { id, messageId }: Pick<QuarantineRow, "id" | "messageId">): Html =>
  html`<a href="${link(visit, `entry/${id}`)}">${messageId === undefined ? `Entry ${id}` : short(messageId, 60)}</a>`;

/** The routes of a group. "…" says that only its newest entries were looked at. */
export const routesOf = ({ routes = [], mayHaveOthers }: QuarantineGroup): string =>
  [...routes, ...(mayHaveOthers ? ["…"] : [])].join(", ");

/** Links to all entries of each consumer and destination that has some. */
export function queueLinks(visit: Visit): Html {
  const links = visit.queues
    .filter(({ quarantined }) => quarantined > 0)
    .map(
      ({ consumer, destination, quarantined }) =>
        html`<a href="${link(visit, "entries", { consumer, destination })}">${consumer ?? `→ ${destination}`} (${count(quarantined, mostCounted)})</a>`,
    );
  return html`<p class="row"><span class="dim">Filter or select:</span> <a href="${link(visit, "entries")}">all entries</a>${links}</p>`;
}

/** The entries of a filter or a selection, newest first, and the form that decides about all of them. */
export async function entries(visit: Visit, refused?: Refused): Promise<Page> {
  const { store, query } = visit;
  const filter = filterIn(query);
  const { ids } = selectionIn(query);
  const after = query.get("after") ?? undefined;
  const rows = await listQuarantine(store, { ...filter, ids, after, limit: pageSize });
  const listed = after === undefined && rows.length < pageSize ? rows.map(({ id }) => id) : undefined;
  const about = html`<p class="dim">${ids === undefined ? scopeText(filter) : "The entries that you selected."}</p>`;
  const back = html`<a href="${link(visit, "entries", filter)}">Back to the list</a>`;
  return {
    title: "Entries",
    tab: "problems",
    status: refused?.status,
    body: html`<div class="title"><p class="dim"><a href="${link(visit, "problems")}">Problems</a></p>
<h1>${ids === undefined ? heading(filter) : "Your selection"}</h1>${ids === undefined ? queueLinks(visit) : html`<p>${back}</p>`}</div>
${refused?.alert}
${ids === undefined && (await filterForm(visit, filter))}
${
  rows.length === 0
    ? empty(ids?.length === 0 ? "You selected no entry." : "No open entry matches.")
    : html`<div class="split decide-first">${list(visit, rows, ids === undefined)}
${await decidePanel(visit, { filter, ids, listed, about, decidedBy: rows[0]?.decidedBy }, refused?.why)}</div>`
}`,
  };
}

function heading({ consumer, destination, route, code }: Query): string {
  const name = [consumer ?? destination, route].filter(Boolean).join(" / ");
  return `${code === undefined ? "Entries" : problem(code)}${name === "" ? "" : ` in ${name}`}`;
}

/** Says that a decision also covers what other pages of the list show. */
function scopeText(filter: Query): string {
  const parts = Object.entries(filter).flatMap(([name, value]) =>
    value === undefined ? [] : `${name} ${short(value, 60)}`,
  );
  return `Every open entry${parts.length === 0 ? "" : ` with ${parts.join(", ")}`}, whether it is listed here or not.`;
}

async function filterForm(visit: Visit, filter: Query): Promise<Html> {
  const { consumer, destination, code, group } = filter;
  // Encrypted errors cannot be searched.
  const fields = Object.entries(typedFields).filter(([name]) => name !== "text" || !visit.store.sealer.seals);
  return html`<form class="filter" action="${link(visit, "entries")}" aria-label="Filter">
${hiddenFields({ consumer, destination, code, group })}${destination === undefined && (await routeChoice(visit, filter))}${fields.map((field) => filterInput(filter, field))}<button>Filter</button></form>`;
}

/** A field of a filter that people type. */
export const filterInput = (
  filter: Query,
  [name, label]: readonly [string, string],
  example?: string,
): Html =>
  html`<label>${label} <input name="${name}" value="${exact(filter[name] ?? "")}" maxlength="1024"${example !== undefined && html` placeholder="${example}"`}></label>`;

/** The routes to filter by, if there are any. */
export async function routeChoice(
  { store }: Visit,
  { consumer, route: chosen }: Query,
): Promise<Html | false> {
  const known = (await readRouteNames(store)).all.filter(
    (one) => one.consumer === (consumer ?? one.consumer),
  );
  const names = [...new Set([...known.map(({ route }) => route), chosen ?? []].flat())].sort();
  const option = (name: string): Html =>
    html`<option value="${exact(name)}"${name === chosen && html` selected`}>${name}</option>`;
  return (
    names.length > 0 &&
    html`<label>Route <select name="route"><option value="">All routes</option>${names.map(option)}</select></label>`
  );
}

function list(visit: Visit, rows: readonly QuarantineRow[], isWhole: boolean): Html {
  const filter = filterIn(visit.query);
  const canSelect = isWhole && visit.me.may === "decide";
  const hasTenants = rows.some(({ tenant }) => tenant);
  const older = link(visit, "entries", { ...filter, after: rows.at(-1)?.id });
  return html`<form action="${link(visit, "entries")}" aria-label="Select entries">${hiddenFields(filter)}
${table({
  heading: bar("Newest first", isWhole ? commandLine(visit, ["quarantine", "list"], filter) : undefined),
  columns: {
    Message: "",
    Error: "words",
    For: "",
    ...(hasTenants && { Tenant: "" }),
    Key: "",
    "Last failed": "n",
  },
  rows: rows.map((row) => entryRow(visit, row, { canSelect, hasTenants })),
})}
<p class="row actions">${canSelect && html`<button name="selected" value="yes">Decide on the selected</button>`}
${isWhole && rows.length === pageSize && html`<a class="button" href="${older}">Older</a>`}</p></form>`;
}

function entryRow(
  visit: Visit,
  row: QuarantineRow,
  { canSelect, hasTenants }: Record<"canSelect" | "hasTenants", boolean>,
): Row {
  const box = html`<input type="checkbox" name="id" value="${row.id}" aria-label="Select entry ${row.id}">`;
  return {
    cells: [
      html`<span class="pick">${canSelect && box}${entryLink(visit, row)}</span>`,
      short(row.error),
      placeName(row),
      ...(hasTenants ? [tenantLink(visit, row.tenant)] : []),
      short(row.key ?? "–", 60),
      time(row.lastFailedAt, visit.now),
    ],
  };
}
