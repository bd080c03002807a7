import { checkNames, oneOf, type OptionNames } from "../options/known-options.ts";
import { ensureRequestState, isWebhook } from "./stored-webhooks/request-state.ts";
import { isRejected, type Message, type Received } from "../message/message.ts";
import { onceNames } from "../queue/scheduled-call.ts";
import { openWatch } from "../store/built-work.ts";
import { hint } from "../store/queue/hints.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { pastHandlers } from "../store/past-handlers.ts";
import type { Store } from "../store/store.ts";
import { within } from "../util/within.ts";
import { isJoinedClient } from "../orm/joined-client.ts";
import { roomOf, type RoomOfRoute } from "./calls/pool-room.ts";
import { createWebhookQueue } from "./stored-webhooks/webhook-queue.ts";
import { webhooksOf } from "./stored-webhooks/webhooks-in-hand.ts";
import { routeIn } from "./routing/declared-route.ts";
import { acceptInTransaction } from "./calls/accept-in-transaction.ts";
import { createAcceptLanes } from "./worker/accept.ts";
import { createAnswers } from "./calls/answers.ts";
import { BeginLimit, beginSignalOf } from "./calls/begin-limit.ts";
import { OpenCalls } from "./calls/open-calls.ts";
import { lockNameOf } from "./attempt/key-turn.ts";
import { CallLanes, type Entry } from "./calls/call-lanes.ts";
import { isNested, LaneLimit, WantedKeys } from "./calls/lane-limit.ts";
import { isStoreAway } from "./failure/classify-error.ts";
import { noteBusy } from "./failure/note-busy.ts";
import { keyHeld } from "./failure/not-at-fault.ts";
import { NestedCall } from "./calls/nested-call.ts";
import { warnWithoutAsyncStacks, whenKeyIsDue } from "./calls/own-key.ts";
import { dryRun } from "./calls/dry-run.ts";
import { quarantineReceived } from "./failure/quarantine-received.ts";
import { checkHandler, type Handler } from "./handler.ts";
import type { Given, Inbox } from "./inbox.ts";
import { keyOf, type Item, type ItemOrigin } from "./item.ts";
import { createContext } from "./create-context.ts";
import { storingOnly, withProtection } from "./lane-context.ts";
import type { Limits } from "./limits.ts";
import { newItem } from "./new-item.ts";
import type { Processed } from "./outcome.ts";
import { processInTransaction } from "./calls/process-in-transaction.ts";
import { checkCaller, checkSource } from "./protection.ts";
import { isList, listOf, receive } from "./calls/receive.ts";
import { ofRequests, RouteRequests } from "./report/route-requests.ts";
import type { RunOptions } from "./run/run.ts";
import { SourceRun } from "./run/source-run.ts";
import { longTransactionMs, type SchemaInbox } from "./many-schemas/schemas-run.ts";
import { schemasInbox, type AnyOptions } from "./many-schemas/schemas-inbox.ts";
import type { Source } from "./source.ts";
import { createWakers } from "./worker/wakers.ts";
import { workPending, type WorkOptions } from "./run/work.ts";
import {
  createWorker as createOrdinaryWorker,
  type CreateWorker,
  type WorkerOptions,
} from "./worker/worker.ts";
import { tuned } from "../util/tuning.ts";
import { namedSource, type CallOptions } from "./routing/call-options.ts";
import type { Routing } from "./routing/routing.ts";
import { unshared, type Share } from "./share.ts";
import { noSource } from "./routing/source-names.ts";
import { loopProgress } from "./calls/loop-progress.ts";
import { checkRunOptions } from "./run/check-run-options.ts";

/** What an inbox needs besides its options. */
export interface Building {
  readonly limits: Limits;
  readonly routing: Routing;
  /** Set for a route of an open consumer. */
  readonly share?: Share | undefined;
}

/** Makes the inbox of a route, or of the lower-level calls. Throws `invalid-option` for wrong options. Opens no connection yet. */
export function buildInbox(options: AnyOptions, { limits, routing, share = unshared }: Building): Inbox {
  const { store, lanes } = options;
  const isRoute = share !== unshared;
  const longestMs = isSchemaStores(store) ? longTransactionMs : Infinity;
  const roomIn = (own: Store): RoomOfRoute | undefined =>
    roomOf(own, share, {
      route: routeIn(options),
      lanes,
      isGuest: lanes === undefined && routeIn(options)?.takesWebhooks === true && isJoinedClient(options.orm),
      reserved: webhooksOf(share).connectionsIn(own.driver),
    });
  const wanted = isRoute ? share("wanted keys", () => new WantedKeys()) : undefined;
  const laneLimit = wanted && new LaneLimit({ lanes, longestMs, roomIn }, wanted);
  const parts: InboxParts = { limits, routing, share, laneLimit, wanted };
  const inbox = isSchemaStores(store)
    ? schemasInbox({ ...options, store }, parts, (own, { role, ...purpose }) => {
        if (role === "tenant") return makeInbox(own, { ...parts, ...purpose });
        // Their handlers wait for those of the tenants, so they take none of the route's lanes.
        const ofRole =
          role === "home" ? { routing, share } : { routing: routing.forDetour(), share: unshared };
        return makeInbox(own, { ...purpose, ...ofRole, isStandIn: true });
      })
    : makeInbox(options, parts).inbox;
  void warnWithoutAsyncStacks(inbox.log);
  return watchNestedCalls(inbox);
}

/** Lets the inbox know which calls come from its handlers and callbacks. */
function watchNestedCalls(inbox: Inbox): Inbox {
  const calls = { ...inbox };
  return Object.assign<Inbox, Pick<Inbox, "process" | "processBatch" | "accept">>(inbox, {
    process: (message, handler, options) =>
      NestedCall.around(() => told(calls.process(message, handler, options))),
    processBatch: (messages, handler, options) =>
      NestedCall.around(() => told(calls.processBatch(messages, handler, options))),
    accept: ((given: Given, options: CallOptions) =>
      NestedCall.around(() => calls.accept(given, options))) as Inbox["accept"],
  });
}

/** Tells the calling handler about a call, if there is one. */
function told<T>(answer: Promise<T>): Promise<T> {
  openWatch()?.onCall?.(answer);
  return answer;
}

interface InboxParts extends Building {
  readonly share: Share;
  /** Set for a route. */
  readonly laneLimit?: LaneLimit | undefined;
  readonly wanted?: WantedKeys | undefined;
  /** Makes what handles the messages of its runs. */
  readonly createWorker?: CreateWorker | undefined;
  readonly isStandIn?: boolean;
}

/** Makes the inbox of one schema. */
function makeInbox(
  options: AnyOptions,
  { limits, routing, share, laneLimit, wanted, createWorker = createOrdinaryWorker, isStandIn }: InboxParts,
): SchemaInbox {
  const made = createContext(options, limits, share);
  const context = {
    ...made,
    store: laneLimit?.around(made.store, made.settings.handlerTimeoutMs) ?? made.store,
    isStandIn,
  };
  const { store, settings, upkeep, breakers, pause } = context;
  const { consumer } = options;
  // The routes wake each other's workers, because a key's line runs across routes.
  const wakers = share(`wakers ${store.schema}`, () => createWakers(() => hint(store, consumer)));
  const sharesTransactions = share !== unshared && settings.transactions !== "own";
  const lanes = new CallLanes(
    context,
    sharesTransactions ? "shared" : laneLimit?.isStated ? "limited" : "free",
  );
  const webhooks = share === unshared ? undefined : webhooksOf(share);
  const storing = webhooks ? { ...context, store: pastHandlers(made.store, webhooks.spare) } : context;
  const acceptLanes = createAcceptLanes(storing, wakers.stored);
  const calls = new OpenCalls(pause);

  /** Takes in one message of a caller, and resolves with its outcome. */
  function enter(
    message: Received,
    { handler, source, limit }: Call,
    { begin, scope, holdsLane }: Entry,
  ): Promise<Processed> {
    if (isRejected(message)) return quarantineReceived({ ...storing, source }, message);
    if (limit?.isOver === true) return Promise.resolve(limit.refusal);
    return new Promise((resolve) => {
      const onSettled = (processed: Processed, item: Item): void => {
        limit?.delete(item);
        unwant?.();
        if (handler !== neverCalled) routing.noteCall?.(store, item, processed.outcome);
        resolve(processed);
      };
      const item = newItem(context, message, {
        handler,
        source,
        limit,
        onSettled,
        scope,
        caller: NestedCall.current,
      });
      const isWanted =
        wanted !== undefined && handler !== neverCalled && item.message.key !== undefined && isNested();
      const unwant = isWanted ? wanted.add(lockNameOf(context, item)) : undefined;
      // The item stays where it waits, and is dropped when its turn comes. No copy may wait for that.
      limit?.add(item, () => {
        const { refusal, isLate } = limit;
        const refuse = (): void => {
          resolve(refusal);
          context.inFlight.leave(context, item, refusal);
        };
        const noted = isLate ? noteBusy(context, item, refusal.error, true) : undefined;
        if (noted === undefined) refuse();
        else void noted.then(refuse);
      });
      // A copy that waits for the caller's lane would never begin.
      const copy = holdsLane === true ? context.inFlight.copyOf(item) : undefined;
      const passesCopy =
        copy !== undefined && copy.caller === undefined && copy.limit?.isRunning(copy) !== true;
      // For the same reason, such a call waits in line only behind its own messages.
      const way = handler === neverCalled ? acceptLanes : holdsLane === true ? (limit ?? item) : lanes;
      if (passesCopy && item.caller === undefined) begin(item);
      else if (item.caller === undefined) context.inFlight.enter(item, begin, way);
      else if (handler === neverCalled) enterNested(item, begin);
      else whenKeyIsDue(context, item, () => (passesCopy ? alone(item) : enterNested(item, begin)));
    });
  }

  const { alone } = lanes;

  /** A message with a key of a calling transaction must not wait for a lane or a copy that waits for that transaction. */
  function enterNested(item: Item, begin: (item: Item) => void): void {
    const { turn } = item.caller!;
    const key = keyOf(item);
    const isInside =
      key !== undefined && turn.chain.some(({ batch }) => batch.some((one) => keyOf(one) === key));
    const copy = context.inFlight.copyOf(item);
    const own = item.handler === neverCalled ? begin : alone;
    if (isInside && copy !== undefined && copy.caller?.turn !== turn) keyHeld(context, item);
    // The copy of a handler that gave way may be waiting for the key that this handler has again.
    else if (copy?.caller?.turn.batch.length === 0 && copy.caller.turn !== turn && own === alone) alone(item);
    else context.inFlight.enter(item, isInside ? own : begin, item.caller!);
  }

  /** Handles the messages of a call, unless the consumer is paused. */
  function handle(
    messages: readonly Received[],
    { handler, callOptions }: { readonly handler: Handler; readonly callOptions: CallOptions | undefined },
    entry: Entry,
  ): Promise<Processed[]> {
    checkHandler(handler);
    const limit = new BeginLimit(beginSignalOf(callOptions), entry.waitMs);
    const call = { handler, source: namedSource(callOptions) ?? routing.sourceOfCall(handler), limit };
    const answered = calls.run(messages, limit, (message) => enter(message, call, entry));
    return answered.then((outcomes) => (limit.isOver ? outcomes : afterUpkeep(outcomes, false)));
  }

  /** Checks a message that a caller passes to `caller`. */
  const given = (message: Given, caller: string): Received => {
    checkCaller(settings.protect, caller);
    return receive(message);
  };

  /** Checks the parts of a run or a worker, and returns them with the context of their protection. */
  function checked<Options extends WorkerOptions>(handler: Handler, options: Options, source?: Source) {
    checkHandler(handler);
    const ownLimits = tuned(options, limits);
    const base =
      ownLimits === limits ? context : { ...context, settings: { ...settings, limits: ownLimits } };
    const own = withProtection(base, options.protect);
    if (source !== undefined) checkSource(own.settings.protect, source);
    return {
      context: { ...own, source: routing.sourceOfRun(source?.name ?? noSource) },
      handler,
      options: checkRunOptions(options),
      wakers,
      share,
      routing,
      createWorker,
    };
  }

  /** Before the caller goes on, because then it may end the pool. The upkeep may wait for a connection, so not everyone waits for its end. */
  async function afterUpkeep(outcomes: Processed[], hasWebhook: boolean): Promise<Processed[]> {
    const called = upkeep.called(breakers);
    if (called === undefined) return outcomes;
    const hasWaited = outcomes.some(({ outcome, error }) => outcome === "busy" || isStoreAway(error));
    await (hasWebhook || hasWaited ? within(called, hasWebhook ? upkeepMs : afterWaitMs) : called);
    return outcomes;
  }

  const accept = (message: Received, callOptions: CallOptions | undefined): Promise<Processed> =>
    enter(
      message,
      { handler: neverCalled, source: namedSource(callOptions) ?? noSource },
      { begin: acceptLanes.submit },
    );

  async function acceptAll(list: Given | readonly Given[], callOptions?: CallOptions): Promise<Processed[]> {
    const all = listOf(list).map((message) => given(message, "accept"));
    const outcomes = await Promise.all(all.map((one) => accept(one, callOptions)));
    const hasWebhook = all.some(isWebhook);
    if (hasWebhook) for (const [i, one] of all.entries()) ensureRequestState(one).storing = outcomes[i];
    return afterUpkeep(outcomes, hasWebhook);
  }

  const inbox: Inbox = {
    consumer,
    log: settings.log,
    caughtUp: loopProgress(store, consumer),
    answers: createAnswers(context, createWebhookQueue(storing, webhooks)),
    ...(settings.route && { [ofRequests]: new RouteRequests(settings.route, context) }),
    async process(message, handler, callOptions) {
      const [processed] = await handle([given(message, "process")], { handler, callOptions }, lanes.forOne());
      return processed as never;
    },
    async processBatch(messages, handler, callOptions) {
      // All messages are checked before the first one begins.
      const received = messages.map((message) => given(message, "processBatch"));
      return handle(received, { handler, callOptions }, lanes.forMany()) as Promise<never[]>;
    },
    async processInTransaction(tx, message, work, callOptions) {
      const source = namedSource(callOptions) ?? routing.sourceOfCall(work);
      const received = given(message, "processInTransaction");
      const result = await processInTransaction(
        { ...context, source },
        tx,
        received,
        work as (message: Message) => never,
      );
      // Not awaited: the caller may have the pool's only connection.
      void upkeep.called(breakers);
      return result;
    },
    run(source, handler, runOptions = {}) {
      checkNames("", runOptions, runNames);
      const mode = oneOf("mode", runOptions.mode, ["inline", "store-first"]);
      return new SourceRun({ ...checked(handler, runOptions, source), source, mode });
    },
    accept: (async (list: Given | readonly Given[], callOptions?: CallOptions) => {
      const outcomes = await acceptAll(list, callOptions);
      return isList(list) ? outcomes : outcomes[0];
    }) as Inbox["accept"],
    acceptInTransaction: (async (tx: unknown, list: Given | readonly Given[], callOptions?: CallOptions) => {
      const messages = listOf(list).map((one) => given(one, "acceptInTransaction"));
      const results = await acceptInTransaction(
        { ...context, source: namedSource(callOptions) ?? noSource },
        tx,
        messages,
      );
      void upkeep.called(breakers);
      return isList(list) ? results : results[0];
    }) as Inbox["acceptInTransaction"],
    acceptFrom(source, runOptions = {}) {
      checkNames("", runOptions, runNames);
      const parts = checked(neverCalled, runOptions, source);
      return new SourceRun({ ...parts, context: storingOnly(parts.context), source, mode: "store-only" });
    },
    work(handler, workOptions = {}) {
      checkNames("", workOptions, workNames);
      return workPending(checked(handler, workOptions));
    },
    async dryRun(message, handler, dryRunOptions) {
      checkHandler(handler);
      return dryRun(context, { given: message, handler }, dryRunOptions);
    },
  };
  return { inbox, context, wakers };
}

type Call = Pick<Item, "handler" | "source"> & Pick<ItemOrigin, "limit">;

const upkeepMs = 250;
const afterWaitMs = 2_000;

const neverCalled: Handler = () => undefined;

const sharedNames = {
  protect: true,
  stalledAfterMs: true,
  stopTimeoutMs: true,
  workerLeaseMs: true,
  listen: true,
  format: true,
} as const;

const runNames: OptionNames<RunOptions> = {
  ...sharedNames,
  mode: true,
  maxInHand: true,
  maxInHandBytes: true,
  kept: true,
};

const workNames: OptionNames<WorkOptions> = {
  ...sharedNames,
  ...onceNames,
  untilDrained: true,
  sources: true,
};
