import { hexArray } from "../array.ts";
import { query, transaction, type Connection, type StoreCore } from "../connection.ts";

/** A malformed delivery that someone has retried. */
export interface Unread {
  /** Of its entry. */
  readonly id: string;
  readonly source: string;
}

/** By quarantine_reread, which is empty nearly always. */
const findSql = `
select q.id::text as id, w.source
  from inbox.quarantine q
 cross join lateral (select w.source from inbox.waiting w where w.position = q.position offset 0) w
 where q.queue = $1::text and q.status = 'open' and q.reread_by is not null and q.id > $2::text::bigint
 order by q.id limit 500`;

/**
 * By primary key: `|| ''` keeps the planner from reading a whole index of the open entries. Waits for another worker, and for whoever
 * discards or repairs the entry.
 */
const lockSql =
  "select from inbox.quarantine q where q.id = $1::text::bigint and q.status || '' = 'open' for update";

/** By primary keys. */
const closeSql = `
update inbox.quarantine q
   set status = $2::text, decision_id = q.reread_by, decided_at = statement_timestamp(), reread_as = $3::text::uuid[]
 where q.id = $1::text::bigint
returning q.position::text as position`;

const deleteBodySql = "delete from inbox.waiting w where w.position = $1::text::bigint";
const keepBodySql = "update inbox.waiting w set state = 'discarded' where w.position = $1::text::bigint";

/** The next entries of a consumer that wait to be read again, oldest first. */
export const findUnread = (store: StoreCore, consumer: string, afterId: string): Promise<readonly Unread[]> =>
  query(store, findSql, [consumer, afterId]);

/** What a format has found in a delivery that was read again. */
export interface Found {
  /** Of the messages. */
  readonly digests: readonly string[];
  /** Whether it found nothing at all, not even something to reject. The entry then counts as discarded, and keeps its payload. */
  readonly isEmpty: boolean;
}

/**
 * Closes an entry, and lets `store` put what was found in its place, in one transaction. Resolves with the result of `store`, or with
 * `undefined` if the entry is closed already.
 */
export const replaceUnread = <T>(
  core: StoreCore,
  { id, digests, isEmpty }: Found & Pick<Unread, "id">,
  store: (connection: Connection) => Promise<T>,
): Promise<T | undefined> =>
  transaction<T | undefined>(core, async (connection) => {
    if ((await connection.rows(lockSql, [id])).length === 0) return undefined;
    const values = [id, isEmpty ? "discarded" : "retried", hexArray(digests)];
    const [closed] = await connection.rows<{ readonly position: string }>(closeSql, values);
    await connection.rows(isEmpty ? keepBodySql : deleteBodySql, [closed!.position]);
    return store(connection);
  });
