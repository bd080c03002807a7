// A declared consumer with one route. For the relay, the route only requests effects.
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "amqplib";
import { Kafka, logLevel } from "kafkajs";
import pg from "pg";
import type { Message } from "../../../src/index.ts";
import type { Effect } from "../../../src/relay.ts";
import { chunksOf } from "../../../src/util/in-parallel.ts";
import type { ForSource } from "../../../src/replay.ts";
import type { Library } from "../../turns/library.ts";
import { poolSize, typeOf, type Event } from "../job.ts";
import { doneNow, job, serve, work, type Done } from "./work.ts";

const library = (await import(job.library)) as Library;
const { createAdmin, defineConsumer, formats, github, kafka, kafkajs, rabbitmq, sent, sql } = library;
const pool = new pg.Pool({ connectionString: job.databaseUrl, max: poolSize });
await library.migrate(pool);

async function handler(message: Message): Promise<unknown> {
  const event = message.json() as Event;
  await work(event);
  const [n, key, at, replica] = doneNow(event);
  return sql`insert into done values (${n}, ${key}, ${at}, ${replica})`;
}

const delivered: Done[] = [];

async function deliver(effect: Effect): Promise<ReturnType<typeof sent>> {
  const event = effect.json() as Event;
  await work(event);
  delivered.push(doneNow(event));
  return sent();
}

/** Writes many deliveries at once, so that the destination takes no longer than its behavior says. */
async function recordDeliveries(): Promise<never> {
  const client = new pg.Client({ connectionString: job.databaseUrl });
  await client.connect();
  const text = `insert into done select (d ->> 0)::int, d ->> 1, (d ->> 2)::float8, (d ->> 3)::int
                  from json_array_elements($1::json) as d`;
  for (; ; await sleep(200))
    if (delivered.length > 0) await client.query(text, [JSON.stringify(delivered.splice(0))]);
}

const ignore = (): void => undefined;
const common = { name: "shop", pool, logger: { debug: ignore, info: ignore, warn: ignore, error: ignore } };
const retry = job.retry ?? {};
const format = formats.json({ producer: "shop", idPath: "/id", keyPath: "/key", typePath: "/type" });

const defineRelay = () =>
  defineConsumer({
    ...common,
    routes: {
      events: {
        handler(message, { outbox }) {
          for (const event of message.json() as Event[])
            outbox.send({ destination: "crm", key: event.key, type: typeOf(event), json: event });
        },
      },
    },
    destinations: {
      crm: {
        via: () =>
          job.batches
            ? { retry, deliverBatch: (effects: readonly Effect[]) => Promise.all(effects.map(deliver)) }
            : { retry, deliver },
      },
    },
  });

function wayIn(): object {
  const principal = ({ headers }: { headers: Headers }) => ({ tenant: headers.get("tenant") ?? "" });
  if (job.way === "webhooks")
    return { webhook: github({ verify: false, keyPath: "/key", ...(job.hasTenants && { principal }) }) };
  if (job.source === undefined) return {};
  const { addresses, name } = job.source;
  const fromKafka = (route: ForSource): unknown => {
    const client = kafkajs(Kafka, { brokers: addresses, logLevel: logLevel.NOTHING });
    return kafka({ ...route, client, topics: [name], groupId: name });
  };
  const fromRabbitmq = (route: ForSource): unknown =>
    rabbitmq({
      ...route,
      client: () => connect(addresses[0]!),
      queue: name,
      queueFacts: { type: "classic" },
    });
  return { format, source: job.way === "kafka" ? fromKafka : fromRabbitmq };
}

const defineRoute = () =>
  defineConsumer({
    ...common,
    routes: { events: { ...wayIn(), handler, retry, transactions: job.transactions ?? "own" } },
  });

const define = job.way === "relay" ? defineRelay : defineRoute;
let consumer = define();
const start = () =>
  consumer.start({ port: job.way === "webhooks" ? 0 : false, host: "127.0.0.1", signals: false });
let service = job.startsLater ? undefined : await start();
if (job.way === "relay") void recordDeliveries();

async function requestEffects(events: readonly Event[]): Promise<void> {
  for (const json of [...Map.groupBy(events, ({ tenant }) => tenant).values()].flatMap((own) => [
    ...chunksOf(own, 200),
  ])) {
    const [id, tenant] = [String(json[0]!.n), json[0]!.tenant];
    const { settle, outcome } = await consumer
      .route("events")
      .process({ producer: "shop", tenant, id, json });
    if (settle !== "ack") throw new Error(`Effects were not requested. The outcome is "${outcome}".`);
  }
}

async function acceptAll(events: readonly Event[]): Promise<void> {
  const route = consumer.route("events");
  const tx = await pool.connect();
  await tx.query("begin");
  for (const json of events)
    await route.acceptInTransaction(tx, {
      producer: "shop",
      id: String(json.n),
      tenant: json.tenant,
      key: json.key,
      json,
    });
  await tx.query("commit");
  tx.release();
}

serve(service?.port, async (request) => {
  if (request.kind === "store") await (job.way === "relay" ? requestEffects : acceptAll)(request.events);
  if (request.kind === "start") service = await start();
  if (request.kind === "stop") {
    await service?.stop();
    consumer = define();
  }
  if (request.kind === "retry-now") {
    const admin = createAdmin({ store: await consumer.store() });
    await admin.retryNow(job.way === "relay" ? { destination: "crm" } : { consumer: "shop" });
  }
});
