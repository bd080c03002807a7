// One process of the simulated service: runs, a receiver, workers and a relay, on one pool.
import { createServer, type RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import type { Inbox, Logger } from "transactional-inbox";
import type { RequestHandler } from "transactional-inbox/http";
import * as product from "../product.ts";
import { consumer, producer, retryOf, timing, type Body, type Command, type Start } from "../protocol.ts";
import type { Way } from "../setup.ts";
import { aroundOf, bodyOf, formatOf, handlerOf, storeOf, type Application } from "./application.ts";
import { openDatabase } from "./database.ts";
import { destinationsOf } from "./destinations.ts";
import { isCurrent, runsOf, startParts, type Running } from "./parts.ts";
import { reached, setTrap, watchEvents } from "./points.ts";
import { report } from "./report.ts";
import { openBroker } from "./sources.ts";

const { core, http, relay } = product;
const start = JSON.parse(process.argv[2]!) as Start;
const { setup, name } = start;
let { broken } = start;
const failedOnce = new Set<string>();

const log = (...parts: unknown[]): void =>
  report({ kind: "log", text: parts.filter((part) => typeof part === "string").join(" ") });
const logger: Logger = { error: log, warn: log, info: () => undefined, debug: () => undefined };

const protections = {
  ids: () => core.ids(),
  idempotent: () => core.idempotent(),
  versions: () =>
    core.versions({ entity: (message) => message.key!, version: (message) => bodyOf(message).version }),
};

function meet({ id, nature }: Body, way: string): void {
  reached("handler");
  if (nature === "deadly") process.kill(process.pid, "SIGKILL");
  if (nature === "poison") throw new core.PermanentError("This message is wrong.");
  const stumbles = nature === "flaky" && !failedOnce.has(id);
  if (!broken && !stumbles) return;
  failedOnce.add(id);
  report({ kind: "failed", id, way: way as Way, broken });
  throw new Error(broken ? "The handler is broken." : "This message fails now and then.");
}

async function accept(inbox: Inbox, payload: string): Promise<boolean> {
  const { id, tenant, key, type, time } = JSON.parse(payload) as Body;
  const sentAt = setup.forgets ? { time: new Date(time!) } : {};
  const message = { producer, tenant, id, key, type, payload, ...sentAt };
  return (await inbox.accept(message, { source: "accept" })).settle === "ack";
}

function listenerOf(inbox: Inbox, { fetch, troubles }: Running): RequestListener {
  const receive = http.toNodeListener(fetch);
  return (request, response) => {
    const answer = (status: number, body = ""): void => void response.writeHead(status).end(body);
    const fail = (): void => answer(503);
    if (request.url === "/http") void receive(request, response);
    else if (request.url === "/health") troubles().then((found) => answer(200, found.join(", ")), fail);
    else
      text(request)
        .then((payload) => accept(inbox, payload))
        .then((taken) => answer(taken ? 200 : 503), fail);
  };
}

async function serve(): Promise<void> {
  const [{ pool, orm, throughOrm }, sourceOf] = await Promise.all([
    openDatabase(start),
    openBroker(product, start),
  ]);
  const store = storeOf(product, pool, start);
  const inbox = core.createInbox({
    store,
    consumer,
    logger,
    orm,
    protect: protections[setup.protect](),
    retry: retryOf(setup),
    ...(setup.protect === "versions" ? {} : { order: setup.order }),
    ...aroundOf(setup),
  });
  const application: Application = {
    product,
    setup,
    name,
    by: consumer,
    process: start.process,
    outboxOf: (schema) => core.createOutbox({ store: core.postgres(pool, { schema }), producer: consumer }),
    meet,
    throughOrm,
  };
  const sources = Object.entries(start.queues).map(([way, queue]) => [way, sourceOf(queue)] as const);
  const archive = (): Inbox => core.createInbox({ store, consumer: "archive", logger });
  const receiver = http.httpReceiver({
    inbox,
    identity: formatOf(product, setup),
    verify: () => true,
    handler: handlerOf(application, "http") as RequestHandler,
  });
  const destinations = destinationsOf(product, start, report);
  // Eight times as many looks would cost a fifth of a history's time, and find nothing more.
  const pace = { ...timing, ...(isCurrent(product) ? { pollIntervalMs: 200 } : {}) };
  const running = await startParts(product, start, {
    runs: runsOf(application, start, Object.fromEntries(sources), { inbox, archive }),
    receivers: setup.ways.includes("http") ? { "/http": receiver } : {},
    relays: setup.relay === "job" ? [] : [relay.createRelay({ store, logger, destinations, ...pace })],
  });
  const server = createServer(listenerOf(inbox, running)).listen(start.socket, () =>
    report({ kind: "ready", sources: Object.fromEntries(sources.map(([way, { name }]) => [way, name])) }),
  );
  process.once("SIGTERM", () => server.close());
  await running.finished;
}

// On a machine that is this slow, a lease may end although nothing has died.
let tickedAt = performance.now();
setInterval(() => {
  if (performance.now() - tickedAt > timing.workerLeaseMs / 2) report({ kind: "stalled" });
  tickedAt = performance.now();
}, timing.workerLeaseMs / 4).unref();

process.once("disconnect", () => process.exit());
process.on("message", (command: Command) => {
  if ("broken" in command) broken = command.broken;
  else setTrap(command);
});
watchEvents(product);
void serve().then(() => process.exit());
