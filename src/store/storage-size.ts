import { query, type StoreCore } from "./connection.ts";

export interface StorageSize {
  readonly table: string;
  readonly bytes: number;
}

/** The sizes of files, so it is fast whatever they hold. */
const sizeSql = `
select t.name as "table", sum(pg_catalog.pg_total_relation_size(c.oid))::float8 as bytes
  from pg_catalog.pg_class c
  cross join lateral (select case when c.relname in ('message', 'message_closed', 'response') then 'ledger'
                                  when c.relname in ('effect', 'effect_bundle', 'effect_key', 'replacement', 'timer') then 'outbox'
                                  when c.relname in ('waiting', 'quarantine') then c.relname::text
                                  else 'other' end as name) t
 where c.relkind = 'r' and c.relnamespace = (select m.relnamespace from pg_catalog.pg_class m where m.oid = 'inbox.message'::regclass)
 group by t.name
 order by t.name`;

/** What the inbox's tables take on disk, with their indexes. */
export const storageSize = (store: StoreCore): Promise<readonly StorageSize[]> =>
  query<StorageSize>(store, sizeSql);
