import type { StandardSchemaV1 } from "@standard-schema/spec";
import { ignore, invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import { createLog, type Log } from "../observe/log.ts";
import { ownClock } from "../outbox/clock.ts";
import { checkOptions } from "../util/options/option-rules.ts";
import type { Relay } from "../relay/create-relay.ts";
import { runDueRules, runDueWith, type DueReport, type RunDueOptions } from "./service/run-due.ts";
import type { Service } from "./service/service.ts";
import type { SchemaStores } from "../store/many-schemas/schema-stores.ts";
import type { Store } from "../store/store.ts";
import { checkDefinition, makesPool } from "./check-definition.ts";
import { recordRetention } from "./clean-without-routes.ts";
import { checkProducer, defining } from "./check-producer.ts";
import { consumerOutbox, type ConsumerOutbox } from "./consumer-outbox.ts";
import { changeRules } from "./definition-rules.ts";
import type { ConsumerChanges, ConsumerDefinition, GivenDefinition, PoolOption } from "./definition.ts";
import type { Addressed, EffectsOf, JsonOf } from "./destination-definition.ts";
import type { NotAnswering } from "./mistake-types.ts";
import { openConsumer, type OpenConsumer } from "./open-consumer.ts";
import { replaceDestinations } from "./replace-destinations.ts";
import type { SenderWebhook } from "./route-definition.ts";
import { overrideWarnings, withoutOverrides } from "./route-overrides.ts";
import { createRoute, opening, type Route } from "./route.ts";
import type { Schedule, Tick } from "./schedules/schedule-option.ts";
import { atFirstUse } from "./setup.ts";
import { reportStrays, startConsumer, type StartOptions } from "./start-consumer.ts";
import { resolveRoutes } from "./with-sender.ts";

/** A declared consumer. It makes its pool at the first call that needs it. `Name`: the names of its routes. `Effects`: what it can send. `Schemas`: the `validate` of each route. */
export interface Consumer<
  Name extends string = string,
  Effects extends Addressed = Addressed,
  Schemas = unknown,
> extends AsyncDisposable {
  /** The consumer's name. */
  readonly name: string;
  /** Requests, cancels and replaces effects in your own transactions, with the consumer's schemas, keys, producer and `validate`. */
  readonly outbox: ConsumerOutbox<Effects>;
  /**
   * Starts all that it declares: sources, webhooks, schedules, a worker for each route, the relay and the cleanup. SIGTERM stops them, and closes the
   * consumer. Rejects for wrong options, and if the database is away or has not been migrated. Await the service's `finished`.
   */
  start(options?: StartOptions): Promise<Service>;
  /**
   * Does what is due, and returns: applies ticks and stored messages, sends effects, deletes old ids, and calls `onProblem`. Call it from a schedule
   * where no process keeps running. It does not read a route's `source`: those messages stay at the broker until a process calls `start`.
   */
  runDue(options: RunDueOptions): Promise<DueReport>;
  /** Returns a route, to give it requests or messages from your own code. Throws `invalid-option` for an unknown name. */
  route<One extends Name>(
    name: One,
  ): Route<[Schemas[One & keyof Schemas]] extends [never] ? unknown : JsonOf<Schemas[One & keyof Schemas]>>;
  /** Returns its store, for `createAdmin` and `doctor`. With a function as `schema`, name the schema that you mean. */
  store(schema?: string): Promise<Store>;
  /**
   * Returns a second consumer with some options replaced, such as `{ url }` or `{ destinations }`. This one stays as it is. A route's own option is
   * replaced too, with a warning unless it is `retry`.
   */
  with(changes: ConsumerChanges<Effects>): Consumer<Name, Effects, Schemas>;
  /** Stops its service, and ends the pool that it has made. A later call opens it again. */
  close(): Promise<void>;
}

interface Insides {
  readonly [opening]: () => Promise<OpenConsumer>;
  readonly [defining]: ConsumerDefinition;
}

/** Whether `defineConsumer` has made this value, in any copy of this package. */
export const isConsumer = (value: unknown): value is Consumer =>
  typeof value === "object" && value !== null && defining in value;

const madeHere = new WeakSet<Consumer>();

/** Whether this copy of the package has made a consumer. Its messages are of another class in any other copy. */
export const isOfThisCopy = (consumer: Consumer): boolean => madeHere.has(consumer);

/** Returns what a consumer declares, without opening it. Throws `invalid-option` for any other value. */
export function definitionOf(consumer: Consumer): ConsumerDefinition {
  if (!isConsumer(consumer)) throw invalidOption("consumer must be what defineConsumer returns.");
  return (consumer as Consumer & Insides)[defining];
}

/** Returns the parts behind a consumer, and opens it if necessary. */
export const openPartsOf = (consumer: Consumer): Promise<OpenConsumer> =>
  (consumer as Consumer & Insides)[opening]();

/**
 * Declares a consumer: its database, its routes and its destinations. Export it from a module, which your service, your tests and the
 * commands all load. It connects to nothing. Throws `invalid-option`.
 */
export function defineConsumer<
  Pool extends PoolOption,
  Payloads,
  Orm = never,
  Bodies = object,
  Routes extends string = never,
  Destinations extends string = never,
  Given extends keyof ConsumerDefinition = never,
  Events = object,
  const Targets = object,
  const FailureRoutes = object,
  Kind = unknown,
  const ResultRoutes = object,
  Schedules = object,
>(
  definition: GivenDefinition<
    Pool,
    Orm,
    OrEvents<OrTicks<Complete<Payloads, Routes>, Schedules>, Events>,
    Complete<Bodies & Routed<Targets, Payloads>, Destinations>,
    NoInfer<"orm" extends Given ? Orm : undefined>,
    Allowed<Destinations, Routes, Targets, FailureRoutes, ResultRoutes>
  > &
    Partial<Record<Given, unknown>> & {
      readonly routes?: Record<Routes, unknown> &
        Stating<"validate", Payloads> &
        Stating<"schedule", Schedules> &
        Sending<Events> &
        NotAnswering<Kind>;
      readonly destinations?: Record<Destinations, unknown> &
        Stating<"validate", Bodies> &
        Stating<"route", Targets> &
        Stating<"failureRoute", FailureRoutes> &
        Stating<"resultRoute", ResultRoutes>;
    },
): Consumer<Routes, EffectsOf<Complete<Bodies & Routed<Targets, Payloads>, Destinations>>, Payloads> {
  return createConsumer(definition as unknown as ConsumerDefinition, undefined);
}

// TypeScript checks a definition twice: first without the functions whose parameters have no types, and then whole. `Orm` is still
// `never` in the first check, so that a handler from another file passes it. `Given` tells whether there is an ORM at all.

/** Infers the value of one option for each route or destination. It is `unknown` for those that lack the option. */
type Stating<Option extends string, Values> = {
  readonly [Name in keyof Values]: { readonly [_ in Option]?: Values[Name] } | object;
};

/** A route destination has the schema of its route. */
type Routed<Targets, Payloads> = {
  [Name in keyof Targets]: Targets[Name] extends keyof Payloads ? Payloads[Targets[Name]] : unknown;
};

/** A destination with a type annotation names any `string` as its route, so only the check at run time can refuse it. */
type Allowed<Names extends string, Routes, Targets, Failures, Results> = NoInfer<{
  [Name in Names]:
    | Routes
    | AnyText<Targets[Name & keyof Targets]>
    | AnyText<Failures[Name & keyof Failures]>
    | AnyText<Results[Name & keyof Results]>;
}>;

type AnyText<Given> = Given extends string ? (string extends Given ? string : never) : never;

/** TypeScript finds no schemas in an object that has only functions, so the names are inferred apart from the schemas. */
type Complete<Schemas, Names extends string> = NoInfer<{
  [Name in Names]: Name extends keyof Schemas ? Schemas[Name] : unknown;
}>;

type Sending<Events> = {
  readonly [Name in keyof Events]: { readonly webhook?: SenderWebhook<Events[Name]> } | object;
};

/** A route without `validate` has the type of its sender's events. */
type OrEvents<Schemas, Events> = NoInfer<{
  [Name in keyof Schemas]: unknown extends Schemas[Name]
    ? Name extends keyof Events
      ? unknown extends Events[Name]
        ? unknown
        : StandardSchemaV1<unknown, Events[Name]>
      : unknown
    : Schemas[Name];
}>;

/** A route with a schedule and without `validate` gets ticks. The type `RouteDefinition` only says that a route may have one. */
type OrTicks<Schemas, Schedules> = {
  [Name in keyof Schemas]: unknown extends Schemas[Name]
    ? Name extends keyof Schedules
      ? string | Schedule extends Schedules[Name]
        ? unknown
        : StandardSchemaV1<Tick>
      : unknown
    : Schemas[Name];
};

/** An open consumer, and what has been started on it. */
interface Session {
  readonly open: () => Promise<OpenConsumer>;
  /** Prepares the calls of `runDue`, and returns their relay. */
  readonly forCalls: () => Promise<Relay | undefined>;
  service?: Promise<Service>;
  /** Stops the service, also while it starts. */
  stopping?: AbortController;
  /** Whether anything but `start` has opened it. */
  isInUse?: boolean;
}

function createConsumer(given: ConsumerDefinition, url: string | undefined): Consumer & Insides {
  const resolved = resolveRoutes(given);
  checkDefinition(resolved);
  const definition = { [ownClock]: { aheadMs: 0 }, ...resolved };
  for (const [name, { source, webhook, format }] of Object.entries(definition.routes))
    if ((source ?? webhook) !== undefined) checkProducer(definition, name, format);
  let session: Session | undefined;
  let log: Log | undefined;
  const warned = new Set<string>();

  function current(): Session {
    if (session !== undefined) return session;
    const open = atFirstUse(() => openConsumer(definition, url));
    const forCalls = atFirstUse(async () => {
      const opened = await open();
      // Not awaited, because the call has a time limit. If the database is away, the call says so.
      reportStrays(opened).catch(ignore);
      return opened.createRelay();
    });
    return (session = { open, forCalls });
  }

  async function end(ending: Session): Promise<void> {
    if (session === ending) session = undefined;
    await (await ending.open().catch(ignore))?.close();
  }

  async function close(): Promise<void> {
    const ending = session;
    if (ending === undefined) return;
    ending.stopping?.abort();
    await (await ending.service?.catch(ignore))?.stop();
    await end(ending);
  }

  const used = (): Session => Object.assign(current(), { isInUse: true });
  const open = (): Promise<OpenConsumer> => used().open();
  const ownLog = (): Log => (log ??= createLog(definition.logger, definition.payloadKeys !== undefined));
  const routeOf = (name: string): Route =>
    Object.assign(
      createRoute(name, async () => (await open()).routes.get(name)!, ownLog),
      { [defining]: definition },
    );
  const routes = new Map(Object.keys(definition.routes).map((name) => [name, routeOf(name)]));

  const consumer: Consumer & Insides = {
    name: definition.name,
    outbox: consumerOutbox(definition, ownLog),
    [defining]: definition,
    [opening]: open,
    async start(options = {}) {
      const own = current();
      if (own.service !== undefined)
        throw invalidOption(`The consumer ${showValue(definition.name)} has been started already.`);
      let hasStarted = false;
      // A failed start must not end the pool of a store that the application has already.
      const close = async (): Promise<void> => (hasStarted || own.isInUse !== true ? end(own) : undefined);
      const closed = (own.stopping = new AbortController()).signal;
      own.service = startConsumer(own.open(), options, {
        closed,
        onStopped: () => void delete own.service,
        close,
      });
      const service = await own.service;
      hasStarted = true;
      return service;
    },
    async runDue(options) {
      checkOptions("runDue: ", options, runDueRules);
      const own = used();
      const opened = await own.open();
      const workers = [...opened.routes.values()].map((route) => route.work.bind(route));
      const relay = await own.forCalls();
      const { schedules } = opened;
      return runDueWith({ ...options, workers, relay, schedules }, (store) => recordRetention(opened, store));
    },
    route(name) {
      const route = routes.get(name);
      if (route !== undefined) return route;
      throw invalidOption(
        `There is no route ${showValue(name)}. The routes are: ${[...routes.keys()].join(", ") || "none"}.`,
      );
    },
    store: async (schema) => storeIn((await open()).store, schema),
    with(given) {
      checkOptions("", given, changeRules);
      const { url: other, pool, orm, ...changes } = given;
      if (other !== undefined && pool === undefined && !makesPool(definition.pool))
        throw invalidOption(
          `The consumer ${showValue(definition.name)} has a fixed pool, so it cannot use another database. Make pool a function: (url) => new pg.Pool({ connectionString: url }).`,
        );
      const changed = {
        ...definition,
        ...changes,
        destinations: replaceDestinations(definition, changes.destinations),
        pool: pool ?? definition.pool,
        orm: orm === undefined ? definition.orm : () => orm,
      };
      const second = createConsumer(
        { ...changed, routes: withoutOverrides(changed.routes, changes) },
        other ?? url,
      );
      for (const text of overrideWarnings(changed.routes, changes)) {
        if (!warned.has(text)) createLog(changed.logger).warn(text);
        warned.add(text);
      }
      return second;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
  madeHere.add(consumer);
  return consumer;
}

async function storeIn(store: Store | SchemaStores, schema: string | undefined): Promise<Store> {
  if (!("storeOf" in store)) {
    if (schema === undefined || schema === store.schema) return store;
  } else if (schema === store.home.schema) return store.home;
  else if (schema === undefined)
    throw invalidOption("The consumer has many schemas. Name one: store(schema).");
  else if (await store.has(schema)) return store.storeOf(schema);
  throw invalidOption(`The consumer has no schema ${showValue(schema)}.`);
}
