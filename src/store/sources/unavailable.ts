import { query, type StoreCore } from "../connection.ts";
import { safeText } from "../safe-text.ts";

/** A route of a running service whose source has not started. */
export interface UnavailableSource {
  readonly consumer: string;
  readonly route: string;
  /** Missing while the route's `source` function has not returned. */
  readonly source?: string | undefined;
  /** Whether the broker or a check has refused. Otherwise the broker is silent, or cannot be reached. */
  readonly isRefused: boolean;
  readonly error: string;
}

/** One route in one process. */
interface Reporter extends Pick<UnavailableSource, "consumer" | "route"> {
  readonly workerId: string;
}

/** A report counts for a minute, so repeat it this often. */
export const reportUnavailableEveryMs = 15_000;

const rowOf = (route: string): string => `start of ${route}`;

/** By primary key. */
const reportSql = `
insert into inbox.worker as w (id, queue, source, lease_until, report)
values ($1::text::uuid, $2::text, $3::text, statement_timestamp() + interval '1 minute', $4::text::jsonb)
on conflict (id, queue, source) do update set lease_until = excluded.lease_until, report = excluded.report`;

/** By `worker_open`. It also deletes the reports of processes that were killed. */
const withdrawSql = `
delete from inbox.worker
 where queue = $2::text and source = $3::text and closed_at is null
   and (id = $1::text::uuid or lease_until < statement_timestamp())`;

/** By `worker_open`. If processes disagree, a refusal says more than silence. */
const listSql = `
select distinct on (w.queue, w.source) w.queue as consumer, w.report ->> 'unavailable' as report
  from inbox.worker w
 where w.closed_at is null and w.lease_until > statement_timestamp() and w.report -> 'unavailable' is not null
 order by w.queue, w.source, w.report -> 'unavailable' ->> 'isRefused' desc, w.lease_until desc`;

/** Stores why a process cannot start the source of a route. */
export async function reportUnavailable(
  store: StoreCore,
  { workerId, consumer, ...report }: Reporter & UnavailableSource,
): Promise<void> {
  const unavailable = { ...report, error: safeText(report.error, 2_000) };
  await query(store, reportSql, [workerId, consumer, rowOf(report.route), JSON.stringify({ unavailable })]);
}

/** The source has started, or the process stops. */
export async function withdrawUnavailable(
  store: StoreCore,
  { workerId, consumer, route }: Reporter,
): Promise<void> {
  await query(store, withdrawSql, [workerId, consumer, rowOf(route)]);
}

/** The routes whose source has not started in at least one running process. */
export async function listUnavailable(store: StoreCore): Promise<readonly UnavailableSource[]> {
  const rows = await query<{ readonly consumer: string; readonly report: string }>(store, listSql);
  return rows.map(({ consumer, report }) => ({ ...(JSON.parse(report) as UnavailableSource), consumer }));
}
