import assert from "node:assert/strict";
import { test } from "node:test";
import { again, refused, sent, type Destination } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { testOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { TestRoute } from "../support/route.ts";
import { effect, until } from "./support.ts";

test("with untilDrained a relay sends bundles, waits for retries, leaves the quarantine alone, and stops", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged } = keepLog();
  await new TestRoute({ store: place.store, consumer: "orders" }).process(
    { producer: "shop", id: "1", payload: "{}" },
    (_, { outbox }) => {
      for (let i = 0; i < 20; i++) outbox.send({ destination: "there", json: i });
    },
  );
  await place.commit((client) =>
    place.outbox.sendAll(client, [
      effect("flaky"),
      effect("bad", { key: "k" }),
      effect("behind", { key: "k" }),
      effect("foreign", { destination: "elsewhere" }),
    ]),
  );
  const there: Destination = {
    retry: { delayMs: 50 },
    async deliver({ id, attempt }) {
      if (id === "bad") return refused("no");
      return id === "flaky" && attempt < 3 ? again("not yet") : sent();
    },
  };
  const relay = createRelay({ producer: "orders", store: place.store, logger, destinations: { there } });
  await relay.start({ untilDrained: true });
  assert.deepEqual(await place.waiting(), ["bad", "behind", "foreign"]);
  assert.match(logged.at(-1)!, /The relay has stopped\. Effects sent: 21,/);
});

test("stop ends a relay that cannot be drained", async (t) => {
  const place = await testOutbox(t);
  await place.commit((client) => place.outbox.send(client, effect("stuck")));
  const there = () => again("away", { fault: "destination" });
  const relay = createRelay({
    producer: "orders",
    store: place.store,
    logger: keepLog().logger,
    destinations: { there },
  });
  const drained = relay.start({ untilDrained: true });
  await until(place.attempts, (attempts) => attempts.length > 0);
  await Promise.all([relay.stop(), drained]);
  assert.deepEqual(await place.waiting(), ["stuck"]);
});
