import { Alarm } from "../doctor/alarm.ts";
import { ignore, InboxError } from "../errors.ts";
import { errorToLog } from "../message/error-text.ts";
import { createLog } from "../observe/log.ts";
import type { ScheduledCall } from "../queue/scheduled-call.ts";
import type { TimeBudget } from "../queue/time-budget.ts";
import { ownQueue } from "../store/effects/producers.ts";
import { advanceLines } from "../store/effects/tenant-lines.ts";
import { resultRoutesOf } from "../store/history/destination-history.ts";
import { refuseIfAway } from "../store/many-schemas/refuse-if-away.ts";
import { finishDecisions } from "../store/quarantine/finish-decisions.ts";
import { readBacklogs } from "../store/queue/backlog.ts";
import { destinationQueue } from "../store/queue/queue-name.ts";
import { withWork } from "../store/queue/with-work.ts";
import type { Store } from "../store/store.ts";
import { noteSchedule } from "../store/workers/schedule.ts";
import { inTurns } from "../util/in-turns.ts";
import { tuned, tuning } from "../util/tuning.ts";
import type { RelayOptions, WatchedRelayOptions } from "./create-relay.ts";
import { reportRegularly, withProblem, type DestinationHealth } from "./destination-health.ts";
import { destinationSettings } from "./destination-settings.ts";
import type { Destination } from "./destination.ts";
import { LastLooks } from "./last-looks.ts";
import type { RelayLimits } from "./limits.ts";
import { firstPauseMs, type AskedPause } from "./pause.ts";
import { pollForWork } from "./poll.ts";
import { relayParts, type RelayParts } from "./relay-parts.ts";
import { refuseLateRepeats } from "./repeat-window.ts";
import { shareDestination, type SharedDestination } from "./share-destination.ts";
import { sumHealths } from "./sum-healths.ts";

export interface RelayOnceParts {
  readonly limits: RelayLimits;
  readonly options: WatchedRelayOptions;
  /** The stores of all schemas that the relay serves. */
  readonly stores: () => Promise<readonly Store[]>;
  /** With many schemas: a logger that names the schema. */
  readonly loggerOf?: (schema: string) => RelayOptions["logger"];
}

/** One call of `start` with `call`. */
interface Sending {
  readonly call: ScheduledCall;
  readonly stopping: AbortSignal;
  readonly destinations: Readonly<Record<string, Destination>>;
  /** Why a destination could not be opened. */
  readonly unopened: Map<string, string>;
  /** A pause that a destination asks for holds at once for all schemas. */
  readonly asked: ReadonlyMap<string, AskedPause>;
  /** One for each schema that had effects. */
  readonly relays: RelayParts[];
}

const schemasAtOnce = 4;

/**
 * Sends what is due, for any number of calls. Each call has workers of its own, so it leaves nothing behind. The destinations are opened
 * only if something is due, and closed when the last call ends.
 */
export class RelayOnce {
  readonly #parts: RelayOnceParts;
  #shared: readonly SharedDestination[] = [];
  #calls = 0;
  #closing: Promise<unknown> = Promise.resolve();
  #last: Sending | undefined;

  constructor(parts: RelayOnceParts) {
    this.#parts = parts;
  }

  /** How each destination did in the last call, if that call had effects. */
  health(): Readonly<Record<string, DestinationHealth>> {
    const { relays = [], unopened } = this.#last ?? {};
    const sums = Object.entries(sumHealths(relays.map((relay) => relay.health())));
    return Object.fromEntries(sums.map(([name, sum]) => [name, withProblem(sum, unopened?.get(name))]));
  }

  /** Rejects if a schema is away, after the other schemas are served. */
  readonly send = async (call: ScheduledCall, stopping: AbortSignal): Promise<void> => {
    const { options, stores, limits } = this.#parts;
    for (const [name, given] of Object.entries(options.destinations))
      refuseLateRepeats(destinationSettings(name, given), call.everyMs);
    if (this.#calls++ === 0)
      this.#shared = Object.entries(options.destinations).map(([name, given]) =>
        shareDestination(name, given),
      );
    const destinations: Record<string, Destination> = {};
    const asked = new Map(this.#shared.map(({ name }) => [name, { until: 0 }]));
    const sending: Sending = { call, stopping, destinations, asked, unopened: new Map(), relays: [] };
    for (const { name, destination } of this.#shared)
      destinations[name] = Object.assign(timed(destination, call.effects), {
        open: () => this.#open(destination, (text) => sending.unopened.set(name, text)),
        [tuning]: tuned(options.destinations[name], limits),
      });
    this.#last = sending;
    try {
      const isOver = (): boolean => stopping.aborted || call.effects.isUsedUp();
      const all = await stores();
      const served = await inTurns(all, { atOnce: schemasAtOnce, isOver }, (one) =>
        this.#serve(sending, one),
      );
      if (!served) call.effects.noteDue(0);
    } finally {
      if (--this.#calls === 0) {
        const closed = this.#shared.filter((one) => one.wasOpened()).map((one) => one.close().catch(ignore));
        await (this.#closing = Promise.all(closed));
      }
    }
  };

  async #open(destination: Destination, onFailure: (text: string) => void): Promise<void> {
    await this.#closing;
    try {
      await destination.open?.();
    } catch (error) {
      onFailure(errorToLog(error));
      throw error;
    }
  }

  async #serve(sending: Sending, store: Store): Promise<void> {
    const { limits, options, loggerOf } = this.#parts;
    const { call, stopping, destinations, unopened, asked } = sending;
    const { producer, onProblem } = options;
    const queues = Object.keys(destinations).map((name) => ownQueue(name, producer));
    const logger = loggerOf?.(store.schema) ?? options.logger;
    const log = createLog(logger, store.sealer.seals);
    if (loggerOf !== undefined) await refuseIfAway(store);
    if (call.everyMs !== undefined)
      await noteSchedule(store, Object.keys(destinations).map(destinationQueue), {
        everyMs: call.everyMs,
        producer,
      });
    call.served({ store, log, alarm: onProblem && new Alarm({ store, onProblem, log }) });
    await finishDecisions(store, stopping);
    let turns = await nextTurns(store, producer, destinations);
    let backlogs = await readBacklogs(store, queues);
    await options.outage.answered();
    let relay: RelayParts | undefined;
    if (backlogs.some(({ dueInMs }) => dueInMs === 0)) {
      // A scheduled call has no stream to wait for.
      relay = relayParts({ ...limits, gatherMs: 0 }, { ...options, logger, destinations }, { store, asked });
      sending.relays.push(relay);
      await sendDue(sending, relay);
      call.reports += (options.failureRoutes?.size ?? 0) + resultRoutesOf(store).length;
      turns = await nextTurns(store, producer, destinations);
      backlogs = await readBacklogs(store, queues);
    }
    const healths = relay?.health() ?? {};
    for (const name of Object.keys(destinations)) {
      const pausedMs = unopened.has(name) ? firstPauseMs : (healths[name]?.pausedForMs ?? 0);
      const dueInMs = backlogs.find(({ queue }) => queue === ownQueue(name, producer))?.dueInMs;
      const turnInMs = turns.get(name) ?? Infinity;
      const limitedMs = relay?.workers.find((worker) => worker.name === name)?.limiter?.closedForMs ?? 0;
      if (dueInMs !== undefined && healths[name]?.pausedByOperator !== true)
        call.effects.noteDue(Math.max(Math.min(dueInMs, turnInMs), pausedMs, limitedMs));
    }
  }
}

/**
 * Makes the first effect of each tenant's line due at its turn, and resolves with the milliseconds until then, by destination. A call can end
 * with a whole line postponed, and without this no later call would see anything due.
 */
async function nextTurns(
  store: Store,
  producer: string,
  destinations: Sending["destinations"],
): Promise<ReadonlyMap<string, number>> {
  const turns = new Map<string, number>();
  for (const [name, { rateLimit }] of Object.entries(destinations)) {
    const turnInMs =
      rateLimit?.maxPerTenant === undefined
        ? undefined
        : await advanceLines(store, { destination: name, producer }, { count: 1 });
    if (turnInMs !== undefined) turns.set(name, Math.max(0, Math.ceil(turnInMs)));
  }
  return turns;
}

/** Runs the relay of one schema until it can send nothing more. */
async function sendDue({ call, stopping, unopened }: Sending, relay: RelayParts): Promise<void> {
  const { context, workers, queues, open, report, stopTimeoutMs } = relay;
  const { store, producer, guard, watch, log } = context;
  const looks = workers.map((worker) => new LastLooks(worker));

  async function isDone(): Promise<boolean> {
    if (watch.away) throw new InboxError("store-unavailable", watch.problem!);
    if (stopping.aborted) return true;
    const going = looks.filter((one) => !one.isHeldUp && !unopened.has(one.worker.name));
    if (!going.every((one) => one.isQuiet)) return false;
    const { queues: due } = await withWork(store, queues, false);
    if (!going.every((one) => one.isQuiet)) return false;
    const left = going.filter(({ worker }) => due.includes(ownQueue(worker.name, producer)));
    return left.filter((one) => call.waitsForOthers || !one.isInVain()).length === 0;
  }

  let stopPolling: () => void = ignore;
  let stopReporting: (() => Promise<void>) | undefined;
  try {
    await open();
    await guard.start();
    stopReporting = reportRegularly(report, context.limits);
    if (call.effects.isUsedUp()) return;
    for (const worker of workers) worker.start({ isScheduled: true });
    stopPolling = pollForWork(context, workers);
    await call.until(call.effects, isDone);
  } finally {
    stopPolling();
    const graceMs = call.effects.graceMs(stopTimeoutMs);
    await Promise.all(workers.map((worker) => worker.stop(graceMs)));
    await stopReporting?.();
    await guard.stop();
    log.flush();
    for (const { sent, failed } of workers.map((worker) => worker.health())) {
      call.attempts.sent += sent;
      call.attempts.failed += failed;
    }
  }
}

/** The same destination, whose calls tell the budget how long they take. */
function timed(destination: Destination, budget: TimeBudget): Destination {
  return destination.deliverBatch === undefined
    ? { ...destination, deliver: (...call) => budget.timed(async () => destination.deliver!(...call)) }
    : { ...destination, deliverBatch: (...call) => budget.timed(() => destination.deliverBatch!(...call)) };
}
