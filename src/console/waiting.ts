import { holdingPauses } from "../operate/holding-pauses.ts";
import { searchWaiting, waitingGaps, withPreviews } from "../operate/search-waiting.ts";
import type { WaitingRow } from "../store/queue/list-waiting.ts";
import { nextWaiting } from "../store/queue/next-waiting.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import { commandLine } from "./command-line.ts";
import { html, type Part } from "./html.ts";
import { messagePath, shownId, tenantLink } from "./message.ts";
import { bar, empty, type Page } from "./page.ts";
import { count, counted, duration, mostCounted, short, time } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, placeName, queueIn, waitingIn, type Visit } from "./visit.ts";
import type { ConsumerState } from "../store/consumer-states.ts";
import { routeTable } from "./route-table.ts";
import { gapNotes, waitingFilterForm, waitingFilterIn } from "./waiting-filter.ts";
import { resendSource } from "../store/history/resend-effects.ts";
import { isPastLifetime } from "../operate/past-lifetime.ts";

const shown = 30;
const endOfPause = "the end of the pause";

/** What waits for a consumer or a destination, and why. */
export async function waiting(visit: Visit): Promise<Page> {
  const { queues, query, store } = visit;
  const wanted = queueIn(query);
  const busy = queues.filter((row) => waitingIn(row) > 0);
  const chosen =
    (wanted.consumer ?? wanted.destination) === undefined
      ? busy[0]
      : queues.find((row) => row.consumer === wanted.consumer && row.destination === wanted.destination);
  const { consumer, destination } = chosen ?? wanted;
  const route = (consumer !== undefined && query.get("route")) || undefined;
  const name = route === undefined ? (consumer ?? destination) : placeName({ consumer, route });
  const place = { consumer, destination, route };
  const { given, search, flags } = waitingFilterIn(visit);
  const after = query.get("after") ?? undefined;
  const isFiltered = name !== undefined && (Object.keys(given).length > 0 || after !== undefined);
  const first = name === undefined || isFiltered ? [] : await nextWaiting(store, place, shown);
  // Only a search sees the effects in bundles.
  const lacksBundles =
    destination !== undefined && first.length < Math.min(shown, chosen ? waitingIn(chosen) : 0);
  const page =
    isFiltered || lacksBundles
      ? await searchWaiting(visit, { ...search, ...place, after, limit: shown, withinMs: 2_000 })
      : undefined;
  const rows = page?.rows ?? (await withPreviews(visit, first));
  const mayCancel =
    visit.me.may === "decide" &&
    destination !== undefined &&
    Object.keys(given).length > 0 &&
    rows.length > 0;
  const hasErrors = rows.some((row) => row.error !== undefined);
  const mayGiveUp = visit.me.may === "decide" && consumer !== undefined && hasErrors;
  const hasRoutes = rows.some((row) => row.route !== undefined);
  const hasTenants = rows.some((row) => row.tenant !== "");
  const now = (await visit.admin.consumers()).find((one) => one.consumer === consumer);
  const pausesOf = await holdingPauses(store, { consumer, destination });
  function waitsFor(row: WaitingRow): Part {
    if (isPastLifetime(row)) return "nothing: it has expired";
    if (row.state !== "behind" && pausesOf(row).length > 0) return endOfPause;
    return obstacleTo(row, now) ?? turnOf(visit, row, chosen);
  }
  const next = bar(
    `${isFiltered ? "Found" : "Next"} for ${name}`,
    commandLine(visit, ["waiting"], { ...place, ...flags }),
  );
  const none = page
    ? empty("Nothing was found.")
    : empty("Nothing waits here.", "Messages are handled as they arrive.");
  return {
    title: "Waiting",
    tab: "waiting",
    body: html`<div class="title"><h1>${heading(busy)}</h1><p class="dim">Messages wait for their handler, and effects for their destination. <a href="${link(visit, "scheduled", { destination })}">Scheduled effects</a></p></div>
${table({
  heading: bar("By consumer and destination", commandLine(visit, ["status"])),
  columns: { For: "", Now: "n", Later: "n", "Behind another": "n", Oldest: "n" },
  rows: busy.map((row) => queueRow(visit, row, row === chosen)),
})}
${consumer !== undefined && (await routeTable(visit, consumer, route))}
${name !== undefined && waitingFilterForm(visit, place, given)}
${page && gapNotes(waitingGaps(page))}
${mayCancel && html`<p class="row"><a class="button" href="${link(visit, "cancel-matching", { destination, ...given })}">Cancel all that match…</a></p>`}
${mayGiveUp && html`<p class="row"><a class="button" href="${link(visit, "give-up", { ...place, ...given })}">Give up on failed messages…</a></p>`}
${name !== undefined && rows.length === 0 && html`<section>${next}${none}</section>`}
${table({
  heading: next,
  columns: {
    Message: "",
    ...(hasRoutes && { Route: "" }),
    ...(hasTenants && { Tenant: "" }),
    "Waits for": "",
    Key: "",
    Type: "",
    Payload: "words",
    ...(hasErrors && { "Last error": "words" as const }),
    Waited: "n",
  },
  rows: rows.map((row) =>
    waitingRow(visit, row, [
      ...(hasRoutes ? [row.route ?? "–"] : []),
      ...(hasTenants ? [tenantLink(visit, row.tenant)] : []),
      waitsFor(row),
      short(row.key ?? "–", 60),
      short(row.type ?? "–", 60),
      short(row.preview ?? "–", 120),
      ...(hasErrors ? [short(row.error ?? "–")] : []),
    ]),
  ),
})}
${page?.next !== undefined && html`<p class="row actions"><a class="button" href="${link(visit, "waiting", { ...place, ...given, after: page.next })}">${page.timedOut ? "Search further" : "Newer"}</a></p>`}`,
  };
}

/** `312 messages and 19 effects wait` */
function heading(busy: readonly QueueStatus[]): string {
  const sum = (rows: readonly QueueStatus[]): number =>
    rows.reduce((total, row) => total + waitingIn(row), 0);
  const messages = sum(busy.filter(({ consumer }) => consumer !== undefined));
  const effects = sum(busy) - messages;
  const parts = [
    messages > 0 && counted(messages, "message", mostCounted),
    effects > 0 && counted(effects, "effect", mostCounted),
  ].filter((part) => part !== false);
  if (parts.length === 0) return "Nothing waits";
  return `${parts.join(" and ")} ${messages + effects === 1 ? "waits" : "wait"}`;
}

function queueRow(visit: Visit, row: QueueStatus, current: boolean): Row {
  const { consumer, destination, oldestMs } = row;
  const name = html`<a href="${link(visit, "waiting", { consumer, destination })}">${consumer ?? `→ ${destination}`}</a>`;
  const numbers = [row.ready, row.scheduled, row.behind].map((value) => count(value, mostCounted));
  return { current, cells: [name, ...numbers, duration(oldestMs)] };
}

/** What keeps a message from being handled even when its time has come. */
function obstacleTo(
  { state, code, source = "", route = source }: WaitingRow,
  now: ConsumerState | undefined,
): string | undefined {
  if (state === "behind" || now === undefined) return undefined;
  if (now.state === "paused") return endOfPause;
  if (now.unrouted.some((one) => one.source === source))
    return `a handler${route === "" ? "" : ` for ${short(route, 60)}`}: none is running`;
  return state === "scheduled" && code === "consumer-failing" ? "the handler to work again" : undefined;
}

function turnOf(
  visit: Visit,
  { state, dueAt, rateLimited, awaitsEarlier }: WaitingRow,
  queue: QueueStatus | undefined,
): Part {
  if (rateLimited) return "the rate limit of its tenant";
  return {
    ready: queue && whyReady(queue),
    scheduled: dueAt && dueAt > visit.now ? time(dueAt, visit.now, true) : queue && whyReady(queue),
    behind: "an earlier one with its key",
  }[awaitsEarlier ? "behind" : state];
}

function waitingRow(visit: Visit, row: WaitingRow, more: readonly Part[]): Row {
  const { waitedMs, messageId } = row;
  const name = html`<a href="${messagePath(visit, { ...row, id: messageId })}">${shownId({ ...row, id: messageId }, 60)}</a>${row.source === resendSource && html`<small>Resend</small>`}`;
  return { cells: [name, ...more, duration(waitedMs)] };
}

/** Why what is ready is not processed yet. */
function whyReady({ workers, paused, destination, rateLimited }: QueueStatus): string {
  if (workers === 0)
    return destination === undefined ? "a process: none is running" : "a relay: none is running";
  if (paused > 0) return "the destination, which does not answer";
  return rateLimited === "destination" ? "the rate limit of the destination" : "its turn";
}
