// A handler that still uses the application's global client, which is not joined.
import assert from "node:assert/strict";
import test from "node:test";
import { detached, joined } from "../../../src/joined.ts";
import { gate } from "../../support/wait.ts";
import { poolSize } from "./clients.ts";
import { messageOf, openScene } from "./scene.ts";

const asItIs = <Client>(client: Client): Client => client;

for (const [name, options] of [
  ["Prisma 6", {}],
  ["Prisma 7", {}],
  ["Drizzle on pg", {}],
  ["Drizzle on pg", { orm: undefined }],
  ["Kysely", {}],
  ["Knex", {}],
  ["postgres.js", {}],
] as const)
  test(`handlers that fill the pool and then read through ${name} go on, ${"orm" in options ? "without" : "with"} orm`, async (t) => {
    const { routeWith, has } = await openScene(t, name, asItIs, { connectTimeoutMs: 120_000 });
    const full = gate();
    let runs = 0;
    const route = routeWith(async ({ id }) => {
      if (++runs === poolSize) full.open();
      await full.opened;
      await has(id);
    }, options);
    const ids = Array.from({ length: 3 * poolSize }, (_, n) => `m${n}`);
    const all = await Promise.all(ids.map((id) => route.process(messageOf(id))));
    assert.deepEqual(new Set(all.map(({ outcome }) => outcome)), new Set(["applied"]));
    assert.ok(runs <= ids.length + 1, `${runs} runs`);
  });

test("a read through Drizzle's replicas gets a warning", async (t) => {
  const { handle, has, logged } = await openScene(t, "Drizzle with replicas", asItIs);
  assert.equal(await handle(({ id }) => has(id)), "applied");
  assert.match(logged.join(), /outside its transaction/);
});

test("handlers that fill the pool and then await detached work go on", async (t) => {
  const { routeWith, has } = await openScene(t, "Drizzle on pg", joined);
  const full = gate();
  let runs = 0;
  const route = routeWith(async ({ id }) => {
    if (++runs === poolSize) full.open();
    await full.opened;
    await detached(() => has(id));
  });
  const all = await Promise.all([..."abcd"].map((id) => route.process(messageOf(id))));
  assert.deepEqual(
    all.map(({ outcome }) => outcome),
    Array(poolSize).fill("applied"),
  );
});

test("a read that finds a free connection costs handlers none of the pool", async (t) => {
  const { handle, routeWith, has } = await openScene(t, "Drizzle on pg", asItIs);
  assert.equal(await handle(({ id }) => has(id)), "applied");
  const full = gate();
  let runs = 0;
  const route = routeWith(() => (++runs === poolSize ? full.open() : full.opened));
  const all = await Promise.all([..."abcd"].map((id) => route.process(messageOf(id))));
  assert.deepEqual(
    all.map(({ outcome }) => outcome),
    Array(poolSize).fill("applied"),
  );
});
