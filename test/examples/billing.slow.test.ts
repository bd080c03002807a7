// scripts/check-package.sh compiles this example against the packed file, and runs its own tests.
import assert from "node:assert/strict";
import test from "node:test";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { testQueue } from "../brokers/rabbitmq/support.ts";
import { freePorts } from "../support/services/ports.ts";
import { until } from "../support/wait.ts";
import { startExample } from "./support.ts";

test("examples/billing books an order and the payments of two senders once, sends their mails, and ends on SIGTERM", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const order = '{"id":"in_1","email":"buyer@example.com","cents":700}';
  for (let copy = 0; copy < 2; copy++) await at.publish(order, { messageId: "o1", type: "order.placed" });
  const { port = 0 } = await freePorts(["port"]);
  const secret = "whsec_dGhlIHNlY3JldCBvZiB0aGUgdGVzdHM=";
  const { pool, printed, stop } = await startExample(t, "billing/main.ts", {
    PORT: String(port),
    AMQP_URL: at.url,
    QUEUE: at.queue,
    SMTP_URL: "mail",
    STRIPE_SECRET: secret,
    BANK_SECRET: secret,
  });
  const url = `http://127.0.0.1:${port}`;
  await until(() =>
    fetch(`${url}/health`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  await until(async () => (await pool.query("select from invoice")).rowCount === 1);

  const card = signedRequests({
    url: `${url}/webhooks/stripe`,
    scheme: "stripe",
    secret,
    json: { id: "evt_1", type: "invoice.paid", data: { object: { id: "in_1", amount_paid: 500 } } },
  });
  const transfer = signedRequests({
    url: `${url}/webhooks/bank`,
    scheme: "standard-webhooks",
    secret,
    id: "t1",
    json: { type: "transfer.received", data: { invoice: "in_1", cents: 200 } },
  });
  for (const request of [card, transfer, card, transfer]) assert.equal((await fetch(request())).status, 204);
  const mails = "mail: Receipt for in_1, to buyer@example.com\n".repeat(2);
  await until(() => printed().length >= mails.length);
  await stop();

  assert.equal(printed(), mails);
  assert.deepEqual((await pool.query("select id, paid from invoice")).rows, [{ id: "in_1", paid: 700 }]);
});
