import { query, type StoreCore } from "../connection.ts";
import { citusColumn } from "../doctor/citus-placement.ts";

/** When messages were applied that the database may have lost in a failover, in milliseconds since 1970, by its clock. */
export interface LostTime {
  /** The start, in milliseconds since 1970. */
  readonly from: number;
  /** The end, in milliseconds since 1970. */
  readonly to: number;
}

/** What the database answers to a report. Times are in milliseconds since 1970, by its clock. */
export interface UseAnswer {
  /** Changes when the server is restarted or the tables are restored. */
  readonly stamp: string;
  readonly checkedAt: number;
  /** Stays until someone has dealt with it. */
  readonly lost: LostTime | undefined;
  /** The tables are a new copy, which may be complete. It holds everything up to this time at least. */
  readonly copiedAt: number | undefined;
  /** Whether the database has Citus. */
  readonly citus: boolean;
}

export interface Use {
  readonly retentionMs: number;
  readonly fromQueue: boolean;
  /** The last answer that this process got. A database that lacks that report has gone back. */
  readonly last?: UseAnswer | undefined;
}

/** The function `check_use` does the work. */
const reportSql = `
select floor(extract(epoch from lower(lost)) * 1000)::float8 as "from", ceil(extract(epoch from upper(lost)) * 1000)::float8 as "to",
       stamp, floor(extract(epoch from checked_at) * 1000)::float8 as "checkedAt",
       floor(extract(epoch from copied_at) * 1000)::float8 as "copiedAt", ${citusColumn}
  from inbox.check_use($1::text, $2::text::float8, $3::text::boolean, $4::text, $5::text::float8)`;

/**
 * Records that a process uses the consumer, and how long it wants ids kept, in milliseconds. The longest time that any process wanted
 * within the last week applies. `Infinity`: forever. `fromQueue`: messages that were acknowledged do not come again.
 */
export async function reportUse(
  store: StoreCore,
  consumer: string,
  { retentionMs, fromQueue, last }: Use,
): Promise<UseAnswer> {
  const values = [consumer, String(retentionMs), String(fromQueue), last?.stamp, last?.checkedAt.toString()];
  const [row] = await query<Omit<UseAnswer, "lost"> & Partial<LostTime>>(store, reportSql, values);
  const { from, to, ...answer } = row!;
  return { ...answer, lost: from === undefined || to === undefined ? undefined : { from, to } };
}
