import type { Consumer, ConsumerDefinition, Run, formats } from "transactional-inbox";
import { tuning } from "../../../../src/util/tuning.ts";
import { consumer as name, timing } from "../protocol.ts";
import { beginsBefore050, keepsHistory, type Way } from "../setup.ts";
import { encryptionOf, handlerOf, schemasOf } from "./application.ts";
import { destinationsOf } from "./destinations.ts";
import {
  archiveOf,
  byHand,
  progressOf,
  troublesOf,
  type Materials,
  type Running,
  type Served,
} from "./parts.ts";
import { report } from "./report.ts";
import { schedule } from "./scheduled.ts";
import { queueFormatOf, watched } from "./sources.ts";
import { webhookOf } from "./webhook.ts";

type Route = ConsumerDefinition["routes"][string];

/** No route has the name under which the older calls store its messages. */
const routeName = (way: Way): string => `by-${way}`;

/** Starts the service with `defineConsumer`, with a route for each way. */
export async function serveDeclared(materials: Materials): Promise<Served> {
  const { product, setup } = materials.application;
  const define = product.core.defineConsumer as (definition: ConsumerDefinition) => Consumer;
  const consumer = define(definitionOf(materials));
  return {
    ...(await (setup.scheduled ? withSchedule(consumer, materials) : lasting(consumer, materials))),
    accept: (message) => consumer.route(routeName("accept")).accept(message),
    call: (message) => consumer.route(routeName("call")).process(message),
  };
}

function definitionOf(materials: Materials): ConsumerDefinition {
  const { start, application, pool, orm, options } = materials;
  const { product, setup } = application;
  const history = setup.sentHistory === true && { history: "90d" };
  const destinations = Object.entries(destinationsOf(product, start, report)).map(
    ([key, made]) =>
      [key, { ...(setup.destinations === "http" ? { via: () => made } : made), ...history }] as const,
  );
  return {
    ...options,
    ...timing,
    ...(setup.tenants.length === 0 ? { schema: start.name } : schemasOf(start.name)),
    ...encryptionOf(setup),
    // A declared consumer has no option for this, and a history cannot wait for its usual 15 seconds.
    ...({ [tuning]: progressOf(setup) } as object),
    name,
    pool,
    orm: orm === undefined ? undefined : () => orm,
    routes: Object.fromEntries(setup.ways.map((way) => [routeName(way), routeOf(materials, way)])),
    destinations: {
      ...Object.fromEntries(destinations),
      ...(setup.deadLetters === true && { dead: () => product.core.sent() }),
    },
  } as ConsumerDefinition;
}

function routeOf(materials: Materials, way: Way): Route {
  const { start, application, sources } = materials;
  const { product, setup } = application;
  const routeWith = (formerName: string, parts: Partial<Route>): Route => ({
    handler: handlerOf(application, way),
    ...(setup.ignoresCopies && { ignore: (message) => "shape" in (message.json() as object) }),
    ...(keepsHistory(setup) && { history: "30d" }),
    ...(setup.decodesJson === true && { decodeJsonValues: true }),
    ...(setup.deadLetters === true && { deadLetters: "dead" }),
    transactions: setup.transactions,
    formerNames: beginsBefore050(setup) ? [formerName] : [],
    ...parts,
  });
  if (way === "accept" || way === "call") return routeWith(way, {});
  if (way === "http") {
    const { identity, ...webhook } = webhookOf(product, setup);
    const format = identity as formats.Format;
    return routeWith(`http:${format.name}`, { format, webhook: { ...webhook, path: "/http" } });
  }
  const format = queueFormatOf(product, start);
  return routeWith(sources[way]!.name, { format, mode: setup.mode, source: sourceFor(materials, way) });
}

const sourceFor =
  ({ start, sourceOf }: Materials, way: Way): NonNullable<Route["source"]> =>
  ({ identity }) =>
    watched(sourceOf(start.queues[way]!, way, identity));

async function lasting(consumer: Consumer, materials: Materials): Promise<Running> {
  const runs = archiveOf(materials);
  const archive = await byHand(materials.application.product, { runs, receivers: {}, relays: [] });
  const { fetch, finished, health } = await consumer.start({ port: false });
  return {
    fetch,
    finished: Promise.all([finished, archive.finished]),
    troubles: async () => [
      ...troublesOf(Object.entries((await health()).runs)),
      ...(await archive.troubles()),
    ],
  };
}

/** Only the queues are read all the time. Calls of `runDue` do the rest. */
async function withSchedule(consumer: Consumer, materials: Materials): Promise<Running> {
  const { product, setup } = materials.application;
  const runs = { ...archiveOf(materials) };
  for (const way of setup.ways.filter((one) => one in materials.sources)) {
    const run: Run = await consumer.route(routeName(way)).run(sourceFor(materials, way));
    runs[way] = () => run;
  }
  const running = await byHand(product, { runs, receivers: {}, relays: [] });
  const calls = schedule(async (times) => {
    if (!setup.newInstances) return consumer.runDue(times);
    const instance = consumer.with({});
    return instance.runDue(times).finally(() => instance.close());
  });
  return {
    ...running,
    fetch: (request) => consumer.route(routeName("http")).fetch(request),
    finished: Promise.all([running.finished, calls]),
  };
}
