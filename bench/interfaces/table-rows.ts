// The rows of a shop that is behind: its messages wait, and so do its e-mails, while its warehouse has got every effect.
import { errorShape } from "../../src/store/error-shape.ts";
import { effectRows, orderRows } from "./order-rows.ts";
import type { Size } from "./sizes.ts";

/** The SQL expression for each column. */
type Columns = Readonly<Record<string, string>>;

/** Rows to insert, and the subquery from which they come. */
export type Rows = readonly [from: string, columns: Columns];

const fingerprint = "substr(sha256(payload), 1, 16)";
const message: Columns = { digest: "digest", tenant: "tenant", producer: "'web'", message_id: "id" };
const effect: Columns = { ...message, producer: "'shop'" };
const compared: Columns = { fingerprint_mode: "'b'", fingerprint };
const messageBody: Columns = {
  ...message,
  ...compared,
  message_key: "key",
  message_type: "'order.placed'",
  source: "'orders'",
  headers: "'{}'",
  payload: "payload",
};
const effectBody: Columns = {
  ...effect,
  message_key: "key",
  message_time: `to_char(at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`,
  headers: `'{"content-type":"application/json"}'`,
  payload: "payload",
};

/** Quarantine entries have twenty causes. */
const causes = Array.from("ABCDEFGHIJKLMNOPQRST", (letter) => {
  const error = `PermanentError: The warehouse ${letter} does not exist.`;
  return { error, ...errorShape("handler-rejected", error) };
});
const cause = (field: keyof (typeof causes)[number]): string =>
  `(array[${causes.map((one) => `'${one[field]}'`).join(", ")}])[n % ${causes.length} + 1]`;

/** Returns the rows of each table, oldest first. */
export function tableRows(size: Size, now: Date): Readonly<Record<string, readonly Rows[]>> {
  const orders = (name: string, count: number, [fromHoursAgo, toHoursAgo]: [number, number]): string =>
    orderRows(size, { name, count, fromHoursAgo, toHoursAgo }, now);
  const past = orders("past", size.ids - 2 * size.waiting - 2 * size.quarantined, [480, 72]);
  const ignored = orders("ignored", size.quarantined, [72, 60]);
  const failed = orders("failed", size.quarantined, [60, 50]);
  const applied = orders("applied", size.waiting, [50, 2]);
  const waiting = orders("waiting", size.waiting, [2, 0]);
  const [sent, unsent] = [effectRows(applied, [0]), effectRows(applied, [1])];

  // The first message of every twentieth key has failed, and the others wait behind it.
  const isParked = "cart % 20 = 1";
  const isFailing = `${isParked} and n <= ${size.keys}`;
  const failing = `(select * from ${waiting} where ${isFailing}) failing`;
  const ifFailing = (value: string): string => `case when ${isFailing} then ${value} end`;
  const tomorrow = `timestamptz '${now.toISOString()}' + interval '30 hours'`;
  const timeout = "'Error: The stock service did not answer.'";
  // Every fifth e-mail is for later, and has no key.
  const isLater = "n % 5 = 0";
  const emailKey = `case when not ${isLater} then key end`;

  const ledger = { ...message, ...compared, consumer: "'shop'", handler_version: "'1'" };
  const stored = { ...messageBody, queue: "'shop'", stored_at: "at", slot: "inbox.slot_of(key, digest)" };
  const attempt = {
    ...message,
    at: "at",
    queue: "'shop'",
    outcome: "'failed'",
    code: "'handler-failed'",
    source: "'orders'",
  };
  const handled = { ...messageBody, consumer: "'shop'", handled_at: "at", handler_version: "'1'" };
  return {
    message: [
      [past, { ...ledger, processed_at: "at", fingerprint: "uuid_send(digest)" }],
      [ignored, { ...ledger, processed_at: "at" }],
      [failed, { ...ledger, stored_at: "at", position: "n" }],
      [applied, { ...ledger, processed_at: "at" }],
      [waiting, { ...ledger, stored_at: "at", position: "300000000 + n" }],
    ],
    waiting: [
      [
        failed,
        {
          ...stored,
          position: "n",
          state: "'quarantined'",
          attempts: "1",
          last_failed_at: "at",
          last_code: "'handler-rejected'",
          last_error: cause("error"),
        },
      ],
      [
        unsent,
        {
          ...effectBody,
          queue: "queue",
          position: "position",
          stored_at: "at",
          message_key: emailKey,
          slot: `inbox.slot_of(${emailKey}, digest)`,
          state: `case when ${isLater} then 'scheduled' else 'ready' end`,
          due_at: `case when ${isLater} then ${tomorrow} + n * interval '1 second' end`,
        },
      ],
      [
        waiting,
        {
          ...stored,
          position: "300000000 + n",
          state: `case when ${isFailing} then 'scheduled' when ${isParked} then 'behind' else 'ready' end`,
          holds_key: isParked,
          due_at: ifFailing(tomorrow),
          attempts: `(${isFailing})::int`,
          last_failed_at: ifFailing("at"),
          last_code: ifFailing("'handler-failed'"),
          last_error: ifFailing(timeout),
        },
      ],
    ],
    inbox_history: [
      [ignored, { ...handled, outcome: "'ignored'" }],
      [applied, { ...handled, outcome: "'applied'" }],
      [
        sent,
        {
          ...effectBody,
          consumer: "queue",
          source: "'shop'",
          outcome: "'sent'",
          handled_at: "at + interval '20 ms'",
          handler_version: "''",
          fingerprint_mode: "''",
          fingerprint,
          may_have_arrived: "true",
        },
      ],
    ],
    effect: [
      [
        effectRows(applied, [0, 1]),
        { digest: "digest", position: "position", requested_at: "at", fingerprint },
      ],
    ],
    attempt: [
      [failed, { ...attempt, position: "n", handler_version: "'1'", error: cause("error") }],
      [
        sent,
        {
          ...effect,
          queue: "queue",
          position: "position",
          at: "at + interval '20 ms'",
          outcome: "'sent'",
          took_ms: "15",
        },
      ],
      [failing, { ...attempt, position: "300000000 + n", handler_version: "'1'", error: timeout }],
    ],
    parked_key: [
      [
        failing,
        { queue: "'shop'", tenant: "tenant", message_key: "key", slot: stored.slot, due_at: tomorrow },
      ],
    ],
    quarantine: [
      [
        failed,
        {
          ...message,
          ...compared,
          queue: "'shop'",
          position: "n",
          message_key: "key",
          message_type: "'order.placed'",
          first_failed_at: "at",
          last_failed_at: "at",
          attempts: "1",
          payload_bytes: "length(payload)",
          handler_version: "'1'",
          code: "'handler-rejected'",
          error: cause("error"),
          error_shape: cause("shape"),
          error_group: cause("group"),
        },
      ],
    ],
  };
}
