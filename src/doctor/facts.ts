import { tablesApart } from "../store/doctor/citus-placement.ts";
import { listIdFaults } from "../store/doctor/id-faults.ts";
import { ledgerGrowth } from "../store/doctor/ledger-growth.ts";
import { likelyRenames } from "../store/doctor/likely-renames.ts";
import { checkDefinitions } from "../store/doctor/lost-definitions.ts";
import { missingKeys } from "../store/doctor/missing-keys.ts";
import { missingTypes } from "../store/doctor/missing-types.ts";
import { oldTransaction, oldTransactionId } from "../store/doctor/old-transaction.ts";
import {
  allowsTransactions,
  withoutBegin,
  collationChanged,
  serverFacts,
} from "../store/doctor/server-facts.ts";
import { listStranded } from "../store/doctor/stranded-effects.ts";
import { listStrays } from "../store/doctor/strays.ts";
import { tableFaults } from "../store/doctor/table-faults.ts";
import { waitsForEarlier } from "../store/doctor/waits-for-earlier.ts";
import { listUnserved } from "../store/effects/producers.ts";
import { destinationHistories } from "../store/history/destination-history.ts";
import { listPausedParts } from "../store/queue/part-pauses.ts";
import { queueStatus } from "../store/queue/queue-status.ts";
import { routeTraffic } from "../store/queue/route-traffic.ts";
import { lastRuns } from "../store/replay/last-runs.ts";
import { listCleanups } from "../store/retention/task-lease.ts";
import { listRetention } from "../store/retention/list-retention.ts";
import { listSources } from "../store/sources/list-sources.ts";
import { listUnavailable } from "../store/sources/unavailable.ts";
import type { Store } from "../store/store.ts";
import { consumerStates } from "../store/consumer-states.ts";
import { findStuck } from "../store/stuck/stuck.ts";
import { mostCounted } from "./check.ts";
import { idFaults } from "./id-checks.ts";

/** What the checks look at. */
export type Facts = Awaited<ReturnType<typeof readFacts>>;

interface Ages {
  /** How long a transaction may be open, and a vacuum ago. */
  readonly oldMs: number;
  readonly stuckAfterMs: number;
}

/** Reads everything first, so that a check needs no database. */
export async function readFacts(given: Store, now: () => number, { oldMs, stuckAfterMs }: Ages) {
  const canBegin = await allowsTransactions(given);
  const store = canBegin ? given : withoutBegin(given);
  await checkDefinitions(store);
  const askedAt = now();
  const server = await serverFacts(store, canBegin);
  const answeredAt = now();
  const tables = await tableFaults(store, oldMs);
  // Without all rights or transactions, reading the tables could fail. This is a finding itself.
  const rowsOf = async <Row>(list: (store: Store) => Promise<readonly Row[]>): Promise<readonly Row[]> =>
    tables.forbidden.length > 0 || !canBegin ? [] : list(store);
  // On Citus, our rows may carry the transaction ids of another server.
  const [old] = server.citus ? [] : await rowsOf((from) => oldTransactionId(from, oldMs));
  const queues = await rowsOf((from) => queueStatus(from, mostCounted + 1));
  return {
    server,
    /** How far this machine's clock is ahead. The server looked at its own between the two times. */
    aheadMs: Math.max(0, askedAt - server.atMs) + Math.min(0, answeredAt - server.atMs),
    allowsTransactions: canBegin,
    collationChanged: await collationChanged(store, server),
    tables,
    tablesApart: server.citus ? await tablesApart(store) : [],
    oldTransaction: await oldTransaction(store, oldMs, old?.id),
    queues,
    strays: await rowsOf((from) => listStrays(from, queues)),
    stranded: await rowsOf(listStranded),
    stuck: await rowsOf((from) => findStuck(from, stuckAfterMs)),
    stuckAfterMs,
    waitsForEarlier: await rowsOf(waitsForEarlier),
    unserved: await rowsOf(listUnserved),
    missingKeys: await rowsOf(missingKeys),
    missingTypes: await rowsOf(missingTypes),
    consumers: await rowsOf(consumerStates),
    pausedParts: await rowsOf(listPausedParts),
    traffic: await rowsOf((from) => routeTraffic(from, stuckAfterMs)),
    sources: await rowsOf(listSources),
    unavailable: await rowsOf(listUnavailable),
    replays: await rowsOf(lastRuns),
    windows: await rowsOf(listRetention),
    cleanups: await rowsOf(listCleanups),
    histories: await rowsOf(destinationHistories),
    growth: await rowsOf(ledgerGrowth),
    renames: await rowsOf(likelyRenames),
    idFaults: await rowsOf((from) => listIdFaults(from, idFaults)),
  };
}
