// The statements take `historyValues` in erase.ts.
import { hexArray } from "../array.ts";
import type { Connection } from "../connection.ts";

/** By a range of `inbox_history_time`, because the queue of each destination begins with ">". */
const isTarget = `
       h.consumer >= '>' and h.consumer < '?' and h.headers is not null
   and (left(h.message_id, 33) in (select d || '-' from unnest($1::text::text[]) d) or h.digest in (select unnest($4::text::uuid[]))
        or (h.consumer, h.message_id) in (select * from unnest($2::text::text[], $3::text::text[])) and h.tenant in ('', $5::text))`;

const lockSql = `select from inbox.inbox_history h where ${isTarget} order by h.digest for update`;

/** Call it before you look for unsent effects. Otherwise a resend could copy a body between that look and the erasure. */
export const lockEffectHistory = (tx: Connection, values: readonly string[]): Promise<unknown> =>
  tx.rows(lockSql, values);

const eraseSql = `
update inbox.inbox_history h
   set payload = null, headers = null, payload_key_id = null, message_key = null, message_type = null, message_time = null
 where ${isTarget}
returning 1`;

/** Erases effects from the histories of their destinations, and resolves with their number. The rows stay, as those of messages do. */
export const eraseEffectHistory = async (tx: Connection, values: readonly string[]): Promise<number> =>
  (await tx.rows(eraseSql, values)).length;

const anySql = "select from inbox.history_routes() r where starts_with(r.consumer, '>') limit 1";

/** By primary key. */
const keptSql =
  "select replace(h.digest::text, '-', '') as digest from inbox.inbox_history h where h.digest = any ($1::text::uuid[]) and h.headers is not null and h.message_id !~ '^[0-9a-f]{32}-[0-9]+$'";

/** Resolves with those of some effects that have their own ids, and a body in a history. `find` is called only if a destination has one. */
export async function keptEffects(
  tx: Connection,
  find: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  if ((await tx.rows(anySql)).length === 0) return [];
  return (await tx.rows<{ readonly digest: string }>(keptSql, [hexArray(await find())])).map(
    ({ digest }) => digest,
  );
}
