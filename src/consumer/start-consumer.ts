import { formerNamesAdvice } from "../doctor/former-names-advice.ts";
import { ignore, invalidOption } from "../errors.ts";
import { storedName } from "../inbox/routing/source-names.ts";
import type { Work } from "../inbox/run/work.ts";
import type { Source } from "../inbox/source.ts";
import { showValue } from "../util/show-value.ts";
import {
  aFlag,
  aFunction,
  aText,
  aWholeNumber,
  checkOptions,
  type OptionRules,
  type Rule,
} from "../util/options/option-rules.ts";
import { maxDrainMs, startService, type Service, type ServiceParts } from "./service/service.ts";
import { aWebhookPath, type Served } from "./service/entrance.ts";
import { SourceRoute } from "./service/source-route.ts";
import { connectWhenAwake } from "../store/drivers/wake-up.ts";
import { homeStore } from "../store/many-schemas/schema-stores.ts";
import { findLoss } from "../store/schema/check-schema.ts";
import { ping } from "../store/ping.ts";
import { storedSources } from "../store/queue/stored-sources.ts";
import { currentKey } from "../store/sealer.ts";
import { cleanWithoutRoutes } from "./clean-without-routes.ts";
import type { OpenConsumer } from "./open-consumer.ts";
import type { OpenRoute } from "./open-route.ts";
import { reportStranded } from "./report-stranded.ts";

/** How `start` runs a consumer. */
export interface StartOptions {
  /**
   * Serves the webhooks and `/health` on this port. 0 takes a free one. `false`: no server, and you pass requests to `service.fetch`.
   * Default: the variable `PORT`. Without it, 8080 if a route has a webhook, and otherwise no server.
   */
  readonly port?: number | false | undefined;
  /** Called when all parts have stopped, before the consumer ends its pool. Close your own server here. */
  readonly close?: (() => unknown) | undefined;
  /** The address to listen on. Default: all addresses. */
  readonly host?: string | undefined;
  /**
   * How long the receivers go on taking requests after a stop has begun, while `/health` answers 503. Set it to the time that your load
   * balancer needs to notice. Default: 2,000 if SIGTERM stops a service that has a `port` and receivers, and otherwise 0.
   *
   * @remarks
   * Set about 10,000 on Kubernetes, and 0 on a platform that stops sending requests before it sends SIGTERM. The service does not read
   * from brokers during this time.
   */
  readonly drainMs?: number | undefined;
  /**
   * Whether SIGTERM and SIGINT stop the service. Another signal, over a second later, ends the process at once. Default true.
   *
   * @remarks
   * To handle the signals yourself, set it to `false`, and call `service.stop()`.
   */
  readonly signals?: boolean | undefined;
}

const aPort: Rule = aWholeNumber(0, 65_535);

const startRules: OptionRules<StartOptions> = {
  port(value, field) {
    if (value !== false) aPort(value, field);
  },
  close: aFunction,
  host: aText,
  drainMs: aWholeNumber(0, maxDrainMs),
  signals: aFlag,
};

/** What a service calls at its end, before and after the user's `close`. It also calls them after a failed start. */
export interface Ending {
  /** Aborted when the consumer is closed. That ends the wait for the sources. */
  readonly closed: AbortSignal;
  readonly onStopped: () => void;
  readonly close: () => Promise<void>;
}

/** Starts all that a consumer declares. */
export async function startConsumer(
  opening: Promise<OpenConsumer>,
  options: StartOptions,
  { closed, onStopped, close }: Ending,
): Promise<Service> {
  let closing: Promise<unknown> | undefined;
  let stopCleaning: (() => Promise<void>) | undefined;
  const closeAll = (): Promise<unknown> =>
    (closing ??= opening
      .then((opened) => opened.finishWebhooks(), ignore)
      .then(stopCleaning)
      .then(onStopped)
      .then(options?.close)
      .finally(close));
  try {
    const opened = await opening;
    checkOptions("", options, startRules);
    const parts = await partsOf(opened);
    const { port = usualPort(Object.keys(parts.receivers).length > 0) } = options;
    const service = await startService({ ...options, ...parts, port, closed, close: closeAll });
    // Only now, because a declaration holds for as long as the workers of its process run.
    await opened.schedules?.start().catch(async (error: unknown) => {
      if (closing !== undefined) return;
      await service.stop();
      throw error;
    });
    reportMissingKey(opened);
    if (opened.routes.size === 0 && closing === undefined) stopCleaning = cleanWithoutRoutes(opened);
    return service;
  } catch (error) {
    await closeAll().catch(ignore);
    throw error;
  }
}

/** A key service may be down for only a moment, so the start neither waits for it nor fails. */
function reportMissingKey({ definition: { name, payloadKeys }, log }: OpenConsumer): void {
  if (payloadKeys === undefined) return;
  currentKey(payloadKeys).catch((error: Error) =>
    log.error(
      `Consumer ${showValue(name)} has started without its payload key: ${error.message} ` +
        "Until it gets the key, it cannot store messages or effects, and a webhook that fails is lost unless its sender repeats it.",
    ),
  );
}

function usualPort(hasWebhooks: boolean): number | false {
  const given = process.env["PORT"];
  if (!given) return hasWebhooks && 8080;
  aPort(Number(given), "The variable PORT");
  return Number(given);
}

async function partsOf(
  opened: OpenConsumer,
): Promise<Pick<ServiceParts, "receivers" | "workers" | "sources" | "relay">> {
  const receivers: Record<string, Served> = {};
  const workers: Record<string, () => Work> = {};
  const sources: Record<string, () => SourceRoute> = {};
  const readers = new Map<string, OpenRoute>();
  for (const route of opened.routes.values()) {
    const make = route.definition.source;
    if (route.path !== undefined) {
      aWebhookPath(route.path, `routes.${route.name}: webhook.path`);
      receivers[route.path] = { receiver: route.receiver(), route };
    } else if (make === undefined) workers[route.name] = () => route.work();
    else
      sources[route.name] = () =>
        new SourceRoute(route, async (given, setup) => {
          const source = await make(given, setup);
          // Before its check, which may wait for a silent broker.
          if (typeof source?.start === "function") claimSource(source, route, { opened, readers });
          return source;
        });
  }
  const relay = await opened.createRelay();
  const home = homeStore(opened.store);
  (await connectWhenAwake(home.driver)).release();
  await ping(home);
  // The ids and the messages are there, or the ping would have failed. So the service may still work.
  const loss = await findLoss(await home.connect(), home.schema);
  if (loss !== undefined) opened.log.error(loss.message);
  await opened.checkIdentities();
  await reportStrays(opened);
  return { receivers, workers, sources, relay };
}

/** Throws `invalid-option` unless a service can read this source for this route. `readers`: the routes by the names of their sources. It adds this one. */
function claimSource(
  source: Source,
  route: OpenRoute,
  { opened, readers }: { readonly opened: OpenConsumer; readonly readers: Map<string, OpenRoute> },
): void {
  if (source.temporary === true)
    throw invalidOption(
      `The service would stop at the end of this source. Leave source out, and read a file with route("${route.name}").run(…) or inbox run.`,
    );
  const shown = showValue(source.name, 256);
  const other = readers.get(source.name) ?? route;
  if (other !== route)
    throw invalidOption(
      `The routes ${other.name} and ${route.name} both read ${shown}, so chance would decide which handler gets a message. Give each route its own queue, topic or subscription. Only if these are two brokers, rename one source: { ...source, name }.`,
    );
  const former = opened.routeOf(storedName(source.name)) ?? route;
  if (former !== route)
    throw invalidOption(
      `The route ${route.name} reads ${shown}, but that is a name of the route ${former.name}, which would get its stored messages.`,
    );
  readers.set(source.name, route);
}

/** Logs the messages and effects that are stored under names which the consumer does not have. */
export const reportStrays = (opened: OpenConsumer): Promise<unknown> =>
  Promise.all([reportStrayMessages(opened), reportStranded(opened)]);

/** Logs an error if messages are stored under a name that no route has. A running worker reports them only once they are due. */
async function reportStrayMessages(opened: OpenConsumer): Promise<void> {
  const { store, definition, log } = opened;
  const stored = await storedSources(homeStore(store), definition.name);
  const strays = stored.filter((source) => opened.routeOf(source) === undefined);
  if (strays.length === 0) return;
  log.error(
    `Messages of ${showValue(definition.name)} wait or are in quarantine under names that no route has: ${strays.map((name) => showValue(name, 256)).join(", ")}. ` +
      `This process does not handle them, and later messages with their keys wait too. ${formerNamesAdvice(strays)}`,
  );
}
