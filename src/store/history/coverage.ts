// What tells whether the history of a route is complete.
import type { Identity } from "../../message/message.ts";
import { hexArray, textArray } from "../array.ts";
import { query, queryByIndex, queryWithoutSort, type StoreCore } from "../connection.ts";
import { ignoredVersion } from "../ledger/ignored.ts";
import { lacksHistory } from "../queue/route-names.ts";

/** What processes have reported about one name of a route. Times are in milliseconds since 1970. */
export interface ReportedRoute {
  readonly source: string;
  readonly route: string;
  readonly hasHadHistory: boolean;
  /** When the first process of this release began. */
  readonly since: number | undefined;
  /** Set if a process has run without the history: when one with the history reported next. */
  readonly lackedTo: number | undefined;
  /** The time of the newest row that the cleanup has deleted. */
  readonly deletedTo: number | undefined;
  /** Up to when ids of the consumer may be deleted, if the inbox is that old. */
  readonly forgottenTo: number | undefined;
}

const ms = (time: string): string => `floor(extract(epoch from ${time}) * 1000)::float8`;

/** By primary keys. */
const reportedSql = `
select d.source, d.route, d.history_ms is not null as "hasHadHistory", ${ms("d.history_since")} as since,
       ${ms(`case when ${lacksHistory} then statement_timestamp() else d.history_lacked_to end`)} as "lackedTo",
       ${ms("d.history_deleted_to")} as "deletedTo",
       (select ${ms("max(r.deleted_to)")} from inbox.retention r
         where r.consumer = $1::text and r.deleted_to > (select min(m.applied_at) from inbox.migration m)) as "forgottenTo"
  from inbox.declared_route d where d.consumer = $1::text order by d.source`;

export const reportedRoutes = (store: StoreCore, consumer: string): Promise<readonly ReportedRoute[]> =>
  query(store, reportedSql, [consumer]);

/** An id in the ledger, and when it was applied or ignored. */
export interface HandledId extends Identity {
  readonly digest: string;
  readonly at: number;
}

/** By the primary keys of both generations. No handler ran for the version `''`. A note of `takeFirstIds` has no fingerprint. */
const idsSql = `
select m.digest::text as digest, m.tenant, m.producer, m.message_id as id, ${ms("m.processed_at")} as at
  from inbox.ledger m
 where m.digest > $2::text::uuid and m.digest <= $6::text::uuid and m.consumer = $1::text and m.handler_version <> ''
   and m.processed_at >= $3::text::timestamptz and m.processed_at < $4::text::timestamptz
   and (m.handler_version <> '${ignoredVersion}' or $5::boolean and (m.fingerprint_mode <> 'b' or length(m.fingerprint) > 0))
   and ($7::text is null or m.handler_version = any ($7::text::text[]))
 order by m.digest limit 2000`;

/** By the primary keys of both generations. */
const sampleSql = `select m.digest::text as digest from inbox.ledger m order by m.digest offset $1::int limit 1`;

/** The digest at which a sample of the ledger ends. Digests are hashes, so the first ones are a fair sample. `undefined`: the ledger is no larger. */
export const endOfSample = async (store: StoreCore, size: number): Promise<string | undefined> =>
  (await queryWithoutSort<{ readonly digest: string }>(store, sampleSql, [size]))[0]?.digest;

/** A stretch of time, and whether what was ignored in it counts. */
export interface Period {
  readonly from: Date | undefined;
  readonly until: Date;
  readonly withIgnored: boolean;
  /** Only ids that these handler versions have applied count. */
  readonly appliedBy?: readonly string[] | undefined;
  /** Only ids up to this digest count. */
  readonly lastDigest?: string | undefined;
}

/** Reads the ids that a consumer has handled in a period, in pages. */
export async function* handledIds(
  store: StoreCore,
  consumer: string,
  period: Period,
): AsyncGenerator<readonly HandledId[]> {
  const rest = [
    period.from?.toISOString() ?? "-infinity",
    period.until.toISOString(),
    period.withIgnored,
    period.lastDigest ?? "f".repeat(32),
    period.appliedBy && textArray(period.appliedBy),
  ];
  for (let after = "0".repeat(32); ;) {
    const ids = await query<HandledId>(store, idsSql, [consumer, after, ...rest]);
    if (ids.length === 0) return;
    yield ids;
    after = ids.at(-1)!.digest;
  }
}

/** By primary key. */
const keptSql = `select replace(h.digest::text, '-', '') as digest from inbox.inbox_history h where h.digest = any ($1::text::uuid[])`;

/** Those of the digests that have a row in the history of any route. */
export const keptDigests = async (
  store: StoreCore,
  digests: readonly string[],
): Promise<ReadonlySet<string>> =>
  new Set(
    (await queryByIndex<{ digest: string }>(store, keptSql, [hexArray(digests)])).map(({ digest }) => digest),
  );

/** The rows of one producer in the history of a route. */
export interface KeptProducer {
  readonly producer: string;
  /** Whether the ledger has the id of every applied one. */
  readonly hasIds: boolean;
}

/** By `inbox_history_time`, and the primary keys of the ledger. Without a limit, it reads all rows of the route. */
const producersSql = `
select h.producer, bool_and(h.outcome = 'ignored' or exists (select from inbox.ledger m where m.digest = h.digest offset 0)) as "hasIds"
  from unnest($2::text::text[]) as s (source)
 cross join lateral (select h.digest, h.producer, h.outcome from inbox.inbox_history h
                      where h.consumer = $1::text and h.source = s.source order by h.handled_at desc limit $3::int) h
 group by h.producer`;

export const keptProducers = (
  store: StoreCore,
  consumer: string,
  { sources, newest }: { readonly sources: readonly string[]; readonly newest: number | undefined },
): Promise<readonly KeptProducer[]> =>
  queryByIndex(store, producersSql, [consumer, textArray(sources), newest]);
