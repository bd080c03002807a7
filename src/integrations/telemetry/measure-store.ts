import { storeMetrics as metrics } from "../../observe/metrics.ts";
import type { Tally } from "../../observe/tally.ts";
import { countRecovered, ledgerAge } from "../../store/ledger-figures.ts";
import { countDecided } from "../../store/quarantine/decision.ts";
import { listPausedParts, type Pausable } from "../../store/queue/part-pauses.ts";
import { listPaused } from "../../store/queue/pauses.ts";
import { queueStatus } from "../../store/queue/queue-status.ts";
import { listRetention } from "../../store/retention/list-retention.ts";
import { storageSize } from "../../store/storage-size.ts";
import { countStuck, findStuck } from "../../store/stuck/stuck.ts";
import type { Store } from "../../store/store.ts";
import { routeStatus } from "../../store/queue/route-status.ts";

/** Millions of effects may wait for their day, and counting them would read them all at each scrape. */
const mostScheduled = 10_000;

/** Replaces what the tally knows about the database. After a failure it knows nothing. */
export async function measureStore(store: Store, tally: Tally): Promise<void> {
  try {
    const [queues, routes, stuck, retention, decided, sizes, recovered, ledgerSeconds] = [
      await queueStatus(store, undefined, mostScheduled),
      await routeStatus(store),
      await findStuck(store),
      await listRetention(store),
      await countDecided(store),
      await storageSize(store),
      await countRecovered(store),
      await ledgerAge(store),
    ];
    const pauses: readonly Pausable[] = [...(await listPaused(store)), ...(await listPausedParts(store))];
    clear(tally);
    for (const { consumer = "", route = "", destination = "" } of pauses)
      tally.record(metrics.paused, [consumer, route, destination], 1);
    for (const { consumer, destination, ...queue } of queues) {
      const name = consumer ?? destination!;
      const [waiting, age] =
        consumer === undefined
          ? [metrics.outboxEffects, metrics.outboxAge]
          : [metrics.waitingMessages, metrics.waitingAge];
      for (const state of ["ready", "scheduled", "behind"] as const)
        tally.record(waiting, [name, state], queue[state]);
      tally.record(age, [name], (queue.oldestMs ?? 0) / 1_000);
      if (consumer === undefined) tally.record(waiting, [name, "quarantined"], queue.quarantined);
      else tally.record(metrics.quarantineOpen, [name], queue.quarantined);
    }
    for (const queue of [...queues, ...stuck]) {
      const metric = queue.consumer === undefined ? metrics.stuckEffects : metrics.stuckMessages;
      tally.record(metric, [queue.consumer ?? queue.destination!], countStuck(stuck, queue));
    }
    // A consumer has a row for each producer with a window of its own.
    for (const [consumer, rows] of Map.groupBy(retention, (row) => row.consumer)) {
      const overdueMs = Math.max(0, ...rows.map((row) => row.overdueMs));
      tally.record(metrics.ledgerOverdue, [consumer], overdueMs / 1_000);
    }
    for (const { kind, entries } of decided) tally.record(metrics.quarantineDecided, [kind], entries);
    for (const { table, bytes } of sizes) tally.record(metrics.storageSize, [table], bytes);
    for (const { consumer, messages } of recovered)
      tally.record(metrics.quarantineRecovered, [consumer], messages);
    tally.record(metrics.ledgerAge, [], ledgerSeconds);
    for (const { consumer, route, ...counts } of routes) {
      for (const state of ["ready", "scheduled", "behind"] as const)
        tally.record(metrics.routeWaiting, [consumer, route, state], counts[state]);
      tally.record(metrics.routeAge, [consumer, route], (counts.oldestMs ?? 0) / 1_000);
      tally.record(metrics.routeQuarantine, [consumer, route], counts.quarantined);
      tally.record(metrics.routeTaken, [consumer, route], counts.taken);
      for (const [reason, requests] of Object.entries(counts.refused))
        tally.record(metrics.routeRefused, [consumer, route, reason], requests);
      if (counts.lastTakenMs !== undefined)
        tally.record(metrics.routeTakenAge, [consumer, route], counts.lastTakenMs / 1_000);
      tally.record(metrics.routeRefusing, [consumer, route], Number(counts.refusing !== undefined));
    }
  } catch (error) {
    clear(tally);
    throw error;
  }
}

const clear = (tally: Tally): void => Object.values(metrics).forEach((metric) => tally.clear(metric));
