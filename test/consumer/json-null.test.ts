import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { defineConsumer, formats, type Message } from "../../src/index.ts";
import { createTestKit } from "../../src/testing/test-kit.ts";
import { testUrl } from "../support/postgres.ts";

test("a header that is JSON's null is absent, and the string null is not", async (t) => {
  const kit = await createTestKit({ url: await testUrl() });
  t.after(kit.close);
  const seen: unknown[] = [];
  const orders = {
    format: formats.debeziumOutbox({ producer: "shop", timeHeader: "at" }),
    decodeJsonValues: true,
    handler: ({ time, headers }: Message) => (seen.push([time, headers["at"], headers["name"]]), []),
  };
  const pool = (url?: string) => new pg.Pool({ connectionString: url });
  const shop = await kit.use(defineConsumer({ name: "shop", pool, routes: { orders } }));
  for (const [i, at] of ["null", '{"schema":{"type":"string"},"payload":null}'].entries())
    await kit.deliver(shop.route("orders"), {
      id: `${i}`,
      headers: { id: `${i}`, at, name: '"null"' },
      json: {},
    });
  assert.deepEqual(seen, Array(2).fill([undefined, undefined, "null"]));
});
