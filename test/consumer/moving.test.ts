import assert from "node:assert/strict";
import { test } from "node:test";
import { createInbox, defineConsumer, quarantine } from "../../src/index.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly, shop } from "./support.ts";

const refuses = () => quarantine("not yet");

test("a service moves over with its waiting messages, quarantine and ids, and back", async (t) => {
  const { options, store, admin, logged, booked, retryAll, closing } = await shop(t);
  const broker = memoryBroker("rabbitmq:refunds");
  const earlier = () => createInbox({ store, consumer: "shop", logger: keepLog().logger });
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

  const before = earlier();
  await before.process(message("p0"), books("payments"));
  await before.accept(message("p1"));
  await before.process(message("p2"), () => refuses());
  const run = before.run(broker.source, refuses);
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

  const after = earlier();
  await using _refunds = after.run(broker.source, books("refunds"));
  await using _payments = after.work(books("payments"), { sources: [""] });
  await retryAll();
  assert.deepEqual((await booked(6)).sort(), [
    ...["p0", "p1", "p2", "p3"].map((id) => `payments: ${id}`),
    ...["r1", "r2"].map((id) => `refunds: ${id}`),
  ]);
});

test("a message under a name that no route has waits, and the start says so", async (t) => {
  const { options, store, admin, logged, bookings, closing } = await shop(t);
  const earlier = createInbox({ store, consumer: "shop", logger: keepLog().logger });
  await earlier.accept(message("r1"), { source: "rabbitmq:refunds" });
  await earlier.process(message("x1"), refuses);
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

test("a worker of the lower level leaves a route's messages alone, also while the route is not running", async (t) => {
  const { options, store, bookings, closing } = await shop(t);
  const consumer = closing(
    defineConsumer({ ...options, routes: { refunds: { handler: books("refunds") } } }),
  );
  await (await consumer.start(quietly)).stop();
  await consumer.route("refunds").accept(message("r1"));
  const inbox = createInbox({ store, consumer: "shop", logger: keepLog().logger });
  await inbox.accept(message("p1"));
  await inbox.work(books("payments"), { untilDrained: true }).finished;
  assert.deepEqual(await bookings(), ["payments: p1"]);
});

test("a worker without sources warns once if it stands in for another function, and names its place", async (t) => {
  const { store, booked } = await shop(t);
  const { logger, logged } = keepLog();
  const inbox = createInbox({ store, consumer: "shop", logger });
  const broker = memoryBroker("refunds");
  broker.end();
  await inbox.run(broker.source, books("refunds")).finished;
  await using _ = inbox.work(books("payments"));
  for (const [i, id] of ["r1", "r2"].entries()) {
    await inbox.accept(message(id), { source: "refunds" });
    await booked(i + 1);
  }
  const warnings = logged.filter((line) => line.includes("inbox.work handles"));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /"refunds".*moving\.test\.ts:\d+.*defineConsumer/);
});
