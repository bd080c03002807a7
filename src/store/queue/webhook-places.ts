// The statements behind `ReservedPlace`. They run in the transaction that stores the webhooks.
import { holdMs, type ReservedPlace } from "./reserved-place.ts";
import { onlyValue, type Connection } from "../connection.ts";

const reserveSql = "select (inbox.new_positions(1))[1]::text as position";

/** Gives a place its position. Call it before the webhooks behind that place get theirs. */
export async function reservePlace(connection: Connection, place: ReservedPlace): Promise<void> {
  place.reserved ??= {
    schema: connection.schema,
    position: await onlyValue<string>(connection.rows(reserveSql)),
  };
}

/** By primary keys. */
const holdSql = `
update inbox.waiting w set state = 'scheduled', due_at = statement_timestamp() + $2::float8 * interval '1 millisecond'
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
returning w.position::text as position`;

/** Holds back a webhook that this transaction has stored. Resolves with its position. */
export const holdBack = (connection: Connection, digest: string): Promise<string> =>
  onlyValue(connection.rows(holdSql, [digest, holdMs]));

/** By primary keys. After a failover, the position may have been given out again. */
const moveSql = `
update inbox.waiting w set position = $2::text::bigint
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid) and w.position + 0 > $2::text::bigint
   and not exists (select from inbox.waiting o where o.position = $2::text::bigint offset 0)
returning w.position::text as position`;

/** By primary key. */
const pointSql = "update inbox.message set position = $2::text::bigint where digest = $1::text::uuid";

/** Moves a webhook that this transaction has stored to its reserved position. Resolves with false if it has none. */
export async function moveToPlace(
  connection: Connection,
  digest: string,
  { reserved }: ReservedPlace,
): Promise<boolean> {
  if (reserved?.schema !== connection.schema) return false;
  const values = [digest, reserved.position];
  if ((await connection.rows(moveSql, values)).length === 0) return false;
  await connection.rows(pointSql, values);
  return true;
}
