import { carryOutGiveUp, givenUpLines, planGiveUp } from "../operate/give-up.ts";
import { waitingGaps, type WaitingSearch } from "../operate/search-waiting.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { decisionForm, leftAloneNotes, readConfirmation, type Refused } from "./form.ts";
import { html, type Html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import type { FormAnswer } from "./once.ts";
import { bar, facts, type Page } from "./page.ts";
import { count, counted, short } from "./show.ts";
import { table } from "./table.ts";
import { link, type Query, type Visit } from "./visit.ts";
import { filterLabels, gapNotes, searchFirst, waitingFilterIn } from "./waiting-filter.ts";

/** Proxies often give up on a request after 30 seconds, and each message needs a transaction. */
const [previewMs, mostInForm] = [10_000, 1_000];

/** The filter in the address, with its consumer and its route. */
function filterIn(visit: Visit): { given: Query; search: WaitingSearch; flags: Query } {
  const { given, search, flags } = waitingFilterIn(visit);
  const place = { consumer: visit.query.get("consumer") ?? "", route: visit.query.get("route") || undefined };
  return { given: { ...place, ...given }, search: { ...place, ...search }, flags: { ...place, ...flags } };
}

/** The failed messages that match a filter, with the form that moves them to quarantine. */
export async function giveUpPage(visit: Visit, refused?: Refused): Promise<Page> {
  const { given, search, flags } = filterIn(visit);
  const command = commandLine(visit, ["waiting", "--give-up"], flags);
  const question = refused ? undefined : searchFirst(visit, "Give up on failed messages", command);
  if (question !== undefined) return question;
  const { preview, shown, timedOut } = await planGiveUp(visit, search, {
    atMost: mostInForm,
    withinMs: previewMs,
  });
  const { matched, examples } = preview;
  const messages = `${timedOut ? "at least " : ""}${counted(matched, "failed message")}`;
  const labels = Object.entries({ consumer: "Consumer", route: "Route", ...filterLabels });
  const form = (): Html =>
    decisionForm(visit, {
      action: link(visit, "give-up", given),
      label: `Quarantine ${counted(matched, "message")}`,
      shown: { items: shown, count: matched },
      asksNumber: true,
      command: commandLine(visit, ["waiting", "--give-up"], {
        ...flags,
        "at-most": String(matched),
        why: "…",
      }),
      why: refused?.why,
    });
  const tooMany = html`<div role="status"><p>Too much waits to do this here. Use the command, which counts first and then asks you.</p>${longCommand(command)}</div>`;
  const title = matched === 0 && !timedOut ? "No failed message was found" : `Give up on ${messages}`;
  return {
    title,
    tab: "waiting",
    body: html`<div class="title"><h1>${title}</h1><p>Failed messages move to quarantine. A key that they block stays blocked until you retry, repair or discard them. <a href="${link(visit, "waiting", given)}">Change the filter</a></p></div>
${facts(labels.map(([name, label]) => [label, given[name]] as const))}
${refused?.alert}${gapNotes(waitingGaps(preview))}
${table({
  heading: bar(`The first ${examples.length} of ${count(matched)}`),
  columns: { Message: "", Tenant: "", Key: "", Type: "", "Last error": "words" },
  rows: examples.map((row) => ({
    cells: [
      html`<a href="${messagePath(visit, { ...row, id: row.messageId })}">${shownId({ ...row, id: row.messageId }, 60)}</a>`,
      ...[row.tenant || undefined, row.key, row.type].map((text) => short(text ?? "–", 60)),
      short(row.error ?? "–"),
    ],
  })),
})}
${timedOut || matched > mostInForm ? tooMany : matched > 0 && form()}`,
  };
}

/** Quarantines the messages that the form's preview has shown, and that still fail. */
export async function decideGiveUp(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const preview = (refused: Refused): Promise<Page> => giveUpPage(visit, refused);
  const confirmed = await readConfirmation(visit, form, { asksNumber: true, preview });
  if ("body" in confirmed) return confirmed;
  const plan = await planGiveUp(visit, filterIn(visit).search, {});
  const shown = confirmed.shownOf(plan.shown);
  const result = await carryOutGiveUp(visit, { ...plan, shown }, confirmed.decider);
  const left = leftAloneNotes(confirmed.count, plan.shown.size, shown.size);
  const { consumer } = plan.search;
  return {
    heading: `Quarantined ${count(result.quarantined)} of ${counted(confirmed.count, "message")}`,
    notes: [...givenUpLines(result), ...left, ...waitingGaps(result)],
    links: {
      "Decide about them": link(visit, "entries", { consumer, code: "attempts-exhausted" }),
      "What still waits": link(visit, "waiting", { consumer }),
    },
  };
}
