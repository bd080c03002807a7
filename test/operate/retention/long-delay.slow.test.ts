import assert from "node:assert/strict";
import { after, test } from "node:test";
import pg from "pg";
import { defineConsumer } from "../../../src/index.ts";
import { createTestKit } from "../../../src/testing.ts";
import { keepLog } from "../../support/log.ts";
import { testUrl } from "../../support/postgres.ts";

const dayMs = 86_400_000;
const reminded: string[] = [];
const kit = await createTestKit({ url: await testUrl() });
after(() => kit.close());
const billing = await kit.use(
  defineConsumer({
    name: "billing",
    pool: (url) => new pg.Pool({ connectionString: url }),
    logger: keepLog().logger,
    routes: { remind: { handler: ({ id }) => void reminded.push(id) } },
    destinations: { remind: { route: "remind" } },
  }),
);

async function committed<T>(work: (tx: pg.PoolClient) => Promise<T>): Promise<T> {
  const tx = await kit.pool.connect();
  try {
    await tx.query("begin");
    const result = await work(tx);
    await tx.query("commit");
    return result;
  } finally {
    tx.release();
  }
}

for (const hasTime of [false, true])
  test(`an effect whose delay outlasts the retention runs once, and is known for a window after that${hasTime ? ", with the time of its request" : ""}`, async () => {
    await kit.reset();
    reminded.length = 0;
    const pass = (days: number) => kit.advance(days * dayMs, { relay: billing });
    const effect = (id: string) => ({ destination: "remind" as const, id, key: id, json: {} });
    const renewal = { ...effect("renewal"), ...(hasTime && { time: kit.now() }), delayMs: 100 * dayMs };
    const request = () => committed((tx) => billing.outbox.send(tx, renewal));
    const cancel = (id: string) => committed((tx) => billing.outbox.cancel(tx, effect(id)));
    await committed((tx) => billing.outbox.send(tx, effect("welcome")));
    await request();

    await pass(70);
    assert.equal(await cancel("welcome"), "unknown", "the cleanup has deleted an effect of the same age");
    assert.deepEqual([(await request()).fresh, reminded], [false, ["welcome"]]);

    await pass(31);
    await pass(28);
    assert.deepEqual([await cancel("renewal"), (await request()).fresh], ["already-sent", false]);
    await pass(101);
    assert.deepEqual(reminded, ["welcome", "renewal"]);
  });
