// fake-timers.slow.test.ts runs this file without a bundler.
import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import postgres from "postgres";
import postgres4 from "postgres-4";
import { defineConsumer, sent, type MessageHandler } from "../../src/index.ts";
import { again } from "../../src/relay.ts";
import { stripe } from "../../src/senders.ts";
import { createTestKit } from "../../src/testing.ts";
import { keepLog } from "../support/log.ts";

const pools = {
  pg: (connectionString: string) => new pg.Pool({ connectionString }),
  "postgres.js 3.4": (at: string) => postgres(at),
  "postgres.js 4": (at: string) => (postgres4 as unknown as typeof postgres)(at),
};

for (const [name, pool] of Object.entries(pools))
  test(`each call of the kit works under fake timers with ${name}, and a handler's timers stay fake`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout", "setInterval", "setImmediate", "Date"], now: Date.now() });
    const tried = new Set<string>();
    const isFirstTry = (id: string): boolean => tried.size < tried.add(id).size;
    let fired = 0;
    let mails = 0;
    const handler: MessageHandler<unknown, void> = ({ id }, { outbox }) => {
      if (isFirstTry(id)) throw new Error("Not yet.");
      setTimeout(() => fired++, 1);
      outbox.send({ destination: "email", json: {} });
    };
    const kit = await createTestKit();
    try {
      const shop = await kit.use(
        defineConsumer({
          name: "shop",
          pool: pool as typeof pools.pg,
          logger: keepLog().logger,
          routes: { orders: { handler }, stripe: { webhook: stripe({ secret: "whsec_test" }), handler } },
          destinations: { email: { deliver: () => (++mails === 1 ? again("Not yet.") : sent()) } },
        }),
      );
      await kit.deliver(shop.route("orders"), { id: "1", json: {} });
      await kit.webhook(shop.route("stripe"), {
        json: { id: "evt_1", object: "event", type: "invoice.paid", data: { object: {} } },
      });
      await kit.drain();
      assert.equal((await kit.effects()).length, 2);
      await kit.drain({ relay: shop });
      assert.equal(mails, 3);
      await kit.reset();
    } finally {
      await kit.close();
    }
    assert.equal(fired, 0);
    t.mock.timers.tick(1);
    assert.equal(fired, 2);
  });
