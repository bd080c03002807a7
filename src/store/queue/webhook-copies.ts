// A copy is a webhook in `waiting` whose sender was answered with a failure. The sender's repeat takes its place. If none comes, a worker applies it.
import type { Fingerprint, FingerprintMode } from "../../message/fingerprint.ts";
import type { Unapplied } from "../../message/unapplied.ts";
import { hexArray } from "../array.ts";
import { onlyValue, transaction, type Connection, type StoreCore } from "../connection.ts";
import type { NotNew } from "../ledger/claim.ts";
import { errorLimit, safeText } from "../safe-text.ts";
import type { ConsumerName } from "../store.ts";
import { acceptIn } from "./accept.ts";
import { lookAgain } from "./parked.ts";
import type { StoredMessage } from "./stored-message.ts";

/** A copy that this transaction has locked. */
export interface HeldCopy {
  readonly position: string;
  readonly fingerprint: Fingerprint;
  /** How many of its failed attempts were a worker's, and not deliveries. */
  readonly workerAttempts: number;
}

/** A column for `copiesIn`. By the primary keys of the ledger and of `waiting`. */
export const copiesColumn = (digests: string): string =>
  `inbox.hold_copies(${digests}::text::uuid[]) as copies`;

type CopyRow = readonly [string, string, string, FingerprintMode, number];

/** Reads that column. Returns the copies by their digests. */
export function copiesIn(rows: readonly unknown[]): ReadonlyMap<string, HeldCopy> {
  const { copies } = rows[0] as { readonly copies?: string | null };
  return new Map(
    (JSON.parse(copies ?? "[]") as readonly CopyRow[]).map(([id, position, digest, mode, workerAttempts]) => [
      id.replaceAll("-", ""),
      { position, fingerprint: { digest, mode }, workerAttempts },
    ]),
  );
}

const holdCopiesSql = `select ${copiesColumn("$1")}`;

/** Locks the copies of these messages until the transaction ends. */
export const holdCopies = async (
  connection: Connection,
  digests: readonly string[],
): Promise<ReadonlyMap<string, HeldCopy>> =>
  copiesIn(await connection.rows(holdCopiesSql, [hexArray(digests)]));

/** A message to store, and how it waits. */
export type UnappliedMessage = StoredMessage & Partial<Unapplied>;

/** By primary keys. The row is new, or locked by `holdCopies`. */
const readySql = `
update inbox.waiting w
   set state = 'ready', due_at = null, failed_deliveries = case when $2::boolean then coalesce(w.failed_deliveries, 0) end
 where w.position = (select m.position from inbox.message m where m.digest = $1::text::uuid)
returning w.position::text as position`;

/** The same after a failure. */
const scheduleSql = `
update inbox.waiting w
   set state = 'scheduled', due_at = statement_timestamp() + $3::float8 * interval '1 millisecond',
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
      const values = [digest, isCopy, failure.delayMs, failure.attempts, failure.code, errors[i]];
      return [onlyValue<string>(connection.rows(scheduleSql, values))];
    });
    const positions = await Promise.all(scheduled);
    if (copies !== undefined && copies.size > 0) void lookAgain(connection, positions);
    return notNew;
  });
}
