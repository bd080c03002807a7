// Some decisions about an effect that may have arrived are only safe once someone has asked its destination.
import { InboxError } from "../../errors.ts";
import { printedCommand } from "../../message/printed-command.ts";
import { query, type StoreCore } from "../connection.ts";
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

/** Effects by quarantine_list or the primary key, and their attempts by attempt_digest. On Citus, a shard cannot call the function. */
const unansweredSql = (selection: Selection): string => `
with doubtful as materialized (
  select q.id, q.position, coalesce(tried.windows[1], ${assumedWindowMs}) as window_ms
    from inbox.quarantine q
   cross join lateral (
         select bool_or(inbox.is_unclear(a.outcome, a.code, a.result)) as is_unclear,
                array_agg(a.window_ms order by a.at desc) filter (where a.window_ms is not null) as windows
           from inbox.attempt a where a.digest = q.digest) tried
   where starts_with(q.queue, '>') and q.decision_id is null and tried.is_unclear
     and ${matchesFilter} and ${hasId("$13")} and ${matchesRoute(selection, "$14")})
select d.id::text as id from doubtful d where inbox.repeatable_for(d.position, d.window_ms, d.window_ms) <= 0`;

/** The ids of the open entries that a decision may only reach with `notArrived`. None if it has that. */
export async function unansweredIds(
  store: StoreCore,
  selection: Selection,
  { kind, notArrived }: Arrival & { readonly kind: DecisionKind | undefined },
): Promise<readonly string[]> {
  if (kind !== "retry" || notArrived === true || selection.consumer !== undefined) return [];
  const values = [
    ...filterValues(store, { ...selection, status: "open" }),
    idsValue(selection),
    await routeValue(store, selection.route),
  ];
  return (await query<{ id: string }>(store, unansweredSql(selection), values)).map(({ id }) => id);
}

/** The error for a decision about one of the `unansweredIds`. */
export const answerNeeded = ({ schema }: StoreCore, id: string): InboxError =>
  new InboxError(
    "decision-needs",
    `Entry ${id} is an effect that may have arrived, and its destination may have forgotten the idempotency key since. A retry could ` +
      "make it act twice, so ask the destination first. If the effect has not arrived (in code: notArrived: true), run: " +
      printedCommand(schema, `quarantine retry ${id} --not-arrived`),
  );

/** Says that a decision about many leaves out the `unansweredIds`. */
export const unansweredText = (count: number): string =>
  `Effects that are left out, because they may have arrived and a retry could make the destination act twice: ${count.toLocaleString("en-US")}. ` +
  "Ask the destination about each. To retry those that have not arrived, add --not-arrived (in code: notArrived: true).";
