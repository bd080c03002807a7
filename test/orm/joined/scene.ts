import { codeOf } from "../../../src/errors.ts";
import { defineConsumer, type MessageHandler } from "../../../src/index.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inboxDatabase } from "../../support/postgres.ts";
import { clients, type Place } from "./clients.ts";
import { resultsOf } from "../../support/failed-call.ts";

/** Opens an application with an empty table `orders`, and lets a test run handlers in its consumer. */
export async function openScene(t: Scope, name: string, join: Place["join"], usual: object = {}) {
  const { url: plainUrl, schema, pool } = await inboxDatabase(t);
  await pool.query("create table orders (id text primary key)");
  const url = new URL(plainUrl);
  url.searchParams.set("options", `-c search_path=${schema}`);
  async function openApplication() {
    const opened = await clients[name]!({ url: url.href, schema, join });
    onTestEnd(t, async () => void (await opened.close()));
    return opened;
  }
  const app = await openApplication();
  const { logger, logged } = keepLog();
  let consumers = 0;

  function routeWith(handler: MessageHandler, options: object = {}) {
    const { transactions, ...rest }: { transactions?: "own" | "shared" } = { ...usual, ...options };
    const consumer = defineConsumer({
      name: `shop-${++consumers}`,
      pool: app.pool,
      orm: () => app.orm,
      schema,
      logger,
      ...rest,
      routes: { orders: { handler, transactions } },
    });
    onTestEnd(t, () => consumer.close());
    return consumer.route("orders");
  }

  return {
    ...app,
    schema,
    logged,
    openApplication,
    routeWith,
    /** Runs a handler for each of these messages in one call. Resolves with "applied" or the error of each. */
    async handle(handler: MessageHandler, options: object = {}, ids = ["m"]) {
      const all = await routeWith(handler, options).processBatch(ids.map(messageOf)).catch(resultsOf);
      return all.map(({ outcome, error }) => (error ? `${codeOf(error)}: ${error.message}` : outcome)).join();
    },
    /** Empties the table, and resolves with the ids that were committed. */
    async takeRows() {
      const { rows } = await pool.query<{ id: string }>("delete from orders returning id");
      return rows.map(({ id }) => id).sort();
    },
  };
}

export type Scene = Awaited<ReturnType<typeof openScene>>;

export const messageOf = (id: string) => ({ producer: "shop", id, json: {} });

export function fail(): never {
  throw new Error("midway");
}
