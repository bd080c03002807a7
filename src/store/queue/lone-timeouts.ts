import { siblingDigest } from "../../message/identity.ts";
import { query, transaction, type StoreCore } from "../connection.ts";
import type { Claim } from "../ledger/claim.ts";

/** By `attempt_digest`. */
const countSql = `
select count(*)::int as count,
       coalesce(max(a.at) < statement_timestamp() - $2::float8 * interval '1 millisecond', true) as "isAfterSuccess"
  from inbox.attempt a where a.digest = $1::text::uuid`;

/** Without the message's id, no list shows the row. The cleanup deletes it by its age. */
const insertSql = `
insert into inbox.attempt (digest, queue, outcome, producer, code) values ($1::text::uuid, $2::text, 'failed', $3::text, $4::text)`;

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
    await connection.rows(insertSql, [sibling, consumer, producer, "lone-timeout"]);
    return known!.count + 1;
  });
}

/** By the indexes on digests. A decision about a quarantined message begins a new time. */
const firstTimeoutSql = `
select (extract(epoch from statement_timestamp() - min(a.at)) * 1000)::float8 as ms from inbox.attempt a
 where a.digest = $1::text::uuid
   and a.at > coalesce((select max(q.decided_at) from inbox.quarantine q
                         where (q.digest = $2::text::uuid and q.status || '' = 'retried') or q.repaired_digest = $2::text::uuid), '-infinity')`;

/** Resolves with the milliseconds since a message first timed out. If this is its first timeout, it records that and resolves with 0. */
export async function sinceFirstTimeout(
  store: StoreCore,
  consumer: string,
  { digest, producer }: Pick<Claim, "digest" | "producer">,
): Promise<number> {
  const sibling = siblingDigest(digest, "first timeout");
  const [first] = await query<{ readonly ms: number | undefined }>(store, firstTimeoutSql, [sibling, digest]);
  if (typeof first?.ms === "number") return first.ms;
  await query(store, insertSql, [sibling, consumer, producer, "first-timeout"]);
  return 0;
}
