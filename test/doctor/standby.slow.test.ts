import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, type MessageHandler } from "../../src/index.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { resultOf } from "../support/failed-call.ts";

const handler: MessageHandler = ({ id }) => assert.ok(id.startsWith("good"));

test("another replica's success ends the failing of that route only, until new messages fail too", async (t) => {
  const { options, closing, admin, logged } = await shop(t);
  const routes = {
    orders: { handler },
    refunds: { handler, ignore: ({ id }: { id: string }) => id === "other" },
  };
  const replica = () => closing(defineConsumer({ ...options, retry: { delayMs: 10 }, routes }));
  const [active, standby] = [replica(), replica()];
  const failing = async () => (await admin.consumers())[0]?.failingRoutes?.join();
  await standby.start(quietly);
  for (const name of ["orders", "refunds"] as const) await active.route(name).accept(message(name));
  await until(failing, (names) => names === "orders,refunds");
  await active.route("refunds").process(message("other"));
  await active.route("orders").process(message("good"));
  // This writes its counts.
  await active.runDue({ timeLimitMs: 60_000 });
  await until(failing, (names) => names === "refunds");
  assert.match(logged.join("\n"), /no longer failing: other processes apply messages. \[route orders/);
  for (const id of ["a", "b"]) await standby.route("orders").process(message(id)).catch(resultOf);
  await until(failing, (names) => names === "orders,refunds");
});

test("a standby that gets only the retries of several bad messages does not say that it is failing", async (t) => {
  const { options, closing, admin, logged, pool } = await shop(t);
  const replica = (delayMs: number) =>
    closing(defineConsumer({ ...options, retry: { delayMs }, routes: { orders: { handler } } }));
  const [active, standby] = [replica(60_000), replica(10)];
  for (const id of "abcdef") {
    await standby.route("orders").accept(message(id));
    await active.route("orders").process(message(`good before ${id}`));
    await active.runDue({ timeLimitMs: 60_000 });
    await active.route("orders").process(message(`good after ${id}`));
  }
  // This writes its counts.
  await active.runDue({ timeLimitMs: 60_000 });
  await standby.start(quietly);
  await pool.query("update inbox.waiting set due_at = now()");
  await until(async () => (await admin.countQuarantine()) === 6);
  await until(async () => (await pool.query("select from inbox.worker where failures >= 24")).rowCount);
  assert.equal((await admin.consumers())[0]!.state, "running");
  assert.doesNotMatch(logged.join("\n"), /is failing/);
});
