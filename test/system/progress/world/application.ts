import type pg from "pg";
import type { Consumer } from "../../../../src/index.ts";
import type { Books, Entry } from "../judge/books.ts";
import { routesOf } from "../scenario.ts";
import { sleep } from "./clock.ts";
import type { Replica } from "./replica.ts";
import { sendWebhooks } from "./webhook-sender.ts";

export interface Application {
  readonly books: Books;
  readonly consumer: Consumer;
  readonly pool: pg.Pool;
  readonly replicas: readonly Replica[];
}

/** With `hearsCommits`, up to so many jobs of one time are stored one by one. */
const mostSingle = 8;

/** Stores and cancels the scenario's jobs at their times, one transaction after the other. */
export async function runApplication(application: Application): Promise<void> {
  const { books, replicas } = application;
  if (books.scenario.webhooks !== undefined) return sendWebhooks(books, replicas);
  const entries = [...books.entries.values()];
  const stores = [...Map.groupBy(entries, ({ job }) => job.atMs)].flatMap(([atMs, group]) =>
    books.scenario.hearsCommits && group.length <= mostSingle
      ? group.map((entry) => ({ atMs, run: () => storeHeard(application, entry) }))
      : [{ atMs, run: () => store(application, group) }],
  );
  const cancels = entries.flatMap((entry) =>
    entry.job.cancelAtMs === undefined
      ? []
      : [{ atMs: entry.job.cancelAtMs, run: () => cancel(application, entry) }],
  );
  for (const { atMs, run } of [...stores, ...cancels].sort((a, b) => a.atMs - b.atMs)) {
    await sleep(atMs - books.time);
    await run();
  }
}

async function store({ books, consumer, pool }: Application, entries: readonly Entry[]): Promise<void> {
  for (const entry of entries) entry.storingAt = books.time;
  const jobs = entries.map(({ job }) => job);
  if (books.scenario.part === "relay") {
    const effects = jobs.map(({ id, tenant, key, delayMs, lifetimeMs }) => ({
      destination: "out",
      id,
      tenant,
      key,
      delayMs,
      lifetimeMs,
      json: {},
    }));
    await inTransaction(pool, (tx) => consumer.outbox.sendAll(tx, effects));
  } else {
    const messages = jobs.map(({ id, tenant, key, route = "orders" }) => ({
      route: consumer.route(route),
      message: { producer: "shop", id, tenant, key, json: {} },
    }));
    if (messages.length <= 3) for (const { route, message } of messages) await route.accept(message);
    else
      await inTransaction(pool, async (tx) => {
        for (const { route, message } of messages) await route.acceptInTransaction(tx, message);
      });
  }
  for (const entry of entries) entry.storedAt = books.time;
  books.note(`stored ${jobs.map(({ id }) => id).join(", ")}`);
}

/** Stores one job in a way that tells a replica of the commit. A replica in trouble could not store it. */
async function storeHeard(application: Application, entry: Entry): Promise<void> {
  const { books, consumer, replicas } = application;
  const { scenario } = books;
  const { id, tenant, key, delayMs, lifetimeMs, route = "orders" } = entry.job;
  const able = replicas.filter(
    ({ number }) =>
      routesOf(scenario, number).includes(route) && (number > 0 || scenario.trouble === undefined),
  );
  const through = able[Number(id.slice(1)) % able.length]?.consumer ?? consumer;
  entry.storingAt = books.time;
  if (scenario.part === "relay") {
    const json = { destination: "out", id, tenant, key, delayMs, lifetimeMs, json: {} };
    await consumer.route("requests").process({ producer: "shop", id, json });
  } else await through.route(route).accept({ producer: "shop", id, tenant, key, json: {} });
  entry.storedAt = books.time;
  books.note(`stored ${id}`);
}

async function cancel({ books, consumer, pool }: Application, entry: Entry): Promise<void> {
  const { id, tenant } = entry.job;
  entry.cancellingAt = books.time;
  entry.cancelAnswer = await inTransaction(pool, (tx) =>
    consumer.outbox.cancel(tx, { destination: "out", id, tenant }),
  );
  entry.cancelledAt = books.time;
  books.note(`cancel of ${id}: ${entry.cancelAnswer}`);
}

async function inTransaction<Result>(
  pool: pg.Pool,
  work: (tx: pg.PoolClient) => Promise<Result>,
): Promise<Result> {
  const client = await pool.connect();
  try {
    await client.query("begin");
    const result = await work(client);
    await client.query("commit");
    return result;
  } finally {
    client.release();
  }
}
