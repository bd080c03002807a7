// Each run of a timer is an effect of its own. The table `timer` leads from the id that a program uses to the latest run.
import { hexArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { hexOf } from "../digest-sql.ts";
import { inSchema } from "../in-schema.ts";
import type { CancelAnswer, ChangeIn } from "./cancel.ts";

/**
 * By `timer_pkey`. The update takes the row's lock, and fails above `read committed` if another transaction has changed the row.
 * `used_at` is the start of this transaction. Citus returns only immutable expressions, and the epoch of an interval is one.
 */
const lockSql = `
insert into inbox.timer (digest) values ($1::text::uuid) on conflict (digest) do update set used_at = excluded.used_at
returning extract(epoch from used_at - to_timestamp(0))::text as "transaction", run_digest::text as run, suffix, request,
          calls[array_position(causes, $2::text::uuid)] as "call", (causes[1] = $2::text::uuid)::text as "isLastCause"`;

/** By primary key. It is a statement of its own, so that it sees what the lock has waited for. */
const isKeptSql = `
select exists (select from inbox.effect f where f.digest = $1::text::uuid offset 0)::text as "isKept"`;

/** By `timer_pkey`. Without `$2` the run stays, and without `$5` the calls do. */
const noteSql = `
update inbox.timer
   set run_digest = coalesce($2::text::uuid, run_digest), suffix = coalesce($3::text, suffix),
       request = case when $2::text is null then request else $4::text end,
       causes = case when $5::text is null then causes else (array[$5::text::uuid] || causes)[1:1000] end,
       calls = case when $5::text is null then calls else (array[$6::text] || calls)[1:1000] end
 where digest = $1::text::uuid`;

/** By primary keys and attempt_digest. Always one row. */
const runSql = `
select case when w.state in ('ready', 'scheduled')
                 and not exists (select from inbox.cancellation c
                                  where c.queue = w.queue and c.slot = w.slot and c.position = w.position and c.pending offset 0) then 'waiting'
            when exists (select from inbox.attempt a where a.digest = f.digest and a.outcome = 'sent' offset 0) then 'sent'
            when f.digest is not null then 'stopped' else 'unknown' end as state,
       coalesce(w.message_key, o.message_key) as "key", coalesce(w.inherits_key, o.inherits_key)::text as "inheritsKey",
       exists (select from inbox.ledger m where m.digest = any ($2::text::uuid[]) offset 0)::text as "hasMessage"
  from (select) one
  left join lateral (select f.digest, f.position from inbox.effect f where f.digest = $1::text::uuid offset 0) f on true
  left join lateral (select w.queue, w.slot, w.position, w.state, w.message_key, w.inherits_key from inbox.waiting w
                      where w.position = f.position offset 0) w on true
  left join lateral (select o.message_key, o.inherits_key from inbox.waiting o
                      where o.position = any (array(select m.position from inbox.message m where m.digest = any ($2::text::uuid[])))
                      limit 1) o on true`;

/** The `request` of a timer whose run was cancelled too late for the outbox. */
export const cancelledRequest = "cancelled";

/** By primary key. */
const latestSql = `
select ${hexOf("t.digest")} as digest, case when t.request is distinct from '${cancelledRequest}' then t.suffix end as suffix
  from inbox.timer t where t.digest = any ($1::text::uuid[]) and t.run_digest is not null`;

/** Tells `messageSql` which runs this transaction handles. */
const handlingSql = "select set_config('transactional_inbox.timer_runs', $1::text, true)";

/** By primary keys. */
const messageSql = `
select m.position::text as position, m.handler_version as version, (m.processed_at is not null)::text as "isDone",
       (strpos(current_setting('transactional_inbox.timer_runs', true), ${hexOf("m.digest")}) > 0)::text as "isOwn"
  from inbox.ledger m where m.digest = any ($1::text::uuid[]) limit 1`;

/** By primary key. A handler keeps its message's row locked. The update makes a handler with an older snapshot begin again. */
const lockMessageSql = `
update inbox.waiting w set attempts = w.attempts
 where w.position = any (array(select o.position from inbox.waiting o where o.position = $1::text::bigint for update skip locked))
returning 1`;

/** By primary keys. */
const suffixesSql = `
select ${hexOf("t.digest")} as digest, t.suffix from inbox.timer t
 where t.digest = any ($1::text::uuid[]) and exists (select from inbox.effect f where f.digest = t.run_digest offset 0)`;

/** What the table knows of a timer. */
export interface TimerRecord {
  /** The digest of the id that the program uses. */
  readonly digest: string;
  /** Names the current transaction. */
  readonly transaction: string;
  /** Whether `setTimer` has ever set it. */
  readonly wasSet: boolean;
  /** The id of its latest run is the timer's id with this ending. It is empty for the first run. */
  readonly suffix: string;
  /** A digest of the time and the body that the latest run was set to. */
  readonly request: string | undefined;
  /** The suffix of the only run whose message may be handled. `undefined`: it is cancelled. */
  readonly liveSuffix: string | undefined;
  /** Whether the message has made a call for this timer, in any transaction. */
  readonly hasCalled: boolean;
  /** What the message was told, if it has made a call for this timer in an earlier transaction. */
  readonly earlierAnswer: string | undefined;
  /** Whether the latest call for this timer is the message's. */
  readonly isLastCaller: boolean;
}

/** Where a run stands. `stopped`: it is cancelled, expired, discarded or in quarantine. */
export interface RunState {
  readonly state: "unknown" | "waiting" | "sent" | "stopped";
  /** Its key, for as long as it is stored as an effect or as a message. */
  readonly key: string | undefined;
  readonly inheritsKey: boolean;
  /** Whether the inbox has a message with the run's id. That may outlast the effect. */
  readonly hasMessage: boolean;
}

type Row = Readonly<Record<string, string | null | undefined>>;

const firstRow = async (tx: ChangeIn, sql: string, values: readonly unknown[]): Promise<Row> =>
  (await tx.query(inSchema(sql, tx.store.schema), values)).rows[0] as Row;

/** Keeps other transactions from changing a timer until this one ends. `cause`: the digest of the message that makes the call. */
export async function lockTimer(
  tx: ChangeIn,
  digest: string,
  cause: string | undefined,
): Promise<TimerRecord> {
  const row = await firstRow(tx, lockSql, [digest, cause ?? null]);
  const hasSuffix =
    row["suffix"] !== "" && (await firstRow(tx, isKeptSql, [row["run"]]))["isKept"] === "true";
  const transaction = row["transaction"]!;
  const [calledIn, answer, requestThen] = row["call"]?.split(" ") ?? [];
  return {
    digest,
    transaction,
    wasSet: typeof row["run"] === "string",
    suffix: hasSuffix ? row["suffix"]! : "",
    request: row["request"] ?? undefined,
    liveSuffix: row["request"] === cancelledRequest ? undefined : row["suffix"]!,
    hasCalled: calledIn !== undefined,
    earlierAnswer: calledIn === transaction ? undefined : answer,
    // A call outside a handler has no cause, and shows only in the request.
    isLastCaller: row["isLastCause"] === "true" && requestThen === (row["request"] ?? ""),
  };
}

/** What a call has done to a timer. */
export interface TimerNote {
  /** The latest run, if the call has changed it. */
  readonly run: Pick<TimerRecord, "digest" | "suffix" | "request"> | undefined;
  /** The digest of the message that has made the call, if there is one. */
  readonly cause: string | undefined;
  readonly answer: string;
}

/** Records a call for a locked timer. */
export async function noteCall(
  tx: ChangeIn,
  timer: TimerRecord,
  { run, cause, answer }: TimerNote,
): Promise<void> {
  if (run === undefined && cause === undefined) return;
  const values = [
    timer.digest,
    run?.digest,
    run?.suffix,
    run?.request,
    cause,
    `${timer.transaction} ${answer} ${(run ?? timer).request ?? ""}`,
  ];
  await firstRow(
    tx,
    noteSql,
    values.map((value) => value ?? null),
  );
}

/** Reads where a run stands. `messages`: the digests that its message may have. */
export async function readRun(tx: ChangeIn, digest: string, messages: readonly string[]): Promise<RunState> {
  const row = await firstRow(tx, runSql, [digest, hexArray(messages)]);
  return {
    state: row["state"] as RunState["state"],
    key: row["key"] ?? undefined,
    inheritsKey: row["inheritsKey"] === "true",
    hasMessage: row["hasMessage"] === "true",
  };
}

/** The suffixes of the latest runs of those effects that are timers, by their digests. */
export async function runSuffixes(
  store: StoreCore,
  digests: readonly string[],
): Promise<ReadonlyMap<string, string>> {
  const rows = await queryByIndex<{ digest: string; suffix: string }>(store, suffixesSql, [
    hexArray(digests),
  ]);
  return new Map(rows.map(({ digest, suffix }) => [digest, suffix]));
}

/** Reads the `liveSuffix` of timers by their digests, in the transaction that handles these `messages` of theirs. */
export async function liveSuffixes(
  tx: ChangeIn,
  { timers, messages }: Record<"timers" | "messages", readonly string[]>,
): Promise<ReadonlyMap<string, string | undefined>> {
  const [{ rows }] = await Promise.all([
    tx.query(inSchema(latestSql, tx.store.schema), [hexArray(timers)]),
    tx.query(handlingSql, [messages.join()]),
  ]);
  return new Map((rows as readonly Row[]).map((row) => [row["digest"]!, row["suffix"] ?? undefined]));
}

/** Keeps the handler of a run's message from beginning until this transaction ends, and says whether that came in time. `undefined`: there is no message. */
export async function holdBackMessage(
  tx: ChangeIn,
  messages: readonly string[],
): Promise<CancelAnswer | undefined> {
  const row = (await firstRow(tx, messageSql, [hexArray(messages)])) as Row | undefined;
  if (row === undefined) return undefined;
  // A superseded message has no version.
  if (row["isDone"] === "true") return row["version"] === "" ? "cancelled" : "already-sent";
  if (row["isOwn"] === "true") return "already-sent";
  return (await firstRow(tx, lockMessageSql, [row["position"]])) ? "cancelled" : "may-have-been-sent";
}
