import assert from "node:assert/strict";
import test from "node:test";
import type { PoolClient } from "pg";
import { randomBytes } from "node:crypto";
import { postgres } from "../../../src/index.ts";
import { message, testInbox } from "../support.ts";

test("a duplicate gets what the handler returned for the first copy, however it is processed", async (t) => {
  const { inbox, inboxWith, pool } = await testInbox(t, { keepResults: true });
  let calls = 0;
  const handler = () => ({ order: ++calls, lines: [{ sku: "a", price: 1.5, note: undefined }], paid: null });
  const first = await inbox.process(message("m1"), handler);
  assert.equal(first.outcome, "applied");
  const expected = { order: 1, lines: [{ sku: "a", price: 1.5 }], paid: null };
  const again = await inboxWith({ keepResults: true }).process(message("m1"), handler);
  assert.deepEqual(again, { outcome: "duplicate", settle: "ack", result: expected });
  const many = await inbox.processBatch([message("m2"), message("m1"), message("m2")], ({ id }) => id);
  assert.deepEqual(
    many.map(({ outcome, result }) => [outcome, result]),
    [
      ["applied", "m2"],
      ["duplicate", expected],
      ["duplicate", "m2"],
    ],
  );
  assert.deepEqual(await inbox.process(message("m3"), () => undefined), {
    outcome: "applied",
    settle: "ack",
    result: undefined,
  });
  assert.deepEqual(await inbox.process(message("m3"), handler), { outcome: "duplicate", settle: "ack" });

  const join = async (use: (client: PoolClient) => Promise<unknown>): Promise<unknown> => {
    const client = await pool.connect();
    try {
      await client.query("begin");
      const result = await use(client);
      await client.query("commit");
      return result;
    } finally {
      client.release();
    }
  };
  const joined = () => join((client) => inbox.processInTransaction(client, message("m4"), () => [4]));
  assert.deepEqual(await joined(), { outcome: "applied", result: [4] });
  assert.deepEqual(await joined(), { outcome: "duplicate", result: [4] });
});

test("a result that JSON would change, or that is too large, fails the message and says why", async (t) => {
  const { inbox, effects } = await testInbox(t, { keepResults: true });
  const circle: Record<string, unknown> = {};
  circle["self"] = circle;
  const wrong: readonly (readonly [unknown, RegExp])[] = [
    [{ at: new Date() }, /an object of a class, such as a Date as "at"/],
    [{ n: 1n }, /a bigint as "n"/],
    [[1, undefined], /undefined in a list/],
    [Number.NaN, /It returned NaN/],
    [new Map([[1, 2]]), /an object of a class/],
    [circle, /contains itself/],
    ["x".repeat(70_000), /70002 bytes of JSON/],
  ];
  for (const [i, [value, text]] of wrong.entries()) {
    const { outcome, error } = await inbox.process(message(`w${i}`), async ({ id }, { tx }) => {
      await tx.query("insert into applied (message_id) values ($1)", [id]);
      return value;
    });
    assert.equal(outcome, "rejected");
    assert.match(String(error), text);
  }
  assert.deepEqual(await effects(), {});
});

test("results are encrypted like messages", async (t) => {
  const { pool, schema, inboxWith } = await testInbox(t);
  const key = { id: "k1", key: randomBytes(32) };
  const store = postgres(pool, { schema, payloadKeys: { current: () => key, byId: () => key } });
  const inbox = inboxWith({ store, keepResults: true });
  await inbox.process(message("m1"), () => "a secret result");
  const { rows } = await pool.query<{ body: Buffer }>("select body from response");
  assert.ok(!rows[0]!.body.includes("secret"));
  assert.equal((await inbox.process(message("m1"), () => undefined)).result, "a secret result");
});
