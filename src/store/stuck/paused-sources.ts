import { query, type StoreCore } from "../connection.ts";
import { detourIn } from "../many-schemas/detour-name.ts";
import { homeOf } from "../many-schemas/home.ts";
import { inTime } from "../many-schemas/in-time.ts";
import { lastPartDecisions, type PartDecision } from "../queue/part-pauses.ts";
import { queueOf } from "../queue/queue-name.ts";
import { readRouteNames } from "../queue/route-names.ts";

/** By `source_pkey`. */
const readSql =
  "select s.source, s.route from inbox.source s where s.consumer = $1::text and s.route is not null";

/** Another schema may be locked, or belong to another application. In doubt, nothing is paused there. */
const decisionsIn = (other: StoreCore): Promise<readonly PartDecision[]> =>
  lastPartDecisions(inTime(other)).catch(() => []);

/**
 * The sources of a queue whose route or destination is paused, or was within the last `withinMs`: the names under which messages wait,
 * and those of brokers. Effects have the source `""`.
 */
export async function pausedSources(
  store: StoreCore,
  name: string,
  withinMs: number,
): Promise<readonly string[]> {
  const detour = store.schema === "inbox" ? detourIn(name) : undefined;
  const queues = [name, detour?.consumer];
  const other = detour
    ? { ...store, schema: detour.schema }
    : (await homeOf(inTime(store), name).catch(() => undefined))?.store;
  const paused = [...(await lastPartDecisions(store)), ...(other ? await decisionsIn(other) : [])].filter(
    (one) => queues.includes(queueOf(one)) && (one.isOn || one.ageMs <= withinMs),
  );
  if (paused.length === 0) return [];
  if (paused[0]!.destination !== undefined) return [""];
  const consumer = paused[0]!.consumer!;
  const stored = (await readRouteNames(store)).all.filter((one) => one.consumer === consumer);
  const read = await query<{ readonly source: string; readonly route: string }>(store, readSql, [consumer]);
  return paused.flatMap(({ route }) => [
    route!,
    ...[...stored, ...read].filter((one) => one.route === route).map(({ source }) => source),
  ]);
}

/** Returns the rows whose source `pausedSources` does not name. */
export async function withoutPaused<
  Row extends { readonly consumer?: string | undefined; readonly source: string | undefined },
>(store: StoreCore, rows: readonly Row[], withinMs: number): Promise<readonly Row[]> {
  const paused = new Map<string | undefined, readonly string[]>();
  for (const queue of new Set(rows.map(queueOf)))
    paused.set(queue, await pausedSources(store, queue!, withinMs));
  return rows.filter((row) => !paused.get(queueOf(row))!.includes(row.source ?? ""));
}
