import { namesOf } from "../../src/consumer/bind-route.ts";
import type { AnyRoute } from "../../src/consumer/check-definition.ts";
import { OpenRoute, type RouteParts } from "../../src/consumer/open-route.ts";
import type { CallLimits } from "../../src/inbox/calls/begin-limit.ts";
import type { DryRun, DryRunOptions } from "../../src/inbox/calls/dry-run.ts";
import type { JoinedResult } from "../../src/inbox/calls/joined-result.ts";
import type { Given } from "../../src/inbox/given.ts";
import type { BatchHandler, Handler } from "../../src/inbox/handler.ts";
import type { Limits } from "../../src/inbox/limits.ts";
import type { InboxOptions } from "../../src/inbox/options.ts";
import type { Processed } from "../../src/message/outcome.ts";
import { RouteWatch } from "../../src/inbox/report/route-watch.ts";
import type { Run, RunOptions } from "../../src/inbox/run/run.ts";
import type { Work, WorkOptions } from "../../src/inbox/run/work.ts";
import { createShare } from "../../src/inbox/share.ts";
import type { Source } from "../../src/inbox/source.ts";
import type { Message } from "../../src/message/message.ts";
import { createLog } from "../../src/observe/log.ts";
import { homeStore } from "../../src/store/many-schemas/schema-stores.ts";
import { tuning } from "../../src/util/tuning.ts";

type OfRoute = Pick<
  AnyRoute,
  "validate" | "transactions" | "formerNames" | "format" | "tenant" | "webhook" | "ignore" | "history"
>;

export interface TestRouteOptions extends Omit<InboxOptions, "payloadSchema" | "transactions">, OfRoute {
  /** The route's name. Default `events`. */
  readonly route?: string;
  /** In place of the usual limits, such as shorter times. */
  readonly limits?: Partial<Limits> | undefined;
}

/**
 * One route, as `defineConsumer` opens it, but over a store of the test's own. A route has one handler. So each handler that a test passes
 * gets an engine of its own, as if it were another release of the route. Only calls with the same handler meet in memory.
 */
export class TestRoute<Data = unknown, Db = unknown> {
  readonly consumer: string;
  readonly name: string;
  readonly #definition: OfRoute & Pick<AnyRoute, "keyless">;
  readonly #parts: RouteParts;
  readonly #opened = new Map<object, OpenRoute>();
  #last: OpenRoute | undefined;

  constructor(options: TestRouteOptions) {
    const { route: name = "events", limits, ...rest } = options;
    const { validate, transactions, formerNames, format, tenant, webhook, ignore, history, ...inbox } = rest;
    const log = createLog(inbox.logger, homeStore(inbox.store).sealer.seals);
    this.consumer = inbox.consumer;
    this.name = name;
    this.#definition = {
      validate,
      transactions,
      formerNames,
      format,
      tenant,
      webhook,
      ignore,
      history,
      keyless: "parallel",
    };
    const names = namesOf(name, { ...this.#definition, handler: nothing });
    this.#parts = {
      inbox: { ...inbox, ...{ [tuning]: limits } },
      worker: {},
      setup: { url: undefined, onClose: nothing },
      log,
      share: createShare(),
      hasNeighbours: false,
      eventsWithIds: [],
      checkEffect: { isRoute: () => false, destination: nothing, body: (effect) => effect },
      watch: new RouteWatch([{ name, names }], log),
    };
    // Wrong options throw now.
    this.open(nothing);
  }

  /** Returns the route with this handler. */
  open(handler: Handler<Data, unknown, Db>): OpenRoute {
    const route =
      this.#opened.get(handler) ??
      new OpenRoute(this.name, { ...this.#definition, handler } as AnyRoute, this.#parts);
    this.#opened.set(handler, route);
    return (this.#last = route);
  }

  readonly process = async <Result>(
    message: Given,
    handler: Handler<Data, Result, Db>,
    limits?: CallLimits,
  ): Promise<Processed<Result>> =>
    this.open(handler).engine.process(message, limits) as Promise<Processed<Result>>;

  readonly processBatch = async (
    messages: readonly Given[],
    handler: Handler<Data, unknown, Db>,
    limits?: CallLimits,
  ): Promise<Processed[]> => this.open(handler).engine.processBatch(messages, limits);

  readonly processInTransaction = <Result>(
    tx: unknown,
    message: Given,
    work: (message: Message<Data>) => Promise<Result> | Result,
  ): Promise<JoinedResult<Result>> => this.#last!.engine.processInTransaction(tx, message, work as never);

  readonly accept = (async (given: Given | readonly Given[]) => {
    const outcomes = await this.#last!.engine.accept([given].flat());
    return Array.isArray(given) ? outcomes : outcomes[0];
  }) as {
    (message: Given): Promise<Processed<never>>;
    (messages: readonly Given[]): Promise<Processed<never>[]>;
  };

  readonly acceptInTransaction = (tx: unknown, message: Given): Promise<JoinedResult<never>> =>
    this.#last!.engine.acceptInTransaction(tx, message);

  readonly run = (source: Source, handler: Handler<Data, unknown, Db>, options?: RunOptions): Run =>
    this.open(handler).engine.run(source, options);

  readonly work = (handler: Handler<Data, unknown, Db>, options?: WorkOptions): Work =>
    this.open(handler).work(options);

  readonly dryRun = async (
    message: Given,
    handler: Handler<Data, unknown, Db>,
    options?: DryRunOptions,
  ): Promise<DryRun> => this.open(handler).engine.dryRun(message, options);
}

/** Types the parameters of a handler of several messages. */
export const batch = <Data = unknown, Db = unknown>(
  handleBatch: BatchHandler<Data, Db>["handleBatch"],
): BatchHandler<Data, Db> => ({ handleBatch });

function nothing(): undefined {}
