import { siblingDigest } from "../../message/identity.ts";
import { onlyValue, query, transaction, type StoreCore } from "../connection.ts";
import type { Claim } from "../ledger/claim.ts";

/** By `attempt_digest`. */
const countSql = `
select count(*)::int as count,
       coalesce(max(a.at) < statement_timestamp() - $2::float8 * interval '1 millisecond', true) as "isAfterSuccess"
  from inbox.attempt a where a.digest = $1::text::uuid`;

/** Without the message's id, no list shows the row. The cleanup deletes it by its age. */
const insertSql = `
insert into inbox.attempt (digest, queue, outcome, producer, code) values ($1::text::uuid, $2::text, 'failed', $3::text, 'lone-timeout')`;

/**
 * Records that a message has timed out although another one was applied `appliedAgoMs` ago, and resolves with how often that has happened.
 * Each success is evidence only once: without one since the last record, it records nothing and resolves with 0.
 */
export function recordLoneTimeout(
  store: StoreCore,
  consumer: string,
  { digest, producer, appliedAgoMs }: Pick<Claim, "digest" | "producer"> & { readonly appliedAgoMs: number },
): Promise<number> {
  // Rows under the message's own digest are its attempts.
  const sibling = siblingDigest(digest, "lone timeouts");
  const askedAt = performance.now();
  return transaction(store, async (connection) => {
    const agoMs = appliedAgoMs + performance.now() - askedAt;
    const [known] = await connection.rows<{ count: number; isAfterSuccess: boolean }>(countSql, [
      sibling,
      agoMs,
    ]);
    if (!known!.isAfterSuccess) return 0;
    await connection.rows(insertSql, [sibling, consumer, producer]);
    return known!.count + 1;
  });
}

/** By the indexes on digests. A decision about a quarantined message begins a new time. */
const firstTimeoutSql = `
with first as (
  select min(a.at) as at from inbox.attempt a
   where a.digest = $1::text::uuid
     and a.at > coalesce((select max(q.decided_at) from inbox.quarantine q
                           where (q.digest = $4::text::uuid and q.status || '' = 'retried') or q.repaired_digest = $4::text::uuid), '-infinity')
), noted as (
  insert into inbox.attempt (digest, queue, outcome, producer, code)
  select $1::text::uuid, $2::text, 'failed', $3::text, 'first-timeout' from first where at is null
)
select coalesce(extract(epoch from statement_timestamp() - at) * 1000, 0)::float8 as ms from first`;

/** Resolves with the milliseconds since a message first timed out. If this is its first timeout, it records that and resolves with 0. */
export const sinceFirstTimeout = (
  store: StoreCore,
  consumer: string,
  { digest, producer }: Pick<Claim, "digest" | "producer">,
): Promise<number> =>
  onlyValue(
    query(store, firstTimeoutSql, [siblingDigest(digest, "first timeout"), consumer, producer, digest]),
  );
