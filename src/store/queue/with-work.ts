import { textArray } from "../array.ts";
import { columnOf, query, type Connection, type StoreCore } from "../connection.ts";

/**
 * A few probes for each queue, by `waiting_ready`, `waiting_later` and `effect_bundle_pkey`: a relay asks up to 40 times a
 * second. From the marks there are three probes for each slot.
 */
const withWorkSql = `
select queue from inbox.with_work($1::text::text[], $2::boolean) as w (queue)`;

/**
 * Which of these queues have something to take now. `fromMarks`: takes longer, but not longer still while an old snapshot keeps
 * settled rows in the indexes.
 */
export async function withWork(
  store: StoreCore,
  queues: readonly string[],
  fromMarks: boolean,
): Promise<readonly string[]> {
  return columnOf("queue", query(store, withWorkSql, [textArray(queues), fromMarks]));
}

/** The same in a transaction. */
export async function withWorkIn(
  connection: Connection,
  queues: readonly string[],
  fromMarks: boolean,
): Promise<readonly string[]> {
  return columnOf("queue", connection.rows(withWorkSql, [textArray(queues), fromMarks]));
}
