// A copy is a webhook in `waiting` that its sender may repeat. A worker retries it like any stored webhook, unless a repeat takes its place first.
import type { Fingerprint, FingerprintMode } from "../../message/fingerprint.ts";
import { hexArray, textArray } from "../array.ts";
import { onlyValue, query, queryCommitted, type Connection, type StoreCore } from "../connection.ts";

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

/** By primary keys. */
const storedUnder =
  "w.position = any (array(select m.position from inbox.message m where m.digest = any ($1::text::uuid[])))";

/** A row without a failure that is not due waits for an earlier request. A worker is running a row that is locked. */
const makeCopySql = `
update inbox.waiting set failed_deliveries = 0
 where position = any (array(
   select w.position from inbox.waiting w
    where ${storedUnder} and w.source || '' = any ($2::text::text[]) and w.failed_deliveries is null and not w.holds_key
      and (w.state || '' = 'ready' or (w.state || '' = 'scheduled' and w.last_code is not null))
      for update skip locked))
returning 1`;

/** Turns a webhook that one of these sources has stored into a copy, because its sender has repeated it. Resolves with whether there was one. */
export const makeCopy = async (
  store: StoreCore,
  digests: readonly string[],
  sources: readonly string[],
): Promise<boolean> => (await query(store, makeCopySql, [hexArray(digests), textArray(sources)])).length > 0;

/** By primary key, and the indexes on digests. A decision about a quarantined webhook begins a new time. */
const ageSql = `
select (extract(epoch from statement_timestamp() - greatest(w.stored_at,
         (select max(q.decided_at) from inbox.quarantine q
           where (q.digest = $2::text::uuid and q.status || '' = 'retried') or q.repaired_digest = $2::text::uuid))) * 1000)::float8 as ms
  from inbox.waiting w where w.position = $1::text::bigint`;

/** Resolves with the milliseconds that a copy has waited, or with 0 if it is gone. */
export async function ageOfCopy(
  store: StoreCore,
  { position, digest }: Pick<HeldCopy, "position" | "digest">,
): Promise<number> {
  const [row] = await query<{ readonly ms: number }>(store, ageSql, [position, digest]);
  return row?.ms ?? 0;
}

const refuseSql = `update inbox.waiting w set refused_with = $2::smallint where ${storedUnder}`;

/** Records the status that the sender of a stored or quarantined webhook gets until it is applied. */
export async function noteRefusal(
  store: StoreCore,
  digests: readonly string[],
  status: number,
): Promise<void> {
  await query(store, refuseSql, [hexArray(digests), status]);
}

/** By the primary keys of both generations, and of `waiting`. */
const placesSql = `
select replace(m.digest::text, '-', '') as digest, m.processed_at is not null as "isApplied", w.source, w.fingerprint_mode as mode,
       encode(w.fingerprint, 'hex') as fingerprint, w.failed_deliveries is not null as "isCopy",
       w.due_at > statement_timestamp() as "isResting", w.last_code as code, w.refused_with::int as "refusedWith"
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
  /** The code of its last failure. */
  readonly code?: string;
  /** See `noteRefusal`. */
  readonly refusedWith?: number;
}

/** Finds those of the digests that are in use. */
export const findPlaces = (store: StoreCore, digests: readonly string[]): Promise<readonly Place[]> =>
  query(store, placesSql, [hexArray(digests)]);
