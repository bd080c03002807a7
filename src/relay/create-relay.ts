import { alarmFrom, type OnProblem } from "../doctor/alarm.ts";
import { invalidOption } from "../errors.ts";
import { showValue } from "../message/show-value.ts";
import { createLog, type Logger } from "../observe/log.ts";
import { CrashGuard } from "../queue/crash-guard.ts";
import { checkStore } from "../store/check-store.ts";
import { destinationQueue, relayQueue } from "../store/queue/queue-name.ts";
import { openSlots } from "../store/queue/slots.ts";
import { isSchemaStores, type SchemaStores } from "../store/many-schemas/schema-stores.ts";
import type { Store } from "../store/store.ts";
import { checkNames, type OptionNames } from "../options/known-options.ts";
import { wholeNumber } from "../options/whole-number.ts";
import { reportHealth, withProblem, withStuck, type DestinationHealth } from "./destination-health.ts";
import { destinationSettings } from "./destination-settings.ts";
import { DestinationWorker } from "./destination-worker.ts";
import type { DeliverFunction, Destination } from "./destination.ts";
import { relayLimits, type RelayLimits } from "./limits.ts";
import { pollForWork } from "./poll.ts";
import type { RelayContext } from "./relay-context.ts";
import { relayLife, type RelayLife } from "./relay-life.ts";
import { relaySchemas } from "./relay-schemas.ts";
import { StoreWatch } from "./store-watch.ts";
import { tuned } from "../util/tuning.ts";

export interface RelayOptions {
  /** Where the effects are requested: `postgres(pool)`. For many schemas, see docs/many-schemas.md. */
  readonly store: Store | SchemaStores;
  /** Where effects go, by name. Effects for other names wait for a relay that has them. */
  readonly destinations: Readonly<Record<string, Destination | DeliverFunction>>;
  /**
   * How long a relay may be silent before it counts as dead, in milliseconds. Its effects then go to other relays. Default
   * 10,000.
   */
  readonly workerLeaseMs?: number | undefined;
  /** How long `stop` waits for answers before it ends the calls, in milliseconds. Default 10,000. */
  readonly stopTimeoutMs?: number | undefined;
  /**
   * How often the process may die while it sends an effect before the effect goes to quarantine. Default 3, because a kill from
   * outside looks the same.
   */
  readonly maxCrashes?: number | undefined;
  /** Takes what the relay logs: `console`, pino, winston or your own. Default: warnings and errors go to stderr. */
  readonly logger?: Logger | undefined;
  /** Called once for each new problem, as in `createInbox`. */
  readonly onProblem?: OnProblem | undefined;
}

/** Sends effects to their destinations. Any number of relays, in any number of processes, share the work. */
export interface Relay extends RelayLife {
  /** Looks for effects now. Call it after a commit in the same process, to save up to 25 ms. */
  wake(): void;
  health(): Readonly<Record<string, DestinationHealth>>;
}

const optionNames: OptionNames<RelayOptions> = {
  store: true,
  destinations: true,
  workerLeaseMs: true,
  stopTimeoutMs: true,
  maxCrashes: true,
  logger: true,
  onProblem: true,
};

/** Makes a relay. Throws `invalid-option` for wrong options. Opens no connection yet. */
export const createRelay = (options: RelayOptions): Relay =>
  createRelayWith(tuned(options, relayLimits), options);

/** `createRelay` with other limits, for tests. */
export function createRelayWith(limits: RelayLimits, options: RelayOptions): Relay {
  checkNames("", options, optionNames);
  const { store } = options;
  if (isSchemaStores(store)) return relaySchemas(limits, { ...options, store }, createRelayWith);
  return createOneRelay(limits, options, store);
}

function createOneRelay(limits: RelayLimits, options: RelayOptions, store: Store): Relay {
  checkStore(store);
  const names = Object.keys(options.destinations ?? {});
  if (names.length === 0) throw invalidOption("destinations must have at least one destination.");
  const leaseMs = wholeNumber("workerLeaseMs", options.workerLeaseMs, 10_000, 100, 86_400_000);
  const stopTimeoutMs = wholeNumber("stopTimeoutMs", options.stopTimeoutMs, 10_000, 0, 86_400_000);
  const log = createLog(options.logger);
  const watch = new StoreWatch(store, log, names.map(destinationQueue));
  const alarm = alarmFrom(store, options.onProblem, log);
  const guard = new CrashGuard({
    store,
    queue: relayQueue,
    // Shorter than the leases of slots: when the slots of a dead relay are free, the others know that it is dead.
    leaseMs: Math.max(50, Math.floor(leaseMs / 3)),
    maxCrashes: wholeNumber("maxCrashes", options.maxCrashes, 3, 1, 1_000),
    onError: watch.failed,
  });
  const context: RelayContext = { store, guard, watch, leaseMs, limits, log };
  const workers = names.map(
    (name) => new DestinationWorker(destinationSettings(name, options.destinations[name]!), context),
  );
  let stopPolling: () => void = () => undefined;
  let stopReporting: () => Promise<void> = () => Promise.resolve();

  async function start(): Promise<void> {
    await openSlots(store, names.map(destinationQueue));
    await guard.start();
    stopReporting = reportHealth(context, workers);
    for (const worker of workers) worker.start();
    stopPolling = pollForWork(context, workers);
    watch.start();
    alarm?.start();
    log.info(`The relay sends to ${names.map((name) => showValue(name)).join(", ")}.`);
  }

  async function stop(): Promise<void> {
    stopPolling();
    watch.stop();
    await Promise.all(workers.map((worker) => worker.stop(stopTimeoutMs)));
    await alarm?.stop();
    await stopReporting();
    await guard.stop();
    log.flush();
    const healths = workers.map((worker) => worker.health());
    const sent = healths.reduce((sum, health) => sum + health.sent, 0);
    const failed = healths.reduce((sum, health) => sum + health.failed, 0);
    log.info(`The relay has stopped. Effects sent: ${sent}, attempts failed: ${failed}.`);
  }

  return {
    ...relayLife({ start, stop, stores: () => Promise.resolve([store]), destinations: names }),
    wake() {
      for (const worker of workers) worker.wake();
    },
    health: () =>
      Object.fromEntries(
        workers.map((worker) => [
          worker.name,
          withProblem(withStuck(worker, watch.stuck.found), watch.problem),
        ]),
      ),
  };
}
