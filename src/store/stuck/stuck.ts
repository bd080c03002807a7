import { familyOf } from "../../message/descent.ts";
import { textArray } from "../array.ts";
import { queryByIndex, queryOften, type StoreCore } from "../connection.ts";
import { listUnserved } from "../effects/producers.ts";
import { afterHomePauses } from "../many-schemas/home-pauses.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { queueColumns, queueOf, type QueueFilter } from "../queue/queue-name.ts";
import { isUnattended, queueStatus, type QueueStatus } from "../queue/queue-status.ts";
import { nextSources, waitingSources } from "../queue/routes.ts";
import { isTakenBy, listUnrouted, type Unrouted } from "../queue/unrouted.ts";
import { scheduleStatus } from "../schedules/schedule-status.ts";
import { callsOfPatience, listSchedules } from "../workers/schedule.ts";
import { downRecipients, type DownRecipient } from "./down-recipients.ts";
import { failingSql, mostStuck } from "./failing.ts";
import { lateQueuesSql, withSchedules } from "./late-schedules.ts";
import { allHeads, headsOf, overdueSql } from "./overdue.ts";
import { pausedSources } from "./paused-sources.ts";
import { namesToSearch } from "./queue-names.ts";
import { findUnread } from "./unread.ts";
import { readRouteNames } from "../queue/route-names.ts";

/** How long something may fail or be overdue before it is stuck, in milliseconds. */
export const stuckAfterMs = 60_000;

/**
 * Messages of a consumer, or effects for a destination, that have been failing or overdue for too long.
 *
 * @remarks
 * For messages that a process holds, the count is an estimate. The wait for a key counts too: if four handlers for one
 * account take 25 seconds each, the last message is stuck. The inbox tracks at most 10,000 messages that wait for their
 * sender, for each consumer.
 *
 * If messages are stuck at the broker, the health of all replicas is `stalled`. An idle replica stays `ok` while another one
 * handles the messages. Health notices a locked table after 8 to 16 seconds.
 */
export interface Stuck {
  /** The consumer's name. `undefined` for effects. */
  readonly consumer: string | undefined;
  /** The destination's name. `undefined` for messages. */
  readonly destination: string | undefined;
  /** The producer of the effects, if several producers have a destination of this name. */
  readonly producer?: string | undefined;
  /** The routes of the messages. Missing until a route of the consumer has run, and with `reader`. */
  readonly routes?: readonly string[] | undefined;
  /**
   * `attempt`: they keep failing, and are tried again. `sender`: they failed, and their sender must deliver them again.
   * `turn`: they could be processed, and nothing takes them. `reader`: they wait at the broker, and no running process finishes them.
   * `schedule`: the tick of one route is due, and no process has stored it. However many ticks were missed, they count as one.
   */
  readonly waitsFor: "attempt" | "sender" | "turn" | "reader" | "schedule";
  /** Counted up to 1,001. */
  readonly count: number;
  /** For how long the oldest has been failing or overdue, in milliseconds. */
  readonly forMs: number;
  /** Why, if that is known. */
  readonly cause: "no-process" | "no-handler" | "destination-paused" | undefined;
  /** If other transactions keep messages from running: the latest reason, with the session that holds their key. For people. */
  readonly busy?: string | undefined;
  /** With `attempt`: the destination's recipients that are down, such as customers with their own URLs. Health reports leave this out. */
  readonly recipients?: readonly DownRecipient[] | undefined;
  /** With `reader`: the name of the source. */
  readonly source?: string | undefined;
  /** With `reader`: the partitions in which they wait, such as `payments/3`. Empty for a queue. */
  readonly parts?: readonly string[] | undefined;
}

interface Row extends Omit<Stuck, "cause"> {
  readonly source: string | undefined;
  readonly sources: readonly string[];
  readonly drains: boolean;
  /** The text for `busy`, as it is stored. */
  readonly error: string | undefined;
}

/** A row for each queue whose schedules need a closer look. */
const lateSql = `
        union all
        select l.queue, 'schedule', 0, 0, null, '[]', false, null, 0 from (${lateQueuesSql("$2")}) l where l.queue = any ($1::text::text[])`;

/** The count of an overdue queue is that of its scheduled rows that are due, by waiting_scheduled. Its ready ones are added later. */
const stuckSql = (failing: string, heads: string, more = ""): string => `
select ${queueColumns("s.queue")}, s.waits_for as "waitsFor", s.n::int as count, s.for_ms as "forMs", s.source, s.sources, s.drains, s.error,
       (select case when max(p.first_slot) > 0 then min(p.producer) filter (where p.first_slot = s.first_slot) end
          from inbox.producer_slots p where p.queue = s.queue) as producer
  from (select f.queue, f.waits_for, count(*) as n, max(f.for_ms) as for_ms, null as source, jsonb_agg(distinct f.source) as sources, false as drains,
               (array_agg(f.error order by f.last_at desc) filter (where f.code = 'busy'))[1] as error, f.first_slot
          from (${failing}) f where f.for_ms > $2::float8 group by f.queue, f.waits_for, f.first_slot
        union all
        select o.queue, 'turn',
               (select count(*) from (select from generate_series(coalesce(o.first_slot, 0), coalesce(o.first_slot, 0) + 63) s (slot)
                                       cross join lateral (select from inbox.waiting w
                                                            where w.queue = o.queue and w.slot = s.slot and w.state = 'scheduled'
                                                              and w.due_at < statement_timestamp() limit ${mostStuck + 1}) w
                                       limit ${mostStuck + 1}) due),
               o.for_ms, o.source, jsonb_build_array(o.source), o.drains, null, o.first_slot
          from (${overdueSql(heads)}) o${more}) s
 order by s.for_ms desc`;

const allSql = stuckSql(failingSql(), allHeads);
const allWithLateSql = stuckSql(failingSql(), allHeads, lateSql);
/** `$3`: the sources that are paused. `$4`: the others. */
const besidePauseSql = stuckSql(failingSql("$3::text::text[]"), headsOf("$4::text::text[]"));

/**
 * Finds what is stuck by its age, whatever the cause, the oldest first. Health, status, doctor, metrics and console all ask here.
 * A pause, a delay that was asked for, a backlog that drains and a wait for the next scheduled call are not stuck. `only`: the names of
 * some queues.
 */
export async function findStuck(
  store: StoreCore,
  afterMs: number = stuckAfterMs,
  only?: readonly string[],
): Promise<readonly Stuck[]> {
  const names = only ?? (await namesToSearch(store, afterMs));
  const found = names.length === 0 ? [] : await olderThan(store, names, afterMs);
  const rows = found.filter(({ waitsFor }) => waitsFor !== "schedule");
  const stored = await explainStored(store, rows, afterMs);
  const ticks = rows.length < found.length ? await overdueTicks(store, names, afterMs) : [];
  const unread = (await findUnread(store, afterMs, only)).map((one): Stuck => ({
    ...one,
    destination: undefined,
    waitsFor: "reader",
    cause: undefined,
  }));
  return [...stored, ...ticks, ...unread].sort((a, b) => b.forMs - a.forMs);
}

async function overdueTicks(
  store: StoreCore,
  names: readonly string[],
  afterMs: number,
): Promise<readonly Stuck[]> {
  return (await scheduleStatus(store, afterMs)).flatMap(
    ({ consumer, route, overdueMs: forMs }): readonly Stuck[] =>
      forMs === undefined || !names.includes(consumer)
        ? []
        : [
            {
              consumer,
              destination: undefined,
              routes: [route],
              waitsFor: "schedule",
              count: 1,
              forMs,
              cause: undefined,
            },
          ],
  );
}

async function explainStored(
  store: StoreCore,
  older: readonly Row[],
  afterMs: number,
): Promise<readonly Stuck[]> {
  if (older.length === 0) return [];
  const all = await afterSchedules(store, older, afterMs);
  const rows = await openErrors(store, await afterHomePauses(store, all, afterMs));
  if (rows.length === 0) return [];
  const [queues, unrouted] = [await queueStatus(store, mostStuck + 1), await listUnrouted(store)];
  const routes = await readRouteNames(store);
  const unserved = rows.some(({ producer }) => producer !== undefined) ? await listUnserved(store) : [];
  const found = new Map<string, { readonly oldest: Stuck; readonly sources: string[] }>();
  for (const row of rows) {
    const queue = queues.find((one) => queueOf(one) === queueOf(row));
    const isUnserved = unserved.some(
      (one) => one.destination === row.destination && familyOf(one.producer) === familyOf(row.producer ?? ""),
    );
    const stuck = explained(
      row,
      queue && isUnserved ? { ...queue, workers: 0, calledEveryMs: undefined } : queue,
      unrouted,
    );
    const name = `${row.waitsFor} ${queueOf(row)} ${row.producer}`;
    if (stuck === undefined) continue;
    if (!found.has(name)) found.set(name, { oldest: await withRecipients(store, stuck, queue), sources: [] });
    found.get(name)!.sources.push(...row.sources);
  }
  return [...found.values()].map(({ oldest, sources }) => ({
    ...oldest,
    ...routes.ofAll(oldest.consumer, sources),
  }));
}

async function withRecipients(
  store: StoreCore,
  stuck: Stuck,
  queue: QueueStatus | undefined,
): Promise<Stuck> {
  const { destination, waitsFor, cause, count } = stuck;
  if (destination === undefined || waitsFor !== "attempt" || cause === "no-process") return stuck;
  const recipients = await downRecipients(store, destination, count);
  if (recipients.length === 0) return stuck;
  const found = { ...stuck, recipients };
  const othersWork =
    queue?.pausedForMs === undefined &&
    recipients.every(({ forMs }) => (queue?.lastSentMs ?? Infinity) < forMs);
  return othersWork && isOnlyRecipients(found) ? { ...found, cause: undefined } : found;
}

/** Whether all of these effects go to recipients that are down. */
export const isOnlyRecipients = ({ recipients, count }: Stuck): boolean =>
  recipients !== undefined && recipients.reduce((sum, one) => sum + one.count, 0) >= count;

/** The backlog of a paused route would hide what is stuck behind it, so its queue is searched again without it. */
async function olderThan(store: StoreCore, names: readonly string[], ms: number): Promise<readonly Row[]> {
  const found = await withSchedules(store, (hasSchedules) =>
    queryOften<Row>(store, hasSchedules ? allWithLateSql : allSql, [textArray(names), ms]),
  );
  const all = found.filter(({ waitsFor }) => waitsFor !== "schedule");
  const rows = found.filter(({ waitsFor }) => waitsFor === "schedule");
  for (const queue of new Set(all.map((row) => queueOf(row)!))) {
    const own = all.filter((row) => queueOf(row) === queue);
    const paused = await pausedSources(store, queue, ms);
    if (paused.length === 0) rows.push(...own);
    else if (own[0]!.destination === undefined) {
      const sources = new Set([
        ...(await waitingSources(store, queue)),
        ...(await nextSources(store, queue)),
      ]);
      const others = [...sources].filter((source) => !paused.includes(source));
      const values = [textArray([queue]), ms, textArray(paused), textArray(others)];
      rows.push(...(await queryByIndex<Row>(store, besidePauseSql, values)));
    }
  }
  return rows.sort((a, b) => b.forMs - a.forMs);
}

/** Nothing happens between two scheduled calls. So the rows that a schedule serves are judged over the time of its last calls. */
async function afterSchedules(
  store: StoreCore,
  rows: readonly Row[],
  afterMs: number,
): Promise<readonly Row[]> {
  const schedules = rows.length === 0 ? [] : await listSchedules(store);
  const kept: Row[] = [];
  for (const row of rows) {
    const { waitsFor, source } = row;
    const own = schedules.filter(
      (one) => one.queue === queueOf(row) && (source === undefined || isTakenBy(one, source)),
    );
    const longerMs = afterMs + callsOfPatience * Math.min(...own.map(({ everyMs }) => everyMs));
    if (own.length === 0 || waitsFor === "sender") kept.push(row);
    else if (row.forMs > longerMs) {
      const older = await olderThan(store, [queueOf(row)!], longerMs);
      kept.push(...older.filter((one) => one.waitsFor === waitsFor && one.source === source));
    }
  }
  return kept;
}

function explained(
  row: Row,
  queue: QueueStatus | undefined,
  unrouted: readonly Unrouted[],
): Stuck | undefined {
  const { consumer, destination, producer, waitsFor, count, forMs } = row;
  const stuck = {
    consumer,
    destination,
    ...(producer && { producer }),
    waitsFor,
    count,
    forMs,
    cause: causeOf(row, queue),
  };
  if (waitsFor !== "turn") return row.error === undefined ? stuck : { ...stuck, busy: row.error };
  // Workers take from the slots of such a source too, but only the messages of other sources.
  const skipped = unrouted.filter((one) => one.consumer === consumer);
  if (skipped.some(({ source }) => source === row.source))
    return { ...stuck, count: upToMost(skipped.map(({ messages }) => messages)), cause: "no-handler" };
  const drains = row.drains || queue?.rateLimited === "destination";
  if (queue === undefined || (drains && !acceptsNothing(queue))) return undefined;
  return { ...stuck, count: upToMost([count, queue.ready]) || queue.behind };
}

const upToMost = (counts: readonly number[]): number =>
  Math.min(
    counts.reduce((sum, count) => sum + count, 0),
    mostStuck + 1,
  );

function causeOf({ waitsFor }: Row, queue: QueueStatus | undefined): Stuck["cause"] {
  if (waitsFor === "sender" || queue === undefined) return undefined;
  if (isUnattended(queue)) return "no-process";
  return queue.pausedForMs !== undefined || acceptsNothing(queue) ? "destination-paused" : undefined;
}

/** Relays pause a destination after several failures. With few effects, that takes long. */
const acceptsNothing = ({ error, lastSentMs = Infinity }: QueueStatus): boolean =>
  error !== undefined && lastSentMs > stuckAfterMs;

/** How many are stuck in a queue. A failed one that is overdue counts once. */
export function countStuck(all: readonly Stuck[], queue: QueueFilter): number {
  const countOf = (waitsFor: Stuck["waitsFor"]): number =>
    upToMost(
      all
        .filter((one) => one.waitsFor === waitsFor && queueOf(one) === queueOf(queue))
        .map(({ count }) => count),
    );
  return (
    countOf("sender") +
    countOf("reader") +
    countOf("schedule") +
    Math.max(countOf("attempt"), countOf("turn"))
  );
}
