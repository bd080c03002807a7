import { invalidOption } from "../errors.ts";
import { readTime } from "../message/read-time.ts";
import { showValue } from "../util/show-value.ts";
import {
  historyDenied,
  historyGaps,
  ifAllowed,
  listHistory,
  outcomesOf,
  whyNoHistory,
} from "../operate/show-history.ts";
import { destinationHistories } from "../store/history/destination-history.ts";
import type { HistoryOutcome } from "../store/history/keep.ts";
import { commandLine } from "./command-line.ts";
import { correctionCommands } from "./correction-commands.ts";
import { filterInput, routeChoice } from "./entries.ts";
import { html, type Html } from "./html.ts";
import { historyTable } from "./history-table.ts";
import { bar, empty, notice, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { capital } from "./show.ts";
import { link, type Query, type Visit } from "./visit.ts";

const typedFields = { text: "Contains", type: "Type", key: "Key", tenant: "Tenant" } as const;
/** The form shows these only if the address has them. */
const namingFields = { producer: "Producer", id: "Id" } as const;
/** The labels of a range of time. */
export const timeFields = { since: "From (UTC)", until: "Until (UTC)" } as const;
const names = [
  "consumer",
  "route",
  "destination",
  "outcome",
  ...Object.keys({ ...typedFields, ...namingFields, ...timeFields }),
];

/** What routes have applied or ignored, or the effects of a destination that have ended, newest first. */
export async function history(visit: Visit): Promise<Page> {
  const { store, redaction, query } = visit;
  // A form also sends the fields that were left empty. But tenants share ids, so with an id, an empty tenant means none.
  const given = Object.fromEntries(names.map((name) => [name, query.get(name) || undefined]));
  if (given["id"] !== undefined) given["tenant"] = query.get("tenant") ?? undefined;
  const { id: messageId, ...fields } = given;
  const outcome = given["outcome"] as HistoryOutcome | undefined;
  const [since, until] = [timeOf(given["since"]), timeOf(given["until"])];
  const filter = { ...fields, messageId, outcome, since, until };
  const page = await ifAllowed(
    listHistory(store, redaction, { ...filter, after: query.get("after") ?? undefined }),
  );
  if (page === undefined) return { ...notice(403, "History", historyDenied), tab: "history" };
  const { rows, next, stoppedAt } = page;
  const { destination } = given;
  const gaps = historyGaps(page);
  const flags = { ...fields, "message-id": messageId, since: since?.toJSON(), until: until?.toJSON() };
  const kept = new Set((await ifAllowed(destinationHistories(store)))?.map((one) => one.destination));
  const mayResend = visit.me.may === "decide" && destination !== undefined && kept.has(destination);
  const list =
    rows.length > 0
      ? historyTable(visit, bar("Newest first", commandLine(visit, ["history", "list"], flags)), rows)
      : gaps.length > 0
        ? empty("Nothing was found.")
        : empty(...(await whyNoHistory(store, filter)));
  return {
    title: "History",
    tab: "history",
    body: html`<div class="title"><h1>History</h1><p class="dim">${destination === undefined ? "The messages that routes have applied or ignored." : `The effects to ${destination} that were sent or given up.`} Open one to read its payload.</p>${historyChoice(visit, given, kept)}</div>
${await filterForm(visit, given)}
${gaps.length > 0 && html`<div role="status">${gaps.map((gap) => html`<p>${gap}</p>`)}</div>`}
${mayResend && resendButtons(visit, given)}
${rows.length > 0 && destination === undefined && (await correctionCommands(visit, filter))}
<div>${list}
${next !== undefined && html`<p class="row actions"><a class="button" href="${link(visit, "history", { ...given, after: next })}">${stoppedAt === undefined ? "Older" : "Search further back"}</a></p>`}</div>`,
  };
}

/** A time without a zone is in UTC, as all times of the console are. */
export function timeOf(text: string | undefined): Date | undefined {
  if (text === undefined) return undefined;
  const value = readTime(text) ?? readTime(`${text}Z`) ?? readTime(`${text}T00:00Z`);
  if (value !== undefined) return value;
  throw invalidOption(`${showValue(text)} is not a time. Give one such as 2030-01-31 12:00.`);
}

async function filterForm(visit: Visit, given: Query): Promise<Html> {
  const { consumer, destination } = given;
  const outcome = (value: string, text: string): Html =>
    html`<option value="${value}"${value === given["outcome"] && html` selected`}>${text}</option>`;
  return html`<form class="filter" action="${link(visit, "history")}" aria-label="Filter">
${hiddenFields({ consumer, destination })}${destination === undefined && (await routeChoice(visit, given))}
<label>Outcome <select name="outcome">${[outcome("", "Any"), outcomesOf(destination).map((one) => outcome(one, capital(one)))]}</select></label>
${Object.entries(typedFields).map((field) => filterInput(given, field))}${Object.entries(namingFields).map((field) => given[field[0]] !== undefined && filterInput(given, field))}${Object.entries(timeFields).map((field) => filterInput(given, field, "2030-01-31 12:00"))}<button>Filter</button></form>`;
}

/** Links to the history of the routes and to that of each destination, if any destination has one. */
function historyChoice(visit: Visit, given: Query, kept: ReadonlySet<string>): Html | false {
  const one = (destination: string | undefined): Html =>
    html`<a href="${link(visit, "history", { ...given, route: undefined, outcome: undefined, destination })}"${destination === given["destination"] && html` aria-current="true"`}>${destination === undefined ? "Messages" : `Effects to ${destination}`}</a>`;
  return (
    kept.size > 0 &&
    html`<div class="ranges histories" role="group" aria-label="Which history">${[undefined, ...kept].map(one)}</div>`
  );
}

/** Leads to the previews that cover the filter and no more. An expired effect that still waits is in its preview, but not yet in the history. */
function resendButtons(visit: Visit, { outcome, ...given }: Query): Html {
  const button = (ended: string, text: string, renew?: string): Html | false =>
    ended === (outcome ?? ended) &&
    html`<a class="button" href="${link(visit, "resend", { ...given, renew })}">${text}</a>`;
  return given["text"] === undefined
    ? html`<p class="row">${button("sent", "Resend the sent effects that match…")}${button("expired", "Send what expired…", "3d")}</p>`
    : html`<p class="dim">To resend, open an effect, or filter without “Contains”.</p>`;
}
