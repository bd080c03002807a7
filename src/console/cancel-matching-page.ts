import { answerLines, carryOutCancel } from "../operate/cancel-matching.ts";
import { checkedDecider } from "../operate/decider.ts";
import { holdingPauses } from "../operate/holding-pauses.ts";
import { cancelGaps, noFilterText, planCancel, type CancelSearch } from "../operate/plan-cancel.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { timeOf } from "./history.ts";
import { exact, html, type Html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import { bar, facts, refusal, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { count, counted, short } from "./show.ts";
import { table } from "./table.ts";
import { link, type Visit } from "./visit.ts";
import { filterLabels, gapNotes, waitingFilterIn } from "./waiting-filter.ts";

/** Proxies often give up on a request after 30 seconds. */
const previewMs = 10_000;

/** The search in the address. It leaves out what was requested after the preview. */
function searchIn(visit: Visit, previewedAt: Date): CancelSearch {
  const { search } = waitingFilterIn(visit);
  const until = search.until !== undefined && search.until < previewedAt ? search.until : previewedAt;
  return { ...search, until, destination: visit.query.get("destination") ?? "" };
}

/** The preview of a cancellation by a filter, with the form that confirms it. */
export async function cancelMatchingPage(
  visit: Visit,
  refused?: { readonly alert: Html; readonly why: string },
): Promise<Page> {
  const { me, now, store } = visit;
  const { given, flags } = waitingFilterIn(visit);
  const search = searchIn(visit, now);
  const { destination } = search;
  const { preview, timedOut } = await planCancel(visit, search, { atMost: 0, withinMs: previewMs });
  const { matched, examples } = preview;
  const effects = counted(matched, "effect");
  const isPaused = (await holdingPauses(store, { destination }))({}).length > 0;
  const filter = Object.entries(filterLabels).map(([name, label]) => [label, given[name]] as const);
  const hasFilter = Object.keys(given).length > 0;
  const form = html`<form class="panel alone" method="post" action="${link(visit, "cancel-matching", { destination, ...given })}">
${hiddenFields({ matched: String(matched), at: now.toISOString() })}
${!isPaused && html`<p>A relay may send some of them while you decide. To prevent that, <a href="${link(visit, "pause", { destination })}">pause the destination</a>.</p>`}
<label>Reason, recorded with your name (${me.name}) <input name="why" value="${exact(refused?.why ?? "")}" required maxlength="4096" autocomplete="off"></label>
<label>To confirm, type ${matched} <input name="confirm" required inputmode="numeric" autocomplete="off"></label>
<div class="row"><button class="main">Cancel ${effects}</button></div>
${longCommand(commandLine(visit, ["cancel"], { destination, ...flags, "at-most": String(matched), why: "…" }))}</form>`;
  const tooMany = html`<div role="status"><p>Too much waits to search it all here. Use the command, which counts first and then asks you.</p>${longCommand(commandLine(visit, ["cancel"], { destination, ...flags }))}</div>`;
  const decision = me.may === "decide" ? form : html`<p class="dim">You can read here, but not decide.</p>`;
  const title = timedOut
    ? `At least ${effects} found`
    : matched === 0
      ? "No waiting effect was found"
      : `Cancel ${effects}`;
  return {
    title,
    tab: "waiting",
    body: html`<div class="title"><h1>${title}</h1><p>A cancellation cannot be undone. Later effects with the same keys no longer wait for these. <a href="${link(visit, "waiting", { destination, ...given })}">Change the filter</a></p></div>
${facts([["Destination", destination], ...filter, ["Filter", hasFilter ? undefined : noFilterText]])}
${refused?.alert}${gapNotes([...preview.warnings, ...cancelGaps(preview)])}
${table({
  heading: bar(
    `The first ${examples.length} of ${count(matched)}`,
    commandLine(visit, ["waiting"], { destination, ...flags }),
  ),
  columns: { Effect: "", Producer: "", Key: "", Type: "", Payload: "words" },
  rows: examples.map((row) => ({
    cells: [
      html`<a href="${messagePath(visit, { ...row, id: row.messageId })}">${shownId({ ...row, id: row.messageId }, 60)}</a>`,
      ...[row.producer, row.key, row.type].map((text) => short(text ?? "–", 60)),
      short(row.preview ?? "–", 200),
    ],
  })),
})}
${timedOut ? tooMany : matched > 0 && decision}`,
  };
}

/** Carries the form out, unless more effects match than it has shown. */
export async function decideCancelMatching(visit: Visit, form: URLSearchParams): Promise<Page> {
  const field = (name: string): string => form.get(name)?.trim() ?? "";
  const [why, at, atMost] = [field("why"), timeOf(field("at") || undefined), Number(field("matched"))];
  const refuse = async (text: string, status = 400): Promise<Page> => ({
    ...(await cancelMatchingPage(visit, { alert: refusal("Nothing was cancelled.", text), why })),
    status,
  });
  if (at === undefined || !/^\d{1,9}$/.test(field("matched"))) return refuse("The form is incomplete.");
  if (why === "") return refuse("Write down the reason first.");
  if (field("confirm").replaceAll(/\D/g, "") !== String(atMost))
    return refuse("Type the number of effects to confirm.");
  const plan = await planCancel(visit, searchIn(visit, at), { atMost });
  const { matched } = plan.preview;
  if (matched > atMost)
    return refuse(`${count(matched)} match now, not ${count(atMost)}. The preview below is new.`, 409);
  const result = await carryOutCancel(visit, plan, checkedDecider({ by: visit.me.name, why }));
  const title = `Cancelled ${count(result.answers.cancelled)} of ${counted(atMost, "effect")}`;
  const gone = `No longer found: ${count(atMost - matched)}. They may have been sent since the preview.`;
  const doubtful = result.mayHaveBeenSent.map((id) => html`<li>${short(id, 200)}</li>`);
  return {
    title,
    tab: "waiting",
    body: html`<div class="title"><h1>${title}</h1>${gapNotes([...answerLines(result), ...(matched < atMost ? [gone] : []), ...cancelGaps(result)])}
<p><a href="${link(visit, "waiting", { destination: plan.search.destination })}">What still waits</a> · <a href="${link(visit, "decisions")}">Decisions</a></p></div>
${doubtful.length > 0 && html`<section><h2>May have been sent</h2><ul>${doubtful}</ul></section>`}`,
  };
}
