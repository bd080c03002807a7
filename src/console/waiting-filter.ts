import type { WaitingSearch } from "../operate/search-waiting.ts";
import { longCommand, type CommandLine } from "./command-line.ts";
import { filterInput } from "./entries.ts";
import { timeFields, timeOf } from "./history.ts";
import { html, type Html } from "./html.ts";
import { hiddenFields } from "./selection.ts";
import type { Page } from "./page.ts";
import { count, mostCounted } from "./show.ts";
import { link, queueIn, waitingIn, type Query, type Visit } from "./visit.ts";

const typedFields = {
  text: "Contains",
  type: "Type",
  key: "Key",
  tenant: "Tenant",
  producer: "Producer",
} as const;

/** The labels of all fields of the filter. The form shows the last three only if the address has them. */
export const filterLabels = {
  ...typedFields,
  ...timeFields,
  id: "Id",
  state: "State",
  code: "Code",
} as const;

/** The filter in an address: as it was typed, as a search, and as the options of a command. */
export function waitingFilterIn({ query }: Visit): { given: Query; search: WaitingSearch; flags: Query } {
  // A form also sends the fields that were left empty. But tenants share ids, so with an id, an empty tenant means none.
  const isGiven = ([name, value]: [string, string]): boolean =>
    Object.hasOwn(filterLabels, name) && (value !== "" || (name === "tenant" && Boolean(query.get("id"))));
  const given: Query = Object.fromEntries([...query].filter(isGiven));
  const { id, ...named } = given;
  const [since, until] = [timeOf(given["since"]), timeOf(given["until"])];
  const flags = { ...named, since: since?.toISOString(), until: until?.toISOString(), "--": id };
  return { given, search: { ...named, messageId: id, since, until }, flags };
}

/** The form that filters what waits in one place. */
export function waitingFilterForm(visit: Visit, place: Query, given: Query): Html {
  const inputs = Object.entries(filterLabels)
    .filter(([name]) => name in typedFields || name in timeFields || name in given)
    .map((field) => filterInput(given, field, field[0] in timeFields ? "2030-01-31 12:00" : undefined));
  return html`<form class="filter" action="${link(visit, "waiting")}" aria-label="Filter">${hiddenFields(place)}${inputs}<button>Filter</button></form>`;
}

/** Says what a search has not looked at. */
export const gapNotes = (gaps: readonly string[]): Html | false =>
  gaps.length > 0 && html`<div role="status">${gaps.map((gap) => html`<p>${gap}</p>`)}</div>`;

/** The page that stands in for a preview if more wait in its queue than a page counts, until the operator asks for the search. */
export function searchFirst(visit: Visit, title: string, command: CommandLine): Page | undefined {
  const { consumer, destination } = queueIn(visit.query);
  const queue = visit.queues.find((row) => row.consumer === consumer && row.destination === destination);
  if (visit.query.get("count") === "all" || queue === undefined) return undefined;
  if (waitingIn(queue) + (destination === undefined ? 0 : queue.quarantined) <= mostCounted) return undefined;
  const to = link(visit, visit.path, { ...Object.fromEntries(visit.query), count: "all" });
  const body = html`<div class="title"><h1>${title}</h1><p>More than ${count(mostCounted)} wait for ${consumer ?? destination}. Count those that match first, which can take some seconds.</p></div>
<p class="row"><a class="button" href="${to}">Count them</a></p>${longCommand(command)}`;
  return { title, tab: "waiting", body };
}
