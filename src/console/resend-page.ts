import { invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { extendedLines, leftOutLines } from "../operate/resend-lines.ts";
import {
  carryOutResend,
  countToQueue,
  planResend,
  type ResendFilter,
  type ResendPlan,
} from "../operate/resend.ts";
import { parseDuration } from "../util/duration.ts";
import { commandLine } from "./command-line.ts";
import { filterInput } from "./entries.ts";
import { decisionForm, leftAloneNotes, readConfirmation, type Refused } from "./form.ts";
import { historyTable } from "./history-table.ts";
import { timeFields, timeOf } from "./history.ts";
import { html, type Html } from "./html.ts";
import type { FormAnswer } from "./once.ts";
import { bar, facts, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { count, counted } from "./show.ts";
import { link, type Query, type Visit } from "./visit.ts";
import { gapNotes } from "./waiting-filter.ts";

const labels = {
  destination: "Destination",
  consumer: "Consumer",
  producer: "Producer",
  tenant: "Tenant",
  id: "Id",
  type: "Type",
  key: "Key",
  ...timeFields,
  renew: "New lifetime",
  counted: "Without what was sent or resent since",
};

/** The filter in the address. */
function filterIn({ query }: Visit): ResendFilter {
  const other = [...query.keys()].find((name) => !Object.hasOwn(labels, name));
  if (other !== undefined) throw invalidOption(`A resend cannot filter by ${showValue(other)}.`);
  const {
    destination = "",
    id,
    since,
    until,
    renew: _,
    counted: __,
    ...rest
  }: Query = Object.fromEntries(query);
  return {
    ...rest,
    destination,
    messageId: id,
    since: timeOf(since),
    until: timeOf(until),
  };
}

/** The form's address has the time of its count. So neither the form nor a preview of the rest sends an effect that was resent since. */
function planIn(visit: Visit): Promise<ResendPlan> {
  const previewedAt = timeOf(visit.query.get("counted") ?? undefined) ?? visit.now;
  const renew = visit.query.get("renew");
  const renewForMs = renew === null ? undefined : parseDuration(renew);
  if (renew !== null && renewForMs === undefined)
    throw invalidOption(`${showValue(renew)} is not a duration. Give one such as 3d.`);
  return planResend(visit.store, filterIn(visit), { renewForMs, previewedAt });
}

/** Leads to the preview of a renewal with the same filter. */
const renewForm = (visit: Visit, given: Query): Html =>
  html`<form class="filter" action="${link(visit, "resend")}" aria-label="Send what expired">${hiddenFields(given)}${filterInput({ renew: "3d" }, ["renew", labels.renew])}<button>Send what expired…</button></form>`;

/** The preview of a resend, with the form that confirms it. */
export async function resendPage(visit: Visit, refused?: Refused): Promise<Page> {
  const { admin, query } = visit;
  const { counted: earlier, ...given }: Query = Object.fromEntries(query);
  const { filter, preview, renewForMs, hasOwnEnd, shown, countedAt } = await planIn(visit);
  const { matched } = preview;
  const [outcome, verb] =
    renewForMs === undefined ? (["sent", "Resend"] as const) : (["expired", "Send"] as const);
  const hasExpired = (preview.unsent?.expired ?? 0) > 0;
  const { rows } = await admin.listHistory({ ...filter, outcome, limit: 5, withinMs: 1_000 });
  const effects = counted(matched, outcome === "sent" ? "effect" : "expired effect");
  const until = renewForMs === undefined || hasOwnEnd ? filter.until.toISOString() : undefined;
  const flags = { ...given, since: filter.since?.toISOString(), until };
  const form = decisionForm(visit, {
    action: link(visit, "resend", { ...given, counted: countedAt.toISOString() }),
    label: `${verb} ${effects}`,
    shown: { items: shown, count: matched },
    asksNumber: true,
    about: facts(
      Object.entries(labels).map(
        ([name, label]) => [label, name === "counted" ? earlier : given[name]] as const,
      ),
    ),
    command: commandLine(visit, ["history", "resend"], { ...flags, "at-most": String(matched), why: "…" }),
    why: refused?.why,
  });
  const title =
    matched > 0
      ? `${verb} ${effects} to ${filter.destination}`
      : hasExpired
        ? "Only effects that expired unsent are left"
        : "There is nothing to resend";
  return {
    title,
    tab: "history",
    body: html`<div class="title"><h1>${title}</h1><p>A relay sends the same bytes${outcome === "sent" && " again"}, in each key's order. <a href="${link(visit, "history", { ...given, renew: undefined, outcome })}">Change the filter</a></p></div>
${refused?.alert}${gapNotes([...preview.warnings, ...leftOutLines(preview)])}
${hasExpired && renewForm(visit, given)}
${historyTable(visit, bar("The newest that match the filter"), rows)}
${matched > 0 && form}`,
  };
}

/** Queues the effects that the form's preview has shown, unless they were sent again since. */
export async function decideResend(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const preview = (refused: Refused): Promise<Page> => resendPage(visit, refused);
  const confirmed = await readConfirmation(visit, form, { asksNumber: true, preview });
  if ("body" in confirmed) return confirmed;
  const plan = await planIn(visit);
  const shown = confirmed.shownOf(plan.shown);
  const result = await carryOutResend(visit.store, { ...plan, shown }, confirmed.decider);
  const { destination, tenant } = plan.filter;
  const left = leftAloneNotes(confirmed.count, plan.preview.matched, countToQueue(shown));
  const next = `A relay sends them to ${destination}. Its rate limit and pauses apply.`;
  return {
    heading: `Queued ${count(result.queued)} of ${counted(confirmed.count, "effect")}`,
    notes: [...(result.queued > 0 ? [next] : []), ...extendedLines(result), ...left, ...leftOutLines(result)],
    links: {
      ...(tenant && { "The tenant": link(visit, "tenant", { tenant }) }),
      // A renewal cannot send an effect twice, so its next preview takes all that have expired by then.
      ...(plan.renewForMs !== undefined && {
        "Preview again": link(visit, "resend", { ...Object.fromEntries(visit.query), counted: undefined }),
      }),
      "What still waits": link(visit, "waiting", { destination, tenant }),
    },
  };
}
