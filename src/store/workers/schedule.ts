import { textArray } from "../array.ts";
import { query, queryCommitted, type StoreCore } from "../connection.ts";
import type { Taker } from "../queue/routes.ts";
import { version } from "../version.ts";

/**
 * A schedule is a row of `worker` with this in place of a source. It is closed since its last call, so no release takes it for a
 * process.
 */
const isSchedule = (row: string): string => `${row}.source = '(schedule)'`;

/** A schedule has stopped when two calls in a row are missing. */
export const callsOfPatience = 2.5;

/** In milliseconds. */
export const scheduleEvery = (row: string): string => `(${row}.report ->> 'everyMs')::float8`;

/** Whether a row of `worker` is a schedule that has not stopped. */
export const isLiveSchedule = (row: string): string =>
  `(${isSchedule(row)} and extract(epoch from statement_timestamp() - ${row}.closed_at) * 1000 < ${callsOfPatience} * ${scheduleEvery(row)})`;

/** By primary key, in one order for all. A queue has one row for each list of sources. */
const noteSql = `
insert into inbox.worker as w (id, queue, source, lease_until, closed_at, report)
select md5($2::text)::uuid, q.name, '(schedule)', statement_timestamp(), statement_timestamp(), $3::text::jsonb
  from unnest($1::text::text[]) as q (name) order by q.name
on conflict (id, queue, source) do update
   set lease_until = excluded.lease_until, closed_at = excluded.closed_at, report = excluded.report`;

/** Records that a scheduled call serves these queues, and comes again in `everyMs`. `taker`: the sources of a consumer's worker. `producer`: that of a relay. */
export async function noteSchedule(
  store: StoreCore,
  queues: readonly string[],
  {
    everyMs,
    taker = { owns: [], takes: "all" },
    producer,
  }: { readonly everyMs: number; readonly taker?: Taker; readonly producer?: string },
): Promise<void> {
  const values = [
    textArray(queues),
    JSON.stringify(producer === undefined ? taker.takes : { producer }),
    JSON.stringify({ ...taker, everyMs, producer, release: version }),
  ];
  await queryCommitted(store, noteSql, values);
}

/** A schedule that has not stopped. */
export interface Schedule extends Taker {
  readonly queue: string;
  readonly everyMs: number;
}

/** A scan of a small table. */
const listSql = `
select (w.report || jsonb_build_object('queue', w.queue))::text as schedule from inbox.worker w where ${isLiveSchedule("w")}`;

/** The schedules that have not stopped. */
export const listSchedules = async (store: StoreCore): Promise<readonly Schedule[]> =>
  (await query<{ readonly schedule: string }>(store, listSql)).map(
    ({ schedule }) => JSON.parse(schedule) as Schedule,
  );
