import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, quarantine, type Store } from "../../src/index.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";
import { TestRoute } from "../support/route.ts";

const refuses = () => quarantine("not yet");

/** Stores its messages under this name, as programs without routes did up to release 0.12.0. */
const storingAs = (store: Store, name: string) =>
  new TestRoute({ store, consumer: "shop", route: "earlier", formerNames: [name], logger: keepLog().logger });

test("routes take over the waiting messages, quarantine and ids of their former names, and store under the first", async (t) => {
  const { options, store, admin, logged, booked, retryAll, closing } = await shop(t);
  const broker = memoryBroker("rabbitmq:refunds");
  const declare = (handlerOf: typeof books) =>
    closing(
      defineConsumer({
        ...options,
        routes: {
          payments: { formerNames: ["", "process"], handler: handlerOf("payments") },
          refunds: {
            formerNames: ["rabbitmq:refunds"],
            source: () => broker.source,
            handler: handlerOf("refunds"),
          },
        },
      }),
    );
  const inQuarantine = (count: number) => until(async () => (await admin.countQuarantine()) === count);

  await storingAs(store, "process").process(message("p0"), books("payments"));
  await storingAs(store, "").accept(message("p1"));
  await storingAs(store, "process").process(message("p2"), refuses);
  const run = storingAs(store, "rabbitmq:refunds").run(broker.source, refuses);
  broker.send([message("r1")]);
  await until(async () => (await admin.countQuarantine()) >= 2 && broker.left() === 0);
  await run.stop();
  await retryAll();

  const declared = declare(books);
  const service = await declared.start(quietly);
  assert.equal((await declared.route("payments").process(message("p0"))).outcome, "duplicate");
  await booked(4);
  await service.stop();
  assert.deepEqual(
    logged.filter((line) => line.startsWith("error")),
    [],
  );

  const broken = declare(() => refuses);
  await broken.start(quietly);
  await broken.route("payments").accept(message("p3"));
  broker.send([message("r2")]);
  await inQuarantine(2);
  await broken.close();

  await using _refunds = storingAs(store, "rabbitmq:refunds").run(broker.source, books("refunds"));
  await using _payments = storingAs(store, "").work(books("payments"));
  await retryAll();
  assert.deepEqual((await booked(6)).sort(), [
    ...["p0", "p1", "p2", "p3"].map((id) => `payments: ${id}`),
    ...["r1", "r2"].map((id) => `refunds: ${id}`),
  ]);
});

test("a message under a name that no route has waits, and the start says so", async (t) => {
  const { options, store, admin, logged, bookings, closing } = await shop(t);
  await storingAs(store, "rabbitmq:refunds").accept(message("r1"));
  await storingAs(store, "process").process(message("x1"), refuses);
  const consumer = closing(
    defineConsumer({ ...options, routes: { payments: { handler: books("payments") } } }),
  );
  await consumer.route("payments").accept(message("p1"));
  await (await consumer.start(quietly)).stop();
  assert.match(logged.join("\n"), /error: .*no route has: "process", "rabbitmq:refunds".*formerNames/);
  await consumer.runDue({ timeLimitMs: 120_000 });
  assert.deepEqual(await bookings(), ["payments: p1"]);
  assert.deepEqual(
    (await admin.listWaiting()).map(({ source }) => source),
    ["rabbitmq:refunds"],
  );
});
