import { onlyValue, query, transaction, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "./decision.ts";

/** Rows that were decided about, and whose message no longer waits. By quarantine_decided_at. */
const old = `
       q.status <> 'open' and q.decided_at < statement_timestamp() - $1::float8 * interval '1 millisecond'
   and ($2::text is null or q.queue = $2::text)
   and not exists (select from inbox.waiting w where w.position = q.position and w.state <> 'discarded')`;

const countSql = `select count(*)::int as count from inbox.quarantine q where ${old}`;

/**
 * The decision about a message stays in `decided_entry`. A discarded message has no later row, so its body goes with this one. If its
 * id is still known, an attempt keeps the time of the decision, so that the id is deleted after its window.
 * Two purges at once share the rows.
 */
const purgeSql = `
with gone as (
  delete from inbox.quarantine
   where id in (select q.id from inbox.quarantine q where ${old}
                 order by q.decided_at limit 1000 for update skip locked)
  returning id, position, status, code, decided_at, digest, queue, tenant, producer, message_id
), kept as (
  insert into inbox.decided_entry
  select q.id, q.decided_at, q.first_failed_at, q.position, q.decision_id, q.digest, q.repaired_digest, q.queue, q.status, q.code,
         q.fingerprint, q.fingerprint_mode, q.repaired_fingerprint, q.repaired_mode, q.delivery_fingerprint
    from gone g join inbox.quarantine q on q.id = g.id
   where not starts_with(q.queue, '>')
  on conflict do nothing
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

/** By primary key. */
const keepsSql = "update inbox.decision d set keeps_decisions = true where d.id = $1::text::bigint";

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

/** Records who purges, and why. Written before anything is deleted. Resolves with the decision's id, for `noteProgress`. */
export async function recordPurge(
  store: StoreCore,
  decider: Decider,
  queue: string | undefined,
  decidedBeforeMs: number,
  matched: number,
): Promise<string> {
  const subject = { decidedBeforeMs, progress: { done: 0, left: matched } };
  return transaction(store, async (connection) => {
    const id = await insertDecision(connection, decider, { kind: "purge", queue, subject, matched });
    await connection.rows(keepsSql, [id]);
    return id;
  });
}
