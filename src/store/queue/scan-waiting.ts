import { numberArray, textArray } from "../array.ts";
import { query, queryByIndex, type StoreCore, type StoreFacts } from "../connection.ts";
import { unreadableBy, type Unreadable } from "../history/history-row.ts";
import { storedBody, type Body, type BodyRow } from "../sealer.ts";
import {
  bundledSql,
  filterValues,
  hasFailed,
  matchesFields,
  waitingColumns,
  type WaitingFilter,
  type WaitingRow,
} from "./list-waiting.ts";
import { queueOf } from "./queue-name.ts";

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

/** The columns of a `StoredRow`, from `waiting w`. */
export const storedColumns = `${waitingColumns}, replace(w.digest::text, '-', '') as digest, w.state = 'quarantined' as "isQuarantined",
       encode(w.fingerprint, 'hex') || concat(w.message_type, ' ', w.message_time, ' ', w.message_key) as revision,
       w.headers, encode(w.payload, 'hex') as "payloadHex", w.payload_key_id as "keyId"`;

const stepRows = 1_000;
/** Each row counts as this much more than its payload, so that one sum limits both the rows and the bytes of a step. */
const rowBytes = 4_000;
const stepBytes = stepRows * rowBytes;

/** Where the step after the position `$1` ends. By both primary keys, in their order. A bundle has at most 1,024 positions. */
const stepSql = `
select (max(s.position) filter (where s.total - s.bytes < ${stepBytes}))::text as "end", max(s.total) < ${stepBytes} as "isLast"
  from (select n.position, n.bytes, sum(n.bytes) over (order by n.position rows unbounded preceding) as total
          from ((select w.position, ${rowBytes} + coalesce(octet_length(w.payload), 0) as bytes
                   from inbox.waiting w where w.position > $1::text::bigint order by w.position limit ${stepRows})
                union all
                select b.* from unnest($2::text::text[]) as q (queue)
                 cross join lateral (select b.position + b.size - 1, ${rowBytes} * b.size + octet_length(b.payloads)
                                       from inbox.effect_bundle b
                                      where b.queue = q.queue and b.position > $1::text::bigint - 1024 and b.position + b.size - 1 > $1::text::bigint
                                      order by b.position limit ${stepRows}) b) n) s`;

/**
 * By both primary keys. An effect keeps its position when it leaves its bundle, and one snapshot shows it in exactly one of the two
 * places. An effect that was cancelled or replaced stays in its bundle, but has a row in `effect`.
 */
const rowsSql = `
select ${storedColumns}
  from (select w.position, w.state, w.queue, w.source, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, w.stored_at,
               w.digest, w.headers, w.payload, w.attempts, w.deferrals, w.due_at, w.held_until, w.expires_at, w.last_code, w.last_error, w.payload_key_id,
               w.last_failed_at, w.fingerprint, w.message_time, w.put_off_until
          from inbox.waiting w
        union all
        select b.position + e.n - 1, 'ready', b.queue, '', e.tenant, e.producer, e.id, e.key, e.type, b.requested_at,
               inbox.digest_of(b.queue, e.tenant, e.producer, e.id), e.headers, decode(e.payload, 'base64'), 0, 0, null, null, null, null, null, null, null, null, null, null
          from inbox.effect_bundle b
         cross join unnest(b.tenants::text[], b.producers::text[], b.ids::text[], b.keys::text[], b.types::text[], b.headers::text[], b.payloads::text[])
               with ordinality as e (tenant, producer, id, key, type, headers, payload, n)
         where b.queue = any ($12::text::text[]) and b.position > $10::text::bigint - 1024 and b.position <= $11::text::bigint
           and b.position + b.size - 1 > $10::text::bigint
           and not exists (select from inbox.effect f where f.digest = inbox.digest_of(b.queue, e.tenant, e.producer, e.id) offset 0)) w
 where w.position > $10::text::bigint and w.position <= $11::text::bigint and ${matchesFields}
   and (w.state || '' in ('ready', 'scheduled', 'behind') or $13::boolean and w.state = 'quarantined')
   and ($14::text is null or w.stored_at >= $14::text::timestamptz)
   and ($15::text is null or w.stored_at < $15::text::timestamptz)
   and (not $16::boolean or ${hasFailed})
 order by w.position`;

/** One step of a scan. `next`: the position up to which it has looked, or `undefined` at the end. */
export interface WaitingStep {
  readonly rows: readonly StoredRow[];
  readonly next: string | undefined;
}

/** Reads all that matches, oldest first, also in bundles. It changes nothing. A step looks at about 1,000 rows or 4 MB, matching or not. */
export async function* scanWaiting(
  store: StoreCore,
  filter: WaitingRange,
  {
    after = "-1",
    quarantined = false,
    onlyFailed = false,
  }: { readonly after?: string | undefined; readonly quarantined?: boolean; readonly onlyFailed?: boolean },
): AsyncGenerator<WaitingStep> {
  const values = await filterValues(store, filter);
  const [queue] = values;
  const bundled =
    queue === undefined ? await query<{ readonly queue: string }>(store, bundledSql, [queue]) : [{ queue }];
  const queues = textArray(bundled.map((one) => one.queue));
  const rest = [queues, quarantined, filter.since?.toISOString(), filter.until?.toISOString(), onlyFailed];
  for (let from = after; ;) {
    const [step] = await queryByIndex<{ readonly end?: string; readonly isLast: boolean }>(store, stepSql, [
      from,
      queues,
    ]);
    if (step?.end === undefined) return;
    const rows = await query<StoredRow>(store, rowsSql, [...values, from, step.end, ...rest]);
    yield { rows, next: step.isLast ? undefined : step.end };
    if (step.isLast) return;
    from = step.end;
  }
}

/** By primary key. */
const storedSql = `select ${storedColumns} from inbox.waiting w where w.position = any ($1::text::bigint[])`;

/** Reads the bodies of rows that a list has found, about 4 MB at a time. It leaves out the rows that are gone. */
export async function* readStored(store: StoreCore, rows: readonly WaitingRow[]): AsyncGenerator<StoredRow> {
  let [positions, bytes] = [[] as string[], 0];
  for (const row of rows) {
    positions.push(row.position);
    bytes += row.payloadBytes;
    if (bytes < stepBytes && row !== rows.at(-1)) continue;
    yield* await query<StoredRow>(store, storedSql, [numberArray(positions)]);
    [positions, bytes] = [[], 0];
  }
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
