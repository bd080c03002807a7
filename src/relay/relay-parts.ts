import { Alarm } from "../doctor/alarm.ts";
import { producerList, runRelayAdvice } from "../doctor/stuck-checks.ts";
import { familyOf } from "../message/descent.ts";
import { createLog } from "../observe/log.ts";
import { CrashGuard } from "../queue/crash-guard.ts";
import { transaction } from "../store/connection.ts";
import { listUnserved, openOwnSlots, ownQueue } from "../store/effects/producers.ts";
import { declareResultRoutes } from "../store/effects/result-routes.ts";
import { recordFormerName } from "../store/former-names.ts";
import { resultRoutesOf } from "../store/history/destination-history.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { destinationQueue, relayQueue } from "../store/queue/queue-name.ts";
import { onlyPauses, reportDestinations, type ReportAnswer } from "../store/workers/report.ts";
import type { WatchedRelayOptions } from "./create-relay.ts";
import { withProblem, type DestinationHealth } from "./destination-health.ts";
import { destinationSettings } from "./destination-settings.ts";
import { DestinationWorker } from "./destination-worker.ts";
import type { RelayLimits } from "./limits.ts";
import { PollPace } from "./poll-pace.ts";
import type { RelayContext } from "./relay-context.ts";
import { StoreWatch } from "./store-watch.ts";

/** What a relay has for one schema. */
export interface RelayParts {
  readonly context: RelayContext;
  readonly workers: readonly DestinationWorker[];
  /** The `ownQueue` of each destination. */
  readonly queues: readonly string[];
  /** Makes their slots, and reports the effects that no relay sends. */
  readonly open: () => Promise<void>;
  readonly alarm: Alarm | undefined;
  readonly stopTimeoutMs: number;
  /** Writes the health of all destinations to the database. `closed`: for the last time. Never rejects. */
  readonly report: (closed: boolean) => Promise<void>;
  readonly health: () => Readonly<Record<string, DestinationHealth>>;
}

/** Checks the destinations and makes the parts. Starts nothing. */
export function relayParts(
  limits: RelayLimits,
  options: WatchedRelayOptions,
  { store, asked }: Pick<RelayContext, "store" | "asked">,
): RelayParts {
  const { workerLeaseMs: leaseMs = 10_000, stopTimeoutMs = 10_000, maxCrashes = 3 } = options;
  const names = Object.keys(options.destinations);
  const log = createLog(options.logger, store.sealer.seals);
  const { producer, failureRoutes, onProblem } = options;
  const queues = names.map((name) => ownQueue(name, producer));
  const home = isSchemaStores(options.store) ? options.store.home : store;
  const watch = new StoreWatch(store, {
    log,
    queues: names.map(destinationQueue),
    outage: options.outage,
    isTenant: store.schema !== home.schema,
  });
  const alarm = onProblem && new Alarm({ store, onProblem, log });
  const pace = new PollPace(store, limits, producer);
  // Shorter than the leases of slots: when the slots of a dead relay are free, the others know that it is dead.
  const lifeMs = Math.max(50, Math.floor(leaseMs / 3));
  const guard = new CrashGuard({
    store,
    queue: relayQueue,
    leaseMs: lifeMs,
    // With a short lease, a heartbeat cannot wait for the next look.
    inTransaction: lifeMs >= 6 * limits.quietPollMs ? pace.inTransaction : undefined,
    maxCrashes,
    onError: watch.failed,
  });
  const context: RelayContext = {
    store,
    producer,
    home,
    failureRoutes,
    guard,
    watch,
    pace,
    leaseMs,
    limits,
    log,
    asked,
  };
  const workers = names.map(
    (name) => new DestinationWorker(destinationSettings(name, options.destinations[name]!), context),
  );
  const own = [producer, ...(options.renamed ?? [])].map(familyOf);
  const health: RelayParts["health"] = () =>
    Object.fromEntries(workers.map((worker) => [worker.name, healthOf(worker, watch, own)]));
  const report = healthReport(context, workers);

  async function open(): Promise<void> {
    // The former producer then shares the slots.
    if (options.renamed !== undefined) await recordFormerName(store, ...options.renamed);
    const resultRoutes = resultRoutesOf(store);
    if (resultRoutes.length > 0)
      await transaction(store, (tx) => declareResultRoutes(tx, resultRoutes, { overrides: true }));
    await openOwnSlots(store, queues);
    const unserved = (await listUnserved(store, queues)).filter((one) => names.includes(one.destination));
    if (unserved.length > 0)
      log.warn(
        `Effects of ${producerList(unserved)} wait, and no relay of theirs is running. This one does not send them. ${runRelayAdvice}`,
      );
  }

  return { context, workers, queues, open, alarm, stopTimeoutMs, report, health };
}

/** The health of a destination, with the stuck effects of the producers `own`, and any problem of the database. */
function healthOf(worker: DestinationWorker, watch: StoreWatch, own: readonly string[]): DestinationHealth {
  const stuck = watch.stuck.found.filter(
    ({ destination, producer }) =>
      destination === worker.name && (producer === undefined || own.includes(familyOf(producer))),
  );
  return withProblem(stuck.length === 0 ? worker.health() : { ...worker.health(), stuck }, watch.problem);
}

/** Returns a function that writes the health of all destinations to the database, for `inbox status`. */
function healthReport(context: RelayContext, workers: readonly DestinationWorker[]): RelayParts["report"] {
  const { store, guard, watch, pace } = context;
  const lastAsked = new Map<string, string | undefined>();
  const forgot = new Map<string, string | undefined>();
  const obeyed = new Set<string>();
  const obey = async ({ destination, tryNow, tryTenants = "{}", erased }: ReportAnswer): Promise<void> => {
    const worker = workers.find(({ name }) => name === destination);
    if (erased !== undefined && erased !== forgot.get(destination)) worker?.eraseError();
    forgot.set(destination, erased);
    for (const [tenant, request] of Object.entries(JSON.parse(tryTenants) as Record<string, string>)) {
      if (!obeyed.has(request)) await worker?.endPauses(tenant);
      obeyed.add(request);
    }
    if (tryNow === lastAsked.get(destination)) return;
    if (tryNow?.startsWith(onlyPauses) === true) await worker?.endPauses();
    else await worker?.tryNow();
    lastAsked.set(destination, tryNow);
  };
  return (closed) => {
    if (!closed) for (const one of workers) one.lookForPause();
    const healths = workers.map((one) => ({
      destination: one.name,
      producer: context.producer,
      ...one.health(),
      forgot: forgot.get(one.name),
    }));
    const inTransaction = pace.isQuiet ? pace.inTransaction : undefined;
    return reportDestinations(store, guard.workerId, healths, closed, inTransaction)
      .then(async (answers) => void (await Promise.all(answers.map(obey))))
      .catch(watch.failed);
  };
}
