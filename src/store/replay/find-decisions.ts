import type { Fingerprint } from "../../message/fingerprint.ts";
import { hexArray, textArray } from "../array.ts";
import { onlyValue, query, type StoreCore } from "../connection.ts";
import { formerNames } from "../former-names.ts";

/** What people have decided about a message of a consumer. */
export interface Decided {
  /** The payloads that were repaired, and those that were discarded. */
  readonly repaired: readonly Fingerprint[];
  readonly discarded: readonly Fingerprint[];
  /** The payloads that still wait for a decision. */
  readonly open: readonly Fingerprint[];
  /** Whether the id is known, and nothing of it is applied or can be. That stays so when its entries are purged. */
  readonly isAbandoned: boolean;
  /** Whether only a late copy has made the id known. The message may have been applied before, so no decision is about it. */
  readonly isLate: boolean;
}

/** Whether a late copy of a message is in quarantine, or was discarded. By the indexes on the digest. */
export const hasLateCopy = (digest: string): string => `(
  exists (select from inbox.any_entry q where q.digest = ${digest} and q.code = 'late' and q.status in ('open', 'discarded'))
  or exists (select from inbox.attempt a where a.digest = ${digest} and a.outcome = 'rejected' and a.code = 'late'))`;

/** By `quarantine_digest` and primary keys. Always one row for each digest, in their order. */
const decidedSql = `
select coalesce(d.repaired, '[]') as repaired, coalesce(d.discarded, '[]') as discarded, coalesce(d.open, '[]') as open,
       l.is_late as "isLate",
       exists (select from inbox.ledger m
                where m.digest = c.digest and m.processed_at is null and not l.is_late
                  and not exists (select from inbox.waiting w where w.position = m.position and w.state <> 'discarded')) as "isAbandoned"
  from unnest($1::text::uuid[]) with ordinality as c (digest, n)
 cross join lateral (select ${hasLateCopy("c.digest")} as is_late offset 0) l
 cross join lateral (
   select json_agg(p.payload) filter (where q.status = 'repaired') as repaired,
          json_agg(p.payload) filter (where q.status = 'discarded') as discarded,
          json_agg(p.payload) filter (where q.status = 'open') as open
     from inbox.any_entry q
    cross join lateral (select json_build_object('digest', encode(q.fingerprint, 'hex'), 'mode', q.fingerprint_mode) as payload) p
    where q.digest = c.digest and not (l.is_late and q.code in ('late', 'payload-conflict') and q.status = 'discarded')) d
 order by c.n`;

/** What was decided about messages, by their digests and in their order. */
export const findDecided = (store: StoreCore, digests: readonly string[]): Promise<readonly Decided[]> =>
  query<Decided>(store, decidedSql, [hexArray(digests)]);

/** What was decided about a delivery of a consumer whose id could not be read. */
export interface DecidedDelivery {
  /** The first entry with these bytes and this decision, such as `entry 7 in the schema "inbox"`. */
  readonly entry: string;
  readonly status: "repaired" | "discarded" | "open";
}

/** By a scan of quarantine, and `decided_entry_digest`. */
const deliveriesSql = `
select min(id)::text as entry, status from inbox.any_entry
 where digest is null and queue = any ($1::text::text[]) and status in ('discarded', 'repaired', 'open')
   and coalesce(fingerprint, delivery_fingerprint) is not null
 group by status, queue, fingerprint, delivery_fingerprint, repaired_digest, repaired_fingerprint, repaired_mode
 order by min(id)`;

/** The deliveries without an id that were discarded or repaired, or wait for a decision. A mended format finds messages in them. */
export async function findDecidedDeliveries(
  store: StoreCore,
  consumers: readonly string[],
): Promise<readonly DecidedDelivery[]> {
  const rows = await query<DecidedDelivery>(store, deliveriesSql, [textArray(consumers)]);
  return rows.map((row) => ({ ...row, entry: `entry ${row.entry} in the schema "${store.schema}"` }));
}

/** By a scan of the decisions. */
const forgetfulPurgeSql = `
select max(d.decided_at) from inbox.decision d
 where d.kind = 'purge' and not d.keeps_decisions and (d.queue is null or d.queue = any ($1::text::text[]))`;

/** When a release that did not keep decisions last purged entries of these consumers; `undefined` if none has. */
export const lastForgetfulPurge = (
  store: StoreCore,
  consumers: readonly string[],
): Promise<Date | undefined> => onlyValue(query(store, forgetfulPurgeSql, [textArray(consumers)]));

/** By a scan of the replays, which are few. */
const originalSql = `
select r.of_consumer as consumer from inbox.replay r
 where r.consumer = $1::text and r.of_consumer is not null order by r.id desc limit 1`;

/**
 * A consumer, the one that it was replayed from, and so on. Each is a list of its name and its former names. `home`: the schema `inbox`, if
 * `store` is one of many. It knows of renames that a quiet tenant has missed.
 */
export async function lineageOf(
  store: StoreCore,
  consumer: string,
  home: StoreCore | undefined,
): Promise<readonly (readonly string[])[]> {
  const lineage: (readonly string[])[] = [];
  const consumers = new Set([consumer]);
  for (const one of consumers) {
    const formersIn = (place: StoreCore): Promise<readonly string[]> =>
      formerNames((sql, values) => query(place, sql, values), one);
    const names = [...new Set([one, ...(await formersIn(store)), ...(home ? await formersIn(home) : [])])];
    lineage.push(names);
    for (const name of names)
      for (const row of await query<{ consumer: string }>(store, originalSql, [name]))
        consumers.add(row.consumer);
  }
  return lineage;
}

/** A condition for `readBodies`: the message has no entry of its own in quarantine. By the indexes on the digests. */
export const isUndecided = `
not exists (select from inbox.any_entry q
             where q.digest = w.digest and (q.code <> 'payload-conflict' or q.fingerprint = w.fingerprint)
                or q.repaired_digest = w.digest)`;
