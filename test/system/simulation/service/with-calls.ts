import type { MessageHandler } from "transactional-inbox";
import type { RequestHandler } from "transactional-inbox/http";
import type { Relay } from "transactional-inbox/relay";
import { consumer, timing } from "../protocol.ts";
import { handlerOf, storeOf } from "./application.ts";
import { destinationsOf } from "./destinations.ts";
import { isCurrent, runsOf, startParts, type Materials, type Served } from "./parts.ts";
import { report } from "./report.ts";
import { startWithSchedule } from "./scheduled.ts";
import { webhookOf } from "./webhook.ts";

/** Starts the service as every release can: with `createInbox`, `httpReceiver` and `createRelay`. */
export async function serveWithCalls(materials: Materials): Promise<Served> {
  const { start, application, pool, orm, options } = materials;
  const { product, setup } = application;
  const store = storeOf(product, pool, start);
  const transactions = setup.transactions === "auto" ? {} : { transactions: setup.transactions };
  const inbox = product.core.createInbox({ ...options, ...transactions, store, consumer, orm });
  const receiver = product.http.httpReceiver({
    inbox,
    ...webhookOf(product, setup),
    handler: handlerOf(application, "http") as RequestHandler,
  });
  const ofRelay = {
    logger: options.logger,
    destinations: destinationsOf(product, start, report),
    ...timing,
    // Eight times as many looks would cost a fifth of a history's time, and find nothing more.
    ...(isCurrent(product) ? { pollIntervalMs: 200 } : {}),
  };
  const newRelay = (): Relay =>
    product.relay.createRelay({ ...ofRelay, store: storeOf(product, pool, start) });
  const parts = {
    runs: runsOf(materials, inbox),
    receivers: setup.ways.includes("http") ? { "/http": receiver } : {},
    relays: setup.relay === "job" ? [] : [product.relay.createRelay({ ...ofRelay, store })],
  };
  const running = await (setup.scheduled
    ? startWithSchedule({ application, inbox, newRelay }, start, parts)
    : startParts(product, start, parts));
  const handler = handlerOf(application, "call") as MessageHandler;
  return {
    ...running,
    accept: (message) => inbox.accept(message, { source: "accept" }),
    call: (message) => inbox.process(message, handler, { source: "call" }),
  };
}
