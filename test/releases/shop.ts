import assert from "node:assert/strict";
import {
  createAdmin,
  defineConsumer,
  postgres,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type HandlerContext,
  type Message,
  type PayloadKeys,
  type Route,
} from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import type { TestDatabase } from "../support/postgres.ts";
import { until } from "../support/wait.ts";

export const body = '{"amount":5,"at":1}';
export const longAgo = new Date("2020-01-01T00:00:00Z");
export const allFields = { tenant: "acme", key: "k", type: "paid", time: longAgo, headers: { trace: "t-1" } };
export const mended = { by: "operator", why: "mended" };
export const payment = (id: string, more: object = {}) => ({ producer: "shop", id, payload: body, ...more });

const testKey = { id: "test", key: Buffer.alloc(32, 7) };
export const payloadKeys = { current: () => testKey, byId: () => testKey };

export type RouteParts = Partial<ConsumerDefinition["routes"][string]>;
export type Options = Partial<ConsumerDefinition>;
export type Destinations = NonNullable<ConsumerDefinition["destinations"]>;

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;

/** Up to 0.12.0, a program needed no route. Its `accept` stored messages under the first of these names, and its `process` under the second. */
const namesWithoutRoute = ["", "process"];

/** Runs a consumer's service until `isDone` holds. */
export async function serveUntil(
  consumer: Consumer,
  isDone: () => boolean | Promise<boolean>,
): Promise<void> {
  const service = await consumer.start({ port: false, signals: false });
  await until(isDone).finally(() => service.stop());
}

export type Shop = ReturnType<typeof openShop>;

/** The small application whose data is in the dumps. It uses the public API only, and books each message in the table `booked`. */
export function openShop({ pool, schema }: TestDatabase, keys: PayloadKeys = payloadKeys) {
  const store = postgres(pool, { schema });
  const encrypted = postgres(pool, { schema, payloadKeys: keys });
  const admin = createAdmin({ store });
  const book =
    (consumer: string) =>
    async ({ id }: Message, { tx }: Pick<HandlerContext, "tx">): Promise<void> => {
      await tx.query("insert into booked (consumer, id) values ($1, $2)", [consumer, id]);
    };
  const declare = (name: string, options: Options): Consumer =>
    define({ name, pool, schema, routes: {}, ...options });
  /** Declares a consumer whose one route is `main`. By default, that route books each message under the consumer's name. */
  const consumer = (name: string, parts: RouteParts = {}, options: Options = {}): Consumer =>
    declare(name, {
      ...options,
      routes: { main: { handler: book(name), formerNames: namesWithoutRoute, ...parts } },
    });
  const route = (name: string, parts?: RouteParts, options?: Options): Route =>
    consumer(name, parts, options).route("main");
  /** Runs a relay of these destinations for the producer of `options`, or for each one whose effects wait, until `isDone` holds. */
  async function relayUntil(
    destinations: Destinations,
    isDone: () => boolean | Promise<boolean>,
    options?: Options,
  ): Promise<void> {
    const { rows } = await pool.query<{ producer: string }>(
      `select producer from waiting where substr(queue, 2) = any ($1) and state <> 'discarded'
       union select (producers::text[])[1] from effect_bundle where substr(queue, 2) = any ($1)`,
      [Object.keys(destinations)],
    );
    const only = options?.outbox?.producer;
    const relays = (only === undefined ? rows : [{ producer: only }]).map(({ producer }) =>
      declare("shop", { ...options, outbox: { producer }, destinations }),
    );
    assert.notEqual(relays.length, 0, "No effect waits.");
    await Promise.all(relays.map((relay) => serveUntil(relay, isDone)));
  }
  async function booked(consumer: string): Promise<string[]> {
    const { rows } = await pool.query<{ id: string }>(
      "select id from booked where consumer = $1 order by n",
      [consumer],
    );
    return rows.map(({ id }) => id);
  }
  return {
    pool,
    schema,
    store,
    encrypted,
    admin,
    /** The options of a consumer whose payloads are encrypted. */
    withKeys: { payloadKeys: keys },
    declare,
    consumer,
    route,
    relayUntil,
    book,
    booked,
    async outcome(name: string, message: ReturnType<typeof payment>, options?: Options): Promise<string> {
      return (await route(name, {}, options).process(message)).outcome;
    },
    async entry(filter: object, by = admin) {
      const [row] = await by.listQuarantine({ status: "all", ...filter });
      return (await by.entry(row!.id))!;
    },
    /** Handles stored messages until `total` are booked, and returns them by id. */
    async work(name: string, total: number, options?: Options): Promise<Map<string, Message>> {
      const messages = new Map<string, Message>();
      await admin.retryNow({ consumer: name });
      const handler: RouteParts["handler"] = (message, context) => {
        messages.set(message.id, message);
        return book(name)(message, context);
      };
      await serveUntil(
        consumer(name, { handler }, options),
        async () => (await booked(name)).length >= total,
      );
      return messages;
    },
    async request(
      effect: {
        destination: string;
        id: string;
        tenant?: string;
        key?: string;
        json?: string;
      },
      producer = "shop",
    ): Promise<void> {
      const client = await pool.connect();
      try {
        await client.query("begin");
        await declare(producer, { destinations: { [effect.destination]: () => sent() } }).outbox.send(
          client,
          {
            json: { amount: 5 },
            ...effect,
          },
        );
        await client.query("commit");
      } finally {
        client.release(true);
      }
    },
    /** Relays until `total` effects have come, and returns them. */
    async send(destination: string, total: number, options?: Options): Promise<Effect[]> {
      const effects: Effect[] = [];
      await admin.retryNow({ destination });
      const deliver = (effect: Effect) => (effects.push(effect), sent());
      await relayUntil({ [destination]: deliver }, () => effects.length >= total, options);
      return effects;
    },
  };
}
