import {
  createAdmin,
  createInbox,
  createOutbox,
  postgres,
  type HandlerContext,
  type Message,
} from "../../src/index.ts";
import { createRelay, type Effect } from "../../src/relay.ts";
import type { TestDatabase } from "../support/postgres.ts";
import { until } from "../support/wait.ts";

export const body = '{"amount":5,"at":1}';
export const longAgo = new Date("2020-01-01T00:00:00Z");
export const allFields = { tenant: "acme", key: "k", type: "paid", time: longAgo, headers: { trace: "t-1" } };
export const mended = { by: "operator", why: "mended" };
export const payment = (id: string, more: object = {}) => ({ producer: "shop", id, payload: body, ...more });

const testKey = { id: "test", key: Buffer.alloc(32, 7) };
export const payloadKeys = { current: () => testKey, byId: () => testKey };

export type Shop = ReturnType<typeof openShop>;

/** The small application whose data is in the dumps. It uses the public API only, and books each message in the table `booked`. */
export function openShop({ pool, schema }: TestDatabase) {
  const store = postgres(pool, { schema });
  const encrypted = postgres(pool, { schema, payloadKeys });
  const admin = createAdmin({ store });
  const inbox = (consumer: string, options: object = {}) => createInbox({ store, consumer, ...options });
  const book =
    (consumer: string) =>
    async ({ id }: Message, { tx }: Pick<HandlerContext, "tx">): Promise<void> => {
      await tx.query("insert into booked (consumer, id) values ($1, $2)", [consumer, id]);
    };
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
    inbox,
    book,
    booked,
    async outcome(consumer: string, message: ReturnType<typeof payment>, options?: object): Promise<string> {
      return (await inbox(consumer, options).process(message, book(consumer))).outcome;
    },
    async entry(filter: object, by = admin) {
      const [row] = await by.listQuarantine({ status: "all", ...filter });
      return (await by.entry(row!.id))!;
    },
    /** Handles stored messages until `total` are booked, and returns them by id. */
    async work(consumer: string, total: number, options?: object): Promise<Map<string, Message>> {
      const messages = new Map<string, Message>();
      await admin.retryNow({ consumer });
      const run = inbox(consumer, options).work((message, context) => {
        messages.set(message.id, message);
        return book(consumer)(message, context);
      });
      await until(
        () => booked(consumer),
        (ids) => ids.length >= total,
      ).finally(() => run.stop());
      return messages;
    },
    async request(effect: {
      destination: string;
      id: string;
      tenant?: string;
      key?: string;
      json?: string;
    }): Promise<void> {
      const client = await pool.connect();
      try {
        await client.query("begin");
        await createOutbox({ store, producer: "shop" }).send(client, { json: { amount: 5 }, ...effect });
        await client.query("commit");
      } finally {
        client.release(true);
      }
    },
    /** Relays until `total` effects have come, and returns them. */
    async send(destination: string, total: number, on = store): Promise<Effect[]> {
      const effects: Effect[] = [];
      await admin.retryNow({ destination });
      const relay = createRelay({
        store: on,
        destinations: { [destination]: (effect: Effect) => void effects.push(effect) },
      });
      await relay.start();
      await until(
        () => effects.length,
        (sent) => sent >= total,
      ).finally(() => relay.stop());
      return effects;
    },
  };
}
