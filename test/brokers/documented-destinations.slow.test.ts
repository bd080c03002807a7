import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";
import test from "node:test";
import { testOutbox } from "../support/outbox.ts";
import { postgres } from "../../src/store/postgres.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";
import { inTransaction } from "../outbox/support.ts";
import { testStream } from "./nats/support.ts";
import { testQueue } from "./rabbitmq/support.ts";
import { service } from "../support/services/service.ts";

const example = examplesOf("docs/advanced/destinations.md").find((text) =>
  text.includes("kafkaDestination"),
)!;

// Behind the example: sends to RabbitMQ and NATS. The other two destinations are only made, which connects to nothing.
const sendDue = `
  import pg from "pg";
  import { defineConsumer } from "transactional-inbox";
  const { ledger, audit, ...started } = destinations;
  ledger.via();
  audit.via();
  const pool = (url) => new pg.Pool({ connectionString: url });
  const shop = defineConsumer({ name: "shop", pool, routes: { orders: { handler() {} } }, destinations: started });
  console.log((await shop.runDue({ timeLimitMs: 50_000 })).effects.sent);
  await shop.close();`;

test("the destinations of docs/advanced/destinations.md send what was asked for to RabbitMQ and NATS", async (t) => {
  const queue = await testQueue(t);
  const stream = queue && (await testStream(t));
  if (queue === undefined || stream === undefined) return;
  const nats = (await service(t, "nats"))!;
  const database = await exampleDatabase(t);
  const { pool, schema } = database;
  const outbox = testOutbox({ store: postgres(pool, { schema }), producer: "shop" });
  await inTransaction(pool, (client) =>
    outbox.sendAll(client, [
      { id: "mail/1", destination: "mails", json: { order: 1 } },
      { id: "order/1", destination: "orders", json: { order: 1 } },
    ]),
  );
  const env = {
    ...{ AMQP_URL: queue.url, QUEUE: queue.queue, NATS_URL: nats.url, SUBJECT: `${stream.stream}.new` },
    KAFKA_BROKER: "127.0.0.1:1",
    QUEUE_URL: "http://127.0.0.1:1/123456789012/audit.fifo",
  };
  assert.equal(await runExample(t, database, "destinations", example + sendDue, env), "2\n");
  const got = await queue.admin.get(queue.queue, { noAck: true });
  assert.ok(got !== false);
  assert.equal(got.properties.messageId, "mail/1");
  assert.equal(await stream.held(), 1);
});

test("with those destinations, a scheduled call sends to RabbitMQ while NATS is down", async (t) => {
  const queue = await testQueue(t);
  if (queue === undefined) return;
  const down = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  await once(down, "listening");
  t.after(() => void down.close());
  const database = await exampleDatabase(t);
  const { pool, schema } = database;
  const outbox = testOutbox({ store: postgres(pool, { schema }), producer: "shop" });
  const effects = ["orders", "mails"].map((destination) => ({ id: "1", destination, json: {} }));
  await inTransaction(pool, (client) => outbox.sendAll(client, effects));
  const address = `127.0.0.1:${(down.address() as AddressInfo).port}`;
  const env = {
    ...{ AMQP_URL: queue.url, QUEUE: queue.queue, NATS_URL: address, SUBJECT: "orders" },
    KAFKA_BROKER: address,
    QUEUE_URL: `http://${address}/123456789012/audit.fifo`,
  };
  assert.match(await runExample(t, database, "destinations", example + sendDue, env), /^1$/m);
});
