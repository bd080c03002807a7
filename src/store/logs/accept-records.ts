import { transaction, undone, type StoreCore } from "../connection.ts";
import { claimedFrom } from "../ledger/claim.ts";
import { acceptStatement } from "../queue/accept.ts";
import type { StoredMessage } from "../queue/stored-message.ts";
import type { ConsumerName } from "../store.ts";
import { followLogs, moveLogs } from "./follow.ts";
import { standing, type RecordPosition } from "./log-position.ts";

/** A record to store, and its place in its log. */
export interface AcceptRecord {
  readonly message: StoredMessage;
  readonly position: RecordPosition;
}

/** `passed`: it was done before. `lost`: another process owns the log. `gap`: it is not the next record. */
export type AcceptedRecord = "stored" | "passed" | "lost" | "gap";

const lockTimeoutSql = "select set_config('lock_timeout', $1::text, true)";

/**
 * Stores records and moves the offsets of their logs past them, in one transaction. If not all of them can be stored, none
 * is: the answers tell which could, and those are to be given again.
 */
export async function acceptRecords(
  store: StoreCore,
  name: ConsumerName,
  lockTimeoutMs: number,
  records: readonly AcceptRecord[],
): Promise<readonly AcceptedRecord[]> {
  // Offsets say that records are new, however old these are.
  const messages = records.map(({ message }) => ({ ...message, sentAt: undefined }));
  const { text, values } = await acceptStatement(store, name, lockTimeoutMs, messages);
  const logs = new Map(records.map(({ position }) => [position.log, position]));
  // Everyone who takes several logs does so in this order.
  const sorted = [...logs.values()].sort((a, b) => (a.log < b.log ? -1 : 1));

  return transaction<readonly AcceptedRecord[]>(store, async (connection) => {
    void connection.rows(lockTimeoutSql, [String(lockTimeoutMs)]);
    const followed = await followLogs(connection, name.consumer, sorted);
    const applied = new Map(followed.map((log) => [log.log, log.applied]));
    const answers = records.map(({ position }): AcceptedRecord => {
      const { log, record } = position;
      if (!applied.has(log) || logs.get(log)?.epoch !== position.epoch) return "lost";
      const stands = standing(record, applied.get(log));
      if (stands === "next") applied.set(log, record.offset);
      return stands === "next" ? "stored" : stands;
    });
    if (answers.some((answer) => answer !== "stored")) return undone(answers);
    claimedFrom({ text, values }, await connection.rows(text, values));
    const moves = sorted.map(({ log, epoch }) => ({ log, epoch, offset: applied.get(log) as bigint }));
    await moveLogs(connection, name.consumer, moves);
    return answers;
  });
}
