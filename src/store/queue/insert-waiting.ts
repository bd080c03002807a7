import type { Connection } from "../connection.ts";
import type { StoredBody } from "../sealer.ts";
import { isoOf } from "./stored-parameters.ts";
import type { StoredMessage } from "./stored-message.ts";

/** One row. What has neither a key nor an identity is in slot 0, where nothing takes it: it is quarantined. */
const insertWaitingSql = `
insert into inbox.waiting
  (position, queue, slot, digest, tenant, producer, message_id, fingerprint, fingerprint_mode, message_key, message_type,
   message_time, state, due_at, holds_key, attempts, deferrals, last_failed_at, last_code, last_error, headers, payload,
   payload_key_id, source)
values ($1::text::bigint, $2::text, coalesce(inbox.slot_of($9::text, $3::text::uuid), 0), $3::text::uuid, $4::text, $5::text,
        $6::text, decode($7::text, 'hex'), $8::text, $9::text, $10::text, $11::text, $12::text,
        clock_timestamp() + $13::float8 * interval '1 millisecond', $14::boolean, $15::int, $16::int, clock_timestamp(),
        $17::text, $18::text, $19::text, $20::bytea, $21::text, $22::text)`;

/** A message that failed, with its body as it is stored. */
export interface FailedMessage {
  readonly position: string;
  readonly consumer: string;
  /** Without digest, tenant, producer and id if none could be read. */
  readonly message: Pick<StoredMessage, "fingerprint" | "key" | "type" | "source"> &
    Partial<Pick<StoredMessage, "digest" | "tenant" | "producer" | "id" | "time">>;
  readonly body: StoredBody;
  readonly failure: Failure;
}

export interface Failure {
  /** Until the next attempt. `undefined`: it is quarantined. */
  readonly delayMs: number | undefined;
  /** Whether later messages with its key wait for it. */
  readonly holdsKey: boolean;
  readonly attempts: number;
  readonly deferrals: number;
  readonly code: string;
  readonly error: string;
}

/**
 * Puts a message that failed into `waiting`, in the transaction that reserved its place. Need not be awaited: if it fails,
 * nothing commits.
 */
export function insertWaiting(
  connection: Connection,
  { position, consumer, message, body, failure }: FailedMessage,
): Promise<unknown> {
  const { digest, tenant, producer, id, fingerprint, key, type, time } = message;
  const what = [digest, tenant, producer, id, fingerprint.digest, fingerprint.mode, key, type, isoOf(time)];
  const { delayMs, holdsKey, attempts, deferrals, code, error } = failure;
  const state = delayMs === undefined ? "quarantined" : "scheduled";
  const why = [state, delayMs, holdsKey, attempts, deferrals, code, error];
  const values = [
    position,
    consumer,
    ...what,
    ...why,
    body.headers,
    body.payload,
    body.keyId,
    message.source ?? "",
  ];
  return connection.rows(insertWaitingSql, values);
}
