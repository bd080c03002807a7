import { InboxError } from "../../errors.ts";
import { onlyValue, query, type Connection, type StoreCore } from "../connection.ts";
import { safeJson, safeText, within } from "../safe-text.ts";

/** Who decides, and why. */
export interface Decider {
  /** The name of who decides. */
  readonly by: string;
  /** The reason. */
  readonly why: string;
}

/** What someone decided. Decisions are kept after the messages they are about. */
export interface Decision extends Decider {
  /** The decision's number. */
  readonly id: string;
  /** What was decided, such as `retry`, `discard` or `pause`. */
  readonly kind: string;
  /** When it was decided. */
  readonly at: Date;
  /** What it is about: a filter, an id, a window, or a source. */
  readonly subject: Readonly<Record<string, unknown>>;
  /** How many rows of quarantine it covers. */
  readonly matched: number;
  /** How many it has reached. */
  readonly done: number;
  /** Rows that it could not reach: someone else decided about them first, or they could not be retried. */
  readonly skipped: number;
  /** `undefined`: it is still being carried out, or its command ended with work left. */
  readonly finishedAt: Date | undefined;
}

const columns = `
       d.id::text as id, d.kind, d.decided_at as at, d.decided_by as by, d.reason as why, d.subject, d.matched,
       coalesce((d.subject -> 'progress' ->> 'done')::int, d.done) as done, d.skipped,
       case when d.subject -> 'progress' is null then d.finished_at end as "finishedAt"`;

const insertSql = `
insert into inbox.decision (kind, queue, decided_by, reason, subject, matched, done, finished_at, knows_effect_history)
values ($1::text, $2::text, $3::text, $4::text, $5::text::jsonb, $6::int, case when $7::boolean then $6::int else 0 end,
        case when $7::boolean then clock_timestamp() end, true)
returning id::text as id`;

/** By primary key. */
const findSql = `select ${columns} from inbox.decision d where d.id = $1::text::bigint`;

/** By primary key, backwards. */
const listSql = `select ${columns} from inbox.decision d order by d.id desc limit $1::int`;

/** By decision_unfinished. */
const unfinishedSql =
  "select d.id::text as id from inbox.decision d where d.finished_at is null order by d.id";

/** A decision before it has an id. */
export interface NewDecision extends Pick<Decision, "kind" | "subject"> {
  readonly queue?: string | undefined;
  /** Default 0. */
  readonly matched?: number | undefined;
  /** Whether it is carried out in the same transaction. Default true. */
  readonly finished?: boolean | undefined;
}

/** Records a decision in the open transaction and resolves with its id. */
export async function insertDecision(
  connection: Connection,
  { by, why }: Decider,
  { kind, queue, subject, matched = 0, finished = true }: NewDecision,
): Promise<string> {
  const values = [
    kind,
    queue && safeText(queue, 1_024),
    safeText(by, 256),
    safeText(why, 4_096),
    // A `jsonb` cannot hold the escape of NUL.
    safeJson(subject, 65_536).replaceAll("\\u0000", "\u2400"),
    matched,
    finished,
  ];
  return onlyValue(connection.rows(insertSql, values));
}

/** By primary key. */
const amendSql = "update inbox.decision set subject = subject || $2::text::jsonb where id = $1::text::bigint";

/** Adds counts to the subject of a decision. */
export const amendDecision = (
  store: StoreCore,
  id: string,
  counts: Record<string, number>,
): Promise<unknown> => query(store, amendSql, [id, JSON.stringify(counts)]);

/** `amendDecision` in an open transaction. */
export const amendDecisionIn = (
  tx: Connection,
  id: string,
  counts: Record<string, number>,
): Promise<unknown> => tx.rows(amendSql, [id, JSON.stringify(counts)]);

/**
 * How far a long command has come. The subject of its decision has this as `progress`, from the start until nothing is left.
 * `finished_at` cannot tell, because workers carry out and finish each decision that lacks it.
 */
export interface Progress {
  readonly done: number;
  readonly left: number;
}

/** By primary key. */
const progressSql =
  "update inbox.decision set subject = (subject - 'progress') || $2::text::jsonb where id = $1::text::bigint";

/** Updates the progress of a decision, and removes it if nothing is left. */
export const noteProgress = (store: StoreCore, id: string, progress: Progress): Promise<unknown> =>
  query(store, progressSql, [id, JSON.stringify(progress.left > 0 ? { progress } : {})]);

/** One decision. Throws `entry-missing` if it does not exist. */
export async function findDecision(store: StoreCore, id: string): Promise<Decision> {
  const [decision] = await query<Decision>(store, findSql, [id]);
  if (decision !== undefined) return decision;
  throw new InboxError("entry-missing", `There is no decision ${JSON.stringify(id)}.`);
}

/** The last decisions, newest first. */
export const listDecisions = (store: StoreCore, limit: number): Promise<readonly Decision[]> =>
  query<Decision>(store, listSql, [within(limit, 1_000)]);

/** The ids of decisions that are still being carried out, or that a killed process left, oldest first. */
export const unfinishedDecisions = async (store: StoreCore): Promise<readonly string[]> =>
  (await query<{ readonly id: string }>(store, unfinishedSql)).map(({ id }) => id);

/** What a decision is about: `id 17`, or a filter such as `consumer accounting, code late`. */
export const subjectText = ({ subject }: Pick<Decision, "subject">): string =>
  Object.entries(subject)
    .filter(([name, value]) => value !== "" && name !== "progress")
    // "Try now" is stored as the end of a pause.
    .map(([name, value]) => [name === "pause" ? "backoff" : name, value] as const)
    .map(([name, value]) => `${name} ${typeof value === "string" ? value : JSON.stringify(value)}`)
    .join(", ") || "all";

/** How many entries, messages or effects a decision has changed. `undefined` if it is about none, as a pause is. */
export function doneCount({ kind, subject, matched, done }: Decision): number | undefined {
  // `done` only counts entries of quarantine, and a metric adds it up.
  if (kind === "cancel") return typeof subject["cancelled"] === "number" ? subject["cancelled"] : 1;
  if (kind === "resend") return Number(subject["queued"]);
  if (kind === "give-up") return Number(subject["quarantined"]);
  if (typeof subject["appliedFromHistory"] === "number") return subject["appliedFromHistory"];
  if (typeof subject["retriedNow"] === "number") return subject["retriedNow"];
  return matched === 0 && subject["progress"] === undefined ? undefined : done;
}

/** A cancellation of many effects counts each effect under one of these. */
const cancelAnswers: readonly string[] = [
  "cancelled",
  "may-have-been-sent",
  "already-sent",
  "unknown",
  "changed",
];

/** How many a decision has still to reach. Workers finish a decision about open entries. Any other interrupted command must be run again. */
export function leftCount({ kind, subject, matched, done, finishedAt }: Decision): number {
  if (subject["progress"] !== undefined) return (subject["progress"] as Progress).left;
  if (kind === "cancel" && typeof subject["matched"] === "number")
    return cancelAnswers.reduce((left, answer) => left - Number(subject[answer] ?? 0), subject["matched"]);
  if (kind === "resend") return Number(subject["matched"]) - Number(subject["queued"]);
  if (kind === "give-up")
    return Number(subject["matched"]) - Number(subject["quarantined"]) - Number(subject["changed"] ?? 0);
  return finishedAt === undefined ? matched - done : 0;
}

/** A scan of a table with one row for each decision. */
const reachedSql = `
select d.kind, sum(d.done)::float8 as entries from inbox.decision d
 where d.kind in ('retry', 'apply', 'repair', 'discard', 'settle') group by d.kind`;

/** How many entries of quarantine each kind of decision has reached. */
export const countDecided = (
  store: StoreCore,
): Promise<readonly { readonly kind: string; readonly entries: number }[]> => query(store, reachedSql);
