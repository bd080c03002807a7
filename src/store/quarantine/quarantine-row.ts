import type { StoreFacts } from "../connection.ts";
import { queueColumns } from "../queue/queue-name.ts";
import { splitError } from "../../message/error-place.ts";
import { isOwn, type Owned } from "../../message/hidden.ts";
import { hideEcho } from "../../message/hide-echo.ts";
import { jsonReasons } from "../json-reasons.ts";
import { ownKeyColumn } from "../queue/own-key.ts";

/**
 * `open`: needs a decision. `retried`: was given back unchanged. `repaired`: was given back with another payload or id.
 * `discarded`: will not be processed. `settled`: someone has recorded that the effect has arrived.
 */
export type QuarantineStatus = "open" | "retried" | "repaired" | "discarded" | "settled";

/** A message or an effect in quarantine. Times are the database's. */
export interface QuarantineRow {
  /** A number, as text. A message that is quarantined again gets a new one. */
  readonly id: string;
  /** `open` until someone has decided. */
  readonly status: QuarantineStatus;
  /** Whose message it is; `undefined` for an effect. */
  readonly consumer: string | undefined;
  /** Where the effect was to be sent; `undefined` for a message. */
  readonly destination: string | undefined;
  /** The name under which the message is stored. `undefined` for an effect, and once the message is applied or deleted. */
  readonly source?: string | undefined;
  /** The route whose handler gets the message after a retry. Missing unless it has a `source` and its consumer is declared. */
  readonly route?: string | undefined;
  /** `undefined`, like producer and message id, if no id could be read. */
  readonly tenant: string | undefined;
  /** Who produced it. `undefined` if no identity could be read. */
  readonly producer: string | undefined;
  /** The id that its producer gave it. `undefined` if no identity could be read. */
  readonly messageId: string | undefined;
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** Why it is in quarantine, such as `attempts-exhausted`. */
  readonly code: string;
  /** The text of the last failure. */
  readonly error: string;
  /** The file and line of your code that threw the error. Only stored with `payloadKeys`: otherwise the log has it. */
  readonly errorPlace?: string | undefined;
  /** Who gave up on the message, if that has put it in quarantine. */
  readonly givenUpBy?: string | undefined;
  /** The same for errors that look alike. */
  readonly group: string;
  /** How many attempts failed. */
  readonly attempts: number;
  /** How often this payload arrived. */
  readonly deliveries: number;
  /** The size of its payload. */
  readonly payloadBytes: number;
  /** The time of the first failure. */
  readonly firstFailedAt: Date;
  /** The time of the last failure. */
  readonly lastFailedAt: Date;
  /** The version of the handler that failed. */
  readonly handlerVersion: string;
  /** The earlier row of the same message, which was retried or repaired and failed again. */
  readonly previousId: string | undefined;
  /** The decision about it. An open row can have one that is still being carried out. */
  readonly decisionId: string | undefined;
  /** What was decided, if anything. */
  readonly decision: "retry" | "apply" | "repair" | "discard" | "settle" | undefined;
  /** Who decided. */
  readonly decidedBy: string | undefined;
  /** When that was decided. */
  readonly decidedAt: Date | undefined;
  /** The reason for the decision. */
  readonly why: string | undefined;
}

/** The columns of a `QuarantineRow`, from `quarantine q left join decision d`. */
export const quarantineColumns = `
       q.id::text as id, q.status, ${queueColumns("q.queue")}, q.tenant, q.producer,
       q.message_id as "messageId", ${ownKeyColumn("q")}, q.message_type as type, q.code, q.error, q.error_group as "group",
       q.attempts, q.deliveries, q.payload_bytes as "payloadBytes", q.first_failed_at as "firstFailedAt",
       q.last_failed_at as "lastFailedAt", q.handler_version as "handlerVersion", q.previous_id::text as "previousId",
       d.id::text as "decisionId", d.kind as decision, d.decided_by as "decidedBy", q.decided_at as "decidedAt",
       d.reason as why`;

/** The column `source` of a row `q`, by primary key. */
export const sourceColumn = "(select s.source from inbox.waiting s where s.position = q.position) as source";

/** Decrypts an error. That of an effect may quote a response. Unless its consumer says what to hide there, only the reasons are kept. */
export async function openError(
  store: StoreFacts,
  item: Owned,
  sealed: string,
): Promise<ReturnType<typeof splitError>> {
  let text = await store.sealer.openText(sealed);
  if (item.destination === undefined) return splitError(text);
  if (!isOwn(store.hidden, item)) {
    const json = jsonReasons(text, (reason) => reason);
    text = json === undefined ? hideEcho(text, /(?=\{\s*")/) : json.before + json.reasons + json.after;
  }
  return splitError(hideEcho(text, store.hiddenEcho));
}

/** Decrypts the errors of rows. An error that cannot be decrypted says so in its place. */
export const openErrors = <Row extends Owned & { readonly error?: string | undefined }>(
  store: StoreFacts,
  rows: readonly Row[],
): Promise<readonly Row[]> =>
  Promise.all(
    rows.map(async (row) =>
      row.error === undefined ? row : { ...row, ...(await openError(store, row, row.error)) },
    ),
  );
