import { nullableNumberArray, textArray } from "../array.ts";
import { noneIfForbidden, onlyValue, query, queryCommitted, type StoreCore } from "../connection.ts";
import { comparable } from "../safe-text.ts";

/** Says which route handles the messages that a consumer stores under a name. */
export interface RouteName {
  readonly consumer: string;
  readonly source: string;
  readonly route: string;
  /** Set if the route has `decodeJsonValues`. Only a module tells this. */
  readonly decodes?: true;
  /** Set if the route has another protection than ids. Only a module tells this. */
  readonly keepsNoIds?: true;
}

/** The option of `postgres` with the routes of a declared consumer. The command line may be another copy of this package. */
export const ownRoutes: unique symbol = Symbol.for("transactional-inbox.own-routes") as never;

/** A row that may be a message. */
interface Stored {
  readonly consumer?: string | undefined;
  readonly source?: string | undefined;
}

/** Finds the routes of stored messages. */
export class RouteNames {
  readonly all: readonly RouteName[];
  readonly #routes: ReadonlyMap<string, string>;

  constructor(all: readonly RouteName[]) {
    this.all = all;
    this.#routes = new Map(all.map(({ consumer, source, route }) => [`${consumer}\0${source}`, route]));
  }

  /** Returns `undefined` for an effect, and for a message under a name that no route has. */
  of({ consumer, source }: Stored): string | undefined {
    return source === undefined ? undefined : this.#routes.get(`${consumer}\0${source}`);
  }

  /** Adds `route` to a row that has one. An empty `source` becomes `undefined`. */
  readonly add = <Row extends Stored>(row: Row): Row => {
    const route = this.of(row);
    return { ...row, source: row.source || undefined, ...(route !== undefined && { route }) };
  };

  /** Returns the field `routes` for some sources, with each route once and in order. It is missing if none has a route. */
  ofAll(consumer: string | undefined, sources: readonly string[]): { readonly routes?: readonly string[] } {
    const routes = new Set(sources.flatMap((source) => this.of({ consumer, source }) ?? []));
    return routes.size === 0 ? {} : { routes: [...routes].sort() };
  }
}

/** A scan of a small table. */
const readSql =
  "select consumer, source, route from inbox.declared_route where keeps_effects is null order by consumer, route, source";

/** Reads the routes that processes have reported. Those of the store's own consumer come from its module instead. */
export async function readRouteNames(store: StoreCore): Promise<RouteNames> {
  const { routes: own = [] } = store;
  // A role with rights on only some tables still sees the messages.
  const stored = await query<RouteName>(store, readSql).catch(noneIfForbidden);
  return new RouteNames([...own, ...stored.filter(({ consumer }) => consumer !== own[0]?.consumer)]);
}

/** Adds `route` to the rows that have one. */
export const withRoutes = async <Row extends Stored>(
  store: StoreCore,
  rows: readonly Row[],
): Promise<readonly Row[]> => (rows.length === 0 ? rows : rows.map((await readRouteNames(store)).add));

/**
 * The condition that the row `w` of `waiting` belongs to the route in a parameter. The first source in it counts for any consumer.
 * PostgreSQL would repeat a cast to an array for each row, but calls `string_to_array` once.
 */
export function hasRoute(parameter: string): string {
  const names = `string_to_array(${parameter}::text, chr(31))`;
  return `(${parameter}::text is null
   or w.source = any (${names}) and (w.source = (${names})[1] or w.queue || ' ' || w.source = any (${names})))`;
}

/** The parameter of `hasRoute`. The name itself always matches, because no process may have reported the route yet. */
export async function routeValue(store: StoreCore, name: string | undefined): Promise<string | undefined> {
  if (name === undefined) return undefined;
  const { all } = await readRouteNames(store);
  const former = all.filter(({ route, source }) => route === name && source !== name);
  const others = former.flatMap(({ consumer, source }) => [source, `${consumer} ${source}`]);
  return [comparable(name), ...others].join("\u001f");
}

/**
 * The condition that the last process to report the route `d` keeps no history for it. Release 0.6.0 knows nothing of the history, but it
 * cuts `applied` to 1,200 characters. So a process with a history pads it to 1,201.
 */
export const lacksHistory = "length(d.applied) <= 1200";

/** Up to when the history of the route `d` may lack messages. A message's transaction writes other rows a moment after its history row. */
export const unkeptTo = `case when ${lacksHistory} then 'infinity'
  else greatest(d.history_since, d.history_lacked_to, d.history_deleted_to + interval '1 second') end`;

/** A scan of a small table. */
const keepsSql = `
select true from inbox.declared_route d
 where coalesce(d.consumer = $1::text, d.keeps_effects is null) and d.route = coalesce($2::text, d.route)
   and coalesce(d.keeps_effects, not ${lacksHistory}) limit 1`;

/** Whether the destination with this queue, or any route that matches, was last reported with the option `history`. */
export const keepsHistory = async (store: StoreCore, queue?: string, route?: string): Promise<boolean> =>
  (await query(store, keepsSql, [queue, route].map(comparable)).catch(noneIfForbidden)).length > 0;

/** By primary key, in one order for all. See `lacksHistory` for `applied`. */
const reportSql = `
insert into inbox.declared_route as d (consumer, source, route, applied, history_ms, history_since, reported_at, turns_away, encrypts)
select $1::text, r.source, r.route, case when r.history_ms is null then '' else repeat(' ', 1201) end, r.history_ms,
       statement_timestamp() - $5::float8 * interval '1 millisecond', statement_timestamp(), r.turns_away::boolean, $7::boolean
  from unnest($2::text::text[], $3::text::text[], $4::text::bigint[], $6::text::int[]) as r (source, route, history_ms, turns_away)
 order by r.source
on conflict (consumer, source) do update
   set route = excluded.route, history_ms = coalesce(excluded.history_ms, d.history_ms), reported_at = excluded.reported_at,
       applied = excluded.applied,
       turns_away = coalesce(excluded.turns_away, d.turns_away), encrypts = excluded.encrypts,
       history_since = least(d.history_since, excluded.history_since),
       history_lacked_to = case when ${lacksHistory} then excluded.reported_at else d.history_lacked_to end`;

/** A name of a route, with what its process knows about it. */
export interface RouteReport extends Omit<RouteName, "consumer"> {
  /** How long it keeps its history, in milliseconds. */
  readonly historyMs?: number | undefined;
  /** For how long this process has had the route, in milliseconds. */
  readonly openMs?: number | undefined;
  /** Whether its receiver stores no webhook during a pause. `undefined`: this process has made no receiver for it. */
  readonly turnsAway?: boolean | undefined;
}

/** Records names of routes. */
export async function reportRoutes(
  store: StoreCore,
  consumer: string,
  reports: readonly RouteReport[],
): Promise<void> {
  await queryCommitted(store, reportSql, [
    consumer,
    textArray(reports.map(({ source }) => source)),
    textArray(reports.map(({ route }) => route)),
    nullableNumberArray(reports.map(({ historyMs }) => historyMs)),
    reports[0]?.openMs ?? 0,
    nullableNumberArray(
      reports.map(({ turnsAway }) => (turnsAway === undefined ? undefined : Number(turnsAway))),
    ),
    store.sealer.seals,
  ]);
}

/** By primary key. A route that was removed keeps its row, so the last report counts. */
export const encryptsSql = `
select encrypts from inbox.declared_route where consumer = $1::text and encrypts is not null order by reported_at desc limit 1`;

/** Whether a consumer runs with `payloadKeys`. False if it has never run. */
export const encrypts = async (store: StoreCore, consumer: string): Promise<boolean> =>
  (await onlyValue(query(store, encryptsSql, [consumer]))) === true;

/** By primary key. */
const turningAwaySql = `
select distinct route from inbox.declared_route where consumer = $1::text and turns_away order by route`;

/** Reads which routes of a consumer store no webhook during a pause. */
export const routesThatTurnAway = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await query<Pick<RouteName, "route">>(store, turningAwaySql, [consumer])).map(({ route }) => route);
