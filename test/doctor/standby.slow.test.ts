import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, type MessageHandler } from "../../src/index.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";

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
  for (const id of ["a", "b"]) await standby.route("orders").process(message(id));
  await until(failing, (names) => names === "orders,refunds");
});
