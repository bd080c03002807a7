import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { query, transaction, type StoreCore } from "../connection.ts";
import { isSibling } from "../digest-sql.ts";
import { historySources } from "../history/find-history.ts";
import { mayEraseHistory } from "./erase.ts";
import { consumersIn } from "./erase-found.ts";
import { findEffects } from "./find-effects.ts";
import { storedEffects } from "./stored-effects.ts";
import { bareTimers } from "./waiting-timers.ts";

const isMessage = (row: string): string => isSibling(`${row}.digest`, "$1::text");

/** By the indexes on digests. */
const keptSql = (reachesHistory: boolean): string => `
select from inbox.waiting w
 where w.payload is not null and ${isMessage("w")} and w.position = any (array(
         select m.position from inbox.message m where ${isMessage("m")} union all select q.position from inbox.quarantine q where ${isMessage("q")}))
union all select from inbox.quarantine q
 where (${isMessage("q")} or q.repaired_digest = $1::text::uuid) and (coalesce(q.original_payload, q.repaired_payload) is not null or q.error <> 'erased')
union all select from inbox.response r where r.digest = $1::text::uuid
union all select from inbox.attempt a where a.digest = $1::text::uuid and a.error <> 'erased'
${reachesHistory ? "union all select from inbox.inbox_history h where h.digest = $1::text::uuid and h.headers is not null" : ""}`;

/** The consumers that have the payload of a message, a response to it, or something of its errors or effects. */
export async function keptBy(store: StoreCore, identity: Identity): Promise<readonly string[]> {
  const reachesHistory = await transaction(store, mayEraseHistory);
  const keeping = reachesHistory ? (await historySources(store)).map(({ consumer }) => consumer) : [];
  const found: string[] = [];
  for (const consumer of new Set([...keeping, ...(await consumersIn(store))])) {
    const of = { digests: [identityDigest(consumer, identity)], tenant: identity.tenant, reachesHistory };
    const isKept = await transaction(store, async (connection) => {
      if ((await connection.rows(keptSql(reachesHistory), of.digests)).length > 0) return true;
      const { linked, derived } = await findEffects(connection, of);
      const effects = [...derived, ...linked.flatMap((one) => one.effects)];
      const stored = await storedEffects(connection, effects, reachesHistory);
      const bare = await bareTimers(connection, stored);
      return stored.some((one) => one.hasContent && !bare.has(one.digest));
    });
    if (isKept) found.push(consumer);
  }
  return found.sort();
}

/** By quarantine_unnamed and primary keys. */
const unnamedSql = `
select q.id::text as id from inbox.quarantine q
 where q.queue = $1::text and num_nulls(q.digest) = 1
   and (q.original_headers is not null
        or exists (select from inbox.waiting w where w.position = q.position and w.digest is null offset 0))
 order by q.id`;

/** The entries of a consumer that keep a delivery without an id. Any message may be in it, such as one of the same batch. */
export const unnamedEntries = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await query<{ readonly id: string }>(store, unnamedSql, [consumer])).map(({ id }) => id);
