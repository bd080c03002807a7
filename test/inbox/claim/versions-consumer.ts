// A process that gets 100 versions of 100 products in an order of its own, and applies the newest.
import pg from "pg";
import { createMessage, sql, versions, type Message } from "../../../src/index.ts";
import type { Delivery, Intake } from "../../../src/inbox/source.ts";
import { startDeclared } from "../../support/start-declared.ts";

const [url = "", schema = "", fate = "ends"] = process.argv.slice(2);
const pool = new pg.Pool({
  connectionString: url,
  options: `-c search_path=${schema},public`,
  pipeline: true,
  max: 6,
});
pool.on("error", () => undefined);
const productOf = (message: Message) => message.json() as { sku: string; version: number };

const all = Array.from({ length: 10_000 }, (_, i) => ({
  sku: `sku-${i % 100}`,
  version: 1 + Math.floor(i / 100),
}))
  .map((product) => ({ product, at: Math.random() }))
  .sort((a, b) => a.at - b.at)
  .map(({ product }) => product);

let settled = 0;
let intake: Intake | undefined;
const source = {
  name: "products",
  async start(given: Intake) {
    intake = given;
    void (async () => {
      for (let at = 0; at < all.length; at += 100) {
        const deliveries = all.slice(at, at + 100).map((product): Delivery => ({
          received: createMessage({
            producer: "catalogue",
            id: `${product.sku}@${product.version}`,
            payload: JSON.stringify(product),
          }),
          redelivered: false,
        }));
        await given.deliver(deliveries);
      }
    })();
  },
  async settle(list: readonly unknown[]) {
    settled += list.length;
    process.send?.(settled);
    // A kill may come late, and must still find the process.
    if (settled === all.length && fate === "ends") intake?.end();
  },
  stop: async () => undefined,
  close: async () => undefined,
};

const started = await startDeclared({
  pool,
  schema,
  name: "shop",
  source,
  handler: (message: Message) => {
    const { sku, version } = productOf(message);
    if (Math.random() < 0.05) throw new Error("now and then");
    return sql`insert into product values (${sku}, ${version}) on conflict (sku) do update set version = excluded.version`;
  },
  options: {
    transactions: "auto",
    lanes: 3,
    maxBatch: 50,
    maxCrashes: 1_000,
    retry: { delayMs: 10, maxAttempts: 1_000 },
    protect: versions({
      entity: (message) => productOf(message).sku,
      version: (message) => productOf(message).version,
    }),
  },
  run: { workerLeaseMs: 500, maxInHand: 500 },
});
await started.finished;
const { rows: rejected } = await pool.query("select from quarantine");
await pool.end();
if (rejected.length > 0) throw new Error(`${rejected.length} messages were rejected`);
process.disconnect?.();
