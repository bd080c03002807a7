import { answerLines, carryOutCancel } from "../operate/cancel-matching.ts";
import { holdingPauses } from "../operate/holding-pauses.ts";
import { cancelGaps, noFilterText, planCancel, type CancelSearch } from "../operate/plan-cancel.ts";
import { commandLine, longCommand } from "./command-line.ts";
import { decisionForm, leftAloneNotes, readConfirmation, type Refused } from "./form.ts";
import { html, type Html } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import type { FormAnswer } from "./once.ts";
import { bar, facts, type Page } from "./page.ts";
import { count, counted, short } from "./show.ts";
import { table } from "./table.ts";
import { link, type Visit } from "./visit.ts";
import { filterLabels, gapNotes, searchFirst, waitingFilterIn } from "./waiting-filter.ts";

/** Proxies often give up on a request after 30 seconds. */
const previewMs = 10_000;

const searchIn = (visit: Visit): CancelSearch => ({
  ...waitingFilterIn(visit).search,
  destination: visit.query.get("destination") ?? "",
});

/** The preview of a cancellation by a filter, with the form that confirms it. */
export async function cancelMatchingPage(visit: Visit, refused?: Refused): Promise<Page> {
  const { given, flags } = waitingFilterIn(visit);
  const search = searchIn(visit);
  const { destination } = search;
  const command = commandLine(visit, ["cancel"], { destination, ...flags });
  const question = refused ? undefined : searchFirst(visit, "Cancel all that match", command);
  if (question !== undefined) return question;
  const { preview, shown, timedOut } = await planCancel(visit, search, { withinMs: previewMs });
  const { matched, examples } = preview;
  const effects = counted(matched, "effect");
  const isPaused = (await holdingPauses(visit.store, { destination }))({}).length > 0;
  const filter = Object.entries(filterLabels).map(([name, label]) => [label, given[name]] as const);
  const hasFilter = Object.keys(given).length > 0;
  const form = (): Html =>
    decisionForm(visit, {
      action: link(visit, "cancel-matching", { destination, ...given }),
      label: `Cancel ${effects}`,
      shown: { items: shown, count: matched },
      asksNumber: true,
      about:
        !isPaused &&
        html`<p>A relay may send some of them while you decide. To prevent that, <a href="${link(visit, "pause", { destination })}">pause the destination</a>.</p>`,
      command: commandLine(visit, ["cancel"], {
        destination,
        ...flags,
        "at-most": String(matched),
        why: "…",
      }),
      why: refused?.why,
    });
  const tooMany = html`<div role="status"><p>Too much waits to search it all here. Use the command, which counts first and then asks you.</p>${longCommand(command)}</div>`;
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
  columns: { Effect: "", Tenant: "", Producer: "", Key: "", Type: "", Payload: "words" },
  rows: examples.map((row) => ({
    cells: [
      html`<a href="${messagePath(visit, { ...row, id: row.messageId })}">${shownId({ ...row, id: row.messageId }, 60)}</a>`,
      ...[row.tenant || undefined, row.producer, row.key, row.type].map((text) => short(text ?? "–", 60)),
      short(row.preview ?? "–", 200),
    ],
  })),
})}
${timedOut ? tooMany : matched > 0 && form()}`,
  };
}

/** Cancels the effects that the form's preview has shown, and that still wait unchanged. */
export async function decideCancelMatching(visit: Visit, form: URLSearchParams): Promise<FormAnswer> {
  const preview = (refused: Refused): Promise<Page> => cancelMatchingPage(visit, refused);
  const confirmed = await readConfirmation(visit, form, { asksNumber: true, preview });
  if ("body" in confirmed) return confirmed;
  const plan = await planCancel(visit, searchIn(visit), {});
  const shown = confirmed.shownOf(plan.shown);
  const result = await carryOutCancel(visit, { ...plan, shown }, confirmed.decider);
  const left = leftAloneNotes(confirmed.count, plan.shown.size, shown.size);
  return {
    heading: `Cancelled ${count(result.answers.cancelled)} of ${counted(confirmed.count, "effect")}`,
    notes: [...answerLines(result), ...left, ...cancelGaps(result)],
    doubtful: result.mayHaveBeenSent,
    links: { "What still waits": link(visit, "waiting", { destination: plan.search.destination }) },
  };
}
