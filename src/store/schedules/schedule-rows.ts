// Reads and writes the table `schedule`, which has a row for each schedule. Times are in milliseconds since 1970.
import { ticksKeyPrefix } from "../../message/keyless.ts";
import { textArray } from "../array.ts";
import { onlyValue, type Connection } from "../connection.ts";

/** The ticks of one expression that are not stored yet. */
export interface Period {
  readonly cron: string;
  readonly timeZone: string;
  /** The first of them. */
  readonly next: number;
  /** The last of them. Set once another expression has taken over. */
  readonly last?: number;
}

/** How far a schedule has come. */
export interface Mark {
  /** The last one is of the current expression. Those before it still owe ticks. Empty: the schedule has not begun, or was ended. */
  readonly periods: readonly Period[];
  /** The time of the last tick that was stored. */
  readonly lastAt: number | undefined;
  /** The last date that has got its tick from an expression with one time of day. */
  readonly servedDate: string | undefined;
}

/** The primary key of a schedule. It outlasts renames. */
export interface ScheduleKey {
  readonly consumer: string;
  readonly name: string;
}

/** What a route says about its schedule. */
export interface Declaration {
  readonly route: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly missed: "all" | "latest";
}

/** A row of the table. */
export interface ScheduleRow extends ScheduleKey {
  readonly route: string;
  /** See `declaredText`. `undefined`: the schedule was ended. */
  readonly declared: string | undefined;
  readonly mark: Mark;
  /** Whether the process that has declared it still runs. */
  readonly isClaimed: boolean;
  /** Whether one of its ticks is stored, and is neither applied nor in quarantine. */
  readonly isBusy: boolean;
}

/** Differs if two declarations do. */
export const declaredText = ({ route, missed, timeZone, cron }: Declaration): string =>
  [route, missed, timeZone, cron].join(" ");

/** The `declaredText` of a row `s`. */
export const declaredSql =
  "case when s.next_at is not null then s.route || ' ' || s.missed || ' ' || s.time_zone || ' ' || s.cron end";

/** `isClaimed` for a row `s`. By `worker_pkey`. */
export const isClaimedSql = `
exists (select from inbox.worker k where k.id = s.worker_id and k.closed_at is null and k.lease_until > statement_timestamp() offset 0)`;

const ticksOfRow = `select true from inbox.waiting w where w.queue = s.queue and w.message_key = '${ticksKeyPrefix}' || s.name || ')'`;

/** `isBusy` for a row `s`. By `waiting_key` and `waiting_line`, which alone have these orders. */
export const isBusySql = `
coalesce((${ticksOfRow} and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>') order by w.tenant, w.position + 0 limit 1),
         (${ticksOfRow} and w.holds_key and w.state || '' = 'behind' order by w.tenant, w.position limit 1), false)`;

/** A process that freezes while it has locked rows must not stop their schedules for long. It also keeps the probes on their indexes. */
const beginSql = `
select floor(extract(epoch from statement_timestamp()) * 1000)::float8 as now,
       set_config('idle_in_transaction_session_timeout', '10s', true) as timeout,
       set_config('enable_seqscan', 'off', true) as scans, set_config('enable_sort', 'off', true) as sorts`;

/** Prepares a transaction for the functions of this file. Resolves with the database's time. */
export const beginSchedules = (tx: Connection): Promise<number> => onlyValue(tx.rows(beginSql));

/** By primary key, in one order for all. */
const lockAllSql = `
select s.consumer, s.name from inbox.schedule s where s.consumer = any ($1::text::text[]) order by s.consumer, s.name for update`;

/** By primary key. A row that is locked is being served by another process. */
const lockFreeSql = `
select s.consumer, s.name from inbox.schedule s
 where s.consumer = any ($1::text::text[]) and s.name = any ($2::text::text[]) for update skip locked`;

/** By primary key. It follows the lock, so that it sees the ticks that the lock's last holder has stored. */
const readSql = `
select s.consumer, s.name, s.route, s.cron, s.time_zone as "timeZone", s.periods, s.served_date as "servedDate",
       (extract(epoch from s.next_at) * 1000)::float8 as next, (extract(epoch from s.last_at) * 1000)::float8 as "lastAt",
       ${declaredSql} as declared, ${isClaimedSql} as "isClaimed", ${isBusySql} as "isBusy"
  from inbox.schedule s
 where s.consumer = any ($1::text::text[]) and s.name = any ($2::text::text[])`;

interface Read extends Omit<ScheduleRow, "mark">, Omit<Mark, "periods">, Omit<Period, "next"> {
  readonly next: number | undefined;
  readonly periods: string | undefined;
}

/** Whether two keys are of one schedule. */
export const isSameSchedule = (one: ScheduleKey, other: ScheduleKey): boolean =>
  one.name === other.name && one.consumer === other.consumer;

const valuesOf = (keys: readonly ScheduleKey[]): readonly string[] => [
  textArray(keys.map(({ consumer }) => consumer)),
  textArray(keys.map(({ name }) => name)),
];

async function read(tx: Connection, locked: readonly ScheduleKey[]): Promise<readonly ScheduleRow[]> {
  const rows = locked.length === 0 ? [] : await tx.rows<Read>(readSql, valuesOf(locked));
  return rows
    .filter((row) => locked.some((key) => isSameSchedule(key, row)))
    .map(({ cron, timeZone, next, periods: text, lastAt, servedDate, ...row }) => {
      const periods =
        next === undefined
          ? []
          : text === undefined
            ? [{ cron, timeZone, next }]
            : (JSON.parse(text) as Period[]);
      return { ...row, mark: { periods, lastAt, servedDate } };
    });
}

/** Locks and reads all schedules of these consumers. */
export const lockSchedulesOf = async (
  tx: Connection,
  consumers: readonly string[],
): Promise<readonly ScheduleRow[]> => read(tx, await tx.rows(lockAllSql, [textArray(consumers)]));

/** Locks and reads these schedules, apart from those that another transaction has locked. */
export const lockFreeSchedules = async (
  tx: Connection,
  keys: readonly ScheduleKey[],
): Promise<readonly ScheduleRow[]> => read(tx, await tx.rows(lockFreeSql, valuesOf(keys)));

const markValues = ({ periods, lastAt, servedDate }: Mark): readonly unknown[] => [
  new Date(periods[0]!.next).toISOString(),
  periods.length > 1 ? JSON.stringify(periods) : undefined,
  lastAt === undefined ? undefined : new Date(lastAt).toISOString(),
  servedDate,
];

/** If another process has just added the row, its mark stays. */
const addSql = `
insert into inbox.schedule (consumer, name, next_at, periods, last_at, served_date, route, cron, time_zone, missed, worker_id, queue)
values ($1::text, $2::text, $3::text::timestamptz, $4::text, $5::text::timestamptz, $6::text, $7::text, $8::text, $9::text, $10::text,
        $11::text::uuid, $12::text)
on conflict do nothing`;

const setMark =
  "next_at = $3::text::timestamptz, periods = $4::text, last_at = $5::text::timestamptz, served_date = $6::text";

/** By primary key. */
const declareSql = `
update inbox.schedule
   set ${setMark}, route = $7::text, cron = $8::text, time_zone = $9::text, missed = $10::text, worker_id = $11::text::uuid
 where consumer = $1::text and name = $2::text`;

/** By primary key. */
const moveSql = `
update inbox.schedule set ${setMark}, queue = $7::text, last_digest = $8::text::uuid where consumer = $1::text and name = $2::text`;

/** A declaration, the mark with which it begins, and the worker of the process that makes it. */
export interface Declared extends ScheduleKey, Declaration {
  readonly mark: Mark;
  readonly workerId: string | undefined;
}

function declaredValues({ consumer, name, mark, ...rest }: Declared): readonly unknown[] {
  const { route, cron, timeZone, missed, workerId } = rest;
  return [consumer, name, ...markValues(mark), route, cron, timeZone, missed, workerId];
}

/** Adds a schedule whose ticks will wait in `queue`. */
export const addSchedule = (tx: Connection, declared: Declared, queue: string): Promise<unknown> =>
  tx.rows(addSql, [...declaredValues(declared), queue]);

/** Replaces the declaration of a locked schedule. */
export const redeclareSchedule = (tx: Connection, declared: Declared): Promise<unknown> =>
  tx.rows(declareSql, declaredValues(declared));

/** Moves the mark of a locked schedule. The same transaction must store the ticks in `queue`, and `digest` is that of the last one. */
export const moveMark = (
  tx: Connection,
  { consumer, name, mark }: ScheduleKey & { readonly mark: Mark },
  { queue, digest }: { readonly queue: string; readonly digest: string },
): Promise<unknown> => tx.rows(moveSql, [consumer, name, ...markValues(mark), queue, digest]);
