import assert from "node:assert/strict";
import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import pg from "pg";
import { formats, ndjson, quarantine, type Consumer, type MessageHandler } from "../../src/index.ts";
import { releases } from "../history/using.ts";
import { until } from "../support/wait.ts";
import { books, message, quietly } from "./support.ts";

const ids = Array.from({ length: 20 }, (_, n) => `p${n}`);
const book = books("shop");
const entries = (list: readonly string[]): string[] => list.map((id) => `shop: ${id}`);
const byId = { producer: "shop", idPath: "/id" };
const webhook = { verify: () => true, keepFailed: true };

/** Reads the number of bookings, and books that number. Two that overlap book the same. */
const counts: MessageHandler = async (_, { tx }) => {
  const { rows } = await tx.query<{ n: number }>("select count(*)::int as n, pg_sleep(0.01) from booking");
  await tx.query("insert into booking (entry) values ($1)", [rows[0]!.n]);
};

/** A handler that ends only if two of its calls overlap. */
function meeting(): MessageHandler {
  let begun = 0;
  return async (one, context) => {
    begun++;
    await until(() => begun >= 2);
    return book(one, context);
  };
}

const post = async (consumer: Consumer, id: string): Promise<number> => {
  const request = new Request("http://localhost/orders", { method: "POST", body: JSON.stringify({ id }) });
  return (await consumer.route("orders").fetch(request)).status;
};

async function acceptAll(consumer: Consumer, list = ids, more: object = {}): Promise<void> {
  for (const id of list) await consumer.route("orders").accept({ ...message(id), ...more });
}

test("two replicas apply accepted messages without a key in order, and show no key", async (t) => {
  const { open, booked, admin } = await releases(t);
  const keys = new Set<string | undefined>();
  const handler: MessageHandler = (one, context) => (keys.add(one.key), book(one, context));
  const replicas = [open({ orders: { handler } }), open({ orders: { handler } })];
  await acceptAll(replicas[0]!);
  for (const { key } of await admin.listWaiting()) keys.add(key);
  await Promise.all(replicas.map((one) => one.start(quietly)));
  assert.deepEqual(await booked(ids.length), entries(ids));
  assert.deepEqual([...keys], [undefined]);
});

test("rows that were stored without any key run one at a time in two replicas", async (t) => {
  const { open, booked } = await releases(t);
  await acceptAll(open({ orders: { handler: counts, keyless: "parallel" } }));
  await Promise.all([1, 2].map(() => open({ orders: { handler: counts } }).start(quietly)));
  assert.equal(new Set(await booked(ids.length)).size, ids.length);
});

test('keyless: "parallel" also frees the messages that wait already', async (t) => {
  const { open, booked } = await releases(t);
  await acceptAll(open({ orders: { handler: book } }), ["a", "b"]);
  await open({ orders: { handler: meeting(), keyless: "parallel" } }).start(quietly);
  assert.deepEqual((await booked(2)).toSorted(), entries(["a", "b"]));
});

for (const order of ["park-key", "block"] as const)
  test(`a message without a key that fails holds up no other, with the order ${order}`, async (t) => {
    const { open, booked, admin } = await releases(t);
    const handler: MessageHandler = (one, context) => {
      if (one.id === "p2") throw new Error("not now");
      return one.id === "p5" ? quarantine("ask first") : book(one, context);
    };
    const consumer = open({ orders: { handler } }, { order, retry: { delayMs: 3_600_000 } });
    await acceptAll(consumer);
    await consumer.start(quietly);
    const good = ids.filter((id) => id !== "p2" && id !== "p5");
    assert.deepEqual(await booked(good.length), entries(good));
    const kept = (await admin.listQuarantine()).map(({ messageId, key }) => [messageId, key]);
    assert.deepEqual(kept, [["p5", undefined]]);
  });

test("a slow message without a key delays no other key, tenant or route, with three connections", async (t) => {
  const { open, booked, url } = await releases(t);
  const gate = Promise.withResolvers<void>();
  const handler: MessageHandler = async (one, context) => {
    if (one.id === "p0") await gate.promise;
    return book(one, context);
  };
  const pool = () => new pg.Pool({ connectionString: url, max: 3 });
  const consumer = open({ orders: { handler, lanes: 2 }, refunds: { handler } }, { pool });
  await acceptAll(consumer);
  await acceptAll(consumer, ["keyed"], { key: "a" });
  await acceptAll(consumer, ["tenant"], { tenant: "other" });
  await consumer.route("refunds").accept(message("route"));
  await consumer.start(quietly);
  const passed = await booked(3).finally(gate.resolve);
  assert.deepEqual(passed.toSorted(), entries(["keyed", "route", "tenant"]));
  assert.deepEqual((await booked(ids.length + 3)).slice(3), entries(ids));
});

test("the lines of a file run one at a time", async (t) => {
  const { open, bookings } = await releases(t);
  const folder = await mkdtempDisposable(join(tmpdir(), "keyless-"));
  t.after(folder.remove);
  const path = join(folder.path, "orders.ndjson");
  await writeFile(path, ids.map((id) => `{"id":"${id}"}\n`).join(""));
  const consumer = open({ orders: { handler: counts, format: formats.json(byId) } });
  await (
    await consumer.route("orders").run((route) => ndjson({ ...route, from: path }))
  ).finished;
  assert.equal(new Set(await bookings()).size, ids.length);
});

test("webhooks and calls that lack the key which their format names run one at a time in two replicas", async (t) => {
  const { open, booked } = await releases(t);
  const route = { webhook, format: formats.json({ ...byId, keyPath: "/misspelt" }), handler: counts };
  const replicas = [open({ orders: route }), open({ orders: route })];
  await Promise.all(replicas.map((one) => one.start(quietly)));
  await Promise.all([
    ...ids.map((id, n) => post(replicas[n % 2]!, id)),
    ...replicas.map((one, n) => one.route("orders").process(message(`call ${n}`))),
  ]);
  assert.equal(new Set(await booked(ids.length + 2)).size, ids.length + 2);
});

test("a stored webhook that lacks its key, and fails, holds up no new one", async (t) => {
  const { open } = await releases(t);
  const handler: MessageHandler = (one, context) => {
    if (one.id === "bad") throw Object.assign(new Error("down"), { code: "ECONNREFUSED" });
    return book(one, context);
  };
  const format = formats.json({ ...byId, keyPath: "/misspelt" });
  const consumer = open({ orders: { webhook, format, handler } });
  await consumer.start(quietly);
  assert.deepEqual([await post(consumer, "bad"), await post(consumer, "good")], [202, 204]);
});

test("requests and calls that overlap stay parallel if the format names no key", async (t) => {
  const { open } = await releases(t);
  const hooks = open({ orders: { webhook, format: formats.json(byId), handler: meeting() } });
  assert.deepEqual(await Promise.all([post(hooks, "a"), post(hooks, "b")]), [204, 204]);
  const route = open({ orders: { handler: meeting() } }).route("orders");
  const calls = await Promise.all(["c", "d"].map((id) => route.process(message(id))));
  assert.deepEqual(
    calls.map(({ outcome }) => outcome),
    ["applied", "applied"],
  );
});

test("a new webhook without a key is stored behind those that wait, and runs at once when none does", async (t) => {
  const { open, booked } = await releases(t);
  const [begun, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const handler: MessageHandler = async (one, context) => {
    if (one.id === "first") await (begun.resolve(), goOn.promise);
    return book(one, context);
  };
  const route = { webhook, format: formats.json(byId), handler };
  const replicas = [open({ orders: route }), open({ orders: route })];
  for (const id of ["first", "second"])
    await replicas[0]!.route("orders").accept({ ...message(id), payload: JSON.stringify({ id }) });
  await Promise.all(replicas.map((one) => one.start(quietly)));
  await begun.promise;
  const statuses = [await post(replicas[0]!, "third"), await post(replicas[1]!, "fourth")];
  goOn.resolve();
  assert.deepEqual(
    [statuses, await booked(4)],
    [[202, 202], entries(["first", "second", "third", "fourth"])],
  );
  assert.equal(await post(replicas[0]!, "fifth"), 204);
});

test("the events of one request take turns, while requests stay parallel", async (t) => {
  const { open, bookings } = await releases(t);
  const send = async (consumer: Consumer, list: readonly string[]): Promise<number> => {
    const body = JSON.stringify(list.map((id) => ({ specversion: "1.0", source: "shop", type: "paid", id })));
    const headers = { "content-type": "application/cloudevents-batch+json" };
    const request = new Request("http://localhost/orders", { method: "POST", body, headers });
    return (await consumer.route("orders").fetch(request)).status;
  };
  assert.equal(await send(open({ orders: { webhook, format: "cloudevents", handler: counts } }), ids), 204);
  assert.equal(new Set(await bookings()).size, ids.length);
  const both = open({ orders: { webhook, format: "cloudevents", handler: meeting() } });
  assert.deepEqual(await Promise.all([send(both, ["a", "b"]), send(both, ["c", "d"])]), [204, 204]);
});

test("a handler without a key may store and process other messages of its own route", async (t) => {
  const { open, booked } = await releases(t);
  const handler: MessageHandler = async (one, context) => {
    if (one.id === "outer") {
      await consumer.route("orders").accept(message("stored"));
      await consumer.route("orders").process(message("inner"));
    }
    return book(one, context);
  };
  const consumer = open({ orders: { handler, format: formats.json({ ...byId, keyPath: "/misspelt" }) } });
  await acceptAll(consumer, ["outer"]);
  await consumer.start(quietly);
  assert.deepEqual(await booked(3), entries(["inner", "outer", "stored"]));
});

test("effects without a key for an own route run one at a time, and pass one that is in quarantine", async (t) => {
  const { open, booked, admin } = await releases(t);
  const handler: MessageHandler = (one, context) =>
    one.id === "bad" ? quarantine("ask first") : counts(one, context);
  const requests: MessageHandler = ({ id }, { outbox }) => {
    for (const one of id === "first" ? ["bad"] : ids)
      outbox.send({ destination: "later", id: one, json: {} });
  };
  const routes = { orders: { handler: requests }, reminders: { handler } };
  const replicas = [1, 2].map(() => open(routes, { destinations: { later: { route: "reminders" } } }));
  await Promise.all(replicas.map((one) => one.start(quietly)));
  await replicas[0]!.route("orders").process(message("first"));
  await until(async () => (await admin.countQuarantine()) === 1);
  await replicas[0]!.route("orders").process(message("second"));
  assert.equal(new Set(await booked(ids.length)).size, ids.length);
});

test("around gets no key for a stored message that has none", async (t) => {
  const { open, booked } = await releases(t);
  const keys: unknown[] = [];
  const consumer = open(
    { orders: { handler: book } },
    { around: ({ messages }, next) => (keys.push(messages[0]!.key), next()) },
  );
  await acceptAll(consumer, ["a"]);
  await consumer.start(quietly);
  await booked(1);
  assert.deepEqual(keys, [undefined]);
});
