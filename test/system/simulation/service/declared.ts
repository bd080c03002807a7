import { once } from "node:events";
import type { Consumer, ConsumerDefinition, Run } from "transactional-inbox";
import { tuning } from "../../../../src/util/tuning.ts";
import { isAtLeast } from "../../../releases/releases.ts";
import { scheduledRoutes } from "../../later/schedules.ts";
import { timerParts } from "../../later/timers.ts";
import { consumer as name, routeName, timing, type Start } from "../protocol.ts";
import type { Way } from "../setup.ts";
import { encryptionOf, handlerOf, historyOf, schemasOf, type Application } from "./application.ts";
import { destinationsOf } from "./destinations.ts";
import { ownDestinationsOf, ownRoutesOf } from "./own-routes.ts";
import { report } from "./report.ts";
import { schedule } from "./scheduled.ts";
import { queueFormatOf, watched, type SourceOf } from "./sources.ts";
import { webhookOf } from "./webhook.ts";

type Route = ConsumerDefinition["routes"][string];

/** What the service is made of. */
export interface Materials {
  readonly start: Start;
  readonly application: Application;
  readonly pool: unknown;
  readonly orm: unknown;
  readonly options: Partial<ConsumerDefinition>;
  readonly sourceOf: SourceOf;
}

/** A service that has started. */
export interface Running {
  readonly fetch: (request: Request) => Promise<Response>;
  /** Names the parts whose health is not `ok`. */
  readonly troubles: () => Promise<string[]>;
  readonly finished: Promise<unknown>;
}

/** Declares the service, with a route for each way. */
export function declareService(materials: Materials): Consumer {
  const { core } = materials.application.product;
  return (core.defineConsumer as (definition: ConsumerDefinition) => Consumer)(definitionOf(materials));
}

/** Starts the service, and stops it on SIGTERM. */
export const startService = (consumer: Consumer, materials: Materials): Promise<Running> =>
  materials.start.setup.scheduled ? withSchedule(consumer, materials) : lasting(consumer);

/** Ids are deleted only as far as each source has reported its progress. The source of a killed process can be retired after four reports. */
const progressOf = ({ forgets }: Start["setup"]): { readonly progressEveryMs: number } => ({
  progressEveryMs: forgets ? 250 : 1_500,
});

const troublesOf = (states: readonly (readonly [string, { readonly status: string }])[]): string[] =>
  states.filter(([, { status }]) => status !== "ok").map(([name, { status }]) => `${name} is ${status}`);

function definitionOf(materials: Materials): ConsumerDefinition {
  const { start, application, pool, orm, options } = materials;
  const { product, setup } = application;
  const history = setup.sentHistory === true && { history: "90d" };
  const failureRoute = setup.ownRoutes === true && { failureRoute: "unsent" };
  const destinations = Object.entries(destinationsOf(product, start, report)).map(
    ([key, made]) =>
      [
        key,
        { ...(setup.destinations === "http" ? { via: () => made } : made), ...history, ...failureRoute },
      ] as const,
  );
  const timers = setup.later === true ? timerParts(product.core, start.name) : undefined;
  const ticks = { cron: start.cron, schema: start.name, deadLetters: setup.deadLetters === true };
  return {
    ...options,
    ...timing,
    ...(setup.tenants.length === 0 ? { schema: start.name } : schemasOf(start.name)),
    ...encryptionOf(setup),
    ...(setup.redacts === true && { redact: ["/card", "/amount"] }),
    // A consumer has no option for this, and a history cannot wait for its usual 15 seconds.
    ...({ [tuning]: progressOf(setup) } as object),
    name,
    pool,
    orm: orm === undefined ? undefined : () => orm,
    routes: {
      ...Object.fromEntries(setup.ways.map((way) => [routeName(way), routeOf(materials, way)])),
      ...(setup.ownRoutes === true && ownRoutesOf(application)),
      ...(setup.later === true && scheduledRoutes(product.core, ticks)),
      ...timers?.routes,
    },
    destinations: {
      ...Object.fromEntries(destinations),
      ...(setup.deadLetters === true && { dead: () => product.core.sent() }),
      ...(setup.ownRoutes === true && ownDestinationsOf(product)),
      ...timers?.destinations,
    },
  } as ConsumerDefinition;
}

function routeOf(materials: Materials, way: Way): Route {
  const { start, application } = materials;
  const { product, setup } = application;
  const routeWith = (parts: Partial<Route>): Route => ({
    handler: handlerOf(application, way),
    // Each route has functions of its own, and any of them may apply an event.
    // 0.13.0 takes any `ignore` for that statement.
    ...(isAtLeast(start.version, "0.14.0") ? { sharesEvents: false } : { ignore: () => false }),
    ...(setup.ignoresCopies && { ignore: (message) => "shape" in (message.json() as object) }),
    ...historyOf(setup),
    ...(setup.decodesJson === true && { decodeJsonValues: true }),
    ...(setup.deadLetters === true && {
      deadLetters: setup.letterHeaders === true ? { destination: "dead", headers: ["User-Agent"] } : "dead",
    }),
    ...(setup.keylessInParallel === true && { keyless: "parallel" }),
    transactions: setup.transactions,
    ...parts,
  });
  if (way === "accept" || way === "call") return routeWith({});
  if (way === "http") return routeWith(webhookOf(product, setup));
  const format = queueFormatOf(product, start);
  return routeWith({ format, mode: setup.mode, source: sourceFor(materials, way) });
}

const sourceFor =
  ({ start, sourceOf }: Materials, way: Way): NonNullable<Route["source"]> =>
  ({ identity }) =>
    watched(sourceOf(start.queues[way]!, identity));

async function lasting(consumer: Consumer): Promise<Running> {
  const { fetch, finished, health } = await consumer.start({ port: false });
  return { fetch, finished, troubles: async () => troublesOf(Object.entries((await health()).runs)) };
}

/** Only the queues are read all the time. Calls of `runDue` do the rest. */
async function withSchedule(consumer: Consumer, materials: Materials): Promise<Running> {
  const { setup, queues } = materials.start;
  const runs: [Way, Run][] = [];
  for (const way of setup.ways.filter((one) => one in queues))
    runs.push([way, await consumer.route(routeName(way)).run(sourceFor(materials, way))]);
  const stopped = once(process, "SIGTERM").then(() => Promise.all(runs.map(([, run]) => run.stop())));
  const calls = schedule(async (times) => {
    if (!setup.newInstances) return consumer.runDue(times);
    const instance = consumer.with({});
    return instance.runDue(times).finally(() => instance.close());
  });
  return {
    troubles: async () =>
      troublesOf(await Promise.all(runs.map(async ([way, run]) => [way, await run.health()] as const))),
    fetch: (request) => consumer.route(routeName("http")).fetch(request),
    finished: Promise.all([stopped, calls, ...runs.map(([, run]) => run.finished)]),
  };
}
