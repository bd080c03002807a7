import { onlyValue, query, transaction, type StoreCore } from "../connection.ts";
import type { FingerprintMode } from "../../message/fingerprint.ts";
import { givenUpMark } from "../../message/error-place.ts";
import { hasTickKey } from "../../message/keyless.ts";
import { errorLimit } from "../safe-text.ts";
import { amendDecisionIn } from "../quarantine/decision.ts";
import { quarantining } from "../quarantine/quarantine-message.ts";
import { hasFailed, waitingColumns, type WaitingRow } from "./list-waiting.ts";
import { lookAgain } from "./parked.ts";

/** By primary keys. */
const failedSql = `
select ${waitingColumns}, replace(w.digest::text, '-', '') as digest, encode(w.fingerprint, 'hex') as fingerprint,
       w.fingerprint_mode as mode, w.holds_key as "holdsKey", w.slot, w.last_failed_at::text as "failedAt",
       coalesce((select max(m.handler_version) from inbox.ledger m where m.digest = w.digest), '') as "handlerVersion"
  from inbox.waiting w
 where w.position = $1::text::bigint and ${hasFailed}`;

interface FailedRow extends WaitingRow {
  readonly consumer: string;
  readonly digest: string;
  readonly fingerprint: string;
  readonly mode: FingerprintMode;
  readonly holdsKey: boolean;
  readonly slot: number;
  readonly failedAt: string;
  readonly handlerVersion: string;
}

/** By primary key. No worker takes messages from a slot that is locked. */
const lockSlotSql = `
select coalesce(s.leased_until > statement_timestamp(), false) from inbox.slot s
 where s.queue = $1::text and s.slot = $2::int for no key update`;

/**
 * By primary key and `waiting_key`. A worker locks a message while its handler runs, and leaves a message alone that is no longer
 * ready or scheduled. But if it has taken the next message of the key into the same transaction, it would apply that one. So under
 * a lease (`$3`), a message that holds its key stays until the later messages are behind it.
 */
const lockSql = `
select true from inbox.waiting w
 where w.position = $1::text::bigint and w.last_failed_at = $2::text::timestamptz and ${hasFailed}
   and not ($3::boolean and w.holds_key and exists (
         select from inbox.waiting n
          where n.queue = w.queue and n.message_key = w.message_key and n.tenant = w.tenant and n.position + 0 > w.position
            and n.state in ('ready', 'scheduled') and not starts_with(n.queue, '>') offset 0))
   for update of w skip locked`;

/** `changed`: the message was applied, or has had another result than the one asked for. `running`: a worker has it, so try again. */
export type GiveUpAnswer = "quarantined" | "changed" | "running";

/** A failed message, and the decision that gives up on it. */
export interface GiveUp {
  readonly position: string;
  /** Only if its last attempt has failed with this code. */
  readonly code: string | undefined;
  readonly decision: string;
  readonly by: string;
  /** How many messages the decision has quarantined so far. */
  readonly quarantined: number;
}

/** Quarantines a failed message as a worker does after its last attempt, and counts it for the decision in the same transaction. */
export async function giveUpOn(store: StoreCore, request: GiveUp): Promise<GiveUpAnswer> {
  const { position, code, decision, quarantined } = request;
  const [row] = await query<FailedRow>(store, failedSql, [position]);
  if (row === undefined || row.code !== (code ?? row.code)) return "changed";
  const quarantine = await quarantining(store, row, {
    identity: { digest: row.digest, tenant: row.tenant, producer: row.producer, id: row.messageId },
    rawIdentity: undefined,
    key: row.key,
    type: row.type,
    // The body stays where it is.
    headers: {},
    payload: null,
    fingerprint: { digest: row.fingerprint, mode: row.mode },
    code: "attempts-exhausted",
    // A text that is too long loses its end, so the error leaves room for the name.
    error:
      (await store.sealer.openText(row.error ?? "")).slice(0, errorLimit - 512) + givenUpMark + request.by,
    // A 429 or a timeout does not count towards the limit, but the handler has run.
    attempts: row.attempts + row.deferrals,
    pending: { position, payloadBytes: row.payloadBytes },
    blocking: row.holdsKey && !hasTickKey(row),
  });
  return transaction<GiveUpAnswer>(store, async (tx) => {
    const isLeased = await onlyValue<boolean | undefined>(tx.rows(lockSlotSql, [row.consumer, row.slot]));
    if ((await tx.rows(lockSql, [position, row.failedAt, isLeased === true])).length === 0) return "running";
    if ((await quarantine(tx)) !== "stored") return "changed";
    // The later ticks would otherwise wait until the time of its next attempt.
    if (hasTickKey(row)) void lookAgain(tx, [position]);
    void amendDecisionIn(tx, decision, { quarantined: quarantined + 1 });
    return "quarantined";
  });
}
