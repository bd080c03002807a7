// The history is read in steps. A step finds by one index alone where its rows end, and tests the rest of the filter on these rows only.
// So no statement takes long, also if nothing matches, and the reader can stop after any step and continue later.
import { invalidOption } from "../../errors.ts";
import { storableKey } from "../../message/check-message.ts";
import { showValue } from "../../util/show-value.ts";
import { textArray } from "../array.ts";
import { query, transaction, type StoreCore } from "../connection.ts";
import { digestIn, findByWireId } from "../explain/by-wire-id.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { readRouteNames } from "../queue/route-names.ts";
import { hexOf } from "../digest-sql.ts";
import { sievedRows, sievedSql, type TextSieve } from "../text-sieve.ts";
import { comparable } from "../safe-text.ts";
import {
  exactTime,
  historyColumns,
  historyEntry,
  routeOf,
  type HistoryEntry,
  type ReadRow,
} from "./history-row.ts";
import type { HistoryOutcome } from "./keep.ts";
import { encodedForms } from "./encoded-forms.ts";
import { hasProducer, hasValue, soughtProducer, soughtValue, type Decoding } from "../decoded-values.ts";

/** Which messages of the history. Everything that is given must match. */
export interface HistoryFilter<Outcome = HistoryOutcome> {
  /** Lists the effects of this destination, in place of messages. */
  readonly destination?: string | undefined;
  /** Only of this consumer. */
  readonly consumer?: string | undefined;
  /** Only of this route, also under its former names. */
  readonly route?: string | undefined;
  /** Only with this outcome. */
  readonly outcome?: Outcome | undefined;
  /** Only of this tenant. */
  readonly tenant?: string | undefined;
  /** Only from this producer. */
  readonly producer?: string | undefined;
  /** Only with this id. For an effect, it may be the `sha256-…` under which it was sent. */
  readonly messageId?: string | undefined;
  /** Only of this type. */
  readonly type?: string | undefined;
  /** Only with this key. */
  readonly key?: string | undefined;
  /** Applied or ignored at this time or later. */
  readonly since?: Date | undefined;
  /** Applied or ignored before this time. */
  readonly until?: Date | undefined;
}

/** How to read the history. */
export interface ScanOptions {
  /** Default `newest-first`. */
  readonly order?: "newest-first" | "oldest-first" | undefined;
  /** Continue behind this cursor of a row or a step. */
  readonly after?: string | undefined;
  /** Set it if you will open most bodies. They are then read together with their rows. */
  readonly bodies?: boolean | undefined;
  /** Leaves out the rows that certainly lack a text. */
  readonly sieve?: TextSieve | undefined;
  /** The most rows of a step. Set it if most rows match, and you work on each step for a while. */
  readonly mostRows?: number | undefined;
  /** Whether to include erased rows, or to read only those. They have no key and no type. */
  readonly erased?: boolean | "only" | undefined;
  /** Also reads the histories of all destinations, unless the filter names a consumer or a destination. */
  readonly withEffects?: boolean | undefined;
  /** Default `possible`. */
  readonly decoding?: Decoding | undefined;
}

/** The matching rows of a stretch of the history. There may be none. */
export interface HistoryStep<Outcome = HistoryOutcome> {
  readonly entries: readonly HistoryEntry<Outcome>[];
  /** How many more rows the sieve has left out: before an entry, or else in all. */
  readonly passed: (before?: HistoryEntry<Outcome>) => number;
  /** The cursor at which the stretch ends. `undefined`: nothing follows. */
  readonly next: string | undefined;
}

const ofRoute = "h.consumer = split_part(r.name, chr(31), 1) and h.source = split_part(r.name, chr(31), 2)";

/** What leads a scan, and the condition of its index. Parameter 1 holds the forms of the value, or the consumer and source of each route. */
const leads = {
  digest: "h.digest = r.name::uuid",
  key: "h.message_key = r.name",
  tenant: "h.tenant = ($1::text::text[])[1] and h.tenant <> ''",
  type: "h.message_type = r.name",
  route: ofRoute,
  ignored: `${ofRoute} and h.outcome like 'ignored%'`,
  erased: `${ofRoute} and num_nulls(h.headers) = 1`,
} as const;

/** The statements of a step. `offset 0` hides the rest of the filter from the scan, so that it uses the leading index. */
function statements(lead: keyof typeof leads, isForward: boolean): Record<"end" | "sieved" | "rows", string> {
  const [direction, behind, nearest, farthest] = isForward
    ? ["asc", ">", "min", "max"]
    : ["desc", "<", "max", "min"];
  const stretch = `${leads[lead]} and h.handled_at >= $2::text::timestamptz and h.handled_at < $3::text::timestamptz`;
  const end = `
select ${exactTime(`${nearest}(e.handled_at)`)} as time
  from unnest($1::text::text[]) as r (name)
 cross join lateral (select h.handled_at from inbox.inbox_history h
                      where ${stretch} and h.handled_at ${behind} $4::text::timestamptz
                      order by h.handled_at ${direction} offset $5::int - 1 limit 1) e`;
  const chosen = `
       (select h.* from unnest($1::text::text[]) as r (name)
         cross join lateral (select h.* from inbox.inbox_history h
                              where ${stretch} and h.handled_at ${behind}= $4::text::timestamptz
                                and $6::text::timestamptz ${behind}= h.handled_at offset 0) h
         where (h.handled_at, h.digest) ${behind} ($4::text::timestamptz, $7::text::uuid)
           and ($9::boolean or h.headers is not null)
           and h.consumer || chr(31) || h.source = any ($10::text::text[])
           and ($11::text is null or h.outcome = $11::text)
           and ($12::text is null or h.tenant = $12::text)
           and ${hasProducer("h.producer", "$13", "h.consumer")}
           and ${hasValue("h.message_id", "$14", "h.consumer")}
           and ${hasValue("h.message_type", "$15", "h.consumer")}
           and ${hasValue("h.message_key", "$16", "h.consumer")}
           and ($17::text is null or h.digest = any (array(select unnest($17::text::uuid[]))))
         order by h.handled_at ${direction}, h.digest ${direction}
         limit $5::int)`;
  const rows = `select ${historyColumns("$8::boolean")} from ${chosen} h order by h.handled_at ${direction}, h.digest ${direction}`;
  const sieved = `
select ${sievedSql(hexOf("w.digest"), "w.consumer")} as sieved, count(*)::int as count,
       ${exactTime(`${farthest}(w.handled_at)`)} || '_' || replace((array_agg(w.digest order by w.handled_at ${direction}, w.digest ${direction}))[count(*)]::text, '-', '') as last
  from ${chosen} w where $8::boolean`;
  return { end, sieved, rows };
}

const routesSql =
  "select consumer, source from inbox.history_routes() where starts_with(consumer, '>') = $1::boolean";

/** The consumers and sources that have rows in the history. */
export const historySources = (store: StoreCore): Promise<{ consumer: string; source: string }[]> =>
  query(store, routesSql, [false]);

/** The same for effects: the queue of each destination, and the consumer that keeps its history. */
export const effectHistorySources = (store: StoreCore): Promise<{ consumer: string; source: string }[]> =>
  query(store, routesSql, [true]);

/** The same for the consumer and the route of a filter. */
export async function historySourcesOf(
  store: StoreCore,
  { consumer, route, destination }: HistoryFilter<string>,
): Promise<{ consumer: string; source: string }[]> {
  if (destination !== undefined)
    return (await effectHistorySources(store)).filter(
      (one) => one.consumer === destinationQueue(destination) && (consumer ?? one.source) === one.source,
    );
  const sources = (await historySources(store)).filter((one) => (consumer ?? one.consumer) === one.consumer);
  if (route === undefined) return sources;
  const names = await readRouteNames(store);
  return sources.filter((one) => one.source === route || routeOf(names, one) === route);
}

const cursorForm = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z)_([0-9a-f]{32})$/;

/** The time and the digest in a cursor. Throws `invalid-option` for another text. */
export function cursorParts(cursor: string): readonly [time: string, digest: string] {
  const [, time = "", digest = ""] = cursorForm.exec(cursor) ?? [];
  if (new Date(time).toJSON()?.slice(0, 19) === time.slice(0, 19) && time > "0001") return [time, digest];
  throw invalidOption(
    `${showValue(cursor)} is not a place in the history. Give the cursor that a list has shown.`,
  );
}

type Sieved = { readonly sieved?: string; readonly count: number; readonly last?: string };

/** A step is small at first, so that a page costs little. Only the larger steps are sieved. */
const stepRows = { first: 128, withBodies: 1_024, most: 8_192 };

/** Reads all rows that match, step by step, in the order of their times. It holds no connection between two steps. */
export async function* scanHistory<Outcome extends string = HistoryOutcome>(
  store: StoreCore,
  filter: HistoryFilter<NoInfer<Outcome>>,
  {
    order,
    after,
    bodies = false,
    erased = false,
    mostRows,
    sieve,
    withEffects = false,
    decoding = "possible",
  }: ScanOptions = {},
): AsyncGenerator<HistoryStep<Outcome>> {
  const isForward = order === "oldest-first";
  const [start, finish, lastDigest] = isForward
    ? ["-infinity", "infinity", "f"]
    : ["infinity", "-infinity", "0"];
  let [time, digest] = after === undefined ? [start, "0".repeat(32)] : cursorParts(after);
  const ofEffects =
    withEffects && (filter.consumer ?? filter.destination) === undefined
      ? await effectHistorySources(store)
      : [];
  const routes = [...(await historySourcesOf(store, filter)), ...ofEffects].map(
    (one) => `${one.consumer}\u001f${one.source}`,
  );
  if (routes.length === 0) return;
  const names = await readRouteNames(store);
  const sentAs = filter.destination && (await findByWireId(store, { id: filter.messageId }, "history"));
  const digestSought = sentAs ? digestIn(filter.messageId) : undefined;
  const given = {
    digest: digestSought,
    key: storableKey(filter.key),
    tenant: filter.tenant || undefined,
    type: filter.type,
  };
  const lead = (["digest", "key", "tenant", "type"] as const).find(
    (name) => erased !== "only" && given[name] !== undefined,
  );
  const ofRoutes = erased === "only" ? "erased" : filter.outcome === "ignored" ? "ignored" : "route";
  const sql = statements(lead ?? ofRoutes, isForward);
  const encoded =
    lead === "key" || lead === "type" ? await encodedForms(store, lead, comparable(given[lead])!) : [];
  const led = textArray(lead === undefined ? routes : [comparable(given[lead])!, ...encoded]);
  const period = [filter.since?.toISOString() ?? "-infinity", filter.until?.toISOString() ?? "infinity"];
  const sought = [
    sentAs ? sentAs.id : filter.messageId,
    filter.type,
    erased === "only" ? undefined : given.key,
  ];
  const rest = [
    ...[filter.outcome, filter.tenant].map(comparable),
    soughtProducer(store, filter.producer, decoding),
    ...sought.map((value) => soughtValue(store, value, decoding)),
  ];
  const most = mostRows ?? (bodies ? stepRows.withBodies : stepRows.most);

  for (let size = stepRows.first; ; size = Math.min(size * 4, most)) {
    const from = [led, ...period, time, size];
    const { end, rows, count, last, sieved } = await transaction(store, async (connection) => {
      void connection.rows("set local enable_seqscan = off");
      void connection.rows("set local enable_bitmapscan = off");
      const end = (await connection.rows<{ time: string | undefined }>(sql.end, from))[0]?.time;
      const read = <Row>(text: string, to = end ?? finish, among?: string): Promise<Row[]> =>
        connection.rows(text, [
          ...from,
          to,
          digest,
          bodies,
          erased !== false,
          textArray(routes),
          ...rest,
          among,
        ]);
      const [all] = sieve && size > stepRows.first ? await read<Sieved>(sql.sieved) : [];
      const among = all && textArray(sieve!(all.sieved));
      const rows =
        among === "{}" ? [] : await read<ReadRow<Outcome>>(sql.rows, all?.last?.split("_")[0], among);
      return { end, rows, count: rows.length, last: rows.at(-1)?.cursor, ...all };
    });
    const next = count === size ? last : end && `${end}_${lastDigest.repeat(32)}`;
    const entries = rows.map((row) => historyEntry(store, names, row));
    const passed = (before?: HistoryEntry<Outcome>): number =>
      before === undefined || sieved === undefined
        ? count - rows.length
        : sievedRows(sieved).findIndex((row) => row.startsWith(before.row.digest)) - entries.indexOf(before);
    yield { entries, passed, next };
    if (next === undefined) return;
    [time, digest] = cursorParts(next);
  }
}

/** By primary key. */
const messageSql = `
select ${historyColumns("true")} from inbox.inbox_history h where h.digest = any ($1::text::uuid[]) order by h.handled_at`;

/** All rows of the messages or effects with these digests, oldest first, also erased ones. */
export async function historyOfMessages<Outcome = HistoryOutcome>(
  store: StoreCore,
  digests: readonly string[],
): Promise<readonly HistoryEntry<Outcome>[]> {
  const rows = await query<ReadRow<Outcome>>(store, messageSql, [textArray(digests)]);
  if (rows.length === 0) return [];
  const names = await readRouteNames(store);
  return rows.map((row) => historyEntry(store, names, row));
}
