import type { StandardSchemaV1 } from "@standard-schema/spec";
import { checkNames, oneOf, type OptionNames } from "../known-options.ts";
import { isRejected, type Message, type Received } from "../message/message.ts";
import type { DbOf } from "../orm/db-of.ts";
import { hint } from "../store/queue/hints.ts";
import { isSchemaStores } from "../store/schemas/schema-stores.ts";
import { acceptInTransaction } from "./accept-in-transaction.ts";
import { createAcceptLanes } from "./accept.ts";
import { createAnswers } from "./answers.ts";
import { workLane } from "./attempt/work-lane.ts";
import { dryRun } from "./dry-run.ts";
import { quarantineReceived } from "./failure/quarantine-received.ts";
import { checkHandler, type Handler } from "./handler.ts";
import type { DataOf, Given, Inbox } from "./inbox.ts";
import type { Item } from "./item.ts";
import { createContext, withProtection } from "./lane-context.ts";
import { createLanes } from "./lanes.ts";
import { limits as usualLimits, type Limits } from "./limits.ts";
import { newItem } from "./new-item.ts";
import type { InboxOptions } from "./options.ts";
import type { Processed } from "./outcome.ts";
import { processInTransaction } from "./process-in-transaction.ts";
import { checkCaller, checkSource } from "./protection.ts";
import { receive } from "./receive.ts";
import type { RunOptions } from "./run.ts";
import { SourceRun } from "./source-run.ts";
import type { SchemaInbox } from "./schemas/schemas-run.ts";
import { schemasInbox } from "./schemas/schemas-inbox.ts";
import type { Source } from "./source.ts";
import { createWakers } from "./wakers.ts";
import { workPending, type WorkOptions } from "./work.ts";
import { createWorker as createOrdinaryWorker, type WorkerOptions } from "./worker.ts";
import { tuned } from "../tuning.ts";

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
  const inbox = isSchemaStores(store)
    ? schemasInbox(limits, { ...options, store }, makeInbox)
    : makeInbox(limits, options).inbox;
  return inbox as Inbox<DataOf<Schema>, DbOf<Orm>>;
}

/** Makes the inbox of one schema. `createWorker`: makes what handles the messages of its runs. */
function makeInbox(
  limits: Limits,
  options: InboxOptions<StandardSchemaV1 | undefined>,
  createWorker = createOrdinaryWorker,
): SchemaInbox {
  const context = createContext(options, limits);
  const { store, settings, pace, upkeep } = context;
  const { consumer } = options;
  const wakers = createWakers(() => hint(store, consumer));
  const lanes = createLanes(settings.lanes, pace, (batch) => workLane(context, batch));
  const acceptLanes = createAcceptLanes(context, wakers.wakeAll);

  /** Takes in one message of a caller, and resolves with its outcome. `begin` puts it into a lane. */
  function enter(message: Received, handler: Handler, begin: (item: Item) => void): Promise<Processed> {
    checkHandler(handler);
    if (isRejected(message)) return quarantineReceived(context, message);
    return new Promise((onSettled) => {
      context.inFlight.enter(newItem(context, message, { handler, onSettled }), begin);
    });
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
    return { context: own, handler, options, wakers, createWorker };
  }

  /** Before the caller goes on, because then it may end the pool. */
  const used = async <T>(answer: Promise<T>): Promise<T> => {
    await answer;
    await upkeep.called();
    return answer;
  };

  const accept = (message: Received): Promise<Processed> =>
    enter(message, neverCalled, (item) => acceptLanes.submit(item));

  const inbox: Inbox = {
    consumer,
    log: settings.log,
    answers: createAnswers(context),
    process: async (message, handler) =>
      used(
        enter(given(message, "process"), handler, (item) => void workLane(context, [item])),
      ) as Promise<never>,
    // All messages are checked before the first one begins.
    processBatch: async (messages, handler) =>
      used(
        Promise.all(
          messages
            .map((message) => given(message, "processBatch"))
            .map((message) => enter(message, handler as Handler, (item) => lanes.submit(item))),
        ),
      ) as Promise<never[]>,
    async processInTransaction(tx, message, work) {
      const result = await processInTransaction(context, tx, {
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
    accept: (async (list: Given | readonly Given[]) =>
      isList(list)
        ? used(Promise.all(list.map((message) => given(message, "accept")).map(accept)))
        : used(accept(given(list, "accept")))) as Inbox["accept"],
    acceptInTransaction: (async (tx: unknown, list: Given | readonly Given[]) => {
      const messages = (isList(list) ? list : [list]).map((one) => given(one, "acceptInTransaction"));
      const results = await acceptInTransaction(context, tx, messages);
      void upkeep.called();
      return isList(list) ? results : results[0];
    }) as Inbox["acceptInTransaction"],
    acceptFrom(source, runOptions = {}) {
      checkNames("", runOptions, runNames);
      return new SourceRun({ ...checked(neverCalled, runOptions, source), source, mode: "store-only" });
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

const neverCalled: Handler = () => undefined;

const isList = (given: Given | readonly Given[]): given is readonly Given[] => Array.isArray(given);

const sharedNames = {
  protect: true,
  stalledAfterMs: true,
  stopTimeoutMs: true,
  workerLeaseMs: true,
  listen: true,
} as const;

const runNames: OptionNames<RunOptions> = {
  ...sharedNames,
  mode: true,
  maxInHand: true,
  maxInHandBytes: true,
  kept: true,
};

const workNames: OptionNames<WorkOptions> = { ...sharedNames, untilDrained: true };
