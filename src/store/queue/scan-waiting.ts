import { numberArray, textArray } from "../array.ts";
import { onlyValue, query, queryByIndex, type StoreCore, type StoreFacts } from "../connection.ts";
import { unreadableBy, type Unreadable } from "../history/history-row.ts";
import { storedBody, type Body, type BodyRow } from "../sealer.ts";
import { sievedSql, type TextSieve } from "../text-sieve.ts";
import { nearKey } from "./by-key.ts";
import {
  bundledSql,
  filterValues,
  hasFailed,
  matchesFields,
  waitingColumns,
  type WaitingFilter,
  type WaitingRow,
} from "./list-waiting.ts";
import { queueColumns, queueOf } from "./queue-name.ts";
import { ownKeyColumn } from "./own-key.ts";

/** A `WaitingFilter` with a range of time. */
export interface WaitingRange extends WaitingFilter {
  /** Only what was stored or requested at this time or later. */
  readonly since?: Date | undefined;
  /** Only what was stored or requested before this time. */
  readonly until?: Date | undefined;
}

/** A row with its body, both as they are stored. */
export interface StoredRow extends WaitingRow, BodyRow {
  readonly digest: string;
  /** If true, `state` is not a `WaitingState`. */
  readonly isQuarantined: boolean;
  /** It changes with each replacement and repair. `undefined` for an effect that is as it was requested. */
  readonly revision: string | undefined;
}

/** Where a row is, and how large. */
export type RowPlace = Pick<WaitingRow, "position" | "payloadBytes">;

/** What a scan reads of each row. It has a body only if the scan has a sieve. `readStored` reads the rest, for the few rows that are shown. */
export type ScannedRow = Omit<StoredRow, keyof WaitingRow> &
  Pick<WaitingRow, keyof RowPlace | "consumer" | "destination" | "tenant" | "producer" | "messageId" | "key">;

const stateColumns = `replace(w.digest::text, '-', '') as digest, w.state = 'quarantined' as "isQuarantined", w.payload_key_id as "keyId",
       encode(w.fingerprint, 'hex') || concat(w.message_type, ' ', w.message_time, ' ', w.message_key) as revision`;
const bodyColumns = `w.headers, encode(w.payload, 'hex') as "payloadHex"`;
const scannedColumns = `w.position::text as "position", ${queueColumns("w.queue")}, w.tenant, w.producer, w.message_id as "messageId",
       ${ownKeyColumn("w")}, coalesce(octet_length(w.payload), 0) as "payloadBytes", ${stateColumns}`;

/** The columns of a `StoredRow`, from `waiting w`. */
export const storedColumns = `${waitingColumns}, ${stateColumns}, ${bodyColumns}`;

const matches = `${matchesFields}
   and ($12::text is null or w.stored_at >= $12::text::timestamptz)
   and ($13::text is null or w.stored_at < $13::text::timestamptz)
   and (not $14::boolean or ${hasFailed})`;

const firstPlaces = (condition: string): string => `
        (select w.position, coalesce(octet_length(w.payload), 0) as bytes from inbox.waiting w
          where w.position > $11::text::bigint and ${condition} and ${matches} order by w.position limit $16::int)`;

/**
 * The next `$16` places after the position `$11`. If most rows match, by primary key, and otherwise by the indexes of the queue's states or of a key.
 * It lists all effects of a bundle, which has at most 1,024 positions.
 */
const placesSql = `
select concat('[', string_agg('["' || p.position || '",' || p.bytes || ']', ',' order by p.position), ']')
  from (${firstPlaces(`(w.state = 'ready' or w.state = 'scheduled' or w.state = 'behind') and ($1::text is null or starts_with(w.queue, '>') = starts_with($1::text, '>'))
            and ${nearKey("$6")}`)}
        union all
        ${firstPlaces(`$15::boolean and w.state like 'quarantined%'`)}
        union all
        select b.* from unnest($10::text::text[]) as q (queue)
         cross join lateral (select e.position, octet_length(b.payloads) / b.size
                               from inbox.effect_bundle b cross join generate_series(b.position, b.position + b.size - 1) as e (position)
                              where b.queue = q.queue and b.position > $11::text::bigint - 1024 and e.position > $11::text::bigint
                              order by b.position, e.position limit $16::int) b
        order by 1 limit $16::int) p`;

/**
 * The rows `w` at some positions, also in the bundles of some queues, by both primary keys. An effect keeps its position when it leaves its
 * bundle, and one snapshot shows it in exactly one of the two places. An effect that was cancelled or replaced stays in its bundle, but has
 * a row in `effect`.
 */
const rowsAt = (queues: string, positions: string, isRange = false): string => `
       (select w.position, w.state, w.queue, w.source, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, w.stored_at,
               w.digest, w.headers, w.payload, w.attempts, w.deferrals, w.due_at, w.held_until, w.expires_at, w.last_code, w.last_error, w.payload_key_id,
               w.last_failed_at, w.fingerprint, w.message_time, w.put_off_until
          from inbox.waiting w
         where w.position ${isRange ? `between (select min(p) from unnest(${positions}::text::bigint[]) p) and (select max(p) from unnest(${positions}::text::bigint[]) p)` : `= any (array(select unnest(${positions}::text::bigint[])))`}
        union all
        select b.position + e.n - 1, 'ready', b.queue, '', e.tenant, e.producer, e.id, e.key, e.type, b.requested_at,
               inbox.digest_of(b.queue, e.tenant, e.producer, e.id), e.headers, decode(e.payload, 'base64'), 0, 0, null, null, null, null, null, null, null, null, null, null
          from (select distinct q.queue, (select max(b.position) from inbox.effect_bundle b where b.queue = q.queue and b.position <= p.position) as position
                  from unnest(${queues}::text::text[]) as q (queue) cross join unnest(${positions}::text::bigint[]) as p (position)) n
         cross join lateral (select b.* from inbox.effect_bundle b where b.queue = n.queue and b.position = n.position offset 0) b
         cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[], b.keys::text[], b.types::text[], b.headers::text[], b.payloads::text[])
               with ordinality as e (tenant, producer, id, key, type, headers, payload, n)
         where ${queues}::text <> '{}' and (b.position + e.n - 1 in (select unnest(${positions}::text::bigint[]))) is true
           and not exists (select from inbox.effect f where f.digest = inbox.digest_of(b.queue, e.tenant, e.producer, e.id) offset 0)) w`;

/** A row may have changed since its place was listed. If many match, it costs less to read the range of the positions than to look up each. */
const scannedRows = (isRange: boolean): string => `${rowsAt("$10", "$11", isRange)}
 where (w.state || '' in ('ready', 'scheduled', 'behind') or $15::boolean and w.state = 'quarantined') and ${matches}`;

const storedSql = `select ${storedColumns} from ${rowsAt("$1", "$2")}`;

/** Cuts places into steps of about 1,000 rows or 4 MB, and yields their positions. */
function* stepsOf(places: readonly RowPlace[]): Generator<readonly string[]> {
  let [positions, bytes] = [[] as string[], 0];
  for (const place of places) {
    positions.push(place.position);
    bytes += 4_000 + place.payloadBytes;
    if (bytes < 4_000_000 && place !== places.at(-1)) continue;
    yield positions;
    [positions, bytes] = [[], 0];
  }
}

const bundledQueues = async (store: StoreCore, queue?: string): Promise<string> =>
  textArray((await query<{ readonly queue: string }>(store, bundledSql, [queue])).map((one) => one.queue));

/** More than the console previews without asking, so that such a preview reads no rows of other queues. */
const fewPlaces = 8_000;

/** Which rows a scan reads, and what of them. */
export interface ScanOptions {
  readonly after?: string | undefined;
  readonly quarantined?: boolean;
  readonly onlyFailed?: boolean;
  /** Leaves out the rows that certainly lack a text. */
  readonly sieve?: TextSieve | undefined;
}

/** Reads all that matches, oldest first, also in bundles. It changes nothing. `next`: the position up to which it has looked, or `undefined` at the end. */
export async function* scanWaiting(
  store: StoreCore,
  filter: WaitingRange,
  { after = "-1", quarantined = false, onlyFailed = false, sieve }: ScanOptions,
): AsyncGenerator<{ readonly rows: readonly ScannedRow[]; readonly next: string | undefined }> {
  const fields = await filterValues(store, filter);
  const values = [...fields, await bundledQueues(store, fields[0])];
  const rest = [filter.since?.toISOString(), filter.until?.toISOString(), onlyFailed, quarantined];
  const read = <Row>(sql: string, positions: readonly string[]): Promise<Row[]> =>
    queryByIndex(store, sql, [...values, numberArray(positions), ...rest]);
  const columns = sieve ? `${scannedColumns}, ${bodyColumns}` : scannedColumns;
  // The lists grow, because with old statistics each may cost a scan of the queue.
  for (let [from, size] = [after, fewPlaces]; ; size = Math.min(4 * size, 16 * fewPlaces)) {
    const listed = await onlyValue<string>(query(store, placesSql, [...values, from, ...rest, size]));
    const pairs = JSON.parse(listed) as readonly [string, number][];
    // An effect that was replaced in its bundle is listed twice.
    const places = [...new Map(pairs)].map(([position, payloadBytes]) => ({ position, payloadBytes }));
    const last = pairs.length < size ? places.at(-1)?.position : undefined;
    const isRange = size > fewPlaces || last === undefined;
    for (const positions of stepsOf(places)) {
      const sieved = `select ${sievedSql("w.position::text", "w.queue")} from ${scannedRows(isRange)}`;
      const kept = sieve?.(await onlyValue(read(sieved, positions))) ?? positions;
      const sql = `select ${columns} from ${scannedRows(isRange && kept.length >= positions.length)} order by w.position`;
      from = positions.at(-1)!;
      yield { rows: kept.length === 0 ? [] : await read(sql, kept), next: from === last ? undefined : from };
    }
    if (pairs.length < size) return;
  }
}

/** Reads the whole rows that a list or a scan has found, about 4 MB at a time. It leaves out the rows that are gone. */
export async function* readStored(store: StoreCore, places: readonly RowPlace[]): AsyncGenerator<StoredRow> {
  const queues = places.length > 0 && (await bundledQueues(store));
  for (const step of stepsOf(places))
    yield* await queryByIndex<StoredRow>(store, storedSql, [queues, numberArray(step)]);
}

/** Decrypts the body of a row, or says why it cannot. */
export async function openStored(
  { sealer }: StoreFacts,
  row: BodyRow & Pick<StoredRow, "consumer" | "destination" | "digest" | "tenant" | "producer" | "messageId">,
): Promise<Body | Unreadable> {
  const identity = { tenant: row.tenant, producer: row.producer, id: row.messageId };
  try {
    return await sealer.open({ consumer: queueOf(row)!, digest: row.digest, identity }, storedBody(row));
  } catch (error) {
    return unreadableBy(error);
  }
}
