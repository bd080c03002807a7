import { onlyValue, query, transaction, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import { destinationPausedSql, isAboutPart, routeDecided } from "./pauses.ts";
import { destinationQueue, queueColumns, queueOf } from "./queue-name.ts";
import { readRouteNames } from "./route-names.ts";

/** One route of a consumer, or one destination. */
export interface Pausable {
  /** The consumer of the route. */
  readonly consumer?: string | undefined;
  /** The route's name. */
  readonly route?: string | undefined;
  /** The destination's name. */
  readonly destination?: string | undefined;
}

/** A route or a destination that someone has paused. */
export interface PausedPart extends Pausable, Decider {
  /** For how long, in milliseconds. */
  readonly pausedMs: number;
}

/** `the route refunds of shop`, `the destination payouts`, or the name of a consumer. */
export function partName({ consumer, route, destination }: Pausable, show: (name: string) => string): string {
  if (destination !== undefined) return `the destination ${show(destination)}`;
  return route === undefined ? show(consumer!) : `the route ${show(route)} of ${show(consumer!)}`;
}

/** The arguments of `inbox pause` and `inbox resume` that name a part, or a consumer. */
export function partWords({ consumer, route, destination }: Pausable): readonly string[] {
  if (destination !== undefined) return ["--destination", destination];
  return route === undefined ? [consumer!] : [consumer!, "--route", route];
}

/** The last pause or resume of a part. */
export interface PartDecision extends Pausable, Decider {
  readonly isOn: boolean;
  readonly ageMs: number;
}

/** Whether someone has paused a destination. */
export const isDestinationPaused = (store: StoreCore, destination: string): Promise<boolean> =>
  onlyValue(query(store, `select ${destinationPausedSql} as "isOn"`, [destinationQueue(destination)]));

/** By `decision_part_pause`. */
const lastSql = `
select ${queueColumns("d.queue")}, d.subject ->> 'route' as route, starts_with(d.kind, 'pause') as "isOn", d.decided_by as by, d.reason as why,
       (extract(epoch from statement_timestamp() - d.decided_at) * 1000)::float8 as "ageMs"
  from (select distinct on (d.queue, ${routeDecided}) d.* from inbox.decision d
         where ${isAboutPart} order by d.queue, ${routeDecided}, d.id desc) d
 order by d.id desc`;

export const isSamePart = (a: Pausable, b: Pausable): boolean =>
  queueOf(a) === queueOf(b) && a.route === b.route;

/** The last decision about each part, the newest first. A decision about a route also holds after the route is renamed. */
export async function lastPartDecisions(store: StoreCore): Promise<readonly PartDecision[]> {
  const rows = await query<PartDecision>(store, lastSql);
  if (rows.length === 0) return rows;
  const names = await readRouteNames(store);
  return rows
    .map((row) => ({ ...row, route: names.of({ consumer: row.consumer, source: row.route }) ?? row.route }))
    .filter((row, at, all) => all.findIndex((one) => isSamePart(one, row)) === at);
}

/** The routes and destinations that are paused now, the newest pause first. */
export const listPausedParts = async (store: StoreCore): Promise<readonly PausedPart[]> =>
  (await lastPartDecisions(store)).flatMap(({ isOn, ageMs, ...part }) =>
    isOn ? { ...part, pausedMs: ageMs } : [],
  );

/** Whether a part is paused in this schema. */
export const isPartPaused = async (store: StoreCore, part: Pausable): Promise<boolean> =>
  (await listPausedParts(store)).some((one) => isSamePart(one, part));

/** Pauses or resumes a part, and records who did. Resolves with false, and records nothing, if that changes nothing. */
export async function recordPartPause(
  store: StoreCore,
  { kind, part }: { readonly kind: "pause" | "resume"; readonly part: Pausable },
  decider: Decider,
): Promise<boolean> {
  if ((await isPartPaused(store, part)) === (kind === "pause")) return false;
  const decision = {
    kind: `${kind}-${part.route === undefined ? "destination" : "route"}`,
    queue: queueOf(part),
    subject: { ...part },
  };
  await transaction(store, (connection) => insertDecision(connection, decider, decision));
  return true;
}
