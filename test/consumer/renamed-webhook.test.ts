import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, formats } from "../../src/index.ts";
import { books, quietly, shop } from "./support.ts";

const post = (path: string, id: string): Request =>
  new Request(`http://localhost${path}`, { method: "POST", body: JSON.stringify({ id }) });
const webhook = { keepFailed: true, verify: false } as const;

test("a renamed route answers at both paths, and applies nothing twice even if its path is its producer", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const route = {
    webhook,
    format: formats.json({ idPath: "/id", producer: (path) => path }),
    handler: books("route"),
  };
  const before = closing(defineConsumer({ ...options, routes: { payments: route } }));
  assert.equal((await before.route("payments").fetch(post("/webhooks/payments", "e1"))).status, 204);
  const after = closing(
    defineConsumer({ ...options, routes: { bank: { ...route, formerNames: ["payments"] } } }),
  );
  const { fetch } = await after.start(quietly);
  for (const [name, id] of [
    ["payments", "e1"],
    ["bank", "e1"],
    ["bank", "e2"],
    ["payments", "e2"],
  ] as const)
    assert.equal((await fetch(post(`/webhooks/${name}`, id))).status, 204);
  assert.deepEqual(await bookings(), ["route: e1", "route: e2"]);
});

test("a former name gives no path to a route with its own path, and takes none from another route", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const format = formats.json({ producer: "bank", idPath: "/id" });
  const routes = {
    bank: { webhook, format, formerNames: ["payments"], handler: books("bank") },
    cards: {
      webhook: { ...webhook, path: "/webhooks/payments" },
      format,
      formerNames: ["visa"],
      ignore: () => false,
      handler: books("cards"),
    },
  };
  const { fetch } = await closing(defineConsumer({ ...options, routes })).start(quietly);
  assert.equal((await fetch(post("/webhooks/visa", "e1"))).status, 404);
  assert.equal((await fetch(post("/webhooks/payments", "e1"))).status, 204);
  assert.deepEqual(await bookings(), ["cards: e1"]);
});

test("code must give a path as the producer if the route takes the paths of its webhooks as producers", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const byPath = {
    format: formats.json({ idPath: "/id", producer: (path) => path }),
    handler: books("hook"),
  };
  const byLastPart = formats.json({ idPath: "/id", producer: (path) => path.split("/").at(-1) });
  const routes = {
    hook: { ...byPath, webhook },
    bank: { webhook, format: byLastPart, handler: books("bank") },
    queue: { ...byPath, source: () => assert.fail(), keyless: "parallel" as const },
  };
  const consumer = closing(defineConsumer({ ...options, routes }));
  const event = (id: string, producer: string) => ({ producer, id, json: { id } });
  for (const call of ["process", "accept"] as const)
    await assert.rejects(consumer.route("hook")[call](event("e1", "bank")), {
      code: "invalid-option",
      message: /takes a webhook's path as its producer, but this message has "bank"/,
    });
  await consumer.route("hook").process(event("e1", "/other/path"));
  assert.equal((await consumer.route("hook").fetch(post("/other/path", "e1"))).status, 204);
  await consumer.route("bank").process(event("e2", "bank"));
  assert.equal((await consumer.route("bank").fetch(post("/webhooks/bank", "e2"))).status, 204);
  await consumer.route("queue").process(event("e3", "orders"));
  assert.deepEqual(await bookings(), ["hook: e1", "bank: e2", "hook: e3"]);
});
