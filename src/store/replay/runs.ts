import { onlyValue, query, type StoreCore } from "../connection.ts";
import type { Decider } from "../quarantine/decision.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { safeText } from "../safe-text.ts";
import { aText, aWholeNumber, checkOptions } from "../../util/options/option-rules.ts";

/** One run of a replay, as it is recorded. Times are the database's. */
export interface ReplayRow extends Decider {
  /** The id of this run. */
  readonly id: string;
  /** The kind of the replay's policy. */
  readonly policy: "rebuild" | "projection" | "compensate";
  /** The name under which messages are processed. */
  readonly consumer: string;
  /** The original consumer. */
  readonly of: string | undefined;
  /** The source's name. */
  readonly source: string;
  /** What happens to effects that the handler requests. */
  readonly effects: "refuse" | "drop" | "send";
  /** The version of the handler. */
  readonly handlerVersion: string;
  /** Messages a second at most; `undefined`: as fast as it can. */
  readonly rate: number | undefined;
  /** The earlier run that did not reach its end and was continued. */
  readonly resumes: string | undefined;
  /** When it started. */
  readonly startedAt: Date;
  /** The last sign of life. The counts are from then. */
  readonly seenAt: Date;
  /** When it ended, if it has. */
  readonly endedAt: Date | undefined;
  /** `undefined`: it is running, or its process died. */
  readonly ended: "done" | "stopped" | "failed" | undefined;
  /** Why it failed, if it did. */
  readonly error: string | undefined;
  /** What became of the messages. */
  readonly counts: Readonly<Record<string, unknown>>;
}

export type ReplayStart = Pick<
  ReplayRow,
  "policy" | "consumer" | "of" | "source" | "effects" | "handlerVersion" | "rate" | "by" | "why"
> & { readonly command?: string | undefined };

/** By replay_consumer. */
const lastSql = `
select r.id::text as id, r.ended from inbox.replay r
 where r.consumer = $1::text and r.source = $2::text order by r.id desc limit 1`;

const startSql = `
insert into inbox.replay (policy, consumer, of_consumer, source, effects, handler_version, rate, resumes, decided_by, reason, command)
values ($1::text, $2::text, $3::text, $4::text, $5::text, $6::text, $7::int, $8::text::bigint, $9::text, $10::text, $11::text)
returning id::text as id, resumes::text as resumes`;

/** By primary key. */
const noteSql = `
update inbox.replay set seen_at = statement_timestamp(), counts = $2::text::jsonb
 where id = $1::text::bigint and ended is null`;

/** By primary key. */
const endSql = `
update inbox.replay
   set seen_at = statement_timestamp(), counts = $2::text::jsonb, ended = $3::text, error = $4::text,
       ended_at = statement_timestamp()
 where id = $1::text::bigint and ended is null`;

/** By primary key, backwards, or by replay_consumer. */
const listSql = `
select r.id::text as id, r.policy, r.consumer, r.of_consumer as of, r.source, r.effects, r.handler_version as "handlerVersion",
       r.rate, r.resumes::text as resumes, r.decided_by as by, r.reason as why, r.started_at as "startedAt",
       r.seen_at as "seenAt", r.ended_at as "endedAt", r.ended, r.error, r.counts
  from inbox.replay r
 where $1::text is null or r.consumer = $1::text
 order by r.id desc limit $2::int`;

/** One statement, so that it never sees what a replay has applied without the row of that replay. */
const usedSql = `
select exists (select from inbox.ledger m where m.consumer = $1::text)
       and not exists (select from inbox.replay r where r.consumer = $1::text and r.policy = $2::text) as used`;

/** By replay_consumer. The name of an original is shorter than that of its correction. */
const correctedSql = `
with recursive names (name) as (
  select $1::text collate "C"
  union
  select r.of_consumer from inbox.replay r join names n on n.name = r.consumer where r.policy = 'compensate'
)
select n.name from names n where n.name <> $1::text order by length(n.name) desc`;

/** The consumer that a correction corrects. If that is a correction too, its original follows. Empty for any other name. */
export const correctedBy = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await query<{ readonly name: string }>(store, correctedSql, [consumer])).map(({ name }) => name);

/** Records that a replay starts. Resolves with its id, and that of the run that it can continue. */
export async function startReplay(
  store: StoreCore,
  start: ReplayStart,
): Promise<Pick<ReplayRow, "id" | "resumes">> {
  const { policy, consumer, of, effects, handlerVersion, rate } = start;
  const [source, by, why] = [
    safeText(start.source, 4_096),
    safeText(start.by, 256),
    safeText(start.why, 4_096),
  ];
  // Continues the last run from the same source, if that did not reach its end.
  const [last] = await query<Pick<ReplayRow, "id" | "ended">>(store, lastSql, [consumer, source]);
  const resumes = last?.ended === "done" ? undefined : last?.id;
  const values = [policy, consumer, of, source, effects, handlerVersion, rate, resumes, by, why];
  const [row] = await query<Pick<ReplayRow, "id" | "resumes">>(store, startSql, [...values, start.command]);
  return row!;
}

/** Records how far a replay is, and with `ended` how it ended. */
export async function noteReplay(
  store: StoreCore,
  id: string,
  counts: object,
  { ended, error }: Partial<Pick<ReplayRow, "ended" | "error">> = {},
): Promise<void> {
  const noted = [id, JSON.stringify(counts)];
  if (ended === undefined) await query(store, noteSql, noted);
  else
    await query(store, endSql, [
      ...noted,
      ended,
      error && (await store.sealer.sealText(safeText(error, 16_384))),
    ]);
}

/** By primary key. */
const endSourcesSql = `
delete from inbox.source where consumer = $1::text and starts_with(source, 'history:')`;

/** Forgets the progress of earlier runs through the history. The run that finishes one may have another range, and so another source. */
export const endHistorySources = (store: StoreCore, consumer: string): Promise<unknown> =>
  query(store, endSourcesSql, [consumer]);

/** The last runs, newest first, of all names or of one: who started them, why, and how they ended. Default limit 100. */
export async function listReplays(
  store: StoreCore,
  options: { readonly consumer?: string | undefined; readonly limit?: number | undefined } = {},
): Promise<readonly ReplayRow[]> {
  checkOptions("listReplays: ", options, { consumer: aText, limit: aWholeNumber(1, 2_147_483_647) });
  const { consumer, limit = 100 } = options;
  return openErrors(store, await query<ReplayRow>(store, listSql, [consumer, limit]));
}

/** Whether messages were processed under a name by something else than a replay with this policy. */
export const isNameUsed = (
  store: StoreCore,
  consumer: string,
  policy: ReplayRow["policy"],
): Promise<boolean> => onlyValue(query(store, usedSql, [consumer, policy]));
