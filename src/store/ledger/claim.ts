import type { Fingerprint, FingerprintMode } from "../../message/fingerprint.ts";
import type { Identity } from "../../message/message.ts";
import { byteaArray, hexArray, nullableTextArray, textArray, timeArray } from "../array.ts";
import { transaction, type Connection, type StoreCore } from "../connection.ts";
import { inSchema } from "../in-schema.ts";
import { exceptionList, stated, unclearAnswer } from "../stated-answer.ts";
import type { Statement } from "../statement.ts";
import type { ConsumerName } from "../store.ts";
import { allLocksColumn, keyColumn, waitingKeyColumn } from "../transaction/key-locks.ts";
import { roleColumn } from "../transaction/own-role.ts";

/** One message as the claim sees it. */
export interface Claim extends Identity {
  /** 32 lower-case hex digits: the unique key. */
  readonly digest: string;
  readonly fingerprint: Fingerprint;
  /**
   * When it was sent, in whole milliseconds since 1970, according to its producer or its broker. Only compared with the
   * horizon.
   */
  readonly sentAt?: number | undefined;
  /** The record that brought it, as `originText` writes it, if that is to be kept with the id. */
  readonly origin?: string | undefined;
}

/** What the ledger holds for a digest that could not be claimed. */
export interface Seen extends Identity {
  readonly fingerprint: string;
  readonly fingerprintMode: FingerprintMode;
  /** Whether it was applied. If not, its body waits, or is in quarantine. */
  readonly processed: boolean;
}

/** A message that could not be claimed. */
export interface NotNew {
  readonly digest: string;
  /** Whether it was sent before the horizon and is not in the ledger. */
  readonly late: boolean;
  /** The committed row. `undefined` if the message is late, or if the row was deleted after the claim met it. */
  readonly seen: Seen | undefined;
}

/** The answer to a claim. */
export interface Claimed {
  readonly notNew: readonly NotNew[];
  /** Whether any key of the consumer is parked. */
  readonly keysParked: boolean;
}

/**
 * The claim of a whole batch, in one call: `insert … on conflict do nothing`, by `message_pkey`, the ledger's only index. What
 * was not new is read by a second statement, whose newer snapshot sees what the insert waited for.
 *
 * A function, because its plans are kept by the session, also behind a pooler that does not keep prepared statements, and
 * because the lock timeout of the claim ends with it. It returns one text instead of rows. A claim of one message took 0.19 ms,
 * where `from claim(…)` took 0.31, and an insert from `unnest` without a function 0.36.
 */
const claimMany = stated(
  "new",
  4,
  `
       inbox.claim($1::text, $2::text, $3::int, $4::text::uuid[], $5::text::text[], $6::text::text[],
                   $7::text::text[], $8::text::bytea[], $9::text::text[], $10::text::bigint[], $11::text::text[])`,
);

/** The same for one message. It takes a tenth less time. */
const claimOne = stated(
  "new",
  4,
  `
       inbox.claim_one($1::text, $2::text, $3::int, $4::text::uuid, $5::text, $6::text, $7::text, $8::text::bytea, $9::text,
                       $10::text::bigint, $11::text)`,
);

const claimSql = `${claimMany.sql}, ${roleColumn}`;
const claimOneSql = `${claimOne.sql}, ${keyColumn("$12")}, ${roleColumn}`;
const claimOneWaitingSql = `${claimOne.sql}, ${waitingKeyColumn("$12", "$13")}, ${roleColumn}`;
const claimOneOfLocksSql = `${claimOne.sql}, ${allLocksColumn("$12")}, ${roleColumn}`;

/** Takes back claims of the transaction that made them, by `message_pkey`. */
const unclaimSql = `
delete from inbox.message where digest = any ($1::text::uuid[])`;

/** By the primary keys of both generations. */
const forgetAppliedSql = `
with closed as (delete from inbox.message_closed where digest = any ($1::text::uuid[]))
delete from inbox.message where digest = any ($1::text::uuid[]) and processed_at is not null`;

/** How a claim locks. */
export interface ClaimLocks {
  /** How long it may wait for another transaction's claim of the same message, in milliseconds. */
  readonly claimLockTimeoutMs: number;
  /** The claim of a single message also tries the locks of its key. */
  readonly keys?: readonly string[] | undefined;
  /** If that key has one lock, the claim waits this long for it, in milliseconds. */
  readonly keyWaitMs?: number | undefined;
}

export function claimStatement(
  schema: string,
  { consumer, handlerVersion }: ConsumerName,
  { claimLockTimeoutMs, keys = [], keyWaitMs }: ClaimLocks,
  claims: readonly Claim[],
): Statement {
  const [one] = claims;
  if (one !== undefined && claims.length === 1) {
    const { digest, tenant, producer, id, fingerprint, sentAt, origin } = one;
    const values = [
      consumer,
      handlerVersion,
      claimLockTimeoutMs,
      digest,
      tenant,
      producer,
      id,
      `\\x${fingerprint.digest}`,
      fingerprint.mode,
      sentAt?.toString(),
      origin,
      keys.length > 1 ? textArray(keys) : keys[0],
    ];
    if (keyWaitMs !== undefined && keys.length === 1)
      return { text: inSchema(claimOneWaitingSql, schema), values: [...values, keyWaitMs] };
    return { text: inSchema(keys.length > 1 ? claimOneOfLocksSql : claimOneSql, schema), values };
  }
  return {
    text: inSchema(claimSql, schema),
    values: [
      consumer,
      handlerVersion,
      claimLockTimeoutMs,
      hexArray(claims.map((claim) => claim.digest)),
      textArray(claims.map((claim) => claim.tenant)),
      textArray(claims.map((claim) => claim.producer)),
      textArray(claims.map((claim) => claim.id)),
      byteaArray(claims.map((claim) => claim.fingerprint.digest)),
      textArray(claims.map((claim) => claim.fingerprint.mode)),
      timeArray(claims),
      one?.origin === undefined ? undefined : nullableTextArray(claims.map(({ origin }) => origin)),
    ],
  };
}

export const unclaimStatement = (schema: string, claims: readonly Claim[]): Statement => ({
  text: inSchema(unclaimSql, schema),
  values: [hexArray(claims.map((claim) => claim.digest))],
});

/**
 * Forgets that messages were applied. For consumers that do not go by ids: there, an id only says that the message waited once, and it
 * may have to be applied again.
 */
export async function forgetApplied(
  connection: Connection,
  messages: readonly Pick<Claim, "digest">[],
): Promise<void> {
  await connection.rows(forgetAppliedSql, [hexArray(messages.map(({ digest }) => digest))]);
}

/** The same in a transaction of its own. */
export const forgetAppliedNow = (store: StoreCore, message: Pick<Claim, "digest">): Promise<void> =>
  transaction(store, (connection) => forgetApplied(connection, [message]));

type NotNewRow = readonly [
  digest: string,
  tenant: string | null,
  producer: string | null,
  id: string | null,
  fingerprint: string | null,
  mode: FingerprintMode | null,
  processed: boolean,
  late: boolean,
];

const parkedMark = "parked";

/** Reads the answer to a claim, or to `acceptStatement`. Throws `store-unavailable` unless it says which of the messages are new. */
export function claimedFrom({ values }: Statement, rows: readonly unknown[]): Claimed {
  const text = claimMany.exceptions(rows, values);
  const keysParked = text.startsWith(parkedMark);
  const notNew = exceptionList<NotNewRow>(keysParked ? text.slice(parkedMark.length) : text).map(notNewFrom);
  if (notNew.length > 0) {
    // Rows are matched by their digest, never by position.
    const asked = new Set(String(values?.[3]).match(/\w+/g));
    if (!notNew.every(({ digest }) => asked.delete(digest))) throw unclearAnswer();
  }
  return { notNew, keysParked };
}

function notNewFrom(row: NotNewRow): NotNew {
  if (typeof row?.[0] !== "string" || typeof row[6] !== "boolean") throw unclearAnswer();
  const [digest, tenant, producer, id, fingerprint, mode, processed, late] = row;
  return {
    late,
    // PostgreSQL prints a uuid with dashes.
    digest: digest.replaceAll("-", ""),
    seen:
      id === null || tenant === null || producer === null || fingerprint === null || mode === null
        ? undefined
        : { tenant, producer, id, fingerprint, fingerprintMode: mode, processed },
  };
}
