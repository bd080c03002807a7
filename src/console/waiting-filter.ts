import type { WaitingSearch } from "../operate/search-waiting.ts";
import { filterInput } from "./entries.ts";
import { timeFields, timeOf } from "./history.ts";
import { html, type Html } from "./html.ts";
import { hiddenFields } from "./selection.ts";
import { link, type Query, type Visit } from "./visit.ts";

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
