import { columnOf, queryByIndex, type StoreCore } from "../connection.ts";
import type { QueueStatus } from "../queue/queue-status.ts";
import { readRouteNames } from "../queue/route-names.ts";
import { waitingSources } from "../queue/routes.ts";
import { quarantinedSources } from "../queue/stored-sources.ts";
import { isTakenBy, runningTakers } from "../queue/unrouted.ts";

/** A name that stored messages carry, but that no known route has and no running process takes. */
export interface Stray {
  readonly consumer: string;
  /** Empty: they were stored without a name. */
  readonly source: string;
  readonly isWaiting: boolean;
  readonly isQuarantined: boolean;
  /** False if no process or module has told the consumer's routes. A route may have the name then, or the consumer may be an archive. */
  readonly areRoutesKnown: boolean;
}

/** How many of the messages behind a key are looked at, so that the doctor stays fast. */
const mostRead = 10_000;

/** By `waiting_behind`. */
const behindSql = `
select distinct w.source as name
  from (select w.source from inbox.waiting w where w.queue = $1::text and w.state = 'behind' limit ${mostRead}) w`;

/**
 * Lists the stray names of the consumers among these queues. A running process of an earlier release may take names that no route has.
 * Those count for the consumer of a module, which is about to replace that process.
 */
export async function listStrays(
  store: StoreCore,
  queues: readonly QueueStatus[],
): Promise<readonly Stray[]> {
  const routes = await readRouteNames(store);
  const reported = await readRouteNames({ ...store, routes: undefined });
  const takers = await runningTakers(store);
  const found: Stray[] = [];
  for (const { consumer, ready, scheduled, behind, quarantined } of queues) {
    if (consumer === undefined) continue;
    const waiting = [
      ...(ready + scheduled > 0 ? await waitingSources(store, consumer) : []),
      ...(behind > 0 ? await columnOf("name", queryByIndex(store, behindSql, [consumer])) : []),
    ];
    const inQuarantine = quarantined > 0 ? await quarantinedSources(store, consumer) : [];
    const areRoutesKnown = routes.all.some((route) => route.consumer === consumer);
    for (const source of [...new Set([...waiting, ...inQuarantine])].sort()) {
      const staysTaken =
        store.routes?.[0]?.consumer !== consumer || reported.of({ consumer, source }) !== undefined;
      const isTaken = staysTaken && takers.get(consumer)?.some((taker) => isTakenBy(taker, source));
      if (isTaken === true || routes.of({ consumer, source }) !== undefined) continue;
      const [isWaiting, isQuarantined] = [waiting.includes(source), inQuarantine.includes(source)];
      found.push({ consumer, source, isWaiting, isQuarantined, areRoutesKnown });
    }
  }
  return found;
}
