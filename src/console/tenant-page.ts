import type { Explanation } from "../operate/explain.ts";
import { holdingPauses, pauseEnd } from "../operate/holding-pauses.ts";
import type { WaitingRow } from "../store/queue/list-waiting.ts";
import { ifAllowed } from "../operate/show-history.ts";
import { lastTried } from "../store/effects/effect-results.ts";
import { destinationHistories } from "../store/history/destination-history.ts";
import { listFailing } from "../store/stuck/failing.ts";
import { commandLine } from "./command-line.ts";
import { entryLink } from "./entries.ts";
import { historyTable } from "./history-table.ts";
import { pauseText } from "./headline.ts";
import { html, type Html, type Part } from "./html.ts";
import { messagePath, shownId } from "./message.ts";
import { bar, empty, facts, notice, type Page } from "./page.ts";
import { count, duration, short, time } from "./show.ts";
import { table } from "./table.ts";
import { link, placeName, type Visit } from "./visit.ts";
import { isPastLifetime } from "../operate/past-lifetime.ts";

const limit = 10;

interface Recipient {
  readonly tenant: string;
  readonly destination: string;
}

/** What waits for one tenant, what needs a decision, and how each of its destinations has last answered. */
export async function tenantPage(visit: Visit): Promise<Page> {
  const { admin, store, queues, query, now } = visit;
  const tenant = query.get("tenant");
  if (!tenant) return notice(400, "Which tenant?", "The address must name a tenant.");
  const tried = query.get("tried");
  const kept = new Set((await ifAllowed(destinationHistories(store)))?.map((one) => one.destination));
  const parts: (Html | false)[] = [];
  for (const destination of new Set([...queues.flatMap((row) => row.destination ?? []), ...kept]))
    parts.push(await destinationPart(visit, { tenant, destination }, kept.has(destination)));
  const waiting = await admin.listWaiting({ tenant, limit });
  const entries = await admin.listQuarantine({ tenant, limit });
  const turns = await Array.fromAsync(waiting, (row) => nextAttempt(visit, row));
  return {
    title: `Tenant ${short(tenant, 60)}`,
    body: html`<div class="title"><p class="dim">Tenant</p><h1>${short(tenant, 200)}</h1><p><a href="${link(visit, "history", { tenant })}">The history of its messages</a></p></div>
${tried !== null && html`<p role="status">The relays were asked to try ${short(tried, 60)} for this tenant. Reload the page in a few seconds to see the result.</p>`}
${parts}
${table({
  heading: bar("Waiting, the oldest first", commandLine(visit, ["waiting"], { tenant })),
  columns: {
    "Message or effect": "",
    For: "",
    Key: "",
    "Last error": "words",
    "Next attempt": "",
    Waited: "n",
  },
  rows: waiting.map((row, at) => ({
    cells: [
      html`<a href="${messagePath(visit, { ...row, id: row.messageId })}">${shownId({ ...row, id: row.messageId }, 60)}</a>`,
      placeName(row),
      short(row.key ?? "–", 60),
      short(row.error ?? "–"),
      turns[at],
      duration(row.waitedMs),
    ],
  })),
  none: empty("Nothing waits for this tenant."),
})}
${table({
  heading: bar(html`<a href="${link(visit, "entries", { tenant })}">In quarantine</a>`),
  columns: { "Message or effect": "", For: "", Error: "words", "Last failed": "n" },
  rows: entries.map((row) => ({
    cells: [entryLink(visit, row), placeName(row), short(row.error), time(row.lastFailedAt, now)],
  })),
})}`,
  };
}

async function nextAttempt({ store, now }: Visit, row: WaitingRow): Promise<Part> {
  if (isPastLifetime(row)) return "never: it has expired";
  if (row.state === "behind") return "after an earlier one";
  const [pause] = (await holdingPauses(store, row))(row);
  if (pause !== undefined) return `after ${pauseEnd(pause)}`;
  return row.dueAt && row.dueAt > now ? time(row.dueAt, now, true) : "now";
}

/** The newest attempt of the effects that wait and of these others. No index has attempts by tenant, and `explain` applies `redact`. */
async function lastAttempt(
  { admin, store }: Visit,
  filter: Recipient,
  others: readonly { readonly producer: string | undefined; readonly messageId: string | undefined }[],
): Promise<Explanation["attempts"][number] | undefined> {
  const lastFailed = (await listFailing(store, { destination: filter.destination }))
    .filter(({ tenant }) => tenant === filter.tenant)
    .sort((a, b) => Number(b.lastFailedAt) - Number(a.lastFailedAt))
    .slice(0, 1);
  const oldest = await admin.listWaiting({ ...filter, limit: 1 });
  const attempts = [];
  for (const { producer, messageId: id } of [...lastFailed, ...oldest, ...others])
    if (id !== undefined)
      attempts.push(...((await admin.explain({ ...filter, producer, id }))[0]?.attempts ?? []));
  return attempts
    .filter(({ outcome, code }) => outcome !== "expired" && code !== "renewed" && code !== "cancelled")
    .sort((a, b) => Number(a.at) - Number(b.at))
    .at(-1);
}

/** A tenant's state at one destination, with its actions and its last effects. Nothing if it has no effects there. */
async function destinationPart(visit: Visit, filter: Recipient, hasHistory: boolean): Promise<Html | false> {
  const { admin, store, me, now } = visit;
  const waiting = await admin.countWaiting(filter);
  const entries = await admin.listQuarantine({ ...filter, limit: 1 });
  const ended = hasHistory ? (await admin.listHistory({ ...filter, limit: 500, withinMs: 1_000 })).rows : [];
  if (waiting + entries.length + ended.length === 0) return false;
  const tried = await lastTried(
    store,
    ended.map(({ digest }) => digest),
  );
  const last = await lastAttempt(visit, filter, [
    ...entries,
    ...ended.filter(({ digest }) => digest === tried),
  ]);
  const button = (text: string, path: string, more = {}): Html =>
    html`<a class="button" href="${link(visit, path, { ...filter, ...more })}">${text}</a>`;
  const mayDecide = me.may === "decide";
  const [pause] = (await holdingPauses(store, { destination: filter.destination }))({});
  return html`<section>${bar(`Effects to ${filter.destination}`)}
${facts([
  ["Waiting", html`<a href="${link(visit, "waiting", { ...filter })}">${count(waiting)}</a>`],
  ["Paused", pause && pauseText(pause)],
  ["Last attempt", last && time(last.at, now, true)],
  ["Last status", last?.status?.toString()],
  ["Last error", last?.error && short(last.error, 500)],
])}
<p class="row actions">${mayDecide && hasHistory && button("Send what expired…", "resend", { renew: "3d" })}
${mayDecide && waiting > 0 && [pause === undefined && button("Try now…", "try"), button("Cancel what waits…", "cancel-matching")]}
${hasHistory && [mayDecide && button("Resend…", "resend"), button("History", "history")]}</p></section>
${historyTable(visit, bar(`The last effects to ${filter.destination} that have ended`), ended.slice(0, 5))}`;
}
