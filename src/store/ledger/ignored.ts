import { hexArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import type { ConsumerName } from "../store.ts";
import type { Claim } from "./claim.ts";

// An ignored copy has an ordinary row in the ledger, so it is kept, rotated and deleted like any other. But the row's digest is that of
// the message, written backwards. No claim of any release looks there, so the id stays free.

/** The `handler_version` of such a row. */
export const ignoredVersion = "(ignored)";

/** The name under which ignored copies are claimed. */
export const ignoringName = ({ consumer }: ConsumerName): ConsumerName => ({
  consumer,
  handlerVersion: ignoredVersion,
});

/** Returns the digest of such a row. */
export const ignoredDigest = (digest: string): string => [...digest].reverse().join("");

/** The claim that notes an ignored copy. It is never late, because nothing is applied. */
export const ignoredClaim = ({ digest, tenant, producer, id, fingerprint, origin }: Claim): Claim => ({
  digest: ignoredDigest(digest),
  tenant,
  producer,
  id,
  fingerprint,
  origin,
});

/** Returns the SQL that reverses a digest. `digest` is an expression of type uuid. */
export const ignoredDigestSql = (digest: string): string =>
  `reverse(replace((${digest})::text, '-', ''))::uuid`;

/** By `message_pkey` and `quarantine_digest`. A conflict that waits for a decision gets the id, or it could not be retried. */
const passOnSql = `
update inbox.message m
   set processed_at = null, position = q.position, fingerprint = q.fingerprint, fingerprint_mode = q.fingerprint_mode
  from (select q.* from inbox.quarantine q where q.digest = any ($1::text::uuid[]) offset 0) q
 where m.digest = any (array[q.digest]) and q.status = 'open'`;

/** By `message_pkey`, and the indexes on the digest. An id that someone has discarded or repaired stays, or the old payload would be new. */
const freeSql = `
delete from inbox.message m
 where m.digest = any ($1::text::uuid[]) and m.processed_at is not null
   and not exists (select from inbox.any_entry e where e.digest = m.digest and e.status || '' in ('discarded', 'repaired') offset 0)`;

/** Gives back the ids of stored messages that this transaction has taken out of the queue. */
export async function freeIds(
  connection: Connection,
  messages: readonly Pick<Claim, "digest">[],
): Promise<void> {
  const values = [hexArray(messages.map(({ digest }) => digest))];
  await Promise.all([connection.rows(passOnSql, values), connection.rows(freeSql, values)]);
}
