import type { Fingerprint } from "../../message/fingerprint.ts";
import { hexArray, textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";

/** What people have decided about a message of a consumer. */
export interface Decided {
  /** The payloads that were repaired, and those that were discarded. */
  readonly repaired: readonly Fingerprint[];
  readonly discarded: readonly Fingerprint[];
  /** Whether the id is known, and nothing of it is applied or can be. That stays so when its entries are purged. */
  readonly isAbandoned: boolean;
  /** Whether only a late copy has made the id known. The message may have been applied before, so no decision is about it. */
  readonly isLate: boolean;
}

/** Whether a late copy of a message is in quarantine, or was discarded. By `quarantine_digest` and `attempt_digest`. */
export const hasLateCopy = (digest: string): string => `(
  exists (select from inbox.quarantine q where q.digest = ${digest} and q.code = 'late' and q.status in ('open', 'discarded'))
  or exists (select from inbox.attempt a where a.digest = ${digest} and a.outcome = 'rejected' and a.code = 'late'))`;

/** By `quarantine_digest` and primary keys. Always one row for each digest, in their order. */
const decidedSql = `
select coalesce(d.repaired, '[]') as repaired, coalesce(d.discarded, '[]') as discarded, l.is_late as "isLate",
       exists (select from inbox.ledger m
                where m.digest = c.digest and m.processed_at is null and not l.is_late
                  and not exists (select from inbox.waiting w where w.position = m.position and w.state <> 'discarded')) as "isAbandoned"
  from unnest($1::text::uuid[]) with ordinality as c (digest, n)
 cross join lateral (select ${hasLateCopy("c.digest")} as is_late offset 0) l
 cross join lateral (
   select json_agg(p.payload) filter (where q.status = 'repaired') as repaired,
          json_agg(p.payload) filter (where q.status = 'discarded') as discarded
     from inbox.quarantine q
    cross join lateral (select json_build_object('digest', encode(q.fingerprint, 'hex'), 'mode', q.fingerprint_mode) as payload) p
    where q.digest = c.digest and not (l.is_late and q.code in ('late', 'payload-conflict') and q.status = 'discarded')) d
 order by c.n`;

/** What was decided about messages, by their digests and in their order. */
export const findDecided = (store: StoreCore, digests: readonly string[]): Promise<readonly Decided[]> =>
  query<Decided>(store, decidedSql, [hexArray(digests)]);

/** By a scan of the replays, which are few. */
const originalSql = `
select r.of_consumer as consumer from inbox.replay r
 where r.consumer = $1::text and r.of_consumer is not null order by r.id desc limit 1`;

/** A consumer, the one that it was replayed from, and so on. */
export async function lineageOf(store: StoreCore, consumer: string): Promise<readonly string[]> {
  const lineage = new Set([consumer]);
  for (const one of lineage)
    for (const row of await query<{ consumer: string }>(store, originalSql, [one])) lineage.add(row.consumer);
  return [...lineage];
}

/** By the indexes of each state, and `quarantine_digest`. Payloads that cannot be compared count as the same. */
const repairedWaitingSql = `
select replace(w.digest::text, '-', '') as digest,
       json_build_object('digest', encode(w.fingerprint, 'hex'), 'mode', w.fingerprint_mode) as payload
  from inbox.waiting w
 where w.queue = $1::text and (w.state = 'ready' or w.state = 'scheduled' or w.state = 'behind')
   and exists (select from unnest($2::text::text[]) as o (consumer)
                 join inbox.quarantine q on q.digest = inbox.digest_of(o.consumer, w.tenant, w.producer, w.message_id)
                where q.status = 'repaired' and (q.fingerprint = w.fingerprint or q.fingerprint_mode <> w.fingerprint_mode))
   and not exists (select from inbox.quarantine q
                    where q.digest = w.digest and (q.code <> 'payload-conflict' or q.fingerprint = w.fingerprint)
                       or q.repaired_digest = w.digest)`;

/** One payload of an id. Another payload of the same id may never have been repaired. */
export interface RepairedMessage {
  readonly digest: string;
  readonly payload: Fingerprint;
}

/** The waiting messages of `consumer` that were repaired for one of `originals`, and have no decision of their own. */
export function findRepairedWaiting(
  store: StoreCore,
  consumer: string,
  originals: readonly string[],
): Promise<readonly RepairedMessage[]> {
  return query<RepairedMessage>(store, repairedWaitingSql, [consumer, textArray(originals)]);
}
