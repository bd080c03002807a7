import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { exampleFile } from "../brokers/documented-programs.ts";
import { testQueue } from "../brokers/rabbitmq/support.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

const toQueue = exampleFile("recipes/dead-letter-queue.ts");
const [announcing = ""] = examplesOf("docs/advanced/dead-letters.md");

async function run(t: TestContext, example: string, rest: string, env: Record<string, string> = {}) {
  const database = await exampleDatabase(t);
  await database.pool.query("create table payment (order_id text primary key, cents integer, status text)");
  const quick = example.replace('name: "payments",', "$& retry: { delayMs: 1 },");
  const printed = await runExample(t, database, "dead-letters", quick + rest, env);
  const { rows } = await database.pool.query(
    "select order_id || ' ' || status as row from payment order by 1",
  );
  return [printed.trim(), rows.map(({ row }) => row as string)];
}

test("the guide's route feeds a dead-letter queue with the same bytes", async (t) => {
  const [orders, dead] = [await testQueue(t), await testQueue(t)];
  if (orders === undefined || dead === undefined) return;
  const example = toQueue
    .replace('queue: "orders"', `queue: "${orders.queue}"`)
    .replace("orders.dlq", dead.queue);
  const bad = '{"id":"2", "order":"b", "cents":"x"}';
  const rest = `
    const connection = await client();
    const channel = await connection.createChannel();
    for (const body of ['{"id":"1","order":"a","cents":5}', '${bad}']) channel.sendToQueue("${orders.queue}", Buffer.from(body));
    const service = await consumer.start({ port: false });
    const { content, properties } = await new Promise((resolve) => channel.consume("${dead.queue}", resolve));
    console.log(String(content), properties.headers["dead-letter-code"]);
    await Promise.all([service.stop(), connection.close()]);`;
  assert.deepEqual(await run(t, example, rest, { AMQP_URL: orders.url }), [
    `${bad} attempts-exhausted`,
    ["a paid"],
  ]);
});

test("the guide's second route announces a failed payment", async (t) => {
  const rest = `
    import { once } from "node:events";
    import { createServer } from "node:http";
    import { text } from "node:stream/consumers";
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    process.env.EVENTS_URL = "http://127.0.0.1:" + server.address().port;
    const service = await consumer.start({ port: false });
    const arrival = once(server, "request");
    for (const [order, cents] of [["a", 5], ["b", "x"]])
      await consumer.route("orders").accept({ producer: "shop", id: order, key: order, json: { order, cents } });
    const [request, response] = await arrival;
    console.log(request.headers["ce-type"], await text(request));
    response.end();
    await service.stop();
    server.close().closeAllConnections();`;
  assert.deepEqual(await run(t, announcing, rest), ['payment.failed {"order":"b"}', ["a paid", "b failed"]]);
});
