import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { defineConsumer, type Message } from "../../src/index.ts";
import { createTestKit } from "../../src/testing.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { cases, type Case } from "./support.ts";

test("the kit signs for a route with any built-in sender, and another secret gets 401", async (t) => {
  const kit = await createTestKit();
  onTestEnd(t, () => kit.close());
  const seen: string[] = [];
  const handler = ({ producer, id, type, key }: Message) =>
    void seen.push([producer, id, type, key].join(" "));
  const all = Object.entries<Case>(cases);
  const routes = all.map(
    ([name, { make, secret }]) =>
      [name, { webhook: make({ secret, storeAfterMs: 600_000 }), handler }] as const,
  );
  const consumer = await kit.use(
    defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url }),
      logger: keepLog().logger,
      routes: Object.fromEntries(routes),
    }),
  );
  for (const [name, { request, privateKey, status }] of all) {
    const [route, webhook] = [consumer.route(name), request([1], "")];
    if (privateKey === undefined)
      assert.equal((await kit.webhook(route, { ...webhook, secret: "abcd" })).status, 401, name);
    else await assert.rejects(kit.webhook(route, webhook), /give its private key as secret/);
    assert.equal(
      (await kit.webhook(route, privateKey ? { ...webhook, secret: privateKey } : webhook)).status,
      status,
      name,
    );
  }
  assert.deepEqual(
    seen,
    all.map(([, { first }]) => first),
  );
});
