import assert from "node:assert/strict";
import test from "node:test";
import { defineConsumer, effectResults, sent } from "../../src/index.ts";
import { quietly, shop } from "./support.ts";

const handleBatch = (): void => {};

test("refuses an option beside handleBatch, and takes state and helpers", async (t) => {
  const { options } = await shop(t);
  const define = (more: object) =>
    defineConsumer({ ...options, routes: { orders: { handler: { handleBatch, ...more } } } });
  define({ logger: console, orders: new Map() });
  assert.throws(() => define({ lanes: 2 }), /routes\.orders: There is no option handler\.lanes/);
  assert.throws(() => define({ transaction: "own" }), /Give transactions to the route/);
  define({ seen: [], validate: () => true });
});

test("refuses payloadKeys that lacks a function, without showing a key", async (t) => {
  const { options } = await shop(t);
  const payloadKeys = { current: () => ({}), byID: () => ({}), key: "secret" } as never;
  assert.throws(() => defineConsumer({ ...options, payloadKeys, destinations: { log: () => sent() } }), {
    message: "payloadKeys must be an object with two functions, current() and byId(id).",
  });
});

test("the start refuses a misspelt option in what via returns, and takes other members", async (t) => {
  const { options, closing } = await shop(t);
  const start = (more: object) => {
    const via = () => ({ deliver: async () => sent(), ...more });
    return closing(defineConsumer({ ...options, destinations: { crm: { via } } })).start(quietly);
  };
  await assert.rejects(start({ ratelimit: { max: 1 } }), /no option via: ratelimit\. Did you mean rateLimit/);
  await start({ client: {}, url: "http://localhost/" });
});

test("effectResults refuses a misspelt tenant, and takes a row with other fields", async (t) => {
  const { options, closing } = await shop(t);
  const store = await closing(defineConsumer({ ...options, destinations: { log: () => sent() } })).store();
  const ask = (more: object) =>
    effectResults(store, [{ destination: "log", producer: "a", id: "1", ...more }]);
  await assert.rejects(ask({ tennant: "acme" }), /effects\[0\]\.tennant\. Did you mean tenant/);
  assert.equal((await ask({ key: "k", outcome: "sent" }))[0]!.outcome, "unknown");
});
