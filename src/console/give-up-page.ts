import { checkedDecider } from "../operate/decider.ts";
import { carryOutGiveUp, givenUpLines, planGiveUp } from "../operate/give-up.ts";
import { waitingGaps, type WaitingSearch } from "../operate/search-waiting.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { exact, html, type Html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import { bar, facts, refusal, type Page } from "./page.ts";
import { hiddenFields } from "./selection.ts";
import { count, counted, short } from "./show.ts";
import { table } from "./table.ts";
import { link, type Query, type Visit } from "./visit.ts";
import { filterLabels, gapNotes, waitingFilterIn } from "./waiting-filter.ts";

/** Proxies often give up on a request after 30 seconds, and each message needs a transaction. */
const [previewMs, mostInForm] = [10_000, 1_000];

/** The filter in the address, with its consumer and its route. */
function filterIn(visit: Visit): { given: Query; search: WaitingSearch; flags: Query } {
  const { given, search, flags } = waitingFilterIn(visit);
  const place = { consumer: visit.query.get("consumer") ?? "", route: visit.query.get("route") || undefined };
  return { given: { ...place, ...given }, search: { ...place, ...search }, flags: { ...place, ...flags } };
}

/** The failed messages that match a filter, with the form that moves them to quarantine. */
export async function giveUpPage(
  visit: Visit,
  refused?: { readonly alert: Html; readonly why: string },
): Promise<Page> {
  const { given, search, flags } = filterIn(visit);
  const { preview, timedOut } = await planGiveUp(visit, search, { atMost: 0, withinMs: previewMs });
  const { matched, examples } = preview;
  const messages = `${timedOut ? "at least " : ""}${counted(matched, "failed message")}`;
  const labels = Object.entries({ consumer: "Consumer", route: "Route", ...filterLabels });
  const form = html`<form class="panel alone" method="post" action="${link(visit, "give-up", given)}">
${hiddenFields({ matched: String(matched) })}
<label>Reason, recorded with your name (${visit.me.name}) <input name="why" value="${exact(refused?.why ?? "")}" required maxlength="4096" autocomplete="off"></label>
<label>To confirm, type ${matched} <input name="confirm" required inputmode="numeric" autocomplete="off"></label>
<div class="row"><button class="main">Quarantine ${counted(matched, "message")}</button></div>
${longCommand(commandLine(visit, ["waiting", "--give-up"], { ...flags, "at-most": String(matched), why: "…" }))}</form>`;
  const tooMany = html`<div role="status"><p>Too much waits to do this here. Use the command, which counts first and then asks you.</p>${longCommand(commandLine(visit, ["waiting", "--give-up"], flags))}</div>`;
  const decision =
    visit.me.may === "decide" ? form : html`<p class="dim">You can read here, but not decide.</p>`;
  const title = matched === 0 && !timedOut ? "No failed message was found" : `Give up on ${messages}`;
  return {
    title,
    tab: "waiting",
    body: html`<div class="title"><h1>${title}</h1><p>Failed messages move to quarantine. A key that they block stays blocked until you retry, repair or discard them. <a href="${link(visit, "waiting", given)}">Change the filter</a></p></div>
${facts(labels.map(([name, label]) => [label, given[name]] as const))}
${refused?.alert}${gapNotes(waitingGaps(preview))}
${table({
  heading: bar(`The first ${examples.length} of ${count(matched)}`),
  columns: { Message: "", Key: "", Type: "", "Last error": "words" },
  rows: examples.map((row) => ({
    cells: [
      html`<a href="${messagePath(visit, { ...row, id: row.messageId })}">${shownId({ ...row, id: row.messageId }, 60)}</a>`,
      ...[row.key, row.type].map((text) => short(text ?? "–", 60)),
      short(row.error ?? "–"),
    ],
  })),
})}
${timedOut || matched > mostInForm ? tooMany : matched > 0 && decision}`,
  };
}

/** Carries the form out, unless more messages match than it has shown. */
export async function decideGiveUp(visit: Visit, form: URLSearchParams): Promise<Page> {
  const field = (name: string): string => form.get(name)?.trim() ?? "";
  const [why, atMost] = [field("why"), Number(field("matched"))];
  const refuse = async (text: string, status = 400): Promise<Page> => ({
    ...(await giveUpPage(visit, { alert: refusal("Nothing was quarantined.", text), why })),
    status,
  });
  if (why === "") return refuse("Write down the reason first.");
  if (field("confirm").replaceAll(/\D/g, "") !== String(atMost))
    return refuse("Type the number of messages to confirm.");
  const { given, search } = filterIn(visit);
  const plan = await planGiveUp(visit, search, { atMost });
  const { matched } = plan.preview;
  if (matched > atMost)
    return refuse(`${count(matched)} match now, not ${count(atMost)}. The preview below is new.`, 409);
  const result = await carryOutGiveUp(visit, plan, checkedDecider({ by: visit.me.name, why }));
  const title = `Quarantined ${count(result.quarantined)} of ${counted(atMost, "message")}`;
  const lines = givenUpLines({ ...result, changed: result.changed + atMost - matched });
  return {
    title,
    tab: "waiting",
    body: html`<div class="title"><h1>${title}</h1>${gapNotes([...lines, ...waitingGaps(result)])}
<p><a href="${link(visit, "problems", { consumer: search.consumer })}">Decide about them</a> · <a href="${link(visit, "waiting", given)}">What still waits</a></p></div>`,
  };
}
