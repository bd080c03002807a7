// One process of the simulated service: runs, a receiver, workers and a relay, on one pool.
import { createServer, type RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import type { Logger, Run, Work } from "transactional-inbox";
import type { RequestHandler } from "transactional-inbox/http";
import {
  consumer,
  maxAttempts,
  points,
  producer,
  schemaOf,
  type Body,
  type Command,
  type Point,
  type Start,
} from "../protocol.ts";
import type { Product } from "../release.ts";
import type { Way } from "../setup.ts";
import { aroundOf, bodyOf, formatOf, handlerOf, type Application } from "./application.ts";
import { openDatabase } from "./database.ts";
import { destinationsOf } from "./destinations.ts";
import { report } from "./report.ts";
import { openBroker, watched } from "./sources.ts";

const start = JSON.parse(process.argv[2]!) as Start;
const { setup, name } = start;
let { broken } = start;
let dieAt: Point | undefined;
const failedOnce = new Set<string>();

process.once("disconnect", () => process.exit());
process.on("message", (command: Command) => {
  if ("broken" in command) broken = command.broken;
  else dieAt = command.dieAt;
});

function reached(point: Point): void {
  if (point === dieAt) process.kill(process.pid, "SIGKILL");
}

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

const product = (await import(start.productUrl)) as Product;
const { core } = product;
const [{ pool, orm, throughOrm }, sourceOf] = await Promise.all([
  openDatabase(start),
  openBroker(product, start),
]);
for (const point of points) if (point !== "handler") core.subscribe(point, () => reached(point));

const log = (...parts: unknown[]): void =>
  report({ kind: "log", text: parts.filter((part) => typeof part === "string").join(" ") });
const logger: Logger = { error: log, warn: log, info: () => undefined, debug: () => undefined };
const store =
  setup.tenants.length === 0
    ? core.postgres(pool, { schema: name })
    : core.postgres(pool, { schema: ({ tenant }) => schemaOf(name, tenant), schemas: `${name}_*` });
const protections = {
  ids: () => core.ids(),
  idempotent: () => core.idempotent(),
  versions: () =>
    core.versions({ entity: (message) => message.key!, version: (message) => bodyOf(message).version }),
};
const inbox = core.createInbox({
  store,
  consumer,
  logger,
  orm,
  protect: protections[setup.protect](),
  retry: { delayMs: 30, maxDelayMs: 300, maxAttempts },
  ...(setup.protect === "versions" ? {} : { order: setup.order }),
  ...aroundOf(setup),
});
const outboxOf: Application["outboxOf"] = (schema) =>
  core.createOutbox({ store: core.postgres(pool, { schema }), producer: consumer });
const application: Application = {
  product,
  setup,
  name,
  by: consumer,
  process: start.process,
  outboxOf,
  meet,
  throughOrm,
};

const timing = { workerLeaseMs: 1_000, stopTimeoutMs: 300 };
const running: Record<string, Run | Work> = {};
const sources: Record<string, string> = {};
for (const [way, queue] of Object.entries(start.queues)) {
  const source = sourceOf(queue);
  sources[way] = source.name;
  running[way] =
    way === "archive"
      ? core.createInbox({ store, consumer: "archive", logger }).acceptFrom(source, timing)
      : inbox.run(watched(source), handlerOf(application, way), { ...timing, mode: setup.mode });
}
// A run takes what a replaced queue has left only if it is the only handler.
if (start.retired.length > 0 && setup.ways.length > 1)
  running["retired"] = inbox.work(handlerOf(application, "orders"), {
    ...timing,
    sources: [...start.retired],
  });
// In 4b8679f, a message has no source, and any run takes it.
const hasSources = "byType" in core;
if (setup.ways.includes("accept") && hasSources)
  running["accept"] = inbox.work(handlerOf(application, "accept"), { ...timing, sources: ["accept"] });

const receiver = product.http.httpReceiver({
  inbox,
  identity: formatOf(product, setup),
  verify: () => true,
  handler: handlerOf(application, "http") as RequestHandler,
});

if (setup.ways.includes("http") && hasSources) running["http"] = receiver.work(timing);

async function accept(payload: string): Promise<boolean> {
  const { id, tenant, key, type } = JSON.parse(payload) as Body;
  const { settle } = await inbox.accept({ producer, tenant, id, key, type, payload }, { source: "accept" });
  return settle === "ack";
}

const relay = product.relay.createRelay({
  store,
  logger,
  destinations: destinationsOf(product, start),
  ...timing,
});
await relay.start();

async function troubles(): Promise<string[]> {
  const states = await Promise.all(
    Object.entries(running).map(async ([way, one]) => [way, (await one.health()).status]),
  );
  return states.filter(([, status]) => status !== "ok").map((state) => state.join(" is "));
}

const receive = product.http.toNodeListener(receiver);
const listener: RequestListener = (request, response) => {
  const answer = (status: number, body = ""): void => void response.writeHead(status).end(body);
  const fail = (): void => answer(503);
  if (request.url === "/http") void receive(request, response);
  else if (request.url === "/health") troubles().then((found) => answer(200, found.join(", ")), fail);
  else
    text(request)
      .then(accept)
      .then((taken) => answer(taken ? 200 : 503), fail);
};
const server = createServer(listener).listen(start.socket, () => report({ kind: "ready", sources }));

process.once("SIGTERM", () => {
  server.close();
  void Promise.all([...Object.values(running), relay].map((one) => one.stop())).then(() => process.exit());
});
await Promise.all(Object.values(running).map((one) => one.finished));
