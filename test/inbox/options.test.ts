import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import {
  byType,
  createMessage,
  defineConsumer,
  formats,
  idempotent,
  offsets,
  retryIn,
  versions,
  type Protection,
  type Source,
} from "../../src/index.ts";
import { message, recordEffect, testInbox } from "./support.ts";
import { openRouteOf } from "../../src/consumer/route.ts";

/** Opens a consumer with one route. Its pool never connects. */
async function open(options: object = {}, route: object = {}) {
  const routes = { events: { handler: recordEffect, ...route } };
  const consumer = defineConsumer({ name: "c", pool: new pg.Pool({ max: 10 }), routes, ...options });
  await openRouteOf(consumer.route("events"));
  return consumer;
}

const refused = (message: RegExp) => ({ code: "invalid-option", message });
const byVersion = versions({ entity: ({ key }) => key, version: () => 1 });

test("refuses options that break their rule, naming field, rule and value", async () => {
  const wrong: readonly (readonly [object, RegExp])[] = [
    [{ name: "" }, /name must be a text of 1 to 128 bytes without NUL; got ""/],
    [{ name: undefined }, /name must be a text .*; got undefined/],
    [{ name: "a\0b" }, /name must be a text/],
    [{ name: "é".repeat(65) }, /name must be a text/],
    [{ name: "\ud800" }, /name must be a text/],
    [{ handlerVersion: "" }, /handlerVersion must be a text/],
    [{ lanes: 0 }, /lanes must be a whole number from 1 to 256; got 0/],
    [{ lanes: 1.5 }, /lanes must be a whole number .*; got 1.5/],
    [{ lanes: Number.NaN }, /lanes must be a whole number .*; got NaN/],
    [{ lanes: 10 }, /lanes: 10 needs a pool of at least 11 connections; this one has max: 10/],
    [{ maxBatch: 10_001 }, /maxBatch must be a whole number from 1 to 10000/],
    [{ retry: 5 }, /retry needs an object of options; got 5/],
    [{ retry: { maxAttempts: 0 } }, /retry\.maxAttempts must be a whole number/],
    [{ retry: { maxElapsedMs: -1 } }, /retry\.maxElapsedMs must be a whole number/],
    [{ protect: "versions" }, /protect must be ids\(\), versions\(\{ … \}\), offsets\(\) or idempotent\(\)/],
    [{ protect: idempotent(), keepResults: true }, /keepResults stores results with the ids of messages/],
    [{ keepResults: 1 }, /keepResults must be true or false; got 1/],
    [{ protect: byVersion, order: "park-key" }, /Leave order out/],
    [{ order: "none" }, /order must be one of park-key, block, skip; got "none"/],
    [
      { isolation: "read uncommitted" },
      /isolation must be one of read committed, repeatable read, serializable/,
    ],
    [{ looger: console }, /There is no option looger\. Did you mean logger\?/],
    [{ handlerTimeoutMS: 5 }, /Did you mean handlerTimeoutMs\?/],
    [{ timeoutMs: 5 }, /Did you mean handlerTimeoutMs\?/],
    [{ retry: { until: 5 } }, /no option retry\.until\. The options are: .*maxAttempts/],
    [{ retry: { maxAttemps: 5 } }, /There is no option retry\.maxAttemps\. Did you mean maxAttempts\?/],
    [{ fingerprint: { by: "md5" } }, /fingerprint\.by must be/],
    [{ fingerprint: { by: "json", except: ["sentAt"] } }, /fingerprint\.except\[0\]/],
  ];
  for (const [options, text] of wrong)
    await assert.rejects(open(options), refused(text), JSON.stringify(options));
});

test("refuses options of a run that break their rules", async () => {
  const source = { name: "files", start: () => assert.fail("It must not start.") } as unknown as Source;
  const run = async (options: object, route: object = {}) =>
    (await open(options, route)).route("events").run(() => source);
  for (const [opening, text] of [
    [() => run({}, { mode: "later" }), /mode must be one of inline, store-first; got "later"/],
    [() => run({}, { maxInHand: -1 }), /maxInHand must be a number that is not negative/],
    [
      () => run({}, { kept: "40d" }),
      /kept must be a function, such as async \(\) => kafkaFacts\(topic, config\)/,
    ],
    [() => run({ workerLeaseMs: 5 }), /workerLeaseMs must be a whole/],
    [() => run({ stopTimeoutMs: -1 }), /stopTimeoutMs must be a whole/],
    [() => run({ stalledAfterMs: "1m" }), /stalledAfterMs must be a number that is not negative/],
  ] as const)
    await assert.rejects(opening, refused(text), String(text));
});

test("a misspelt name throws in each options object of a consumer, and the error suggests the right one", async () => {
  const consumer = await open();
  const hook = { format: formats.json({ producer: "shop", idPath: "/id" }) };
  const calls: Record<string, () => unknown> = {
    retention: () => open({ retension: "90d" }),
    maxInHand: () => open({}, { maxInhand: 5 }),
    delayMs: () => open({}, { retry: { delayMS: 5 } }),
    producer: () => open({ outbox: { produser: "shop" } }),
    except: () => open({ fingerprint: { by: "json", exept: [] } }),
    keepFailed: () => open({}, { ...hook, webhook: { verify: false, keepFaild: true } }),
    codes: () =>
      open(
        { destinations: { dead: () => assert.fail() } },
        { deadLetters: { destination: "dead", code: [] } },
      ),
    rateLimit: () =>
      open({ destinations: { mail: { deliver: () => assert.fail(), ratelimit: { max: 1 } } } }),
    expectNext: () => versions({ entity: () => "a", version: () => 1, expectsNext: true } as never),
    topicIds: () => offsets({ topicIDs: {} } as never),
    others: () => byType({ paid: recordEffect }, { others: "ignore", other: "ignore" } as never),
    validate: () => byType({ paid: { validat: {}, handler: recordEffect } as never }, { others: "ignore" }),
    url: () => consumer.with({ urls: "" } as never),
    signals: () => consumer.start({ port: false, signal: false } as never),
    everyMs: () => consumer.runDue({ timeLimitMs: 1_000, everyMS: 1_000 } as never),
    values: () => consumer.route("events").dryRun(message("m"), { value: true } as never),
  };
  for (const [name, call] of Object.entries(calls))
    await assert.rejects(async () => call(), refused(new RegExp(`Did you mean [\\w.]*${name}\\?`)), name);
});

test("refuses a handler that is missing, because its messages would run forever", () => {
  const routes = { events: { handler: undefined as never } };
  assert.throws(() => defineConsumer({ name: "c", pool: () => assert.fail(), routes }), {
    code: "invalid-option",
    message: /routes\.events.*handler must be a function.*; got undefined/,
  });
});

test("refuses a protection that cannot work, at once", async () => {
  const source = { name: "files" } as Source;
  const log = { name: "kafka:payments", byOffset: true } as Source;
  const routeWith = async (protect: Protection | undefined) => (await open({ protect })).route("events");
  const run = async (protect: Protection | undefined, from: Source) =>
    (await routeWith(protect)).run(() => ({ ...from, start: () => assert.fail("It must not start.") }));
  await assert.rejects(run(offsets(), source), refused(/needs a log without ids, and files is not one/));
  await assert.rejects(run(undefined, log), refused(/kafka:payments does not say how to find the id/));
  await assert.rejects(run(byVersion, log), refused(/protect: versions\(\) needs it/));
  assert.throws(() => versions(undefined as never), refused(/versions needs an object of options/));
  assert.throws(() => versions({ entity: "/sku" } as never), refused(/entity must be a function/));
  await assert.rejects((await routeWith(offsets())).process(message("m")), refused(/process needs ids/));
  await assert.rejects(
    (await routeWith(idempotent())).processInTransaction({}, message("m"), () => 1),
    refused(/processInTransaction has nothing to claim/),
  );
});

test("takes the defaults with a pool of any size", async () => {
  for (const max of [1, 2, 100]) await assert.doesNotReject(open({ pool: new pg.Pool({ max }) }));
});

test("refuses a wait that is no time", () => {
  for (const ms of [Number.NEGATIVE_INFINITY, Number.NaN, Number.POSITIVE_INFINITY, 1e12])
    assert.throws(() => retryIn(ms), RangeError);
});

test("refuses a payload that is an object or missing, and stores nothing", async (t) => {
  const { inbox, effects, quarantined } = await testInbox(t);
  const parsed = message("m2", { payload: { a: 1 } as never });
  const missing = message("m3", { payload: undefined as never });
  const passedAnObject = {
    code: "invalid-option",
    message: "payload must be a string or bytes, not an object. Use JSON.stringify, or pass the raw body.",
  };
  assert.throws(() => createMessage(parsed), passedAnObject);
  await assert.rejects(inbox.process(parsed, recordEffect), passedAnObject);
  await assert.rejects(inbox.processBatch([message("m1"), parsed], recordEffect), passedAnObject);
  await assert.rejects(inbox.accept(parsed), passedAnObject);
  await assert.rejects(inbox.accept([message("m1"), parsed]), passedAnObject);
  await assert.rejects(inbox.process(missing, recordEffect), {
    code: "invalid-option",
    message: /payload is missing/,
  });
  assert.deepEqual(await quarantined(), []);
  assert.deepEqual(await effects(), {});
  const tombstone = await inbox.process(message("m1", { payload: null }), recordEffect);
  assert.equal(tombstone.outcome, "applied");
});
