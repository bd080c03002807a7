import { findDecision, unfinishedDecisions, type Decision } from "../store/quarantine/decision.ts";
import type { QuarantineGroup } from "../store/quarantine/list-quarantine.ts";
import { openGroups } from "../store/quarantine/open-groups.ts";
import { isRowId } from "../store/safe-text.ts";
import { listFailing } from "../store/stuck/failing.ts";
import { commandLine } from "./command-line.ts";
import { decidePanel, type Subject } from "./decide-panel.ts";
import { entryLink, queueLinks, routesOf } from "./entries.ts";
import { failingTable } from "./failing.ts";
import { leftAloneNotes, type Refused } from "./form.ts";
import { html, type Html } from "./html.ts";
import { bar, empty, type Page } from "./page.ts";
import { clock, count, counted, mostCounted, problem, shape } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, queueIn, type Visit } from "./visit.ts";
import { gapNotes } from "./waiting-filter.ts";

const mostGroups = 200;

/** Everything that needs a decision, a line for each cause, and the form that decides about one of them. */
export async function problems(visit: Visit, refused?: Refused): Promise<Page> {
  const { query, store } = visit;
  const [wanted, code] = [query.get("group"), query.get("code")];
  const queue = queueIn(query);
  const isHere = ({ consumer, destination }: QuarantineGroup): boolean =>
    (queue.consumer ?? consumer) === consumer && (queue.destination ?? destination) === destination;
  const all = await openGroups(store, { limit: mostGroups, most: mostCounted + 1 });
  const groups = wanted === null ? all.filter(isHere) : all;
  const chosen =
    wanted === null
      ? groups[0]
      : all.find((group) => group.group === wanted && group.code === code && isHere(group));
  const total = groups.reduce((sum, group) => sum + group.count, 0);
  const behind = visit.queues.reduce((sum, row) => sum + (row.quarantined > 0 ? row.behind : 0), 0);
  const only = wanted === null ? (queue.consumer ?? queue.destination) : undefined;
  const heading =
    total === 0
      ? "Nothing needs a decision"
      : `${counted(total, "message", mostCounted)} ${total === 1 ? "needs" : "need"} a decision`;
  const causes = bar("Causes", commandLine(visit, ["quarantine", "list", "--groups"]));
  return {
    title: "Problems",
    tab: "problems",
    status: refused?.status,
    body: html`<div class="title" data-live="title">
<h1>${heading}${only !== undefined && ` in ${only}`}</h1>
<p class="dim">${total > 0 && `${counted(groups.length, "cause")}. `}${all.length === mostGroups && `These are the first ${mostGroups}: decide about them to see others. `}${behind > 0 && `${counted(behind, "later message", mostCounted)} ${behind === 1 ? "waits" : "wait"} behind failed ones. `}${only !== undefined && html`<a href="${link(visit, "problems")}">Show all</a>`}</p>
${total > 0 && queueLinks(visit)}
</div>
${refused?.alert}
<div data-live="progress">${(await runningDecisions(visit)).map(progress)}</div>
${gapNotes(leftAloneNotes(0, Number(query.get("others")), 0))}
${
  groups.length === 0
    ? html`<section>${causes}${empty("Nothing is in quarantine.", "What cannot be processed appears here, with the reason.")}</section>`
    : html`<div class="split">
${table({
  kind: "groups",
  heading: causes,
  columns: { Messages: "n", Error: "", For: "", "First and last": "" },
  header: 1,
  rows: groups.map((group) => groupRow(visit, group, group === chosen)),
})}
${
  chosen === undefined
    ? html`<section class="panel"><h2>This cause is not in the list</h2><p>Someone may have decided about it. <a href="${link(visit, "decisions")}">See the decisions</a></p></section>`
    : await decidePanel(visit, await subjectOf(visit, chosen), refused?.why)
}
</div>`
}
<div data-live="failing">${failingTable(visit, await listFailing(store, wanted === null ? queue : {}))}</div>`,
  };
}

async function subjectOf(
  visit: Visit,
  { consumer, destination, code, group, error }: QuarantineGroup,
): Promise<Subject> {
  const filter = { consumer, destination, code, group };
  const examples = await visit.admin.listQuarantine({ ...filter, limit: 2 });
  const about = html`<p class="dim">${consumer ?? destination}: <code>${shape(error)}</code></p>
<p class="row">${examples.map((row) => entryLink(visit, row))} <a href="${link(visit, "entries", filter)}">List all</a></p>`;
  return { filter, about, decidedBy: examples[0]?.decidedBy };
}

function groupRow(visit: Visit, group: QuarantineGroup, current: boolean): Row {
  const { consumer, destination, code, error, firstFailedAt, lastFailedAt } = group;
  const [first, last] = [clock(firstFailedAt, visit.now), clock(lastFailedAt, visit.now)];
  const to = link(visit, "problems", { consumer, destination, code, group: group.group });
  return {
    current,
    live: `${consumer} ${destination} ${code} ${group.group}`,
    cells: [
      html`<b>${count(group.count, mostCounted)}</b>`,
      html`<a href="${to}#decide">${shape(error)}</a><small>${problem(code)}</small>`,
      html`${consumer ?? `→ ${destination}`}${group.routes && html`<small>${routesOf(group)}</small>`}`,
      first === last ? first : `${first} – ${last}`,
    ],
  };
}

/** Decisions that are still being carried out, and the one that was just made. */
async function runningDecisions({ store, query }: Visit): Promise<readonly Decision[]> {
  const made = query.get("decision") ?? "";
  const ids = new Set([...(await unfinishedDecisions(store)).slice(0, 20), ...(isRowId(made) ? [made] : [])]);
  return Promise.all([...ids].map((id) => findDecision(store, id)));
}

function progress({ by, kind, matched, done, skipped, finishedAt }: Decision): Html {
  const verb = kind === "discard" ? "discard" : "retry";
  if (finishedAt === undefined)
    return html`<p role="status">${by} decided to ${verb} ${counted(matched, "message")}: ${count(done)} done<progress value="${done}" max="${matched}" aria-label="Done"></progress></p>`;
  const left = `${counted(skipped, "other")} did not change: someone else was faster, it was not possible, or they could not be told from entries that have changed.`;
  return html`<p role="status"><span class="is good"></span><b>${by} ${kind === "discard" ? "discarded" : "retried"} ${counted(done, "message")}.</b> ${skipped > 0 && left}</p>`;
}
