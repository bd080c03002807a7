// The orders service: takes orders over HTTP. It works whether or not the broker is up.
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import pg from "pg";
import type { Order, OrderPlaced } from "../order-placed.ts";
import { orders } from "./orders.ts";

const pool = new pg.Pool({ connectionString: process.env["ORDERS_URL"], max: 8 });
// PostgreSQL may close a connection. Without these listeners, that would end the process.
pool.on("error", () => undefined);
pool.on("connect", (client) => client.on("error", () => undefined));

/** Places an order. The same id again is the same order. */
async function place({ id, customer, cents }: Order): Promise<"placed" | "known"> {
  const client = await pool.connect();
  try {
    await client.query("begin");
    // This row stays locked until the commit, so each customer's orders and their effects have an order.
    const { rows } = await client.query<{ number: number }>(
      `insert into customer (id, orders) values ($1, 1)
       on conflict (id) do update set orders = customer.orders + 1 returning orders as number`,
      [customer],
    );
    const { number } = rows[0]!;
    const { rowCount } = await client.query(
      "insert into orders (id, customer, number, cents) values ($1, $2, $3, $4) on conflict (id) do nothing",
      [id, customer, number, cents],
    );
    if (rowCount === 0) {
      await client.query("rollback");
      return "known";
    }
    // Stored with the order. A relay sends it if, and only if, this transaction commits.
    const placed: OrderPlaced = { order: id, customer, number, cents };
    await orders.outbox.send(client, {
      id: `placed/${id}`,
      destination: "ledger",
      key: customer,
      json: placed,
    });
    await client.query("commit");
    return "placed";
  } catch (error) {
    await client.query("rollback").catch(() => undefined);
    throw error;
  } finally {
    client.release();
  }
}

const server = createServer((request, response) => {
  void json(request)
    .then((order) => place(order as Order))
    .then(
      (what) => response.writeHead(what === "placed" ? 201 : 200).end(what),
      // The order may have been placed anyway. The customer repeats the request with the same id.
      (error: Error) => response.writeHead(503).end(error.message),
    );
});
server.listen(Number(process.env["ORDERS_PORT"]), "127.0.0.1");

server.once("close", () => void pool.end());
// Not `once`: under `npm start`, the signal may come twice.
process.on("SIGTERM", () => server.listening && server.close());
