import { onlyValue, query, type StoreCore } from "../connection.ts";
import { forgetOldBreakers } from "../queue/breakers.ts";
import { forgetOldRouteTally } from "../route-tally.ts";
import { forgetOldTally } from "../tally.ts";
import type { CleanupJob } from "./delete-part.ts";
import { cut, oldStretches, type ScannedTable } from "./stretches.ts";

/** What is deleted of a consumer and a producer: by the producer's own row, or else the consumer's, and at least what a rotation deleted. */
const deletedTo = (consumer: string, producer: string): string => `
greatest(coalesce((select k.deleted_to from inbox.retention k where k.consumer = ${consumer} and k.producer = ${producer}),
                  (select k.deleted_to from inbox.retention k where k.consumer = ${consumer} and k.producer = '')),
         (select k.deleted_to from inbox.retention k where k.consumer = '' and k.producer = ''))`;

/** Nothing that is younger is deleted, of any consumer. */
const cutSql = "select to_json(coalesce(max(r.deleted_to), '-infinity')) #>> '{}' from inbox.retention r";

/** By a scan of some pages, and the primary keys of the ledger for what is old. */
const responsesSql = `
delete from inbox.response r
 where r.ctid >= $1::text::tid and r.ctid < $2::text::tid and r.answered_at < ${cut}
   and r.answered_at < ${deletedTo("r.consumer", "''")}
   and not exists (select from inbox.ledger m where m.digest = r.digest offset 0)`;

/**
 * The same. A message that fails and is delivered again has attempts and is not in the ledger, but they are younger. A rejected
 * attempt stands for a decision whose entry was purged: the id goes with it.
 */
const attemptsSql = `
with gone as (
  delete from inbox.attempt a
   where a.ctid >= $1::text::tid and a.ctid < $2::text::tid and a.at < ${cut} and not starts_with(a.queue, '>')
     and a.at < ${deletedTo("a.queue", "coalesce(a.producer, '')")}
     and (a.outcome = 'rejected' or not exists (select from inbox.ledger m where m.digest = a.digest offset 0))
  returning a.digest, a.outcome
)
delete from inbox.message m
 where m.digest = any (array(select gone.digest from gone where gone.outcome = 'rejected')) and m.processed_at is null
   and not exists (select from inbox.waiting w where w.position = m.position offset 0)
   and not exists (select from inbox.quarantine q where q.digest = m.digest offset 0)`;

/** An entry stays until it is purged, but needs no more looks once its id is gone. */
const hasId = `(t.status = 'discarded' or t.repaired_digest <> t.digest) is true
  and exists (select from inbox.message m where m.digest = t.digest and m.processed_at is null offset 0)`;

/**
 * By a scan of some pages, and quarantine_digest: ids of discarded messages, and of those that were repaired under another id. Nothing else
 * may be known about the message within its window.
 */
const discardedSql = `
with over as materialized (
  select distinct q.digest
    from (select t.digest, t.queue, t.producer, t.decided_at from inbox.quarantine t
           where t.ctid >= $1::text::tid and t.ctid < $2::text::tid and (t.decided_at < ${cut}) is true and ${hasId} offset 0) q
   where not starts_with(q.queue, '>') and q.decided_at < ${deletedTo("q.queue", "q.producer")}
     and not exists (select from inbox.quarantine o
                      where o.digest = q.digest
                        and (o.status = 'open' or o.decided_at >= ${deletedTo("q.queue", "q.producer")}) offset 0)
), gone as (
  delete from inbox.message m
   where m.digest = any (array(select over.digest from over)) and m.processed_at is null
     and not exists (select from inbox.waiting w where w.position = m.position and w.state <> 'discarded' offset 0)
  returning m.digest
), attempts as (
  delete from inbox.attempt a where a.digest = any (array(select gone.digest from gone))
)
select count(*)::int as deleted from gone`;

/** An old row that stays keeps its stretch due, because a rotation or a longer window may release it on any day. */
const tables: readonly ScannedTable[] = [
  { name: "response", key: "digest", since: "t.answered_at", deleteSql: responsesSql },
  {
    name: "attempt",
    key: "digest",
    since: "case when t.queue !~ '^>' then t.at end",
    deleteSql: attemptsSql,
  },
  {
    name: "quarantine",
    key: "id",
    since: `case when ${hasId} then t.decided_at end`,
    deleteSql: discardedSql,
  },
];

/**
 * What is not deleted together with an applied message: responses and attempts of messages that are not in the ledger, because their
 * generation was deleted or because they were never applied, ids that will never be applied, old counts and old breakers.
 */
export async function leftovers(store: StoreCore): Promise<readonly CleanupJob[]> {
  const before = await onlyValue<string>(query(store, cutSql));
  return [
    ...(await Array.fromAsync(tables, (table) => oldStretches(store, table, before))),
    {
      ranges: [{ from: 0, to: 1 }],
      async delete(connection) {
        await forgetOldTally(connection);
        await forgetOldRouteTally(connection);
        await forgetOldBreakers(connection);
        return 0;
      },
    },
  ];
}
