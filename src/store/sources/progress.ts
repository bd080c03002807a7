import { hash } from "node:crypto";
import { query, type StoreCore } from "../connection.ts";

/** A worker that reads a source. */
export interface SourceReader {
  readonly consumer: string;
  readonly source: string;
  readonly workerId: string;
}

/** What a worker reports about a source. */
export interface ProgressReport {
  /** Everything that the source had this long ago is settled, in milliseconds. `undefined`: it has not caught up yet. */
  readonly behindMs: number | undefined;
  /** How often the worker reports, in milliseconds. If a source does not advance for four times as long, it makes no progress. */
  readonly everyMs: number;
  /** How long the broker keeps messages, in milliseconds. `undefined`: it does not say, or forever. */
  readonly keptMs?: number | undefined;
}

/** A handful of rows by primary key. */
const reportSql = `
select inbox.report_progress($1::text, $2::text, $3::text::uuid, $4::text::float8, $5::int, $6::float8::bigint)`;

/** By primary key. */
const leaveSql = `
delete from inbox.worker where id = $3::text::uuid and queue = $1::text and source = $2::text`;

/**
 * The name of a source in the tables. It is part of keys, which hold 2,700 bytes, and the name of a Kafka source lists its
 * topics. A long one keeps its beginning. A name that is shortened already stays as it is.
 */
export const sourceKey = (source: string): string =>
  source.length <= 256 ? source : `${source.slice(0, 180)}… ${hash("sha256", source, "hex").slice(0, 32)}`;

/** Reports how far a source has come, as one of its workers sees it. */
export async function reportProgress(
  store: StoreCore,
  { consumer, source, workerId }: SourceReader,
  { behindMs, everyMs, keptMs }: ProgressReport,
): Promise<void> {
  const behind = behindMs === undefined ? null : String(behindMs);
  await query(store, reportSql, [consumer, sourceKey(source), workerId, behind, everyMs, keptMs]);
}

/** By primary key. */
const routeSql = `
update inbox.source set route = $3::text where consumer = $1::text and source = $2::text and route is distinct from $3::text`;

/** Records which route reads a source. Call it after a report. */
export async function reportRouteOf(
  store: StoreCore,
  { consumer, source }: SourceReader,
  route: string,
): Promise<void> {
  await query(store, routeSql, [consumer, sourceKey(source), route]);
}

/** The worker no longer counts for its source. */
export async function leaveSource(
  store: StoreCore,
  { consumer, source, workerId }: SourceReader,
): Promise<void> {
  await query(store, leaveSql, [consumer, sourceKey(source), workerId]);
}
