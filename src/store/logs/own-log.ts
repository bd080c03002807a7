import type { StoreCore } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import { statement, type BuiltStatement } from "../statement.ts";
import type { LogPosition, LogRecord, RecordPosition } from "./log-position.ts";
import { takeLog } from "./take-log.ts";

/** Stands for the place of each record whose id says whether it is new. Only the owner of its log may apply it. */
export const anyRecord: LogRecord = Object.freeze({ offset: -1n, previous: undefined });

/** By primary keys. The lock makes a new owner wait until the transaction has ended. Lanes of one owner share it. */
const ownsSql = `
select o.log
  from inbox.log_owner o
  join inbox.log l on l.consumer = o.consumer and l.log = o.log and l.epoch = o.epoch
 where o.consumer = $1::text and o.log = $2::text and o.epoch = $3::text::bigint
   for share of o`;

/** Makes the caller the owner of a log whose records have ids. Waits for the transactions of the previous owner. */
export async function ownLog(store: StoreCore, consumer: string, log: string): Promise<RecordPosition> {
  const ask = { cluster: undefined, incarnation: "owned", part: "", begin: undefined, accept: ["owned"] };
  // A name of its own, so that no offsets are noted for it.
  const taken = await takeLog(store, consumer, `owned:${log}`, ask);
  if (taken.kind !== "taken") throw new Error(`The log ${log} has ${taken.kind}.`);
  return { ...taken.position, record: anyRecord };
}

/** Builds the statement that returns a row if the log still has this owner. */
export const ownsLog = (schema: string, consumer: string, { log, epoch }: LogPosition): BuiltStatement =>
  statement(inSchema(ownsSql, schema), [consumer, log, epoch]);
