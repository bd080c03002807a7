// A copy is a webhook in `waiting` whose sender was answered with a failure. The sender's repeat takes its place. If none comes, a worker applies it.
import type { Fingerprint, FingerprintMode } from "../../message/fingerprint.ts";
import type { Unapplied } from "../../message/unapplied.ts";
import { hexArray } from "../array.ts";
import {
  onlyValue,
  query,
  queryCommitted,
  transaction,
  type Connection,
  type StoreCore,
} from "../connection.ts";
import type { NotNew } from "../ledger/claim.ts";
import { errorLimit, safeText } from "../safe-text.ts";
import type { ConsumerName } from "../store.ts";
import { acceptIn } from "./accept.ts";
import { lookAgain } from "./parked.ts";
import type { StoredMessage } from "./stored-message.ts";

/** A copy that this transaction has locked. */
export interface HeldCopy {
  readonly digest: string;
  readonly source: string;
  readonly position: string;
  readonly fingerprint: Fingerprint;
  /** How many of its failed attempts were a worker's, and not deliveries. */
  readonly workerAttempts: number;
}

/** A column for `copiesIn`. By the primary keys of the ledger and of `waiting`. */
export const copiesColumn = (digests: string): string =>
  `inbox.hold_copies(${digests}::text::uuid[]) as copies`;

type CopyRow = readonly [string, string, string, FingerprintMode, number, string];

/** Reads that column. Returns the copies by their digests. */
export function copiesIn(rows: readonly unknown[]): ReadonlyMap<string, HeldCopy> {
  const { copies } = rows[0] as { readonly copies?: string | null };
  return new Map(
    (JSON.parse(copies ?? "[]") as readonly CopyRow[]).map(
      ([id, position, print, mode, workerAttempts, source]) => {
        const digest = id.replaceAll("-", "");
        return [digest, { digest, source, position, fingerprint: { digest: print, mode }, workerAttempts }];
      },
    ),
  );
}

const holdCopiesSql = `select ${copiesColumn("$1")}`;

/** Locks the copies of these messages until the transaction ends. */
export const holdCopies = async (
  connection: Connection,
  digests: readonly string[],
): Promise<ReadonlyMap<string, HeldCopy>> =>
  copiesIn(await connection.rows(holdCopiesSql, [hexArray(digests)]));

/** See the function `meet_copy`. */
export const meetCopy = (
  store: StoreCore,
  digests: readonly string[],
): Promise<"reopened" | "awaited" | undefined> =>
  onlyValue(queryCommitted(store, "select inbox.meet_copy($1::text::uuid[]) as found", [hexArray(digests)]));

/** By the primary keys of both generations, and of `waiting`. */
const placesSql = `
select replace(m.digest::text, '-', '') as digest, m.processed_at is not null as "isApplied", w.source, w.fingerprint_mode as mode,
       encode(w.fingerprint, 'hex') as fingerprint, w.failed_deliveries is not null as "isCopy",
       w.due_at > statement_timestamp() as "isResting"
  from inbox.ledger m
  left join lateral (select w.* from inbox.waiting w where w.position = m.position offset 0) w on true
 where m.digest = any ($1::text::uuid[])`;

/** What the ledger has under a digest, with the message that is stored there, if any. */
export interface Place {
  readonly digest: string;
  readonly isApplied: boolean;
  readonly source?: string;
  readonly fingerprint?: string;
  readonly mode?: FingerprintMode;
  readonly isCopy: boolean;
  /** Whether it is not due yet, so that no worker has it. */
  readonly isResting?: boolean;
}

/** Finds those of the digests that are in use. */
export const findPlaces = (store: StoreCore, digests: readonly string[]): Promise<readonly Place[]> =>
  query(store, placesSql, [hexArray(digests)]);

/** A message to store, and how it waits. */
export type UnappliedMessage = StoredMessage & Partial<Unapplied>;

/** By primary keys. The row is new, or locked by `holdCopies`. A deferral lets it hold its key, although it has failed before. */
const readySql = `
update inbox.waiting w
   set state = 'ready', due_at = null, deferrals = (w.last_code is not null)::int,
       failed_deliveries = case when $2::boolean then coalesce(w.failed_deliveries, 0) end
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
returning w.position::text as position`;

/** The same after a failure. */
const scheduleSql = `
update inbox.waiting w
   set state = case when $3::float8 = 0 then 'ready' else 'scheduled' end, deferrals = $7::int,
       due_at = statement_timestamp() + nullif($3::float8, 0) * interval '1 millisecond',
       failed_deliveries = case when $2::boolean then coalesce(w.failed_deliveries, 0) + coalesce($4::int - w.attempts, 0) end,
       attempts = coalesce($4::int, w.attempts), last_failed_at = statement_timestamp(), last_code = $5::text, last_error = $6::text
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
returning w.position::text as position`;

/**
 * `accept` for webhooks that were not applied. It also updates a copy that an earlier delivery has left. One transaction, so that no worker
 * takes a copy before its time.
 */
export async function acceptUnapplied(
  store: StoreCore,
  name: ConsumerName,
  lockTimeoutMs: number,
  messages: readonly UnappliedMessage[],
): Promise<readonly NotNew[]> {
  const seal = async ({ failure }: UnappliedMessage): Promise<string | undefined> =>
    failure && store.sealer.sealText(safeText(failure.error, errorLimit));
  const errors = await Promise.all(messages.map(seal));
  return transaction(store, async (connection) => {
    const notNew = await acceptIn(connection, name, lockTimeoutMs, messages);
    const known = new Set(notNew.map(({ digest }) => digest));
    const copies = known.size === 0 ? undefined : await holdCopies(connection, [...known]);
    const scheduled = messages.flatMap(({ digest, fingerprint, isCopy, failure }, i) => {
      const isOwn = copies?.get(digest)?.fingerprint.digest === fingerprint.digest;
      // A delivery that did not run must not hide the error of one that did.
      if (known.has(digest) && (!isOwn || failure?.code === "busy")) return [];
      if (failure === undefined) return [onlyValue<string>(connection.rows(readySql, [digest, isCopy]))];
      const values = [
        digest,
        isCopy,
        failure.delayMs,
        failure.attempts,
        failure.code,
        errors[i],
        failure.deferrals ?? 0,
      ];
      return [onlyValue<string>(connection.rows(scheduleSql, values))];
    });
    const positions = await Promise.all(scheduled);
    if (copies !== undefined && copies.size > 0) void lookAgain(connection, positions);
    return notNew;
  });
}
