import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "amqplib";
import { sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { book, type Payment, type Receipt } from "./booking.ts";
import type { Start } from "./plan.ts";

const receiptsAtOnce = 500;

/** The same service with a table of ids and a table of receipts. It keeps no order, and any error ends its process. */
export const startByHand: Start = async ({ pool, queue, send }) => {
  const db = drizzle(pool);

  const apply = (payment: Payment): Promise<void> =>
    db.transaction(async (tx) => {
      const { rowCount } = await tx.execute(
        sql`insert into seen (id) values (${payment.id}) on conflict do nothing`,
      );
      if (rowCount === 0) return;
      const receipt = await book(tx, payment);
      await tx.execute(sql`insert into outgoing (body) values (${JSON.stringify(receipt)})`);
    });

  async function relay(): Promise<never> {
    for (;;) {
      const count = await db.transaction(async (tx) => {
        const { rows } = await tx.execute<{ body: Receipt }>(sql`
          delete from outgoing where id = any (array(select id from outgoing order by id limit ${receiptsAtOnce} for update skip locked))
          returning body`);
        for (const { body } of rows) send(body);
        return rows.length;
      });
      if (count < receiptsAtOnce) await sleep(25);
    }
  }
  void relay();

  if (queue === undefined) {
    const server = createServer((request, response) => {
      void json(request)
        .then((payment) => apply(payment as Payment))
        .then(() => response.writeHead(204).end());
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  }
  const channel = await (await connect(queue.url)).createChannel();
  await channel.prefetch(50);
  await channel.consume(queue.name, (message) => {
    if (message === null) throw new Error("The queue is gone.");
    void apply(JSON.parse(message.content.toString()) as Payment).then(() => channel.ack(message));
  });
  return undefined;
};
