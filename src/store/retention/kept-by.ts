import type { Identity } from "../../message/message.ts";
import { textArray } from "../array.ts";
import { query, transaction, type StoreCore } from "../connection.ts";
import { hexOf } from "../digest-sql.ts";
import { mayEraseHistory, storedEffects } from "./erase.ts";
import { requestedWith } from "./requested-with.ts";

const isMessage = (row: string): string =>
  `${row}.tenant = $1::text and ${row}.producer = $2::text and ${row}.message_id = $3::text`;

/** Scans of waiting and quarantine: this is done rarely. Responses by primary key, for each consumer that was ever used. */
const keptSql = `
select w.queue as consumer from inbox.waiting w
 where ${isMessage("w")} and not starts_with(w.queue, '>') and w.payload is not null
union
select q.queue from inbox.quarantine q
 where (${isMessage("q")} or q.repaired_digest = inbox.digest_of(q.queue, $1::text, $2::text, $3::text))
   and not starts_with(q.queue, '>') and (coalesce(q.original_payload, q.repaired_payload) is not null or q.error <> 'erased')
union
select r.consumer from inbox.retention k
  join inbox.response r on r.digest = inbox.digest_of(k.consumer, $1::text, $2::text, $3::text)
union
select a.queue from inbox.retention k
  join inbox.attempt a on a.digest = inbox.digest_of(k.consumer, $1::text, $2::text, $3::text) and a.error <> 'erased'`;

/** By a scan of a small table. */
const digestsSql = `
select distinct k.consumer, ${hexOf("inbox.digest_of(k.consumer, $1::text, $2::text, $3::text)")} as digest from inbox.retention k where k.consumer not in ('', '>')`;

/** By primary key, for each consumer that has a history. */
const inHistorySql = `
select h.consumer from inbox.inbox_history h
 where h.digest = any (array(select inbox.digest_of(c, $1::text, $2::text, $3::text) from unnest($4::text::text[]) c)) and h.headers is not null`;

/** The consumers that have the payload of a message, a response to it, or something of its errors or effects. */
export const keptBy = (store: StoreCore, { tenant, producer, id }: Identity): Promise<readonly string[]> =>
  transaction(store, async (connection) => {
    const consumers = async (sql: string, values?: readonly string[]): Promise<string[]> =>
      (await connection.rows<{ readonly consumer: string }>(sql, values)).map(({ consumer }) => consumer);
    const found = await consumers(keptSql, [tenant, producer, id]);
    const reachesHistory = await mayEraseHistory(connection);
    for (const { consumer, digest } of await connection.rows<Record<"consumer" | "digest", string>>(
      digestsSql,
      [tenant, producer, id],
    )) {
      const own = (await requestedWith(connection, [digest])).flatMap((one) =>
        one.isShared ? [] : one.effects,
      );
      const effects = await storedEffects(connection, { digests: [digest], effects: own, reachesHistory });
      if (effects.some(({ hasContent }) => hasContent)) found.push(consumer);
    }
    if (!reachesHistory) return [...new Set(found)].sort();
    const keeping = textArray(
      await consumers("select consumer from inbox.history_routes() where not starts_with(consumer, '>')"),
    );
    return [
      ...new Set([...found, ...(await consumers(inHistorySql, [tenant, producer, id, keeping]))]),
    ].sort();
  });

/** By a scan of quarantine, and primary keys. */
const unnamedSql = `
select q.id::text as id from inbox.quarantine q
 where q.queue = $1::text and q.digest is null
   and (q.original_headers is not null
        or exists (select from inbox.waiting w where w.position = q.position and w.digest is null))
 order by q.id`;

/** The entries of a consumer that keep a delivery without an id. Any message may be in it, such as one of the same batch. */
export const unnamedEntries = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await query<{ readonly id: string }>(store, unnamedSql, [consumer])).map(({ id }) => id);
