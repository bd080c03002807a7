import { InboxError } from "../../errors.ts";
import { numberArray, textArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import type { Statement } from "../statement.ts";
import { standing, type LogPosition, type RecordPosition } from "./log-position.ts";

/** A log that this transaction has locked. */
export interface FollowedLog extends LogPosition {
  /** Everything up to this offset is applied, stored or in quarantine. `undefined`: nothing yet. */
  readonly applied: bigint | undefined;
}

/** Moves the applied offset of a log. */
export interface LogMove extends LogPosition {
  readonly offset: bigint;
}

/**
 * By primary keys, in the order given. The rows belong to this transaction until it ends: it alone moves the offset, and a
 * new owner waits for it.
 */
const followSql = `
select log, epoch, applied, parked from inbox.follow_logs($1::text, $2::text::text[], $3::text::bigint[])`;

/** By primary key, under the lock of `follow`. A row that is not as it was locked fails the division, and the transaction. */
const moveSql = `
with moved as (
  update inbox.log_owner o
     set applied = given.applied
    from unnest($2::text::text[], $3::text::bigint[], $4::text::bigint[]) as given (log, epoch, applied)
   where o.consumer = $1::text and o.log = given.log and o.epoch = given.epoch
     and (o.applied is null or o.applied < given.applied)
  returning 1
)
select 1 / (case when count(*) = cardinality($2::text::text[]) then 1 else 0 end) as moved from moved`;

/** Ends a wait for a lock after a second, in this transaction. */
export const lockTimeoutSql = "select set_config('lock_timeout', '1000', true)";

export interface FollowRow extends LogPosition {
  readonly applied: string | null | undefined;
  readonly parked: boolean;
}

const logValues = (consumer: string, positions: readonly LogPosition[]): readonly string[] => [
  consumer,
  textArray(positions.map(({ log }) => log)),
  numberArray(positions.map(({ epoch }) => epoch)),
];

/** Locks logs under their owners' epochs and tells how far they are applied. */
export const followStatement = (
  schema: string,
  consumer: string,
  positions: readonly LogPosition[],
): Statement => ({
  text: inSchema(followSql, schema),
  values: logValues(consumer, positions),
});

export const followedFrom = (rows: readonly FollowRow[]): readonly FollowedLog[] =>
  rows.map(({ log, epoch, applied }) => ({
    log,
    epoch,
    applied: applied === null || applied === undefined ? undefined : BigInt(applied),
  }));

/** Like `followStatement`, on a connection. */
export async function followLogs(
  connection: Connection,
  consumer: string,
  positions: readonly LogPosition[],
): Promise<readonly FollowedLog[]> {
  const { text, values } = followStatement(connection.schema, consumer, positions);
  return followedFrom(await connection.rows<FollowRow>(text, values));
}

/** Moves the offsets of followed logs forward. */
export const moveStatement = (schema: string, consumer: string, moves: readonly LogMove[]): Statement => ({
  text: inSchema(moveSql, schema),
  values: [...logValues(consumer, moves), numberArray(moves.map(({ offset }) => String(offset)))],
});

/** Like `moveStatement`, on a connection. Need not be awaited: if it fails, nothing commits. */
export function moveLogs(
  connection: Connection,
  consumer: string,
  moves: readonly LogMove[],
): Promise<unknown> {
  const { text, values } = moveStatement(connection.schema, consumer, moves);
  return connection.rows(text, values);
}

/**
 * Locks the log of one record that is to be stored aside. `passed`: that was done before. Rejects with `log-lost` if this
 * process is not the owner any more, and with `log-gap` if the record is not the next one.
 */
export async function lockRecord(
  connection: Connection,
  consumer: string,
  position: RecordPosition,
): Promise<"next" | "passed"> {
  void connection.rows(lockTimeoutSql);
  const [log] = await followLogs(connection, consumer, [position]);
  if (log === undefined)
    throw new InboxError(
      "log-lost",
      `Another process reads ${position.log} now; it applies what comes next.`,
    );
  const stands = standing(position.record, log.applied);
  if (stands !== "gap") return stands;
  const { offset, previous } = position.record;
  throw new InboxError(
    "log-gap",
    `${position.log}: offset ${offset} follows ${previous}, which is not done.`,
  );
}

/** Moves the offset past one record, in the transaction of `lockRecord`. */
export function passRecord(
  connection: Connection,
  consumer: string,
  { log, epoch, record }: RecordPosition,
): void {
  void moveLogs(connection, consumer, [{ log, epoch, offset: record.offset }]);
}
