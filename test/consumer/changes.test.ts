import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { definitionOf } from "../../src/consumer/define-consumer.ts";
import { createAdmin, defineConsumer, ids, idempotent } from "../../src/index.ts";
import { keepLog } from "../support/log.ts";
import { books, message, quietly, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

test("a failed start ends the pool only if nothing else has used it", async (t) => {
  const { options, closing, url } = await shop(t);
  const pools: pg.Pool[] = [];
  const pool = () => pools[pools.push(new pg.Pool({ connectionString: url })) - 1]!;
  let isBroken = true;
  const destinations = {
    mail: { via: () => (isBroken ? assert.fail("no key") : { deliver: () => assert.fail() }) },
  };
  const consumer = closing(
    defineConsumer({ ...options, pool, routes: { a: { handler: books("a") } }, destinations }),
  );
  await assert.rejects(consumer.start(quietly), /no key/);
  const admin = createAdmin({ store: await consumer.store() });
  await assert.rejects(consumer.start(quietly), /no key/);
  assert.equal(await admin.countQuarantine(), 0);
  assert.deepEqual(
    pools.map(({ ended }) => ended),
    [true, false],
  );
  isBroken = false;
  await (await consumer.start(quietly)).stop();
  assert.deepEqual(
    pools.map(({ ended }) => ended),
    [true, true],
  );
});

test("with replaces an option also in a route that has its own, and leaves the route's other options", async (t) => {
  const { options, closing, admin } = await shop(t);
  const own = {
    handlerVersion: "1",
    protect: ids(),
    keepResults: false,
    retry: { maxAttempts: 5 },
    order: "skip",
    isolation: "read committed",
    handlerTimeoutMs: 9_000,
    lanes: 2,
  } as const;
  const other = {
    handlerVersion: "2",
    protect: idempotent(),
    keepResults: true,
    retry: { maxAttempts: 1 },
    order: "block",
    isolation: "serializable",
    handlerTimeoutMs: 8_000,
    lanes: 3,
  } as const;
  const consumer = closing(
    defineConsumer({ ...options, routes: { a: { ...own, handler: () => assert.fail() } } }),
  );
  for (const [name, value] of Object.entries(other)) {
    const { routes, ...changed } = definitionOf(consumer.with({ [name]: value }));
    const inForce = Object.keys(own).map(
      (key): unknown => Reflect.get(routes["a"]!, key) ?? Reflect.get(changed, key),
    );
    assert.deepEqual(inForce, Object.values({ ...own, [name]: value }), name);
  }
  await consumer.route("a").process(message("patient")).catch(resultOf);
  assert.equal(await admin.countQuarantine(), 0);
  const hasty = closing(consumer.with({ retry: other.retry }));
  assert.equal((await hasty.route("a").process(message("hasty"))).outcome, "rejected");
});

test("with warns once of each option of a route that it changes, except for retry", () => {
  const { logger, logged } = keepLog();
  const handler = books("a");
  const routes = {
    ledger: { handler, lanes: 1, protect: ids(), retry: { maxAttempts: 5 } },
    same: { handler, lanes: 8 },
    plain: { handler },
  };
  const consumer = defineConsumer({ name: "shop", pool: () => assert.fail(), routes });
  consumer.with({ logger, retry: { maxAttempts: 1 }, protect: ids(), handlerTimeoutMs: 1_000 });
  assert.deepEqual(logged, []);
  consumer.with({ logger, lanes: 8 }).with({ lanes: 4 });
  consumer.with({ logger, lanes: 8, protect: idempotent() });
  assert.equal(logged.length, 2);
  assert.match(logged[0]!, /with\(\{ lanes: 8 \}\) replaces the option lanes: 1 of the route "ledger"/);
  assert.match(logged[1]!, /replaces the option protect of the route "ledger"/);
});
