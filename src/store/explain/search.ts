import { columnOf, query, queryByIndex, type StoreCore } from "../connection.ts";
import { numberArray, textArray } from "../array.ts";
import { waitingColumns, type WaitingRow } from "../queue/list-waiting.ts";
import { comparable } from "../safe-text.ts";
import { mostFound } from "./find-traces.ts";
import { ignoredDigestSql } from "../ledger/ignored.ts";
import { decodesTo } from "../decoded-values.ts";

/** By the first column of its primary key. */
const producersSql = `
select distinct t.producer from inbox.tally t where t.minute > statement_timestamp() - interval '6 hours'`;

/** The producers of the last hours. */
export const recentProducers = async (store: StoreCore): Promise<readonly string[]> =>
  (await query<{ readonly producer: string }>(store, producersSql)).map(({ producer }) => producer);

/** By primary keys, quarantine_digest and attempt_digest. */
const knownSql = `
select d.digest
  from unnest($1::text::text[]) as d (digest)
 where exists (select from inbox.ledger m where m.digest in (d.digest::uuid, ${ignoredDigestSql("d.digest::uuid")}))
    or exists (select from inbox.effect f where f.digest = d.digest::uuid)
    or exists (select from inbox.quarantine q where q.digest = d.digest::uuid)
    or exists (select from inbox.attempt a where a.digest = d.digest::uuid)`;

/** Which of these digests belong to a message or an effect. */
export const knownDigests = async (
  store: StoreCore,
  digests: readonly string[],
): Promise<readonly string[]> => columnOf("digest", queryByIndex(store, knownSql, [textArray(digests)]));

/** By primary key, backwards. Comparing long payloads would take too long. */
const likelySql = `
select ${waitingColumns}
  from (select l.* from inbox.waiting l order by l.position desc limit 5000) w
 order by (w.message_id = $1::text or w.message_key = $1::text
           or ${decodesTo("w.message_id", "$1::text")} or ${decodesTo("w.message_key", "$1::text")}
           or case when w.payload_key_id is null and octet_length(w.payload) <= 16384
                   then position(convert_to($1::text, 'utf8') in w.payload) > 0 end) is true desc, w.position desc
 limit ${500 + mostFound}`;

/** The rows to search first, in any state: those of the last 5,000 that plainly have the text, and then the newest. */
export const likelyStored = (store: StoreCore, text: string): Promise<readonly WaitingRow[]> =>
  queryByIndex<WaitingRow>(store, likelySql, [comparable(text)]);

/** By quarantine_open. */
const entriesSql = `
select q.position::text as "position", q.id::text as id from inbox.quarantine q
 where q.position = any ($1::text::bigint[]) and q.status = 'open'`;

/** The open entries of rows, by their positions. */
export async function openEntriesOf(
  store: StoreCore,
  rows: readonly { readonly position: string }[],
): Promise<ReadonlyMap<string, string>> {
  const positions = numberArray(rows.map(({ position }) => position));
  const entries = await queryByIndex<Record<"position" | "id", string>>(store, entriesSql, [positions]);
  return new Map(entries.map(({ position, id }) => [position, id]));
}
