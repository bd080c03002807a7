// Rule: what one release has stored for a handler, another does not drop.
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  byType,
  createAdmin,
  defineConsumer,
  type MessageHandler,
  type RouteDefinition,
} from "../../../src/index.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inboxDatabase } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";

async function releases(t: Scope) {
  const { pool, schema } = await inboxDatabase(t);
  const handled: string[] = [];
  const book: MessageHandler = ({ id, headers }) => void handled.push([id, ...Object.keys(headers)].join());
  function release(route: RouteDefinition) {
    const retry = { delayMs: 20 };
    const consumer = defineConsumer({
      name: "shop",
      pool,
      schema,
      retry,
      logger: keepLog().logger,
      routes: { events: route },
    });
    onTestEnd(t, () => consumer.close());
    return {
      store: (id: string) =>
        consumer.route("events").accept({ producer: "app", id, type: "refunded", json: {} }),
      start: () => consumer.start({ port: false, signals: false }),
      waiting: async (code?: string) => createAdmin({ store: await consumer.store() }).listWaiting({ code }),
    };
  }
  const older = byType({ paid: book }, { others: "ignore" }) as MessageHandler;
  return {
    release,
    handled,
    book,
    older,
    newer: release({ handler: byType({ refunded: book }, { others: "ignore" }) }),
  };
}

for (const isWrapped of [false, true])
  test(`a stored message of a new type waits for a release with its handler, wrapped: ${isWrapped}`, async (t) => {
    const { release, handled, older, newer } = await releases(t);
    await newer.store("m");
    const handler: MessageHandler = isWrapped ? async (...all) => await older(...all) : older;
    const running = await release({ handler }).start();
    await until(async () => (await newer.waiting("handler-missing")).length === 1);
    await running.stop();
    assert.equal((await newer.waiting())[0]!.attempts, 0);
    const next = await newer.start();
    await until(() => handled.length > 0);
    await next.stop();
    assert.deepEqual(handled, ["m"]);
  });

test("it is ignored if the route's ignore names it, or if the storing release had no handler either", async (t) => {
  const { release, handled, book, older, newer } = await releases(t);
  await newer.store("named");
  await release({ handler: byType({ paid: book }, { others: "quarantine" }) }).store("unknown");
  const running = await release({ handler: older, ignore: ({ id }) => id === "named" }).start();
  await until(async () => (await newer.waiting()).length === 0);
  await running.stop();
  assert.deepEqual(handled, []);
});
