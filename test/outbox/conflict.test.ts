import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import test, { type TestContext } from "node:test";
import pg from "pg";
import { defineConsumer, sent, type MessageHandler } from "../../src/index.ts";
import { differingFields } from "../../src/outbox/effect-conflict.ts";
import { createTestKit } from "../../src/testing.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testUrl } from "../support/postgres.ts";

const mail = (json: unknown) => ({ destination: "email" as const, id: "receipt/1", json });
const [first, second] = [10, 20].map((total) => ({ to: "ann@example.com", total: `secret ${total}` }));
const naming =
  /payload\. These fields differ: total\. If this is a new effect, put what makes it new into its id/;

async function testShop(t: TestContext, options: object) {
  const kit = await createTestKit({ url: await testUrl() });
  onTestEnd(t, kit.close);
  const handler: MessageHandler = (message, { outbox }) => {
    for (const json of message.json() as unknown[]) outbox.send(mail(json));
  };
  const shop = await kit.use(
    defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url, max: 2 }),
      routes: { orders: { handler } },
      destinations: { email: { deliver: () => sent() } },
      ...options,
    }),
  );
  const errorOf = async (id: string, json: unknown[]) =>
    (await kit.deliver(shop.route("orders"), { id, json })).error?.message ?? "";
  return { kit, shop, errorOf };
}

const key = { id: "a", key: randomBytes(32) };
const keys = { payloadKeys: { current: () => key, byId: () => key } };

for (const [name, options] of Object.entries({ plain: {}, encrypted: keys }))
  test(`a conflict names the differing fields of a ${name} payload until it is sent`, async (t) => {
    const { kit, shop, errorOf } = await testShop(t, options);
    assert.match(await errorOf("twice", [first, second]), naming);
    assert.equal(await errorOf("first", [first]), "");
    const text = await errorOf("second", [second]);
    assert.match(text, naming);
    assert.doesNotMatch(text, /secret|ann@/);
    const client = await kit.pool.connect();
    try {
      await client.query("begin");
      await assert.rejects(shop.outbox.send(client, mail(second)), naming);
      await assert.rejects(shop.outbox.sendAll(client, [mail(first), mail(second)]), naming);
      assert.equal((await client.query("commit")).command, "COMMIT");
    } finally {
      client.release();
    }
    await kit.drain({ relay: shop });
    assert.match(await errorOf("late", [second]), /another payload\. If this is a new effect/);
  });

test("a conflict does not show names that may be data", () => {
  const of = (a: unknown, b: unknown) =>
    differingFields(Buffer.from(JSON.stringify(a)), Buffer.from(JSON.stringify(b)));
  assert.equal(of({ "ann@example.com": 1, cus_4711: 1 }, { line2: 1 }), "These fields differ: ***, line2. ");
  assert.equal(of({ owners: { ann: 1 } }, { owners: { bob: 1 } }), "These fields differ: owners. ");
  for (const other of [["ann"], "ann", null]) assert.equal(of({ a: 1 }, other), "");
});
