import pg from "pg";
import { defineConsumer, migrate } from "../src/index.ts";
import { senderIn } from "../src/message/senders/sender.ts";
import * as senders from "../src/senders.ts";
import { benchServer, freshSchema, median } from "./setup.ts";

type Sender = "adyen" | "meta" | "sendgrid";

const whatsapp = (lists: object): object => ({
  entry: [{ id: "1", changes: [{ field: "messages", value: { messaging_product: "whatsapp", ...lists } }] }],
});

/** Each list that a vendor posts, for the events with these names. */
const lists: Readonly<Record<string, readonly [Sender, (ids: readonly string[]) => unknown]>> = {
  "Adyen's items": [
    "adyen",
    (ids) => ({
      notificationItems: ids.map((pspReference) => ({
        NotificationRequestItem: { pspReference, eventCode: "REFUND", amount: { value: 1 }, success: "true" },
      })),
    }),
  ],
  "SendGrid's events": ["sendgrid", (ids) => ids.map((id) => ({ sg_event_id: id, event: "open" }))],
  "SendGrid's events without ids": ["sendgrid", (ids) => ids.map((email) => ({ email, event: "open" }))],
  "SendGrid's events, one not UTF-8": [
    "sendgrid",
    (ids) => ids.map((id, n) => ({ sg_event_id: id, event: n === 0 ? "\xe9" : "open" })),
  ],
  "WhatsApp's messages with contacts": [
    "meta",
    (ids) =>
      whatsapp({ contacts: ids.map((wa_id) => ({ wa_id })), messages: ids.map((id) => ({ id, from: id })) }),
  ],
  "WhatsApp's readers of one message": [
    "meta",
    (ids) =>
      whatsapp({
        statuses: ids.map((id) => ({ id: ids[0], status: "read", recipient_participant_user_id: id })),
      }),
  ],
  "Messenger's messages": [
    "meta",
    (ids) => ({ entry: [{ id: "1", messaging: ids.map((mid) => ({ message: { mid } })) }] }),
  ],
  "Instagram's comments": [
    "meta",
    (ids) => ({ entry: ids.map((id) => ({ id: "1", time: 1, field: "comments", value: { id } })) }),
  ],
};

/** Times each list at two lengths, by turns: its reading alone, and its whole request with a handler that does nothing. */
export async function benchSenders({ usual }: { readonly usual: number }): Promise<void> {
  const server = await benchServer();
  const { schema, drop } = await freshSchema(server.url, 1);
  const pool = new pg.Pool({ connectionString: server.url });
  const options = { verify: false, storeAfterMs: 600_000 } as const;
  const webhooks = {
    adyen: senders.adyen(options),
    meta: senders.meta({ ...options, verifyToken: "token" }),
    sendgrid: senders.sendgrid(options),
  };
  const routes = Object.fromEntries(
    Object.entries(webhooks).map(([name, webhook]) => [name, { webhook, handler: () => undefined }]),
  );
  const quiet = (): void => undefined;
  const logger = { debug: quiet, info: quiet, warn: quiet, error: quiet };
  const consumer = defineConsumer({ name: "shop", pool, schema, logger, routes });
  try {
    await migrate(pool, { schema });
    const table: Record<string, Record<string, string>> = {};
    let events = 0;
    for (const [name, [sender, listOf]] of Object.entries(lists)) {
      const bodyOf = (length: number): Buffer =>
        Buffer.from(JSON.stringify(listOf(Array.from({ length }, () => `e${events++}`))), "latin1");
      const read = (body: Buffer): unknown => senderIn(webhooks[sender])!.format.read({ body });
      const post = async (body: Buffer): Promise<void> => {
        const request = new Request("http://localhost/", { method: "POST", body });
        const { ok, status } = await consumer.route(sender).fetch(request);
        if (!ok) throw new Error(`${name} got ${status}.`);
      };
      const ratio = async (work: (body: Buffer) => unknown, rounds: number): Promise<string> => {
        const [short, long]: [number[], number[]] = [[], []];
        for (let round = 0; round < rounds; round++) {
          short.push(await timed(work, bodyOf(usual)));
          long.push(await timed(work, bodyOf(10 * usual)));
        }
        return `${(median(long) / median(short)).toFixed(1)} (${median(long).toFixed(0)} ms)`;
      };
      table[name] = { reading: await ratio(read, 15), request: await ratio(post, 3) };
    }
    console.log(`The CPU time for ${10 * usual} events, as a multiple of the time for ${usual}:`);
    console.table(table);
  } finally {
    await consumer.close();
    await pool.end();
    await drop();
    await server.stop();
  }
}

/** In milliseconds of this process's CPU time, which other work on the machine hardly changes. */
async function timed(work: (body: Buffer) => unknown, body: Buffer): Promise<number> {
  const before = process.cpuUsage();
  await work(body);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}
