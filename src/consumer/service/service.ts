import { codeOf, ignore } from "../../errors.ts";
import type { Run } from "../../inbox/run/run.ts";
import { startOf } from "../../inbox/run/started.ts";
import type { Work } from "../../inbox/run/work.ts";
import type { Relay } from "../../relay/create-relay.ts";
import { onStopRequest } from "../../util/stop-request.ts";
import { within } from "../../util/within.ts";
import { Entrance, type Served } from "./entrance.ts";
import type { SourceRoute } from "./source-route.ts";
import { serviceHealth, type ServiceHealth } from "./service-health.ts";

/** An option for a host that must start without its broker, and restarts the service itself: a source that fails to start rejects `finished`. */
export const restartedByHost: unique symbol = Symbol("restarted by its host");

/** What a service runs, and how. See `StartOptions`. */
export interface ServiceParts {
  /** The receivers of the routes with a webhook, by their paths. */
  readonly receivers: Readonly<Record<string, Served>>;
  /** Functions that begin to make the sources, by the names of their routes. */
  readonly sources: Readonly<Record<string, () => SourceRoute>>;
  /** Functions that start the other routes, by their names. */
  readonly workers: Readonly<Record<string, () => Work>>;
  readonly relay: Relay | undefined;
  /** `false`: no server. */
  readonly port: number | false;
  readonly host?: string | undefined;
  readonly drainMs?: number | undefined;
  readonly signals?: boolean | undefined;
  readonly [restartedByHost]?: boolean;
  /** Stops the service when it aborts, also during the start. */
  readonly closed: AbortSignal;
  /** Called last, also after a failed start. */
  readonly close: () => Promise<unknown>;
}

/** A running service. */
export interface Service extends AsyncDisposable {
  /** Resolves when all parts have stopped. If one run or worker ends, all stop. Rejects with the first error of a part, or of `close`. */
  readonly finished: Promise<void>;
  /**
   * Stops taking requests and messages, finishes what has begun, stops the relay, and calls `close`. May be called twice.
   *
   * @remarks
   * Running handlers get `stopTimeoutMs` to finish, and are then rolled back. That does not count as a failed attempt. Handlers of
   * webhooks keep running, but their HTTP connections are closed after about 10 seconds. The relay then gets `stopTimeoutMs` for its
   * open calls.
   *
   * If some webhooks are still neither applied nor stored, as in a database outage, the service waits for up to `handlerTimeoutMs` plus
   * 5 seconds. Only then is the pool closed.
   */
  readonly stop: () => Promise<void>;
  /** The health of all parts. Never rejects. */
  readonly health: () => Promise<ServiceHealth>;
  /** Answers a request to a receiver or to `/health`, for a server of your own. Never rejects. */
  readonly fetch: (request: Request) => Promise<Response>;
  /** The port that it listens on, if any. */
  readonly port: number | undefined;
}

/** Short, because some platforms kill a process 10 seconds after SIGTERM. */
const defaultDrainMs = 2_000;
/** The highest value of `drainMs`. */
export const maxDrainMs = 3_600_000;

/** How long the start waits for sources and workers. A broker may be silent, and a worker may wait for a table that requests do not need. */
const startWaitMs = 10_000;
/** For this part of that time nothing runs, so that a mistake in one source ends the start before other routes have read anything. */
const makeWaitMs = 2_000;

/**
 * Starts the relay, then the runs and workers, and then takes requests. Stops them in the opposite order. If a start fails, it stops
 * what has started and rejects. A silent broker only delays the start: see `SourceConnector`.
 */
export async function startService(parts: ServiceParts): Promise<Service> {
  const { receivers, workers, relay, port, host, signals = true, close } = parts;
  const running = new Map<string, Run | Work>();
  const sources = new Map<string, SourceRoute>();
  const stopping = new AbortController();
  const stopAsked = new Promise((resolve) => stopping.signal.addEventListener("abort", resolve));
  const errors: unknown[] = [];
  const fail = (error: unknown): void => void errors.push(error);
  const health = (): Promise<ServiceHealth> => serviceHealth(running, relay, stopping.signal);
  const entrance = new Entrance(receivers, health);
  let drainMs = parts.drainMs;
  let isReady = false;

  function onSignal(signal: NodeJS.Signals): void {
    const isBalanced = entrance.port !== undefined && Object.keys(receivers).length > 0;
    if (signal === "SIGTERM" && isBalanced) drainMs ??= defaultDrainMs;
    askToStop();
  }

  function askToStop(): void {
    stopping.abort();
  }

  function begin(name: string, part: Run | Work): void {
    running.set(name, part);
    void part.finished.catch(fail).then(askToStop);
  }

  const waitFor = (all: readonly Promise<void>[], ms: number): Promise<boolean> =>
    within(Promise.race([Promise.all(all), stopAsked]), ms);

  function refused(error: unknown): void {
    if (parts[restartedByHost] !== true || codeOf(error) === "invalid-option") throw error;
    fail(error);
    askToStop();
  }

  async function start(): Promise<void> {
    if (parts.closed.aborted) return askToStop();
    parts.closed.addEventListener("abort", askToStop);
    const beganAt = performance.now();
    for (const [name, make] of Object.entries(parts.sources)) sources.set(name, make());
    const routes = [...sources.values()];
    await waitFor(
      routes.map(({ made }) => made),
      makeWaitMs,
    );
    const leftMs = startWaitMs - Math.min(makeWaitMs, performance.now() - beganAt);
    if (stopping.signal.aborted) return;
    await relay?.start();
    if (stopping.signal.aborted) return;
    for (const [path, { route }] of Object.entries(receivers)) begin(path, route.work());
    for (const [name, work] of Object.entries(workers)) begin(name, work());
    for (const [name, route] of sources) {
      route.begin();
      begin(name, route);
    }
    // Requests may fill the pool, and a worker that gets no connection while it starts would end the service.
    await waitFor(
      [...[...running.values()].map(startOf), ...routes.map(({ ready }) => ready.catch(refused))],
      leftMs,
    );
    if (stopping.signal.aborted) return;
    for (const route of routes) route.endWait(startWaitMs);
    isReady = true;
    if (port !== false) await entrance.listen(port, host);
  }

  // The error of a run also rejects its `finished`.
  const stopParts = (byName: object): Promise<unknown> =>
    Promise.all(Object.keys(byName).map(async (name) => running.get(name)?.stop().catch(ignore)));

  async function stopReceivers(): Promise<void> {
    // Their workers go on meanwhile, because a receiver stores a webhook only for a worker.
    if (drainMs && isReady) await entrance.drain(drainMs);
    await Promise.all([entrance.close(), stopParts(receivers)]);
  }

  async function stop(): Promise<void> {
    const stopSources = [...sources.values()].map((route) => route.stop().catch(ignore));
    await Promise.all([stopReceivers(), stopParts(workers), ...stopSources]);
    // The relay goes on until here, so that it sends what the last handlers have asked for.
    await relay?.stop().catch(fail);
    await close().catch(fail);
    stopRequests?.[Symbol.dispose]();
    if (errors.length > 0) throw errors[0];
  }

  const stopRequests = signals ? onStopRequest(onSignal) : undefined;
  try {
    await start();
  } catch (error) {
    fail(error);
    drainMs = 0;
    askToStop();
    await stop();
  }
  const finished = stopAsked.then(stop);
  const stopNow = (): Promise<void> => {
    askToStop();
    return finished;
  };
  return {
    finished,
    stop: stopNow,
    health,
    fetch: entrance.fetch,
    port: entrance.port,
    [Symbol.asyncDispose]: stopNow,
  };
}
