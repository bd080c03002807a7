import assert from "node:assert/strict";
import test from "node:test";
import { sqsLambda, type SqsEvent } from "../../../src/sqs.ts";
import { defineConsumer, formats, quarantine } from "../../../src/index.ts";
import { books, shop } from "../../consumer/support.ts";

const event = (...ids: readonly string[]): SqsEvent => ({
  Records: ids.map((id, at) => ({
    messageId: `m${at}`,
    body: JSON.stringify({ id }),
    attributes: {},
    messageAttributes: {},
    eventSourceARN: "arn:aws:sqs:eu-central-1:123456789012:payments",
  })),
});

test("a route's Lambda function uses its format and tenant, and a retried message comes back to its handler", async (t) => {
  const { options, closing, bookings, retryAll } = await shop(t);
  let isMended = false;
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        refunds: { handler: books("refunds") },
        payments: {
          format: formats.sqs({ idPath: "/id", producer: "shop" }),
          tenant: "acme",
          handler(message, context) {
            if (message.id === "fails") throw new Error("not now");
            return message.id === "bad" && !isMended
              ? quarantine("bad")
              : books(message.tenant)(message, context);
          },
        },
      },
    }),
  );
  const handler = sqsLambda(consumer.route("payments"));
  assert.deepEqual(await handler(event("p1", "p1", "bad", "fails")), {
    batchItemFailures: [{ itemIdentifier: "m3" }],
  });
  isMended = true;
  await retryAll();
  await consumer.runDue({ timeLimitMs: 60_000 });
  assert.deepEqual(await bookings(), ["acme: p1", "acme: bad"]);

  await assert.rejects(
    sqsLambda(consumer.route("payments"), { reportBatchItemFailures: false })(event("fails")),
    /not done/,
  );
  await assert.rejects(
    sqsLambda(consumer.route("refunds"))(event("r1")),
    /routes\.refunds: sqsLambda needs a format/,
  );
  assert.throws(() => sqsLambda(consumer.route("payments"), { tenant: "other" } as never), /tenant/);
  assert.throws(() => sqsLambda(consumer as never), /needs a route/);
});
