import { onlyValue, query, transaction, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "./decision.ts";

/** Rows that were decided about, and whose message no longer waits. By quarantine_decided_at. */
const old = `
       q.status <> 'open' and q.decided_at < statement_timestamp() - $1::float8 * interval '1 millisecond'
   and ($2::text is null or q.queue = $2::text)
   and not exists (select from inbox.waiting w where w.position = q.position and w.state <> 'discarded')`;

const countSql = `select count(*)::int as count from inbox.quarantine q where ${old}`;

/**
 * A discarded message has no later row, so its body goes with this one. If its id is still known, an attempt keeps the time of the
 * decision, so that the id is deleted after its window. For a replay, it also keeps that a copy was late.
 * Two purges at once share the rows.
 */
const purgeSql = `
with gone as (
  delete from inbox.quarantine
   where id in (select q.id from inbox.quarantine q where ${old}
                 order by q.decided_at limit 1000 for update skip locked)
  returning position, status, code, decided_at, digest, queue, tenant, producer, message_id
), decided as (
  insert into inbox.attempt (at, digest, queue, outcome, tenant, producer, message_id, code)
  select g.decided_at, g.digest, g.queue, 'rejected', g.tenant, g.producer, g.message_id,
         case when g.status = 'discarded' and g.code = 'late' then g.code else g.status end
    from gone g join inbox.message m on m.digest = g.digest and m.processed_at is null
), bodies as (
  delete from inbox.waiting w using gone
   where w.position = gone.position and gone.status = 'discarded' and w.state = 'discarded'
)
select count(*)::int as count from gone`;

/** How many rows `purge` would delete in all. */
export const countPurgeable = (
  store: StoreCore,
  decidedBeforeMs: number,
  queue: string | undefined,
): Promise<number> => onlyValue(query(store, countSql, [decidedBeforeMs, queue]));

/** Deletes up to 1,000 rows that were decided about longer ago than this, with their bodies. Resolves with how many. */
export const purge = (
  store: StoreCore,
  decidedBeforeMs: number,
  queue: string | undefined,
): Promise<number> => onlyValue(query(store, purgeSql, [decidedBeforeMs, queue]));

/** Records who purges, and why. Written before anything is deleted. */
export async function recordPurge(
  store: StoreCore,
  decider: Decider,
  queue: string | undefined,
  decidedBeforeMs: number,
  matched: number,
): Promise<void> {
  const decision = { kind: "purge", queue, subject: { decidedBeforeMs }, matched };
  await transaction(store, (connection) => insertDecision(connection, decider, decision));
}
