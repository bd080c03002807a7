import type { StandardSchemaV1 } from "@standard-schema/spec";
import { checkNames, oneOf, type OptionNames } from "../options/known-options.ts";
import { isRejected, type Message, type Received } from "../message/message.ts";
import { placeOf } from "../observe/place-of.ts";
import type { DbOf } from "../orm/db-of.ts";
import { onceNames } from "../queue/scheduled-call.ts";
import { hint } from "../store/queue/hints.ts";
import { isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { acceptInTransaction } from "./calls/accept-in-transaction.ts";
import { createAcceptLanes } from "./worker/accept.ts";
import { createAnswers } from "./calls/answers.ts";
import { BeginLimit, beginSignalOf } from "./calls/begin-limit.ts";
import { OpenCalls } from "./calls/open-calls.ts";
import { workLane } from "./attempt/work-lane.ts";
import { keyHeld } from "./failure/not-at-fault.ts";
import { NestedCall } from "./calls/nested-call.ts";
import { warnWithoutAsyncStacks, whenKeyIsDue } from "./calls/own-key.ts";
import { dryRun } from "./calls/dry-run.ts";
import { quarantineReceived } from "./failure/quarantine-received.ts";
import { checkHandler, type Handler } from "./handler.ts";
import type { DataOf, Given, Inbox } from "./inbox.ts";
import { keyOf, type Item, type ItemOrigin } from "./item.ts";
import { createContext } from "./create-context.ts";
import { storingOnly, withProtection } from "./lane-context.ts";
import { createLanes } from "./worker/lanes.ts";
import { limits as usualLimits, type Limits } from "./limits.ts";
import { newItem } from "./new-item.ts";
import type { InboxOptions } from "./options.ts";
import type { Processed } from "./outcome.ts";
import { PoolShare } from "./worker/pool-share.ts";
import { processInTransaction } from "./calls/process-in-transaction.ts";
import { checkCaller, checkSource } from "./protection.ts";
import { receive } from "./calls/receive.ts";
import type { RunOptions } from "./run/run.ts";
import { SourceRun } from "./run/source-run.ts";
import type { SchemaInbox } from "./many-schemas/schemas-run.ts";
import { schemasInbox } from "./many-schemas/schemas-inbox.ts";
import type { Source } from "./source.ts";
import { createWakers } from "./worker/wakers.ts";
import { workPending, type WorkOptions } from "./run/work.ts";
import {
  createWorker as createOrdinaryWorker,
  type CreateWorker,
  type WorkerOptions,
} from "./worker/worker.ts";
import { tuned } from "../util/tuning.ts";
import { KnownHandlers, namedSource, type CallOptions } from "./routing/known-handlers.ts";
import { LeftByCalls } from "./routing/left-by-calls.ts";
import type { Job } from "./routing/inferring-router.ts";
import { noSource, storedName } from "./routing/source-names.ts";
import { loopProgress } from "./calls/loop-progress.ts";
import { checkRunOptions } from "./run/check-run-options.ts";

export type { Given, Inbox } from "./inbox.ts";

/** Makes an inbox for one consumer. Throws `invalid-option` for wrong options. Opens no connection yet. */
export const createInbox = <Schema extends StandardSchemaV1 | undefined = undefined, Orm = undefined>(
  options: InboxOptions<Schema, Orm, DbOf<Orm>>,
): Inbox<DataOf<Schema>, DbOf<Orm>> => createInboxWith(tuned(options, usualLimits), options);

/** `createInbox` with other limits, for tests. */
export function createInboxWith<Schema extends StandardSchemaV1 | undefined = undefined, Orm = undefined>(
  limits: Limits,
  options: InboxOptions<Schema, Orm, DbOf<Orm>>,
): Inbox<DataOf<Schema>, DbOf<Orm>> {
  const { store } = options;
  // One for all schemas: each has its own calls, but the runs belong to `home`.
  const left = new LeftByCalls(options.consumer);
  const inbox = isSchemaStores(store)
    ? schemasInbox(limits, { ...options, store }, (ownLimits, own, createWorker) =>
        makeInbox(ownLimits, own, { left, createWorker, isStandIn: own.store === store.home }),
      )
    : makeInbox(limits, options, { left }).inbox;
  void warnWithoutAsyncStacks(inbox.log);
  return watchNestedCalls(inbox) as Inbox<DataOf<Schema>, DbOf<Orm>>;
}

/** Lets the inbox know which calls come from its handlers and callbacks. */
function watchNestedCalls(inbox: Inbox): Inbox {
  const calls = { ...inbox };
  return Object.assign<Inbox, Pick<Inbox, "process" | "processBatch" | "accept">>(inbox, {
    process: (message, handler, options) => NestedCall.around(() => calls.process(message, handler, options)),
    processBatch: (messages, handler, options) =>
      NestedCall.around(() => calls.processBatch(messages, handler, options)),
    accept: ((given: Given, options: CallOptions) =>
      NestedCall.around(() => calls.accept(given, options))) as Inbox["accept"],
  });
}

interface InboxParts {
  readonly left: LeftByCalls;
  /** Makes what handles the messages of its runs. */
  readonly createWorker?: CreateWorker | undefined;
  readonly isStandIn?: boolean;
}

/** Makes the inbox of one schema. */
function makeInbox(
  limits: Limits,
  options: InboxOptions<StandardSchemaV1 | undefined>,
  { left, createWorker = createOrdinaryWorker, isStandIn }: InboxParts,
): SchemaInbox {
  const context = { ...createContext(options, limits), isStandIn };
  const { store, settings, sharing, upkeep, pause } = context;
  const { consumer } = options;
  const handlers = new KnownHandlers(left);
  const wakers = createWakers(() => hint(store, consumer), settings.route?.wakersIn(store.schema));
  const share = new PoolShare(store.lanePool ?? store.driver, settings);
  const lanes = createLanes(
    (first) => sharing.planFor(first, share),
    (batch, lane) => workLane(context, batch, lane).finally(share.reserve()),
    share,
  );
  const acceptLanes = createAcceptLanes(context, wakers.wakeAll);
  const calls = new OpenCalls(pause);

  /** Takes in one message of a caller, and resolves with its outcome. `begin` puts it into a lane. */
  function enter(
    message: Received,
    { handler, source, limit }: Call,
    begin: (item: Item) => void,
  ): Promise<Processed> {
    if (isRejected(message)) return quarantineReceived({ ...context, source }, message);
    if (limit?.isOver === true) return Promise.resolve(limit.refusal);
    return new Promise((resolve) => {
      const onSettled = (processed: Processed, item: Item): void => {
        limit?.delete(item);
        if (handler !== neverCalled) left.note(store, item, processed.outcome);
        resolve(processed);
      };
      const item = newItem(context, message, {
        handler,
        source,
        limit,
        onSettled,
        caller: NestedCall.current,
      });
      // The item stays where it waits, and is dropped when its turn comes. No copy may wait for that.
      limit?.add(item, () => {
        resolve(limit.refusal);
        context.inFlight.leave(context, item, limit.refusal);
      });
      if (item.caller === undefined) context.inFlight.enter(item, begin);
      else if (handler === neverCalled) enterNested(item, begin);
      else whenKeyIsDue(context, item, () => enterNested(item, begin));
    });
  }

  const alone = (item: Item): void => void workLane(context, [item]);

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
    else context.inFlight.enter(item, isInside ? own : begin);
  }

  /** Checks the handler and the options of a call. */
  function callOf(handler: Handler, callOptions: CallOptions | undefined): LimitedCall {
    checkHandler(handler);
    const signal = beginSignalOf(callOptions);
    const source = namedSource(callOptions) ?? handlers.called(handler);
    return { handler, source, limit: new BeginLimit(signal) };
  }

  /** Handles the messages of a call, unless the consumer is paused. */
  function handle(
    messages: readonly Received[],
    call: LimitedCall,
    begin: (item: Item) => void,
  ): Promise<Processed[]> {
    const outcomes = calls.run(messages, call.limit, (message) => enter(message, call, begin));
    return used(outcomes, call.limit);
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
    const isLasting = !("untilDrained" in options && options.untilDrained === true);
    const job: Job = { handler, isLasting, place: placeOf(new Error()) };
    return {
      context: { ...own, source: settings.route?.storesAs ?? storedName(source?.name ?? noSource), job },
      handler,
      options: checkRunOptions(options),
      wakers,
      handlers,
      createWorker,
    };
  }

  /** Before the caller goes on, because then it may end the pool. */
  const used = async <T>(answer: Promise<T>, limit?: BeginLimit): Promise<T> => {
    await answer;
    // It may wait for a connection.
    if (limit?.isOver !== true) await upkeep.called();
    return answer;
  };

  const accept = (message: Received, callOptions: CallOptions | undefined): Promise<Processed> =>
    enter(message, { handler: neverCalled, source: namedSource(callOptions) ?? noSource }, (item) =>
      acceptLanes.submit(item),
    );

  const inbox: Inbox = {
    consumer,
    log: settings.log,
    caughtUp: loopProgress(store, consumer),
    answers: createAnswers(context),
    async process(message, handler, callOptions) {
      const [processed] = await handle([given(message, "process")], callOf(handler, callOptions), alone);
      return processed as never;
    },
    async processBatch(messages, handler, callOptions) {
      // All messages are checked before the first one begins.
      const received = messages.map((message) => given(message, "processBatch"));
      return handle(received, callOf(handler, callOptions), (item) => lanes.submit(item)) as Promise<never[]>;
    },
    async processInTransaction(tx, message, work, callOptions) {
      const source = namedSource(callOptions) ?? handlers.called(work);
      const result = await processInTransaction({ ...context, source }, tx, {
        received: given(message, "processInTransaction"),
        work: work as (message: Message) => never,
      });
      // Not awaited: the caller may have the pool's only connection.
      void upkeep.called();
      return result;
    },
    run(source, handler, runOptions = {}) {
      checkNames("", runOptions, runNames);
      const mode = oneOf("mode", runOptions.mode, ["inline", "store-first"]);
      return new SourceRun({ ...checked(handler, runOptions, source), source, mode });
    },
    accept: (async (list: Given | readonly Given[], callOptions?: CallOptions) =>
      isList(list)
        ? used(
            Promise.all(
              list.map((message) => given(message, "accept")).map((one) => accept(one, callOptions)),
            ),
          )
        : used(accept(given(list, "accept"), callOptions))) as Inbox["accept"],
    acceptInTransaction: (async (tx: unknown, list: Given | readonly Given[], callOptions?: CallOptions) => {
      const messages = (isList(list) ? list : [list]).map((one) => given(one, "acceptInTransaction"));
      const results = await acceptInTransaction(
        { ...context, source: namedSource(callOptions) ?? noSource },
        tx,
        messages,
      );
      void upkeep.called();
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
  return { inbox, context, wakers, handlers };
}

type Call = Pick<Item, "handler" | "source"> & Pick<ItemOrigin, "limit">;

type LimitedCall = Call & { readonly limit: BeginLimit };

const neverCalled: Handler = () => undefined;

const isList = (given: Given | readonly Given[]): given is readonly Given[] => Array.isArray(given);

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
