import { onlyValue, query, type StoreCore } from "./connection.ts";

/**
 * There is no index on the time. Until ids are deleted, the oldest are on the first pages. After that, the cleanup keeps notes about the
 * pages. Any thousand rows serve if the first pages are empty.
 */
const ageSql = `
select coalesce(extract(epoch from statement_timestamp() - least(
         (select min(m.processed_at) from inbox.message m where m.ctid < '(16,0)'),
         (select min(m.processed_at) from inbox.message_closed m where m.ctid < '(16,0)'),
         (select min(m.processed_at) from (select processed_at from inbox.message order by digest limit 1000) m),
         (select min(l.oldest) from inbox.ledger_stretch l where l.consumer <> '' and isfinite(l.oldest)))), 0)::float8`;

/** How long ago the oldest id in the ledger was applied, in seconds. 0 if there is none. */
export const ledgerAge = (store: StoreCore): Promise<number> => onlyValue(query(store, ageSql));

/** By `quarantine_decided_at`, and by primary key for each entry. */
const recoveredSql = `
select q.queue as consumer, count(distinct m.digest)::float8 as messages
  from (select queue, status, first_failed_at, coalesce(repaired_digest, digest) as digest
          from inbox.quarantine where status <> 'open' order by decided_at desc limit 10000) q
  left join lateral (select l.digest from inbox.ledger l
                      where l.digest = q.digest and q.status <> 'discarded' and l.processed_at >= q.first_failed_at
                        and l.handler_version <> ''
                      limit 1) m on true
 where not starts_with(q.queue, '>')
 group by q.queue`;

/** How many messages were applied after quarantine, of the last 10,000 entries that someone decided on. */
export const countRecovered = (
  store: StoreCore,
): Promise<readonly { readonly consumer: string; readonly messages: number }[]> => query(store, recoveredSql);
