// A route that only has `fetch` has no worker. Its stored webhooks still reach quarantine after three days.
import assert from "node:assert/strict";
import { test } from "node:test";
import { idempotent, retryIn } from "../../src/index.ts";
import { by, vendorShop } from "./kept-support.ts";

const throwing = (error: Error) => (): never => {
  throw error;
};
const limited = throwing(Object.assign(new Error("Too many requests."), { status: 429 }));

async function stage(t: test.TestContext, trouble: () => unknown, route = {}) {
  const shop = await vendorShop(t, route);
  shop.state.trouble = trouble;
  const { status } = shop.replica();
  const after = async (time: string): Promise<number> => {
    await shop.pool.query("update inbox.waiting set stored_at = stored_at - $1::interval", [time]);
    return status(1);
  };
  const codes = async () => (await shop.admin.listQuarantine({ status: "open" })).map(({ code }) => code);
  return { ...shop, after, codes };
}

for (const [name, trouble, route] of [
  ["429", limited, {}],
  ["429 on a route without ids", limited, { protect: idempotent() }],
  ["a timeout", throwing(new DOMException("The operation timed out.", "TimeoutError")), {}],
  ["a refused connection", throwing(Object.assign(new Error("Refused."), { code: "ECONNREFUSED" })), {}],
] as const)
  test(`a webhook whose repeats keep meeting ${name} goes to quarantine after three days`, async (t) => {
    const { after, codes, waiting } = await stage(t, trouble, route);
    for (const time of ["0", "71 hours"]) assert.ok((await after(time)) >= 500);
    assert.deepEqual(await codes(), []);
    assert.deepEqual(
      [await after("2 hours"), await codes(), await waiting()],
      [202, ["attempts-exhausted"], []],
    );
  });

test("an operator's retry begins the three days again", async (t) => {
  const { after, codes, admin, state, bookings } = await stage(t, limited);
  await after("0");
  await after("4 days");
  await admin.decide("retry", (await admin.listQuarantine({}))[0]!.id, by);
  assert.ok((await after("0")) >= 500);
  assert.deepEqual(await codes(), []);
  state.trouble = undefined;
  assert.deepEqual([await after("0"), await bookings()], [204, ["a1"]]);
});

test("a delay that the handler asks for has no such limit", async (t) => {
  const { after, codes } = await stage(t, () => retryIn(1_000));
  assert.deepEqual([await after("0"), await after("4 days"), await codes()], [503, 503, []]);
});
