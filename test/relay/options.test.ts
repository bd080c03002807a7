import assert from "node:assert/strict";
import { test } from "node:test";
import { again, defineConsumer, sent, type Consumer } from "../../src/index.ts";
import { inboxDestination } from "../../src/relay.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect } from "./support.ts";

const deliver = () => sent();

test("a misspelt option of a relay, a destination, a webhook or a service throws, and names the right one", async (t) => {
  const { pool, schema, store, commit } = await testOutbox(t);
  const define = (more: object): Consumer =>
    defineConsumer({ name: "orders", pool, schema, destinations: { there: deliver }, ...more });
  const webhook = (more: object) =>
    define({ routes: { hook: { format: "stripe", webhook: { verify: false, ...more }, handler() {} } } });
  const quietly = { port: false, signals: false } as const;
  const start = async (consumer: Consumer, more = {}) =>
    (await consumer.start({ ...quietly, ...more })).stop();
  const destination = (more: object) => start(define({ destinations: { there: { deliver, ...more } } }));
  const misspelt: Record<string, () => unknown> = {
    concurrency: () => destination({ concurency: 2 }),
    perMs: () => destination({ rateLimit: { max: 1, perMS: 2_000 } }),
    maxAttempts: () => destination({ retry: { maxAttempt: 2 } }),
    route: () => inboxDestination({ store, consumer: "ledger", rout: "orders" } as never),
    by: () => inboxDestination({ store, consumer: "ledger", fingerprint: { bye: "json" } } as never),
    maxCrashes: () => define({ maxCrash: 1 }),
    keepFailed: () => webhook({ keepFail: true }),
    toleranceMs: () => webhook({ verify: { scheme: "stripe", secret: "s", tolerance: 1 } }),
    domain: () => webhook({ as4: { domian: "shop.example" } }),
    drainMs: () => start(define({}), { drain: 1 }),
    everyMs: () => define({}).runDue({ timeLimitMs: 1_000, every: 1 } as never),
    producer: () => commit((tx) => define({ outbox: { produser: "shop" } }).outbox.send(tx, effect("a"))),
    tenant: () => commit((tx) => define({}).outbox.cancel(tx, { ...effect("a"), tenant_id: "t" } as never)),
  };
  for (const [name, call] of Object.entries(misspelt))
    await assert.rejects(
      async () => call(),
      { code: "invalid-option", message: new RegExp(`Did you mean ${name}\\?`) },
      name,
    );
});

test("a destination that via makes may have fields of its own, but no wrong values", async (t) => {
  const { pool, schema } = await testOutbox(t);
  const runWith = (more: object) => {
    const there = { via: () => ({ deliver: async () => sent(), ...more }) };
    return defineConsumer({ name: "orders", pool, schema, destinations: { there } }).runDue({
      timeLimitMs: 60_000,
    });
  };
  assert.deepEqual((await runWith({ client: {} })).effects, { sent: 0, failed: 0 });
  await assert.rejects(runWith({ concurrency: 0 }), {
    code: "invalid-option",
    message: /concurrency must be/,
  });
});

test("a near miss of an absent field is refused", async (t) => {
  const { outbox, commit, waiting } = await testOutbox(t);
  for (const [name, field] of Object.entries({
    delay: "delayMs",
    delayMS: "delayMs",
    delay_ms: "delayMs",
    delaySeconds: "delayMs",
    lifetime: "lifetimeMs",
    lifetimeInDays: "lifetimeMs",
    tennant: "tenant",
    tenantId: "tenant",
    header: "headers",
    keys: "key",
    Type: "type",
  }))
    for (const call of ["send", "replace", "cancel"] as const)
      await assert.rejects(
        commit<unknown>((tx) => outbox[call](tx, { ...effect("a"), [name]: 5 })),
        { code: "invalid-effect", message: new RegExp(`"${name}"\\. Did you mean ${field}\\?`) },
      );
  assert.deepEqual(await waiting(), []);
  assert.throws(() => again("timeout", { ambigous: true } as never), /Did you mean ambiguous\?/);
});

test("a row may be spread into an effect, and an answer may have other fields", async (t) => {
  const { outbox, commit, waiting } = await testOutbox(t);
  const columns =
    "name note data date to uid item status title tenant_id order_id created_at lifetime_value delay_reason";
  const row = Object.fromEntries(columns.split(" ").map((name) => [name, 5]));
  const effects = [
    { ...row, ...effect("row") },
    { ...effect("both"), delay: 5, delayMs: 5_000 },
    { ...effect("undefined"), delay: undefined },
  ];
  await commit((tx) => outbox.sendAll(tx, effects));
  assert.deepEqual(await waiting(), ["row", "both", "undefined"]);
  assert.equal(again("busy", { afterMs: 5, requestId: "r1" } as never).afterMs, 5);
});
