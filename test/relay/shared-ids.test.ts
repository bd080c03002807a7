import assert from "node:assert/strict";
import { test } from "node:test";
import { requestHeaders } from "../../src/brokers/http/request-headers.ts";
import { outgoingMessage } from "../../src/brokers/rabbitmq/outgoing-message.ts";
import { effectDigest } from "../../src/outbox/effect-id.ts";
import { testOutbox as outboxOver } from "../support/outbox.ts";
import { again, sent } from "../../src/relay/answer.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import type { Destination } from "../../src/relay/destination.ts";
import { testOutbox, type TestOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import {
  effect,
  openDestination,
  settleEffects,
  startRelay,
  takeEffects,
  until,
  verdict,
} from "./support.ts";

const request = ({ store, commit }: TestOutbox, producer: string): Promise<unknown> =>
  commit((client) => outboxOver({ store, producer }).send(client, effect("charge/1")));

/** Runs the relays of these producers, one after another. */
async function sendEach({ store }: TestOutbox, there: Destination, producers: readonly string[]) {
  for (const producer of producers)
    await createRelay({ store, producer, destinations: { there }, logger: keepLog().logger }).start({
      untilDrained: true,
    });
}

/** A destination that accepts the second attempt, and notes the keys of HTTP and RabbitMQ by producer. */
function keyKeeper(): { readonly there: Destination; readonly keys: Record<string, string[]> } {
  const keys: Record<string, string[]> = {};
  const there: Destination = {
    sendsIdAsKey: true,
    retry: { delayMs: 0 },
    async deliver(given) {
      const { messageId } = outgoingMessage(given, { exchange: "", routingKey: "" }, {});
      const both = `${requestHeaders(given, {})["idempotency-key"]} ${messageId}`;
      (keys[given.producer] ??= []).push(both.replaceAll(given.digest, "DIGEST"));
      return given.attempt === 1 ? again("not yet") : sent();
    },
  };
  return { there, keys };
}

const plain = '"charge/1" charge/1';
const digest = '"sha256-DIGEST" sha256-DIGEST';

test("of producers with one id the first keeps it as its key, and each key stays the same", async (t) => {
  const place = await testOutbox(t);
  const { there, keys } = keyKeeper();
  await request(place, "orders");
  await request(place, "subscriptions");
  await sendEach(place, there, ["orders", "subscriptions"]);
  await request(place, "later");
  await sendEach(place, there, ["later"]);
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(keys, {
    orders: [plain, plain],
    subscriptions: [digest, digest],
    later: [digest, digest],
  });
});

test("versions and corrections of a producer share one key, whether or not it was first", async (t) => {
  const place = await testOutbox(t);
  const keys: Record<string, string | undefined> = {};
  const there: Destination = {
    sendsIdAsKey: true,
    async deliver(given) {
      keys[given.producer] = requestHeaders(given, {})["idempotency-key"];
      return sent();
    },
  };
  const digestOf = (producer: string): string =>
    `"sha256-${effectDigest("there", { tenant: "", producer, id: "charge/1" })}"`;
  const expected = {
    "orders@2": '"charge/1"',
    "orders@3": '"charge/1"',
    "billing@2": digestOf("billing"),
    orders: '"charge/1"',
    "orders#fix": '"charge/1"',
    "orders@3#fix": '"charge/1"',
    billing: digestOf("billing"),
    "billing#fix": digestOf("billing"),
    "orders@eu": digestOf("orders@eu"),
    "orders@eu@2": digestOf("orders@eu"),
  };
  const producers = Object.keys(expected);
  for (const producer of producers.slice(0, 3)) await request(place, producer);
  await sendEach(place, there, ["orders", "billing"]);
  for (const producer of producers.slice(3)) await request(place, producer);
  await sendEach(place, there, ["orders", "billing", "orders@eu"]);
  await until(place.waiting, (waiting) => waiting.length === 0);
  assert.deepEqual(keys, expected);
});

test("effects that an older release has tried keep their key", async (t) => {
  const place = await testOutbox(t);
  const { there, keys } = keyKeeper();
  await openDestination(place.store);
  await request(place, "orders");
  await request(place, "subscriptions");
  const tried = await takeEffects(place.store);
  await settleEffects(
    place.store,
    tried.map((one) => verdict(one, { action: "schedule", outcome: "ambiguous", delayMs: 0 })),
    tried.map(({ lease }) => lease),
  );
  await sendEach(place, there, ["orders", "subscriptions"]);
  assert.deepEqual(keys, { orders: [plain], subscriptions: [plain] });
});

const addKilledOlderRelay = ({ pool }: TestOutbox): Promise<unknown> =>
  pool.query(
    "insert into worker (id, queue, lease_until) values (gen_random_uuid(), '>', now() - interval '1 second')",
  );

for (const [release, key] of [
  ["an older", plain],
  ["this", digest],
])
  test(`effects that a relay of ${release} release had in hand when it died get the keys that it would send`, async (t) => {
    const place = await testOutbox(t);
    const { there, keys } = keyKeeper();
    await openDestination(place.store);
    await request(place, "orders");
    await request(place, "subscriptions");
    await takeEffects(place.store);
    await place.pool.query(
      "update slot set leased_until = now() - interval '1 second' where leased_until is not null",
    );
    if (key === plain) await addKilledOlderRelay(place);
    await sendEach(place, there, ["orders", "subscriptions"]);
    assert.deepEqual(keys, { orders: [plain, plain], subscriptions: [key, key] });
  });

test("an effect that gets another key is logged before it is sent", async (t) => {
  const place = await testOutbox(t);
  const { logger, logged } = keepLog();
  const warnedBefore: Record<string, boolean> = {};
  const there: Destination = {
    sendsIdAsKey: true,
    async deliver({ producer }) {
      warnedBefore[producer] = logged.some((line) =>
        /"charge\/1" of "refunds" .* another idempotency key/.test(line),
      );
      return sent();
    },
  };
  for (const producer of ["orders", "refunds"]) {
    await startRelay(t, place, { there }, { producer, logger });
    await request(place, producer);
    await until(place.waiting, (waiting) => waiting.length === 0);
  }
  assert.deepEqual(warnedBefore, { orders: false, refunds: true });
});
