import type { LogMove } from "../../store/logs/follow.ts";
import { standing, type RecordPosition } from "../../store/logs/log-position.ts";
import { storedMessage } from "../stored-message.ts";
import type { Batch, Item } from "../item.ts";
import type { Claiming } from "./claiming.ts";
import type { Known } from "./known.ts";
import { findParked } from "./parked.ts";

/**
 * For records of a log that one process at a time may apply, in order: compares their offsets with the last
 * applied one, which the transaction then moves forward. Locking the log keeps a previous owner from
 * committing behind the new one.
 */
export const claimByOffset: Claiming = {
  async claim(context, tx, batch) {
    const { logs, keysParked } = await tx.followLogs(positionsOf(batch));
    const applied = new Map(logs.map((log) => [nameOf(log), log.applied]));
    const open: Item[] = [];
    const known: Known[] = [];
    for (const item of batch) {
      const position = positionOf(item);
      const log = nameOf(position);
      const stands = applied.has(log) ? standing(position.record, applied.get(log)) : "lost";
      if (stands === "next") {
        open.push(item);
        applied.set(log, position.record.offset);
      } else known.push({ item, as: stands === "passed" ? "duplicate" : `log-${stands}` });
    }
    return { open, behind: await findParked(context, tx, keysParked ? open : []), known, doubtful: [] };
  },
  async release(tx, { behind }) {
    if (behind.length > 0) await tx.storeRecordsBehind(behind.map(storedMessage));
  },
  finish: (tx, { done }) => (done.length === 0 ? undefined : tx.moveLogs(movesPast(done))),
};

/** One position for each log, sorted, so that two transactions never wait for each other's logs. */
function positionsOf(batch: Batch): readonly RecordPosition[] {
  const positions = new Map(batch.map(positionOf).map((position) => [nameOf(position), position]));
  return [...positions].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, position]) => position);
}

/** Moves each log to its last record that is done. */
function movesPast(done: Batch): readonly LogMove[] {
  const moves = new Map<string, LogMove>();
  for (const { log, epoch, record } of done.map(positionOf))
    moves.set(log, { log, epoch, offset: record.offset });
  return [...moves.values()];
}

function positionOf({ id, position }: Item): RecordPosition {
  if (position === undefined) throw new Error(`Message ${JSON.stringify(id)} has no offset in a log.`);
  return position;
}

const nameOf = ({ log, epoch }: { readonly log: string; readonly epoch: string }): string =>
  `${epoch} ${log}`;
