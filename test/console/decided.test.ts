import assert from "node:assert/strict";
import { test } from "node:test";
import { quarantine, type MessageHandler } from "../../src/index.ts";
import { ann, consumer, entryId, put, testStore } from "../operate/quarantine/support.ts";
import { keepLog } from "../support/log.ts";
import { desk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

test("the page of an entry shows what a repair changed, and what became of the message", async (t) => {
  const database = await testStore(t);
  const { store, admin } = database;
  const { get } = desk(database, { redact: ["/card"] });
  const inbox = new TestRoute({ store, consumer, formerNames: [""], logger: keepLog().logger });
  const work = (handler: MessageHandler) => inbox.work(handler, { untilDrained: true }).finished;
  const payload = (amount: number): string => JSON.stringify({ amount, card: "4111111111111111" });
  const page = async (id: string): Promise<string> => (await get(`/entry/${id}`)).text;

  await put(store, "p-1", { payload: payload(81_234) });
  const first = await entryId(store, "p-1");
  await admin.repair(first, { payload: payload(98_765) }, ann);
  assert.match(await page(first), /is wait">Waiting<[^]*<del>[^<]*81234[^]*<ins>[^<]*98765/);

  await work(() => quarantine("still too much"));
  const second = await entryId(store, "p-1");
  assert.match(await page(first), new RegExp(`Failed again<[^]*entry/${second}"`));

  await admin.repair(second, { payload: payload(12), id: "p-1b" }, ann);
  await work(() => []);
  const applied = await page(second);
  assert.match(applied, /is good">Applied<[^]*<del>[^<]*98765[^]*<ins>[^<]*12[^]*<ins>id: p-1b/);
  assert.doesNotMatch(applied, /4111111111111111/);
  assert.match(await page(first), /<del>[^<]*81234[^]*<ins>[^<]*98765/);

  await admin.erase(consumer, { tenant: "", producer: "shop", id: "p-1" }, ann);
  assert.doesNotMatch((await page(first)) + (await page(second)), /81234|98765/);
});

test("a discarded entry is not shown as a success, and a retried malformed one says what it waits for", async (t) => {
  const database = await testStore(t);
  const { get, post } = desk(database);
  await put(database.store, "p-1");
  await put(database.store, "p-2", { named: false, code: "malformed", source: "kafka:payments" });
  await post("/entry/1", { do: "discard", why: "a test order" });
  await post("/entry/2", { do: "retry", why: "the schema is registered", id: "", producer: "" });
  assert.match((await get("/entry/1")).text, /is ">Discarded</);
  assert.match((await get("/entry/2")).text, /Waiting to be read again<[^]*ann retried it[^]*kafka:payments/);
});
