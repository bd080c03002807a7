import { textArray } from "../array.ts";
import { query, type Connection, type StoreCore } from "../connection.ts";

/** The queues that have something to take now, and for how many milliseconds the server has searched. */
export interface Work {
  readonly queues: readonly string[];
  readonly ms: number;
}

/**
 * A few probes for each queue, by `waiting_ready`, `waiting_later` and `effect_bundle_pkey`: a relay asks up to 40 times a
 * second. From the marks there are three probes for each slot.
 */
const withWorkSql = `
select coalesce(json_agg(queue), '[]') as queues, (extract(epoch from clock_timestamp() - statement_timestamp()) * 1000)::float8 as ms
  from inbox.with_work($1::text::text[], $2::boolean) as w (queue)`;

/** Searches these queues. `fromMarks`: takes longer, but not longer still while an old snapshot keeps settled rows in the indexes. */
export const withWork = async (
  store: StoreCore,
  queues: readonly string[],
  fromMarks: boolean,
): Promise<Work> => (await query<Work>(store, withWorkSql, [textArray(queues), fromMarks]))[0]!;

/** The same in a transaction. */
export const withWorkIn = async (
  connection: Connection,
  queues: readonly string[],
  fromMarks: boolean,
): Promise<Work> => (await connection.rows<Work>(withWorkSql, [textArray(queues), fromMarks]))[0]!;
