import assert from "node:assert/strict";
import { test } from "node:test";
import { again, createAdmin, defineConsumer, sent, type Consumer } from "../../src/index.ts";
import { inboxDestination } from "../../src/relay.ts";
import { testOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { effect, startRelay, until } from "./support.ts";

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
    tenant_id: "tenant",
    "tenant-id": "tenant",
    kye: "key",
    tpye: "type",
    dealy: "delayMs",
    delayUntil: "delayMs",
    lifetime_ends_at: "lifetimeMs",
    header: "headers",
    keys: "key",
    Type: "type",
    sendAt: "notBefore",
    ttlMs: "lifetimeMs",
    ttl_seconds: "lifetimeMs",
  }))
    for (const call of ["send", "replace"] as const)
      await assert.rejects(
        commit<unknown>((tx) => outbox[call](tx, { ...effect("a"), [name]: 5 })),
        { code: "invalid-effect", message: new RegExp(`"${name}"\\. Did you mean ${field}\\?`) },
      );
  assert.deepEqual(await waiting(), []);
  assert.throws(() => again("timeout", { ambigous: true } as never), /Did you mean ambiguous\?/);
});

test("a row may be spread into an effect, and the process warns once of each other field", async (t) => {
  const { outbox, commit, waiting } = await testOutbox(t);
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const columns = [
    ..."name note data date to uid _id item status title kind attempts relay readers order_id".split(" "),
    ..."created_at expires_at scheduled_at time_minutes sentAt idempotencyKey".split(" "),
  ];
  const row = Object.fromEntries(columns.map((name) => [name, 5]));
  const effects = [
    { ...row, ...effect("row") },
    { ...row, ...effect("both"), delay: 5, delayMs: 5_000, sendAt: 5, tenant_id: 5, tenant: "" },
    { ...effect("undefined"), lifetime: undefined },
  ];
  await commit((tx) => outbox.sendAll(tx, effects));
  assert.deepEqual(await waiting(), ["row", "both", "undefined"]);
  assert.deepEqual(
    warn.mock.calls.map((call) => call.arguments[0]),
    [...columns, "delay", "sendAt", "tenant_id"].map(
      (name) => `There is no option send: ${name}. It is ignored.`,
    ),
  );
});

test("an unknown option of again is logged, and its effect is kept as one that may have arrived", async (t) => {
  const place = await testOutbox(t);
  await place.commit((tx) => place.outbox.send(tx, effect("a")));
  const { logger, logged } = keepLog();
  const there = {
    retry: { maxAttempts: 1 },
    deliver: async () => again("busy", { retryAfterMs: 5 } as never),
  };
  await startRelay(t, place, { there }, { logger });
  assert.deepEqual(await until(place.attempts, (all) => all.length > 0), ["a: ambiguous"]);
  const [entry] = await createAdmin({ store: place.store }).listQuarantine();
  assert.match(entry!.error, /no option again: retryAfterMs\. Did you mean afterMs\?/);
  await until(
    async () => JSON.stringify(logged),
    (text) => text.includes("retryAfterMs"),
  );
});
