import { createHmac } from "node:crypto";
import pg from "pg";
import type { Consumer } from "../../src/index.ts";
import { freshSchema } from "../setup.ts";
import type * as library from "./library.ts";

export type Library = typeof library;

/** A running service with its own schema. */
export interface Shop {
  readonly consumer: Consumer;
  readonly pool: pg.Pool;
  readonly schema: string;
  /** Sends the webhook with this number, and resolves with whether it got a 2xx. */
  send(route: string, n: number): Promise<boolean>;
  /** How often a handler has run. */
  handled(): number;
  stop(): Promise<void>;
}

const secret = "a secret";
const triggeredAt = new Date().toISOString();

function webhook(n: number): Request {
  const body = JSON.stringify({ id: n });
  const headers = {
    "x-shopify-hmac-sha256": createHmac("sha256", secret).update(body).digest("base64"),
    "x-shopify-topic": "orders/create",
    "x-shopify-shop-domain": "example.myshopify.com",
    "x-shopify-webhook-id": `webhook-${n}`,
    "x-shopify-triggered-at": triggeredAt,
  };
  return new Request("http://localhost/", { method: "POST", body, headers });
}

/** Starts a service with a pool of 10, whose routes each insert a row for Shopify's webhooks. */
export async function openShop(
  { defineConsumer, migrate, shopify, sql }: Library,
  {
    url,
    names,
    storeAfterMs,
  }: { readonly url: string; readonly names: readonly string[]; readonly storeAfterMs?: number | undefined },
): Promise<Shop> {
  const { schema, drop } = await freshSchema(url, 1);
  const pool = new pg.Pool({ connectionString: url, options: `-c search_path=${schema}`, max: 10 });
  await migrate(pool, { schema });
  await pool.query("create table handled (id text)");
  let handled = 0;
  const handler = ({ id }: { readonly id: string }) => (handled++, sql`insert into handled values (${id})`);
  const routes = Object.fromEntries(
    names.map((name) => [name, { webhook: shopify({ secret, storeAfterMs }), handler }]),
  );
  const logger = { debug() {}, info() {}, warn() {}, error: console.error };
  const consumer = defineConsumer({ name: "shop", pool, schema, logger, routes, connectTimeoutMs: 120_000 });
  const service = await consumer.start({ port: false, signals: false });
  return {
    consumer,
    pool,
    schema,
    send: async (route, n) => (await consumer.route(route).fetch(webhook(n))).ok,
    handled: () => handled,
    async stop() {
      await service.stop();
      await pool.end();
      await drop();
    },
  };
}
