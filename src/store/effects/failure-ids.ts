// The id of a message for a `failureRoute` follows from the attempt that it reports, so that an erasure finds the message from its effect.
import { hexArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import { hexOf } from "../digest-sql.ts";

/** The id of the message about a row of `attempt`. */
export const failureId = (attempt: string): string =>
  `inbox.digest_of(${attempt}.digest::text, '', '', extract(epoch from ${attempt}.at)::text)::text`;

/** By attempt_digest. */
const idsSql = `
select ${hexOf("a.digest")} as digest, ${failureId("a")} as id
  from unnest($1::text::uuid[]) as d (digest)
 cross join lateral (select a.digest, a.at from inbox.attempt a where a.digest = d.digest order by a.at desc limit 1) a`;

/** The ids for the last attempts of these effects, by their digests. */
export async function failureIds(tx: Connection, digests: readonly string[]): Promise<Map<string, string>> {
  void tx.rows("set local enable_seqscan = off");
  const rows = await tx.rows<Record<"digest" | "id", string>>(idsSql, [hexArray(digests)]);
  return new Map(rows.map(({ digest, id }) => [digest, id]));
}
