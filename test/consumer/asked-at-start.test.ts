import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, formats, ndjson, type RouteDefinition } from "../../src/index.ts";
import { sqsLambda } from "../../src/sqs.ts";
import { books, quietly, shop } from "./support.ts";

const handler = books("shop");
const unnamed = formats.json({ idPath: "/id" });
const webhook = { verify: false, keepFailed: false } as const;
const needsProducer = { code: "invalid-option", message: /routes\.bank: The format needs a producer/ };

test("a format without a producer is refused wherever messages come from outside, and nowhere else", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const define = (route: Omit<RouteDefinition, "handler">) =>
    closing(defineConsumer({ ...options, routes: { bank: { ...route, handler } } }));
  for (const format of [
    unnamed,
    "rabbitmq",
    "nats",
    "debezium-outbox",
    formats.header({ idHeader: "id" }),
    formats.sqs({ idPath: "/id" }),
    formats.decoded((body) => body, unnamed),
    formats.firstOf(formats.cloudevents(), unnamed),
  ] as const) {
    assert.throws(() => define({ format, webhook }), needsProducer);
    assert.throws(() => define({ format, source: () => assert.fail() }), needsProducer);
  }
  for (const format of ["cloudevents", formats.json({ idPath: "/id", producerPath: "/by" })] as const)
    define({ format, webhook });

  const route = define({ format: unnamed }).route("bank");
  await route.process({ producer: "bank", id: "e1", json: { id: "e1" } });
  assert.deepEqual(await bookings(), ["shop: e1"]);
  await assert.rejects(
    route.run((own) => ndjson({ ...own, from: "payments.ndjson" })),
    needsProducer,
  );
  assert.throws(() => sqsLambda(route), needsProducer);
});

test("the refusal's query lists the producer that keeps the stored ids, whatever the path is now", async (t) => {
  const { options, closing, bookings, pool } = await shop(t);
  const define = (format: RouteDefinition["format"]) =>
    closing(
      defineConsumer({ ...options, name: "ann's shop", routes: { bank: { webhook, format, handler } } }),
    );
  const post = (path: string) =>
    new Request(`http://localhost${path}`, { method: "POST", body: '{"id":"e1"}' });
  await define(formats.json({ idPath: "/id", producer: (path) => path }))
    .route("bank")
    .fetch(post("/api/bank"));

  const { message } = await Promise.try(define, unnamed).then(
    () => assert.fail(),
    (error: Error) => error,
  );
  const { rows } = await pool.query<{ producer: string }>(message.slice(message.indexOf("select ")));
  assert.deepEqual(
    rows.map(({ producer }) => producer),
    ["/api/bank"],
  );
  const { fetch } = await define(formats.json({ idPath: "/id", producer: rows[0]!.producer })).start(quietly);
  assert.equal((await fetch(post("/webhooks/bank"))).status, 204);
  assert.deepEqual(await bookings(), ["shop: e1"]);
});

test("an SQS format must say in one way where its id is", () => {
  const refusal = { code: "invalid-option", message: /add idFrom: "broker"/ };
  assert.throws(() => formats.sqs({ producer: "shop" }), refusal);
  assert.throws(() => formats.sqs({ producer: "shop", idPath: "/id", idFrom: "broker" }), refusal);
  assert.throws(() => formats.toFormat("sqs" as never), refusal);
});
