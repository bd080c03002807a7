import { onlyValue, transaction, undone, type StoreCore } from "../connection.ts";
import { reserve } from "../ledger/reserve.ts";
import { lockRecord, passRecord } from "../logs/follow.ts";
import type { RecordPosition } from "../logs/log-position.ts";
import { errorLimit, safeText } from "../safe-text.ts";
import type { ConsumerName } from "../store.ts";
import { countAttempts, insertAttempt } from "./attempts.ts";
import { hold } from "./hold.ts";
import { insertWaiting } from "./insert-waiting.ts";
import { parkKeys } from "./parked.ts";
import type { InHand, StoredMessage } from "./stored-message.ts";
import type { TakenMessage } from "./take.ts";

/** A failed attempt, and when to try again. */
export interface PutOff {
  readonly message: StoredMessage;
  /** For a record of a log: the applied offset moves past it in the same transaction. */
  readonly position?: RecordPosition | undefined;
  /** For a message from the queue: where it is, and its attempts when it was taken. */
  readonly pending?: (InHand & Pick<TakenMessage, "attempts">) | undefined;
  readonly code: string;
  readonly error: string;
  /** Whether it counts towards the limit of attempts. */
  readonly counts: boolean;
  /** How often in a row it was postponed for a reason outside the message, including this time. */
  readonly deferrals: number;
  /** See `columnsOf`. */
  readonly overtakenAs?: string | undefined;
  /** Whether later messages with its key wait for it. */
  readonly park: boolean;
  /**
   * Returns the wait until the next attempt in milliseconds, or `undefined` if no attempt is left. `attempts`: those that count.
   * `elapsedMs`: the time since the first of them, or 0 if this one does not count. A `code` in the result replaces that of the failure.
   */
  readonly delayAfter: (
    attempts: number,
    elapsedMs: number,
    isRetried: boolean,
  ) => number | { readonly delayMs: number; readonly code?: string } | undefined;
}

/**
 * `stored`: it waits in the queue, and runs again after `delayMs`. `exhausted`: no attempt is left; the attempt is recorded, and
 * nothing else. `duplicate`: it was applied. `known`: its body was stored before. `gone`: this worker no longer leases it.
 * `late`: ids of its age were deleted after it was claimed. Nothing was written, and someone must decide about it.
 */
export type PutOffAnswer =
  | { readonly kind: "stored"; readonly attempts: number; readonly delayMs: number }
  | { readonly kind: "exhausted"; readonly attempts: number }
  | { readonly kind: "duplicate" | "known" | "late" | "gone" };

/** By primary key, under the lock of `hold`. */
const scheduleSql = `
update inbox.waiting
   set state = 'scheduled', due_at = statement_timestamp() + $2::float8 * interval '1 millisecond', attempts = $3::int,
       deferrals = $4::int, last_failed_at = statement_timestamp(), last_code = $5::text, last_error = $6::text,
       holds_key = $7::boolean, overtaken_as = $8::text,
       first_failed_at = case when attempts + deferrals > 0 then coalesce(first_failed_at, last_failed_at) end
 where position = $1::text::bigint`;

/** By primary key, under the lock of `hold`. */
const attemptsSql = `
select attempts from inbox.waiting where position = $1::text::bigint`;

/** By the primary keys of both generations. */
const isProcessedSql = `
select processed_at is not null as processed from inbox.ledger where digest = $1::text::uuid`;

/**
 * Records a failed attempt and schedules the next one, in one transaction that also parks the key. Dying before the commit
 * leaves everything as it was: what came from a source is delivered again, and what was waiting is taken again when its lease
 * has run out. If the answer to the commit is lost, call it again: a failure counts once.
 */
export async function putOffMessage(
  store: StoreCore,
  name: ConsumerName,
  request: PutOff,
): Promise<PutOffAnswer> {
  const { message, pending, position: record, counts, deferrals, delayAfter } = request;
  const { digest } = message;
  const error = await store.sealer.sealText(safeText(request.error, errorLimit));
  // Encrypted first: a key that is not available must not keep a transaction open.
  const body =
    pending === undefined ? await store.sealer.seal({ consumer: name.consumer, digest }, message) : undefined;
  const holdsKey = request.park && message.key !== undefined;

  return transaction<PutOffAnswer>(store, async (connection) => {
    if (pending !== undefined && !(await hold(connection, name.consumer, pending))) return { kind: "gone" };
    if (record !== undefined && (await lockRecord(connection, name.consumer, record)) === "passed")
      return { kind: "duplicate" };
    if (pending !== undefined) {
      const attempts = await onlyValue<number>(connection.rows(attemptsSql, [pending.position]));
      if (counts && attempts !== pending.attempts) return { kind: "stored", attempts, delayMs: 0 };
    }
    const count = counts
      ? await insertAttempt(connection, name, { ...message, code: request.code, error })
      : { ...(await countAttempts(connection, digest)), elapsedMs: 0 };
    const { attempts, elapsedMs, isRetried = false } = count;
    const wait = delayAfter(attempts, elapsedMs, isRetried);
    if (wait === undefined) return { kind: "exhausted", attempts };
    const { delayMs, code = request.code } = typeof wait === "number" ? { delayMs: wait } : wait;

    let position: string;
    if (body === undefined) {
      position = pending!.position;
      void connection.rows(scheduleSql, [
        position,
        delayMs,
        attempts,
        deferrals,
        code,
        error,
        holdsKey,
        request.overtakenAs,
      ]);
    } else {
      // A log's record is new, however old it is: its offset says so.
      const sentAt = record === undefined ? message.sentAt : undefined;
      const reserved = await reserve(connection, name, { ...message, sentAt });
      if (reserved.outcome === "late") return undone({ kind: "late" });
      if (record !== undefined) passRecord(connection, name.consumer, record);
      if (reserved.outcome === "known") {
        const processed = await onlyValue<boolean | undefined>(connection.rows(isProcessedSql, [digest]));
        const kind = processed === false ? "known" : "duplicate";
        return record === undefined ? undone<PutOffAnswer>({ kind }) : { kind };
      }
      position = reserved.position;
      const failure = { delayMs, holdsKey, attempts, deferrals, code, error };
      void insertWaiting(connection, { position, consumer: name.consumer, message, body, failure });
    }
    if (holdsKey) void parkKeys(connection, [position]);
    return { kind: "stored", attempts, delayMs };
  });
}
