// One process of the simulated service: runs, a receiver, workers and a relay, on one pool.
import { createServer, type RequestListener } from "node:http";
import { text } from "node:stream/consumers";
import { inspect } from "node:util";
import type { Consumer, Logger, MessageInput } from "transactional-inbox";
import { resultOf } from "../../../support/failed-call.ts";
import type { VisitMessage } from "../../later/timers.ts";
import * as product from "../product.ts";
import {
  consumer,
  now,
  producer,
  retryOf,
  routeName,
  schemaOf,
  timing,
  type Body,
  type Command,
  type OwnTransaction,
  type Start,
} from "../protocol.ts";
import { isCall, type Way } from "../setup.ts";
import { aroundOf, bodyOf, booking, type Application, type Conduct } from "./application.ts";
import { openDatabase, type Database } from "./database.ts";
import { declareService, startService, type Running } from "./declared.ts";
import { reached, setTrap, watchEvents } from "./points.ts";
import { report } from "./report.ts";
import { openBroker, queueFormatOf } from "./sources.ts";

const { core, http } = product;
const start = JSON.parse(process.argv[2]!) as Start;
const { setup, name } = start;
let { broken } = start;
/** How often each message has met a handler that was not broken. */
const runs = new Map<string, number>();

const log = (...parts: unknown[]): void =>
  report({ kind: "log", text: parts.filter((part) => typeof part === "string").join(" ") });
const logger: Logger = { error: log, warn: log, info: () => undefined, debug: () => undefined };

const protections = {
  ids: () => core.ids(),
  idempotent: () => core.idempotent(),
  versions: () =>
    core.versions({ entity: (message) => message.key!, version: (message) => bodyOf(message).version }),
};

function fail({ id }: Body, way: string): never {
  report({ kind: "failed", id, way: way as Way, broken: false, at: now() });
  throw new Error("This message needs a later one.");
}

function meet({ id, nature, version, asksForMs, needs }: Body, way: string): Conduct {
  reached("handler");
  if (asksForMs !== undefined) report({ kind: "began", id, at: now() });
  if (nature === "deadly") {
    report({ kind: "dying", id });
    process.kill(process.pid, "SIGKILL");
  }
  // A batch handler has no verdict about one message.
  const mayReturn = setup.rough && (setup.form !== "batch" || isCall(way));
  if (nature === "poison" && mayReturn && version % 2 === 0)
    return { verdict: core.quarantine("It is wrong.") };
  if (nature === "poison") throw new core.PermanentError("This message is wrong.");
  const earlier = runs.get(id) ?? 0;
  if (!broken) runs.set(id, earlier + 1);
  const throws = broken || nature === "stubborn" || (nature === "flaky" && earlier === 0);
  const failsAtCommit = nature === "fragile" && earlier < 2;
  if (throws || failsAtCommit) report({ kind: "failed", id, way: way as Way, broken, at: now() });
  if (broken && setup.missesRow === true && needs === undefined) return { missesRow: true };
  if (throws) throw new Error(broken ? "The handler is broken." : "This message fails.");
  if (nature === "hesitant" && mayReturn && earlier === 0) return { verdict: core.retryIn(asksForMs ?? 200) };
  return { failsAtCommit, keepsTransaction: nature === "careless" };
}

function messageOf(payload: string): MessageInput {
  const { id, tenant, key, type, time } = JSON.parse(payload) as Body;
  return { producer, tenant, id, key, type, payload, ...(setup.forgets && { time: new Date(time!) }) };
}

/** What the service does for the requests that are not webhooks. */
interface Calls {
  readonly declared: Consumer;
  readonly application: Application;
  readonly inTransaction: Database["inTransaction"];
}

/** Gives a payload to `process` or to `accept`, and resolves with whether it was taken. */
async function take({ declared }: Calls, way: "call" | "accept", payload: string): Promise<boolean> {
  const route = declared.route(routeName(way));
  const { settle } = await route[way === "call" ? "process" : "accept"](messageOf(payload)).catch(resultOf);
  return settle === "ack";
}

const visit = (
  { declared }: Calls,
  way: "accept" | "process",
  asked: string,
): Promise<{ readonly settle: string }> => declared.route("visits")[way](JSON.parse(asked) as VisitMessage);

/** Resolves with the outcome, also if the transaction was asked to roll back. */
async function bookInTransaction(
  { declared, application, inTransaction }: Calls,
  { way, payload, commits }: OwnTransaction,
): Promise<string> {
  const given = messageOf(payload);
  const rollback = new Error("The application has changed its mind.");
  let outcome = "";
  await inTransaction(async (tx, query) => {
    await query(`set local search_path = ${schemaOf(name, given.tenant ?? "")}`);
    ({ outcome } = await declared
      .route(routeName(way))
      .processInTransaction(tx, given, (message) => booking(application, way, message, null)));
    if (!commits) throw rollback;
  }).catch((error: unknown) => {
    if (error !== rollback) throw error;
  });
  return outcome;
}

function listenerOf({ fetch, troubles }: Running, calls: Calls): RequestListener {
  const receive = http.toNodeListener(fetch);
  return (request, response) => {
    const answer = (status: number, body = ""): void => void response.writeHead(status).end(body);
    const fail = (error: unknown): void => answer(503, String(error));
    if (request.url!.startsWith("/http?")) void receive(request, response);
    else if (request.url === "/health") troubles().then((found) => answer(200, found.join(", ")), fail);
    else if (request.url!.startsWith("/visits/"))
      text(request)
        .then((asked) => visit(calls, request.url === "/visits/first" ? "accept" : "process", asked))
        .then(({ settle }) => answer(settle === "ack" ? 200 : 503), fail);
    else if (request.url === "/transaction")
      text(request)
        .then((asked) => bookInTransaction(calls, JSON.parse(asked) as OwnTransaction))
        .then((outcome) => answer(200, outcome), fail);
    else
      text(request)
        .then((payload) => take(calls, request.url === "/call" ? "call" : "accept", payload))
        .then((taken) => answer(taken ? 200 : 503), fail);
  };
}

async function serve(): Promise<void> {
  const [{ pool, query, inTransaction, orm, throughOrm }, sourceOf] = await Promise.all([
    openDatabase(start),
    openBroker(product, start),
  ]);
  process.on("message", (command: Command) => {
    if (!("fillsPool" in command)) return;
    const wait = `select pg_advisory_xact_lock_shared(hashtext('${command.fillsPool}'))`;
    for (let n = 0; n < setup.poolSize; n++) query(wait).catch(() => undefined);
  });
  const application: Application = {
    product,
    setup,
    name,
    by: consumer,
    process: start.process,
    outbox: () => declared.outbox,
    meet,
    fail,
    throughOrm,
  };
  const options = {
    logger,
    protect: protections[setup.protect](),
    retry: retryOf(setup),
    ...(setup.protect === "versions" ? {} : { order: setup.order }),
    ...aroundOf(setup),
    // The time is so short that slow handlers use it up.
    ...(setup.transactions === "auto" ? {} : { maxTransactionMs: 50 }),
    ...(setup.isolation === "read committed" ? {} : { isolation: setup.isolation }),
  };
  const format = queueFormatOf(product, start);
  const names = Object.fromEntries(
    Object.entries(start.queues).map(([way, queue]) => [way, sourceOf(queue, format).name]),
  );
  const materials = { start, application, pool, orm, options, sourceOf };
  const declared: Consumer = declareService(materials);
  const running = await startService(declared, materials);
  const server = createServer(listenerOf(running, { declared, application, inTransaction })).listen(
    start.socket,
    () => report({ kind: "ready", sources: names }),
  );
  process.once("SIGTERM", () => server.close());
  await running.finished;
}

// On a machine that is this slow, a lease may end although nothing has died.
let tickedAt = now();
setInterval(() => {
  if (now() - tickedAt > timing.workerLeaseMs / 2) report({ kind: "stalled", from: tickedAt, to: now() });
  tickedAt = now();
}, timing.workerLeaseMs / 4).unref();

process.once("disconnect", () => process.exit());
process.on("message", (command: Command) => {
  if ("broken" in command) broken = command.broken;
  else if ("point" in command) setTrap(command);
});
watchEvents(product);
void serve().then(
  () => process.exit(),
  // The last words tell this from an error that nobody could catch.
  (error: unknown) => process.stderr.write(`${inspect(error)}\nA part has ended.`, () => process.exit(1)),
);
