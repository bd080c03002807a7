// A worker puts back the retries that it has no room for, and recalls them when it has. Neither counts as an attempt.
import { numberArray } from "../array.ts";
import { queryCommitted, transaction, type StoreCore } from "../connection.ts";
import { lookAgain } from "./parked.ts";

/** By primary key. After a lost lease, another worker may be applying a message, or may have given it a later time. */
const putBackSql = `
update inbox.waiting w
   set state = 'scheduled', due_at = statement_timestamp() + $2::float8 * interval '1 millisecond'
 where w.position = any (array(select o.position from inbox.waiting o
                                where o.position = any (array(select unnest($1::text::bigint[])))
                                  and (o.state || '' = 'ready' or o.due_at <= statement_timestamp())
                                  for update skip locked))`;

/** Makes messages that a worker has taken, and has not run, due again after `delayMs`. */
export async function putBackRetries(
  store: StoreCore,
  positions: readonly string[],
  delayMs: number,
): Promise<void> {
  await queryCommitted(store, putBackSql, [numberArray(positions), delayMs]);
}

/** Makes the rows `$1` due now, if they are not yet and meet the condition. By primary key. */
const dueNowSql = (condition: string): string => `
update inbox.waiting w set due_at = statement_timestamp()
 where w.position = any (array(select o.position from inbox.waiting o
                                where o.position = any (array(select unnest($1::text::bigint[])))
                                  and o.due_at > statement_timestamp() and ${condition}
                                  for update skip locked))`;

/** Another worker may have run a message since, and its handler may have asked for a delay. An effect may be waiting for its rate limit. */
const recallSql = dueNowSql("o.last_code || '' = $2::text and o.due_at is distinct from o.held_until");

/** Makes messages that were put back due now, if their last failure still has this code. */
export const recallRetries = (store: StoreCore, positions: readonly string[], code: string): Promise<void> =>
  transaction(store, async (connection) => {
    await Promise.all([
      connection.rows(recallSql, [numberArray(positions), code]),
      lookAgain(connection, positions),
    ]);
  });

/** Another relay may have tried an effect since, and then its time is a backoff. */
const callBackSql = dueNowSql("o.due_at = o.put_off_until");

/** Makes effects due now that a relay has put off because their recipient was busy or paused. */
export const callBackEffects = (store: StoreCore, positions: readonly string[]): Promise<void> =>
  transaction(store, async (connection) => {
    await Promise.all([
      connection.rows(callBackSql, [numberArray(positions)]),
      lookAgain(connection, positions),
    ]);
  });
