// A service that shares its pool with the application, under a tracer. It prints the tracer's spans.
import type { Pool } from "pg";
import type postgresJs from "postgres";
import type { Around, MessageHandler } from "../../../src/index.ts";
import { gate, until } from "../../support/wait.ts";
import { startOpenTelemetry, startSentry } from "./start-tracer.ts";

const [tracerName, driver, folder, url] = process.argv.slice(2) as [string, string, string, string];
const isSentry = tracerName === "Sentry";
const tracer = await (isSentry ? startSentry : startOpenTelemetry)(folder);
const { inSpan } = tracer;
const { defineConsumer, sent, sql } = await import("../../../src/index.ts");
const { traced } = await import("../../../src/opentelemetry.ts");

interface Database {
  readonly pool: Pool | postgresJs.Sql;
  readonly orm: () => object;
  query(text: string): Promise<unknown>;
  page(): Promise<unknown>;
}

async function withPg(): Promise<Database> {
  const { default: pg } = await import("pg");
  const { drizzle } = await import("drizzle-orm/node-postgres");
  const pool = new pg.Pool({ connectionString: url, max: 4, pipeline: driver === "pg with pipeline" });
  return {
    pool,
    orm: () => drizzle(pool),
    query: (text) => pool.query(text),
    async page() {
      const client = await inSpan("page", () => pool.connect());
      // Without a span, this callback runs in the context of the socket, which the inbox has opened.
      await new Promise((resolve) =>
        client.query("select 1 as app_bare", () =>
          resolve(inSpan("page", () => client.query("select 1 as app_page"))),
        ),
      );
      client.release();
    },
  };
}

async function withPostgresJs(): Promise<Database> {
  const { default: connect } = (await import(driver)) as { default: typeof postgresJs };
  const { drizzle } = await import("drizzle-orm/postgres-js");
  const pool = connect(url, { max: 4 });
  const query = async (text: string): Promise<unknown> => await pool.unsafe(text);
  return {
    pool,
    orm: () => drizzle(pool),
    query,
    page: () => inSpan("page", () => query("select 1 as app_page")),
  };
}

const database = await (driver.startsWith("pg") ? withPg() : withPostgresJs());
const [delivered, calledBack] = [gate(), gate()];

const handler: MessageHandler = async ({ id }, { tx, db, outbox, afterCommit }) => {
  await Promise.all([tx.query("select 1 as app_first"), tx.query("select 1 as app_second")]);
  await (db as { execute(text: string): Promise<unknown> }).execute("select 1 as app_orm");
  outbox.send({ destination: "mail", id, json: {} });
  afterCommit(() =>
    inSpan("callback", () => database.query("select 1 as app_callback")).then(calledBack.open),
  );
  return [sql`select 1 as app_returned`, sql`select 1 as app_last`];
};
const around: Around = (_, next) => inSpan("process", next);

const consumer = defineConsumer({
  name: "shop",
  pool: () => database.pool,
  orm: database.orm,
  logger: { debug() {}, info() {}, warn: console.error, error: console.error },
  ...(isSentry && { around }),
  routes: { orders: { handler: isSentry ? handler : traced(handler) } },
  destinations: {
    async mail() {
      await inSpan("deliver", () => database.query("select 1 as app_deliver"));
      delivered.open();
      return sent();
    },
  },
});

// Its timers inherit this span, as they do if a framework starts the service in the first request.
const service = await inSpan("start", () => consumer.start({ port: false, signals: false }));
await consumer.route("orders").accept({ producer: "shop", id: "order", payload: "{}" });
await Promise.all([delivered.opened, calledBack.opened]);
await inSpan("health", () => service.fetch(new Request("http://shop.test/health")));
await database.page();
await service.stop();
const spans = await until(
  () => tracer.spans(),
  (all) => all.some(({ text }) => text.includes("app_page")),
);
process.stdout.write(JSON.stringify(spans), () => process.exit());
