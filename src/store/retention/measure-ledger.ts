import { query, type StoreCore } from "../connection.ts";

/** What the ledger costs, as it was measured. */
export interface LedgerCost {
  /** How many ids are kept. */
  readonly rows: number;
  /** The table and its index, for one message. */
  readonly bytesPerRow: number;
  /** How many ids are added in a day. */
  readonly rowsPerDay: number;
  /** The rate is an average of this many days: at most seven. */
  readonly days: number;
}

/** Asks a row for its table, for the same reason as `pagesIn`. */
const sizeOf = (table: string): string =>
  `coalesce((select pg_total_relation_size(t.tableoid) from inbox.${table} t order by t.digest limit 1), 0)`;

/** One scan, for all consumers, because they share the table. Responses are deleted with their messages, so their size is included. */
const measureSql = `
select m.rows, m.days, m.recent / nullif(m.days, 0) as "rowsPerDay", m.bytes / nullif(m.rows, 0) as "bytesPerRow"
  from (select count(*)::float8 as rows, count(*) filter (where processed_at >= now() - interval '7 days')::float8 as recent,
               least(7, extract(epoch from now() - min(processed_at)) / 86400)::float8 as days,
               (${["message", "message_closed", "response"].map(sizeOf).join(" + ")})::float8 as bytes
          from inbox.ledger) m
 where m.rows >= 1000 and m.days >= 1.0 / 24`;

/** What a message costs in this database, and how many arrive in a day. `undefined` for less than 1,000 messages, or less than an hour. */
export async function measureLedger(store: StoreCore): Promise<LedgerCost | undefined> {
  const [cost] = await query<LedgerCost>(store, measureSql);
  return cost;
}
