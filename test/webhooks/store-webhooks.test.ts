import assert from "node:assert/strict";
import { test } from "node:test";
import { InboxError } from "../../src/errors.ts";
import { connectionLost, storeUnavailable } from "../../src/store/drivers/pending.ts";
import { storeWebhooks } from "../../src/webhooks/keep/store-webhooks.ts";

const reset = connectionLost(new Error("read ECONNRESET"));

/** Stores webhooks in an inbox that fails as `errorOf` says. Returns the ids of each call, and how each webhook ended. */
async function store(ids: string[], errorOf: (id: string, call: number) => unknown) {
  const calls: string[][] = [];
  function accept(webhooks: { id: string }[]) {
    calls.push(webhooks.map(({ id }) => id));
    const errors = webhooks.map(({ id }) => errorOf(id, calls.length));
    return Promise.resolve(errors.map((error) => (error ? { settle: "retry", error } : { settle: "ack" })));
  }
  const outcomes = await storeWebhooks({ accept } as never, ids.map((id) => ({ id })) as never);
  return { calls, settled: outcomes.map(({ settle }) => settle) };
}

test("only the webhooks that lost their connection are stored again, in their order", async () => {
  const errors: Record<string, Error> = {
    b: reset,
    c: new Error("disk full"),
    d: new InboxError("commit-unknown", "no reply"),
  };
  const { calls, settled } = await store(["a", "b", "c", "d"], (id, call) => call === 1 && errors[id]);
  assert.deepEqual(calls.slice(1), [["b", "d"]]);
  assert.deepEqual(settled, ["ack", "ack", "retry", "ack"]);
});

for (const [name, error] of Object.entries({
  "a failure to connect": storeUnavailable("ECONNREFUSED"),
  "a PgBouncer without a server": connectionLost(
    Object.assign(new Error("server login has been failing"), { code: "08P01" }),
  ),
}))
  test(`storing is not retried after ${name}`, async () => {
    assert.deepEqual(await store(["a"], () => error), { calls: [["a"]], settled: ["retry"] });
  });

for (const [bound, eachMs, tries] of [
  ["20 retries", 0, 21],
  ["two seconds", 700, 3],
] as const)
  test(`storing gives up after ${bound}`, async (t) => {
    let nowMs = 0;
    t.mock.method(performance, "now", () => nowMs);
    const { calls, settled } = await store(["a"], () => ((nowMs += eachMs), reset));
    assert.deepEqual([calls.length, settled], [tries, ["retry"]]);
  });
