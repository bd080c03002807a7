import type { RefusalReason, TurnAwayReason } from "../message/refusal-reason.ts";
import { numberArray, textArray } from "./array.ts";
import { onlyValue, query, type Connection, type StoreCore } from "./connection.ts";
import { addToTallySql, tallyValues, type OutcomeCount } from "./tally.ts";

/**
 * `taken`: a new delivery was applied, stored, quarantined or known already. `passed`: a request has passed the route's checks. `unstored`: it
 * was turned away after that. `ignored`: no handler took it.
 */
export type RouteOutcome =
  | "taken"
  | "applied"
  | "ignored"
  | "failed"
  | "passed"
  | `refused ${RefusalReason}`
  | `unstored ${TurnAwayReason}`;

/** How often a route had an outcome. */
export interface RouteCount {
  readonly source: string;
  readonly outcome: RouteOutcome;
  readonly messages: number;
  /** Since the last of them, in milliseconds. */
  readonly agoMs: number;
  /** The same for each of the last failures or refusals, the newest first. */
  readonly latestMs: readonly number[];
}

/** How many times a row keeps in `latest`. */
export const mostLatest = 20;

/** By primary key, in one order for all. One statement writes both tables, so that routes cost no statement of their own. */
const addSql = (): string => `
with of_routes as (
  insert into inbox.route_tally as r (consumer, source, hour, outcome, messages, last_at, latest)
  select $1::text, c.source, date_trunc('hour', statement_timestamp()), c.outcome, c.messages,
         statement_timestamp() - c.ago_ms * interval '1 millisecond',
         array(select statement_timestamp() - ms * interval '1 millisecond' from unnest(string_to_array(c.latest, ',')::float8[]) as ms)
    from unnest($6::text::text[], $7::text::text[], $8::text::bigint[], $9::text::float8[], $10::text::text[])
         as c (source, outcome, messages, ago_ms, latest)
   order by c.source, c.outcome
  on conflict (consumer, source, hour, outcome) do update
     set messages = r.messages + excluded.messages, last_at = greatest(r.last_at, excluded.last_at),
         latest = trim_array(excluded.latest || r.latest, greatest(cardinality(excluded.latest) + cardinality(r.latest) - ${mostLatest}, 0))
)${addToTallySql}`;

/** Adds to the counts of a consumer, and to those of its routes. */
export async function addToTallies(
  store: StoreCore,
  consumer: string,
  { counts, routes }: { readonly counts: readonly OutcomeCount[]; readonly routes: readonly RouteCount[] },
): Promise<void> {
  await query(store, addSql(), [
    ...tallyValues(consumer, counts),
    textArray(routes.map(({ source }) => source)),
    textArray(routes.map(({ outcome }) => outcome)),
    numberArray(routes.map(({ messages }) => messages)),
    numberArray(routes.map(({ agoMs }) => agoMs)),
    textArray(routes.map(({ latestMs }) => latestMs.join())),
  ]);
}

const mayForgetSql = `
select has_table_privilege('inbox.route_tally'::regclass, 'select') and has_table_privilege('inbox.route_tally'::regclass, 'delete')`;

/** A scan of a small table. The last row of what a route has taken stays, because a sender may send once a month. */
const forgetSql = `
delete from inbox.route_tally t
 where t.hour < statement_timestamp() - interval '8 days'
   and (t.outcome <> 'taken'
        or exists (select from inbox.route_tally n
                    where n.consumer = t.consumer and n.source = t.source and n.hour > t.hour and n.outcome = 'taken'))`;

/** Deletes old counts. A role with rights on only some tables leaves them, and cleans up the rest. */
export async function forgetOldRouteTally(connection: Connection): Promise<void> {
  if (await onlyValue<boolean>(connection.rows(mayForgetSql))) await connection.rows(forgetSql);
}
