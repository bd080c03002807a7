import { numberArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import { exceptionList, stated } from "../stated-answer.ts";
import type { Statement } from "../statement.ts";
import type { InHand } from "./stored-message.ts";

/** Messages and slots by their primary keys. Must be the first statement of its transaction, like the claim. */
const holding = stated(
  "held",
  3,
  `inbox.hold($1::text, $2::int, $3::text::bigint[], $4::text::smallint[], $5::text::bigint[])`,
);

/** Both tables by primary key. */
const finishSql = `
select inbox.finish($1::text, $2::text::bigint[])::text`;

/** Locks waiting messages and proves that this worker still leases their slots. */
export const holdStatement = (
  schema: string,
  consumer: string,
  lockTimeoutMs: number,
  messages: readonly InHand[],
): Statement => ({
  text: inSchema(holding.sql, schema),
  values: [
    consumer,
    lockTimeoutMs,
    numberArray(messages.map(({ position }) => position)),
    numberArray(messages.map(({ lease }) => lease.slot)),
    numberArray(messages.map(({ lease }) => lease.token)),
  ],
});

/** The positions of messages that this worker no longer leases, or that are settled. */
export const goneFrom = ({ values }: Statement, rows: readonly unknown[]): ReadonlySet<string> =>
  new Set(exceptionList<string>(holding.exceptions(rows, values)));

/** Locks one waiting message. False: this worker no longer leases it. */
export async function hold(connection: Connection, consumer: string, message: InHand): Promise<boolean> {
  const { text, values } = holdStatement(connection.schema, consumer, 1_000, [message]);
  return goneFrom({ text, values }, await connection.rows(text, values)).size === 0;
}

/** Marks held messages as applied. All of them, or the transaction fails. */
export const finishStatement = (
  schema: string,
  handlerVersion: string,
  positions: readonly string[],
): Statement => ({ text: inSchema(finishSql, schema), values: [handlerVersion, numberArray(positions)] });
