import assert from "node:assert/strict";
import { test } from "node:test";
import { testOutbox } from "../support/outbox.ts";
import { mostIdsRead } from "../../src/store/explain/has-more-rows.ts";
import { consumer, put, testStore } from "../operate/quarantine/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { desk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

const tenantsOn = (page: string): string[] =>
  [...page.matchAll(/data-label="Tenant">(?:<a [^>]*>)?(.*?)</g)].map(([, tenant]) => tenant!).sort();

test("a search lists each tenant that has the id, whether it waits, was applied or is in quarantine", async (t) => {
  const database = await testStore(t);
  const { store, pool, admin } = database;
  const outbox = testOutbox({ store, producer: "shop" });
  await inTransaction(pool, async (client) => {
    for (const tenant of ["north", "south"])
      await outbox.send(client, { destination: "mail", tenant, id: "r/17", json: {}, delayMs: 86_400_000 });
    await outbox.send(client, { destination: "mail", tenant: "due", id: "r/17", json: {} });
  });
  await put(store, "r/17", { tenant: "east" });
  await put(store, "r/17");
  const applied = { tenant: "west", producer: "shop", id: "r/17", payload: "{}" };
  await new TestRoute({ store, consumer }).process(applied, () => undefined);
  const { text } = await desk(database).get("/search?q=r/17");
  assert.deepEqual(tenantsOn(text), ["due", "east", "north", "south", "west", "–"]);
  assert.equal(text.match(/In quarantine</g)?.length, 2);
  const found = (await admin.find("r/17")).map(({ tenant }) => tenant);
  for (const tenant of ["", "east", "north", "south"]) assert.ok(found.includes(tenant), tenant);
});

test("among many ids, a search does not open one tenant's message before it has looked for the others", async (t) => {
  const database = await testStore(t);
  await database.pool.query(
    `insert into message (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version)
     select lpad(to_hex(i), 32, '0')::uuid, now(), $1, 'west', 'shop', 'p-' || i, '', 'b', '1' from generate_series(0, $2::int) i`,
    [consumer, mostIdsRead],
  );
  await put(database.store, "p-17", { tenant: "east" });
  const { get } = desk(database);
  const { text } = await get("/search?q=p-17");
  assert.deepEqual(tenantsOn(text), ["east"]);
  assert.match(text, /Other tenants may have this id too/);
  assert.deepEqual(tenantsOn((await get("/search?q=p-17&everywhere=yes")).text), ["east", "west"]);
});

test("a search lists each delivery without an id that has the text", async (t) => {
  const database = await testStore(t);
  for (const id of ["1", "2"]) await put(database.store, id, { named: false, payload: `order-17 ${id}` });
  assert.equal((await database.admin.find("order-17")).length, 2);
});
