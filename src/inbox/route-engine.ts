// The first step of a message's path: it arrives from a webhook, a source, a call or the waiting queue.
import { OutageWatch } from "../doctor/outage-watch.ts";
import { createLog } from "../observe/log.ts";
import { isJoinedClient } from "../orm/joined-client.ts";
import { openWatch } from "../store/built-work.ts";
import { homeStore, isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { pastHandlers } from "../store/past-handlers.ts";
import { hint } from "../store/queue/hints.ts";
import { acceptInTransaction } from "./calls/accept-in-transaction.ts";
import { createAnswers } from "./calls/answers.ts";
import { Calls } from "./calls/calls.ts";
import { dryRun } from "./calls/dry-run.ts";
import { LaneLimit, WantedKeys } from "./calls/lane-limit.ts";
import { NestedCall } from "./calls/nested-call.ts";
import { warnWithoutAsyncStacks } from "./calls/own-key.ts";
import { roomOf } from "./calls/pool-room.ts";
import { processInTransaction } from "./calls/process-in-transaction.ts";
import { receive } from "./calls/receive.ts";
import { createContext } from "./create-context.ts";
import type { RouteEngine } from "./engine.ts";
import type { Given } from "./given.ts";
import type { Received } from "../message/message.ts";
import { schemasEngine, type Purpose } from "./many-schemas/schemas-engine.ts";
import { longTransactionMs, type SchemaEngine } from "./many-schemas/schemas-run.ts";
import { checkValues } from "../util/options/option-rules.ts";
import { tuned } from "../util/tuning.ts";
import { sourceRules, workerRules } from "./run/run-rules.ts";
import type { EngineOptions, SchemaOptions } from "./options.ts";
import { checkCaller, checkSource } from "./protection.ts";
import { RouteRequests } from "./report/route-requests.ts";
import { SourceRun } from "./run/source-run.ts";
import { workPending } from "./run/work.ts";
import { createShare, type Share } from "./share.ts";
import { createWebhookQueue } from "./stored-webhooks/webhook-queue.ts";
import { webhooksOf } from "./stored-webhooks/webhooks-in-hand.ts";
import { createWakers } from "./worker/wakers.ts";
import { createWorker as createOrdinaryWorker } from "./worker/worker.ts";

/**
 * Makes the engine of a route. `share` holds what it has together with the other routes of its consumer. Throws `invalid-option`.
 * Opens no connection yet.
 */
export function createEngine(options: EngineOptions, share: Share = createShare()): RouteEngine {
  const { store } = options;
  const wanted = share("wanted keys", () => new WantedKeys());
  const outage = outageOf(share, options);
  const own: SchemaParts = { role: "own", share, outage, laneLimit: laneLimitOf(options, share, wanted) };
  const engine = isSchemaStores(store)
    ? schemasEngine({ ...options, store }, share, (ofSchema, { role, createWorker }) =>
        // The handlers of a stand-in wait for those of the tenants, so they take none of the route's lanes.
        role === "own"
          ? engineInSchema(ofSchema, own)
          : engineInSchema(ofSchema, {
              role,
              createWorker,
              outage,
              share: role === "home" ? share : createShare(),
            }),
      )
    : engineInSchema({ ...options, store }, own).engine;
  void warnWithoutAsyncStacks(engine.log);
  return watchNestedCalls(engine);
}

/** Returns the watch that the routes and the relay of a consumer share. */
export const outageOf = (
  share: Share,
  { store, consumer, logger }: Pick<EngineOptions, "store" | "consumer" | "logger">,
): OutageWatch =>
  share("outage", () => new OutageWatch(store, consumer, createLog(logger, homeStore(store).sealer.seals)));

function laneLimitOf(
  { store, lanes, route, orm }: EngineOptions,
  share: Share,
  wanted: WantedKeys,
): LaneLimit {
  const isGuest = lanes === undefined && route.takesWebhooks === true && isJoinedClient(orm);
  return new LaneLimit(
    {
      lanes,
      longestMs: isSchemaStores(store) ? longTransactionMs : Infinity,
      roomIn: (own) =>
        roomOf(own, share, { route, lanes, isGuest, reserved: webhooksOf(share).connectionsIn(own.driver) }),
    },
    wanted,
  );
}

/** Lets the engine know which calls come from handlers and callbacks. */
const watchNestedCalls = (engine: RouteEngine): RouteEngine => ({
  ...engine,
  process: (message, limits) => NestedCall.around(() => told(engine.process(message, limits))),
  processBatch: (messages, limits) => NestedCall.around(() => told(engine.processBatch(messages, limits))),
  accept: (messages, source) => NestedCall.around(() => engine.accept(messages, source)),
});

/** Tells the calling handler about a call, if there is one. */
function told<T>(answer: Promise<T>): Promise<T> {
  openWatch()?.onCall?.(answer);
  return answer;
}

interface SchemaParts extends Purpose {
  readonly share: Share;
  readonly outage: OutageWatch;
  readonly laneLimit?: LaneLimit;
}

function engineInSchema(
  options: SchemaOptions,
  { role, share, outage, laneLimit, createWorker = createOrdinaryWorker }: SchemaParts,
): SchemaEngine {
  const made = createContext(options, { role, outage }, share);
  const { settings, upkeep, breakers } = made;
  const { consumer, route } = options;
  const context = { ...made, store: laneLimit?.around(made.store, settings.handlerTimeoutMs) ?? made.store };
  const webhooks = webhooksOf(share);
  const storing = { ...context, store: pastHandlers(made.store, webhooks.spare) };
  // The routes wake each other's workers, because a key's line runs across routes.
  const wakers = share(`wakers ${context.store.schema}`, () =>
    createWakers(() => hint(context.store, consumer)),
  );
  const calls = new Calls({ context, storing, laneLimit, onStored: wakers.stored });
  const ofWorkers = { context, wakers, share, createWorker };

  /** Checks a message that was passed to `method`. */
  function checked(message: Given, method: string): Received {
    checkCaller(settings.protect, method);
    return receive(message);
  }

  /** The upkeep is not awaited, because the caller's transaction may have the pool's only connection. */
  async function inCallersTransaction<Result>(call: Promise<Result>): Promise<Result> {
    const result = await call;
    void upkeep.called(breakers);
    return result;
  }

  const engine: RouteEngine = {
    consumer,
    route,
    log: settings.log,
    answers: createAnswers(context, createWebhookQueue(storing, webhooks)),
    requests: new RouteRequests(context),
    process: async (message, limits) => (await calls.processOne(checked(message, "process"), limits))[0]!,
    async processBatch(messages, limits) {
      // All messages are checked before the first one begins.
      const received = messages.map((message) => checked(message, "processBatch"));
      return calls.processMany(received, limits);
    },
    processInTransaction: async (tx, message, work) =>
      inCallersTransaction(processInTransaction(context, tx, checked(message, "processInTransaction"), work)),
    async accept(messages, source = route.storesAs) {
      const received = messages.map((message) => checked(message, "accept"));
      return calls.accept(received, source);
    },
    acceptInTransaction: async (tx, message) =>
      inCallersTransaction(acceptInTransaction(context, tx, checked(message, "acceptInTransaction"))),
    run(source, runOptions = {}) {
      checkValues("", runOptions, { ...workerRules, ...sourceRules });
      checkSource(settings.protect, source);
      return new SourceRun({ ...ofWorkers, source, options: runOptions });
    },
    work(workOptions = {}) {
      checkValues("", workOptions, workerRules);
      // The test kit's workers have no patience with a webhook that keeps failing.
      const limits = tuned(workOptions, settings.limits);
      const own = limits === settings.limits ? context : { ...context, settings: { ...settings, limits } };
      return workPending({ ...ofWorkers, context: own, options: workOptions });
    },
    dryRun: (message, dryRunOptions) => dryRun(context, message, dryRunOptions),
  };
  return { engine, context, wakers };
}
