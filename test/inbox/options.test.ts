import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createMessage,
  defineConsumer,
  idempotent,
  offsets,
  retryIn,
  versions,
  type Protection,
  type Source,
  type Store,
} from "../../src/index.ts";
import { message, recordEffect, testInbox } from "./support.ts";
import { createSealer } from "../../src/store/sealer.ts";
import { TestRoute } from "../support/route.ts";

const store = {
  connect: () => undefined,
  driver: { maxConnections: 10 },
  sealer: createSealer(undefined),
} as unknown as Store;

const byVersion = versions({ entity: ({ key }) => key, version: () => 1 });

test("refuses options that break their rule, naming field, rule and value", () => {
  const wrong: readonly (readonly [object, RegExp])[] = [
    [{ store: undefined }, /store must be a store, such as postgres\(pool\)/],
    [{ store: { connect: () => undefined } }, /store must be a store/],
    [{ consumer: "" }, /consumer must be a text of 1 to 128 bytes without NUL; got ""/],
    [{ consumer: undefined }, /consumer must be a text .*; got undefined/],
    [{ consumer: "a\0b" }, /consumer must be a text/],
    [{ consumer: "é".repeat(65) }, /consumer must be a text/],
    [{ consumer: "\ud800" }, /consumer must be a text/],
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
    [
      { retry: { maxAttemps: 5 } },
      /There is no option retry\.maxAttemps\. Did you mean retry\.maxAttempts\?/,
    ],
    [{ fingerprint: { by: "md5" } }, /fingerprint\.by must be/],
    [{ fingerprint: { by: "json", except: ["sentAt"] } }, /fingerprint\.except\[0\]/],
  ];
  for (const [options, text] of wrong) {
    const make = () => new TestRoute({ store, consumer: "c", ...options });
    assert.throws(make, { code: "invalid-option", message: text }, JSON.stringify(options));
  }
});

test("refuses options of a run that break their rules, at once", () => {
  const inbox = new TestRoute({ store, consumer: "c" });
  const run = (options: object) => () => inbox.run({} as Source, () => undefined, options);
  assert.throws(run({ mode: "later" }), {
    code: "invalid-option",
    message: /mode must be one of inline, store-first; got "later"/,
  });
  assert.throws(run({ maxInhand: 5 }), {
    code: "invalid-option",
    message: "There is no option maxInhand. Did you mean maxInHand?",
  });
  assert.throws(run({ workerLeaseMs: 5 }), {
    code: "invalid-option",
    message: /workerLeaseMs must be a whole/,
  });
  const work = (options: object) => () => inbox.work(() => undefined, options);
  assert.throws(work({ stopTimeoutMs: -1 }), {
    code: "invalid-option",
    message: /stopTimeoutMs must be a whole/,
  });
  assert.throws(work({ maxInHand: 5 }), { code: "invalid-option", message: /no option maxInHand/ });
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
  const run = (protect: Protection | undefined, from: Source) => () =>
    new TestRoute({ store, consumer: "c", protect }).run(from, () => undefined);
  const refused = (message: RegExp) => ({ code: "invalid-option", message });
  assert.throws(run(offsets(), source), refused(/needs a log without ids, and files is not one/));
  assert.throws(run(undefined, log), refused(/kafka:payments does not say how to find the id/));
  assert.throws(run(byVersion, log), refused(/protect: versions\(\) needs it/));
  assert.throws(() => versions(undefined as never), refused(/versions needs an object of options/));
  assert.throws(() => versions({ entity: "/sku" } as never), refused(/entity must be a function/));
  assert.throws(() => versions({ ...byVersion, expectsNext: true } as never), refused(/versions: /));
  const caller = (protect: Protection) => new TestRoute({ store, consumer: "c", protect });
  await assert.rejects(caller(offsets()).process(message("m"), recordEffect), refused(/process needs ids/));
  await assert.rejects(
    caller(idempotent()).processInTransaction({}, message("m"), () => 1),
    refused(/processInTransaction has nothing to claim/),
  );
});

test("takes the defaults with a pool of any size", () => {
  for (const maxConnections of [undefined, 1, 2, 100]) {
    new TestRoute({ store: { ...store, driver: { ...store.driver, maxConnections } }, consumer: "c" });
  }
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
