import { invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { checkedDecider } from "../operate/decider.ts";
import { extendedLines, leftOutLines } from "../operate/resend-lines.ts";
import { carryOutResend, planResend, type ResendFilter, type ResendPlan } from "../operate/resend.ts";
import { parseDuration } from "../util/duration.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { filterInput } from "./entries.ts";
import { historyTable } from "./history-table.ts";
import { timeFields, timeOf } from "./history.ts";
import { exact, html, type Html } from "./html.ts";
import { tenantLink } from "./message.ts";
import { bar, facts, notice, refusal, type Page } from "./page.ts";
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
};

/** The filter in the address. */
function filterIn({ query }: Visit): ResendFilter {
  const other = [...query.keys()].find((name) => !Object.hasOwn(labels, name));
  if (other !== undefined) throw invalidOption(`A resend cannot filter by ${showValue(other)}.`);
  const { destination = "", id, since, until, renew: _, ...rest }: Query = Object.fromEntries(query);
  return {
    ...rest,
    destination,
    messageId: id,
    since: timeOf(since),
    until: timeOf(until),
  };
}

/** The plan leaves out what was sent after the preview. */
function planIn(visit: Visit, previewedAt: Date): Promise<ResendPlan> {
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
export async function resendPage(
  visit: Visit,
  refused?: { readonly alert: Html; readonly why: string },
): Promise<Page> {
  const { admin, me, now, query } = visit;
  if (me.may !== "decide")
    return { ...notice(403, "Resend", "You can read here, but not decide."), tab: "history" };
  const given: Query = Object.fromEntries(query);
  const { filter, preview, renewForMs, hasOwnEnd } = await planIn(visit, now);
  const { matched } = preview;
  const [outcome, verb] =
    renewForMs === undefined ? (["sent", "Resend"] as const) : (["expired", "Send"] as const);
  const hasExpired = (preview.unsent?.expired ?? 0) > 0;
  const { rows } = await admin.listHistory({ ...filter, outcome, limit: 5, withinMs: 1_000 });
  const effects = counted(matched, outcome === "sent" ? "effect" : "expired effect");
  const until = renewForMs === undefined || hasOwnEnd ? filter.until.toISOString() : undefined;
  const flags = { ...given, since: filter.since?.toISOString(), until };
  const form = html`<form class="panel alone" method="post" action="${link(visit, "resend", given)}">
${hiddenFields({ matched: String(matched), at: now.toISOString() })}${facts(Object.entries(labels).map(([name, label]) => [label, given[name]] as const))}
<label>Reason, recorded with your name (${me.name}) <input name="why" value="${exact(refused?.why ?? "")}" required maxlength="4096" autocomplete="off"></label>
<label>To confirm, type ${matched} <input name="confirm" required inputmode="numeric" autocomplete="off"></label>
<div class="row"><button class="main">${verb} ${effects}</button></div>
${longCommand(commandLine(visit, ["history", "resend"], { ...flags, "at-most": String(matched), why: "…" }))}</form>`;
  const title =
    matched > 0
      ? `${verb} ${effects} to ${filter.destination}`
      : hasExpired
        ? "Only effects that expired unsent are left"
        : "There is nothing to resend";
  return {
    title,
    tab: "history",
    body: html`<div class="title"><h1>${title}</h1><p>A relay sends the same bytes${outcome === "sent" && " again"}, in each key's order. <a href="${link(visit, "history", { ...given, renew: undefined })}">Change the filter</a></p></div>
${refused?.alert}${gapNotes([...preview.warnings, ...leftOutLines(preview)])}
${hasExpired && renewForm(visit, given)}
${historyTable(visit, bar("The newest that match the filter"), rows)}
${matched > 0 && form}`,
  };
}

/** Carries the form out, unless more effects match than it has shown. */
export async function decideResend(visit: Visit, form: URLSearchParams): Promise<Page> {
  const { admin, store, me } = visit;
  const field = (name: string): string => form.get(name)?.trim() ?? "";
  const [why, at, atMost] = [field("why"), timeOf(field("at") || undefined), Number(field("matched"))];
  const refuse = async (text: string, status = 400): Promise<Page> => ({
    ...(await resendPage(visit, { alert: refusal("Nothing was queued.", text), why })),
    status,
  });
  if (at === undefined || !/^\d{1,9}$/.test(field("matched"))) return refuse("The form is incomplete.");
  if (why === "") return refuse("Write down the reason first.");
  if (field("confirm").replaceAll(/\D/g, "") !== String(atMost))
    return refuse("Type the number of effects to confirm.");
  const plan = await planIn(visit, at);
  const { destination, tenant } = plan.filter;
  // A reload sends the form again, and the same effects match as soon as the relay has sent them.
  const other = (await admin.decisions(1_000)).find(
    (one) => one.kind === "resend" && one.subject["destination"] === destination && one.at >= at,
  );
  if (other !== undefined)
    return refuse(
      `${other.by} has resent effects to this destination since your preview. The preview below is new.`,
      409,
    );
  const { matched } = plan.preview;
  if (matched > atMost)
    return refuse(`${count(matched)} match now, not ${count(atMost)}. The preview below is new.`, 409);
  const result = await carryOutResend(store, plan, checkedDecider({ by: me.name, why }));
  const title = `Queued ${count(result.queued)} of ${counted(atMost, "effect")}`;
  return {
    title,
    tab: "history",
    body: html`<div class="title"><h1>${title}</h1><p>A relay sends them to ${destination}. Its rate limit and pauses apply.</p>${gapNotes([...extendedLines(result), ...leftOutLines(result)])}
<p>${tenant && html`${tenantLink(visit, tenant)} · `}<a href="${link(visit, "waiting", { destination, tenant })}">What still waits</a> · <a href="${link(visit, "decisions")}">Decisions</a></p></div>`,
  };
}
