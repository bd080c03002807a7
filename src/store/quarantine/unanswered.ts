// Some decisions about an effect that may have arrived are only safe once someone has asked its destination.
import { InboxError } from "../../errors.ts";
import { printedCommand } from "../../message/printed-command.ts";
import { numberArray } from "../array.ts";
import { columnOf, query, type Connection, type StoreCore } from "../connection.ts";
import { routeValue } from "../queue/route-names.ts";
import type { Decider } from "./decision.ts";
import { filterValues, matchesFilter, matchesRoute, type DecisionKind } from "./quarantine-filter.ts";
import { hasId, idsValue, type Selection } from "./selection.ts";

/** What the destination has said about effects that may have arrived. */
export interface Arrival {
  /** Says that you have asked the destination, and that none of these effects has arrived. The decision records it. */
  readonly notArrived?: boolean | undefined;
}

/** Who decides about entries of quarantine, and why. */
export interface EntryDecider extends Decider, Arrival {}

/** The part of a decision's subject that `repeatable_for` reads. */
export const arrivalSubject = ({ notArrived }: Arrival): Arrival =>
  notArrived === true ? { notArrived } : {};

/** Relays before 0.14.0 did not record their window, so their effects get the shortest default. */
const assumedWindowMs = 50 * 60_000;

/** Effects that may have arrived, by quarantine_list or the primary key, and their attempts by attempt_digest. */
const doubtfulSql = (selection: Selection): string => `
select q.id::text as id, q.position::text as "position", coalesce(tried.windows[1], ${assumedWindowMs})::text as "windowMs"
  from inbox.quarantine q
 cross join lateral (
       select bool_or(inbox.is_unclear(a.outcome, a.code, a.result)) as is_unclear,
              array_agg(a.window_ms order by a.at desc) filter (where a.window_ms is not null) as windows
         from inbox.attempt a where a.digest = q.digest) tried
 where starts_with(q.queue, '>') and q.decision_id is null and tried.is_unclear
   and ${matchesFilter} and ${hasId("$13")} and ${matchesRoute(selection, "$14")}`;

type Doubtful = Readonly<Record<"id" | "position" | "windowMs", string>>;

/** Relays ask the same function. It needs a statement of its own, because on Citus a shard cannot call it. */
const lateSql = `
select d.id::text as id from unnest($1::text::bigint[], $2::text::bigint[], $3::text::bigint[]) as d (id, position, window_ms)
 where inbox.repeatable_for(d.position, d.window_ms, d.window_ms) <= 0`;

/** The same for a discard. The function `decide` enforces this rule. */
const routedSql = `
select d.id::text as id from unnest($1::text::bigint[], $2::text::bigint[]) as d (id, position)
 where (inbox.result_route_of(d.position)).source is not null`;

/** The ids of the open entries that a decision may only reach with `notArrived`. None if it has that. */
export async function unansweredIds(
  store: StoreCore,
  selection: Selection,
  { kind, notArrived }: Arrival & { readonly kind: DecisionKind | undefined },
): Promise<readonly string[]> {
  if ((kind !== "retry" && kind !== "discard") || notArrived === true || selection.consumer !== undefined)
    return [];
  const values = [
    ...filterValues(store, { ...selection, status: "open" }),
    idsValue(selection),
    await routeValue(store, selection.route),
  ];
  const doubtful = await query<Doubtful>(store, doubtfulSql(selection), values);
  if (doubtful.length === 0) return [];
  const column = (name: keyof Doubtful): string => numberArray(doubtful.map((row) => row[name]));
  const entries = [column("id"), column("position")];
  return columnOf(
    "id",
    kind === "discard"
      ? query(store, routedSql, entries)
      : query(store, lateSql, [...entries, column("windowMs")]),
  );
}

/** Why each kind of decision needs the answer. */
export const risks = {
  retry: "The destination may have forgotten the idempotency key, so a retry could make it act twice.",
  discard: "After a discard, the destination's resultRoute is told that nothing has arrived.",
} as const;

const verbOf = (kind: DecisionKind): keyof typeof risks => (kind === "discard" ? kind : "retry");

/** The error for a decision about one of the `unansweredIds`. */
export const answerNeeded = ({ schema }: StoreCore, kind: DecisionKind, id: string): InboxError =>
  new InboxError(
    "decision-needs",
    `Entry ${id} is an effect that may have arrived. ${risks[verbOf(kind)]} Ask the destination first. ` +
      `If the effect has arrived, run: ${printedCommand(schema, `quarantine settle ${id} --arrived`)}. ` +
      `If not (in code: notArrived: true), run: ${printedCommand(schema, `quarantine ${verbOf(kind)} ${id} --not-arrived`)}`,
  );

/** Says that a decision about many leaves out the `unansweredIds`. */
export const unansweredText = (kind: DecisionKind, count: number): string =>
  `Effects that are left out, because they may have arrived: ${count.toLocaleString("en-US")}. ${risks[verbOf(kind)]} ` +
  "Ask the destination about each. Record those that have arrived with inbox quarantine settle. " +
  `To ${verbOf(kind)} the others, add --not-arrived (in code: notArrived: true).`;

/** By primary key. */
const lockSql = "select from inbox.quarantine q where q.id = $1::text::bigint for update";

/** Makes others who decide about this entry wait until the transaction ends. */
export const lockEntry = (tx: Connection, id: string): Promise<unknown> => tx.rows(lockSql, [id]);

/** Entries by their primary key or their decision, and attempts by attempt_digest. */
const endDoubtSql = `
update inbox.attempt a set outcome = case when a.code = 'cancelled' then 'rejected' else 'failed' end, result = 'not accepted',
       code = case when a.code in ('cancelled', 'crashed', 'renewed') then a.code else 'not-arrived' end
  from (select q.digest, q.position from inbox.quarantine q
         where q.status = 'open' and starts_with(q.queue, '>') and (q.id = $1::text::bigint or q.decision_id = $2::text::bigint) offset 0) e
 where a.digest = any (array[e.digest]) and coalesce(a.position, e.position) = e.position and inbox.is_unclear(a.outcome, a.code, a.result)`;

/**
 * Records that no attempt has delivered the effects which a decision is about to discard, so that nothing reports them as doubtful later.
 * `id`: an entry that the decision has not marked. Call it with the entries locked.
 */
export const endDoubt = (
  tx: Connection,
  { id, decision }: { readonly id?: string; readonly decision: string },
): Promise<unknown> => tx.rows(endDoubtSql, [id, decision]);
