import assert from "node:assert/strict";
import { test } from "node:test";
import { pubsubMessageId } from "../../../src/brokers/pubsub/pubsub-format.ts";
import { as4, edifact, x12 } from "../../../src/edi.ts";
import { defineConsumer, formats, type RouteDefinition } from "../../../src/index.ts";
import * as senders from "../../../src/senders.ts";
import { books, message, secret, shop } from "../support.ts";

const producer = "shop";

// Databases hold these texts. If one changes, each route that has it is refused after the upgrade.
const recorded: readonly (readonly [Partial<RouteDefinition>, string, string])[] = [
  [{ format: formats.json({ producer, idPath: "/id" }) }, "shop", "(the field /id)"],
  [{ format: formats.json({ producerPath: "/by", idPath: "/id" }) }, "(the field /by)", "(the field /id)"],
  [
    { format: formats.header({ producer, idHeader: "X-Id", idRule: "uuid" }) },
    "shop",
    "(the header x-id, as a UUID)",
  ],
  [{ format: formats.nats({ producer: (subject) => subject }) }, "(a function)", "(the header nats-msg-id)"],
  [{ format: formats.rabbitmq({ producer }) }, "shop", "(the property message_id)"],
  [{ format: formats.sqs({ producer, idPath: "/id" }) }, "shop", "(the field /id)"],
  [
    { format: formats.sqs({ producer, idFrom: "broker" }) },
    "shop (unless a CloudEvent has a source)",
    "(the id of a CloudEvent, of SNS or of SQS)",
  ],
  [{ format: formats.debeziumOutbox({ producer }) }, "shop", "(the header id)"],
  [{ format: pubsubMessageId({ producer }) }, "shop", "(the message id of Pub/Sub)"],
  [{ format: "cloudevents" }, "(the source of a CloudEvent)", "(the id of a CloudEvent)"],
  [{ format: "debezium-change" }, "(the connector and table)", "(the position of a change)"],
  [{ format: "eventbridge" }, "(the account and source of EventBridge)", "(the field /id)"],
  [{ format: "s3" }, "(the bucket)", "(the change of an S3 object)"],
  [{ format: as4() }, "(the AS4 party)", "(eb:MessageId)"],
  [{ format: edifact({ period: "year" }) }, "(the EDIFACT parties)", "(the EDIFACT reference, period year)"],
  [{ format: x12({ unit: "group" }) }, "(the X12 parties)", "(the X12 group number)"],
  [{ format: formats.custom(() => []) }, "(a function)", "(a function)"],
  [
    { format: "idempotency-key", webhook: { principal: () => ({ producer }) } },
    "(webhook.principal)",
    "(the header idempotency-key)",
  ],
  [{ webhook: senders.stripe({ secret }) }, "stripe", "(the field /id)"],
  [{ webhook: senders.paddle({ secret }) }, "paddle", "(the field /event_id)"],
  [{ webhook: senders.github({ secret }) }, "github (with the hook's id)", "(the header x-github-delivery)"],
  [
    { webhook: senders.shopify({ secret }) },
    "(the header x-shopify-shop-domain)",
    "(the header x-shopify-webhook-id)",
  ],
  [
    { webhook: senders.standardWebhooks({ secret }) },
    "standard-webhooks",
    "(the header webhook-id) (or) (the header svix-id)",
  ],
  [{ webhook: senders.slack({ secret, producer }) }, "shop", "(the slack event and its scope)"],
  [{ webhook: senders.adyen({ secret }) }, "adyen", "(the adyen event and its scope)"],
  [{ webhook: senders.meta({ secret, verifyToken: "token" }) }, "meta", "(the meta event and its scope)"],
  [{ webhook: senders.sendgrid({ secret }) }, "sendgrid", "(the sendgrid event and its scope)"],
  [{ webhook: senders.twilio({ secret }) }, "twilio", "(the twilio event and its scope)"],
];

test("each format and sender records where its producer and id come from", async (t) => {
  const { options, closing, pool } = await shop(t);
  const handler = books("any");
  const routes = Object.fromEntries(recorded.map(([route], at) => [`r${100 + at}`, { ...route, handler }]));
  await closing(defineConsumer({ ...options, routes: { ...routes, code: { handler } } }))
    .route("code")
    .process(message("1"));
  const { rows } = await pool.query<string[]>({
    text: "select identity::json ->> 'producer', identity::json ->> 'id' from inbox.route_identity where name like 'r%' order by name",
    rowMode: "array",
  });
  assert.deepEqual(
    rows,
    recorded.map(([, ...texts]) => texts),
  );
});
