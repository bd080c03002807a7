import { siblingDigest } from "../../message/identity.ts";
import { transaction, type StoreCore } from "../connection.ts";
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
