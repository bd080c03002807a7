import { InboxError } from "../../errors.ts";
import { onlyValue, query, transaction, undone, type StoreCore } from "../connection.ts";
import type { LogPosition } from "./log-position.ts";

/** Which log a process wants to read. An offset only means something in one incarnation of one log. */
export interface LogAsk {
  /** The id of the cluster that has the log. `undefined` if it is unknown. */
  readonly cluster: string | undefined;
  /** Tells the log from others that had its name, such as the id of a topic. Contains no `@`. */
  readonly incarnation: string;
  /** The part of the log: its partition. */
  readonly part: string;
  /** Where reading begins if nothing is known yet. `undefined`: at the beginning of the log. */
  readonly begin: bigint | undefined;
  /** What someone confirmed: the name of a new incarnation, or `INCARNATION/PART@OFFSET` for a log that lost its end. */
  readonly accept: readonly string[];
}

/**
 * The answer to a process that wants a log. `taken`: it owns the log now. `changed`: another log has this name now. `ended`: the
 * log ends before the last applied offset. For these two, someone must first confirm `accept`.
 */
export type TakenCursor = { readonly applied: bigint | undefined } & (
  | {
      readonly kind: "taken";
      readonly position: LogPosition;
      /** Part of the ids of the records. It includes what was confirmed. */
      readonly incarnation: string;
    }
  | { readonly kind: "changed"; readonly known: string; readonly accept: string }
  | { readonly kind: "ended"; readonly end: bigint; readonly accept: string }
);

/**
 * First, by primary key: no transaction of a handler locks this row, so it is raised at once. The old owner starts nothing
 * new, and the new one waits for one transaction at most.
 */
const raiseEpochSql = `
insert into inbox.log as l (consumer, log, epoch) values ($1::text, $2::text, 1)
on conflict (consumer, log) do update set epoch = l.epoch + 1
returning epoch::text as epoch`;

/** Then, by primary key: waits for the transaction that holds the row. Returns no row if another process has asked since. */
const takeSql = `
insert into inbox.log_owner as o (consumer, log, epoch, cluster, incarnation, applied)
values ($1::text, $2::text, $3::text::bigint, $4::text, $5::text, $6::text::bigint)
on conflict (consumer, log) do update set epoch = excluded.epoch where o.epoch < excluded.epoch
returning cluster, incarnation, applied::text as applied, ends_at::text as "endsAt"`;

/** By primary key. */
const readSql = `
select cluster, incarnation, applied::text as applied, ends_at::text as "endsAt"
  from inbox.log_owner
 where consumer = $1::text and log = $2::text`;

/** By primary key, as the owner. No other process changes the row until the transaction ends. */
const lockSql = `
select cluster, incarnation, applied::text as applied, ends_at::text as "endsAt"
  from inbox.log_owner
 where consumer = $1::text and log = $2::text and epoch = $3::text::bigint
   for no key update`;

/** By primary key, under the lock of one of the statements above. */
const writeSql = `
update inbox.log_owner
   set cluster = $4::text, incarnation = $5::text, applied = $6::text::bigint, ends_at = $7::text::bigint
 where consumer = $1::text and log = $2::text and epoch = $3::text::bigint`;

interface OwnerRow {
  readonly cluster: string | undefined;
  readonly incarnation: string;
  readonly applied: string | undefined;
  readonly endsAt: string | undefined;
}

interface Known extends Pick<OwnerRow, "cluster" | "incarnation"> {
  readonly applied: bigint | undefined;
}

type Refused = Exclude<TakenCursor, { readonly kind: "taken" }>;

/**
 * Makes the caller the log's owner. Waits until the transaction of the old owner has ended: what it had under way is
 * committed by then, or never will be. Rejects with `log-lost` if another process has asked for the log since.
 */
export async function takeLog(
  store: StoreCore,
  consumer: string,
  log: string,
  ask: LogAsk,
): Promise<TakenCursor> {
  // Before the old owner loses its right: a process that reads another log under this name must not stop it.
  const [row] = await query<OwnerRow>(store, readSql, [consumer, log]);
  const first = row && decide(row, ask);
  if (first !== undefined && "kind" in first) return first;
  const epoch = await onlyValue<string>(query(store, raiseEpochSql, [consumer, log]));
  return transaction<TakenCursor>(store, async (connection) => {
    const before = ask.begin === undefined ? undefined : String(ask.begin - 1n);
    const values = [consumer, log, epoch, ask.cluster, ask.incarnation, before];
    const [owned] = await connection.rows<OwnerRow>(takeSql, values);
    if (owned === undefined) throw lost(log);
    const known = decide(owned, ask);
    if ("kind" in known) return undone(known);
    const { cluster, incarnation, applied } = known;
    void connection.rows(writeSql, [consumer, log, epoch, cluster, incarnation, applied?.toString(), null]);
    return { kind: "taken", position: { log, epoch }, incarnation, applied };
  });
}

/**
 * Remembers that a log ends before what is applied, until someone confirms it. Resolves with what confirms it, `undefined` if
 * nothing after this end is applied. Rejects with `log-lost`.
 */
export const markEnd = (
  store: StoreCore,
  consumer: string,
  { log, epoch }: LogPosition,
  part: string,
  end: bigint,
): Promise<{ readonly accept: string | undefined }> =>
  transaction(store, async (connection) => {
    const [owned] = await connection.rows<OwnerRow>(lockSql, [consumer, log, epoch]);
    if (owned === undefined) throw lost(log);
    const { cluster, incarnation, applied, endsAt } = owned;
    if (endsAt === undefined && (applied === undefined || BigInt(applied) < end))
      return { accept: undefined };
    const lowest = endsAt === undefined || BigInt(endsAt) > end ? end : BigInt(endsAt);
    void connection.rows(writeSql, [consumer, log, epoch, cluster, incarnation, applied, String(lowest)]);
    return { accept: nameOfEnd(incarnation, part, lowest) };
  });

const lost = (log: string): InboxError => new InboxError("log-lost", `Another process reads ${log} now.`);

const nameOfEnd = (incarnation: string, part: string, end: bigint): string => `${incarnation}/${part}@${end}`;

/**
 * How far the log is applied that is asked for, or why someone must confirm something first. What was confirmed becomes part
 * of the incarnation's name, so that it holds once, and an offset that is used again names another record.
 */
function decide(row: OwnerRow, ask: LogAsk): Known | Refused {
  const { cluster, incarnation } = ask;
  const applied = row.applied === undefined ? undefined : BigInt(row.applied);
  const sameLog = row.incarnation === incarnation || row.incarnation.startsWith(`${incarnation}@`);
  const sameCluster = row.cluster === undefined || cluster === undefined || row.cluster === cluster;
  if (!sameLog || !sameCluster) {
    // A cluster that was copied has the topic's id as well, and its records get other names.
    const name = sameLog ? `${incarnation}@${cluster}` : incarnation;
    if (!ask.accept.includes(name)) return { kind: "changed", known: row.incarnation, applied, accept: name };
    // All of it is new: what the group has committed may be of the log before.
    return { cluster, incarnation: name, applied: -1n };
  }
  const known = { cluster: cluster ?? row.cluster, incarnation: row.incarnation, applied };
  if (row.endsAt === undefined) return known;
  const end = BigInt(row.endsAt);
  const accept = nameOfEnd(row.incarnation, ask.part, end);
  if (!ask.accept.includes(accept)) return { kind: "ended", end, applied, accept };
  return { ...known, incarnation: `${row.incarnation}@${end}`, applied: end - 1n };
}
