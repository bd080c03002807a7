import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { again, refused, sent } from "../../src/relay/answer.ts";
import type { Destination } from "../../src/relay/destination.ts";
import type { Effect } from "../../src/relay/effect.ts";
import type { DeclaredResult } from "../../src/relay/result.ts";
import { testOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { effect, startRelay, until } from "./support.ts";
import { scheduledCall } from "../support/scheduled-call.ts";

const failure = { data: null, error: { message: "The key re_secret is wrong." } };
const values: Readonly<Record<string, () => unknown>> = {
  nothing: () => undefined,
  answer: () => sent("kept"),
  later: () => again("Not now.", { afterMs: 3_600_000 }),
  thrown: () => Promise.reject(new Error("Down.")),
  client: () => failure,
  response: () => new Response("re_secret"),
  yes: () => true,
  null: () => null,
};

class Mailer {
  readonly rateLimit = { max: 1_000 };
  readonly #values = values;
  deliver({ id }: Effect): unknown {
    return this.#values[id]!();
  }
}

const forms = {
  bare: ({ id }: Effect) => values[id]!() as DeclaredResult,
  "with options": new Mailer() as Destination,
};

for (const [form, there] of Object.entries(forms))
  test(`a function's result has one meaning: ${form}`, async (t) => {
    const place = await testOutbox(t);
    const effects = Object.keys(values).map((id) => effect(id));
    await place.commit((client) => place.outbox.sendAll(client, effects));
    const { logger, logged: lines } = keepLog();
    const options = { store: place.store, producer: "orders", destinations: { there }, logger };
    await createRelay(options).start({ call: scheduledCall() });
    assert.deepEqual([...new Set(await place.attempts())].sort(), [
      "answer: sent",
      "client: ambiguous",
      "later: failed",
      "nothing: ambiguous",
      "null: ambiguous",
      "response: ambiguous",
      "thrown: ambiguous",
      "yes: ambiguous",
    ]);
    const entries = await createAdmin({ store: place.store }).listQuarantine();
    assert.deepEqual(entries.map(({ messageId }) => messageId).sort(), [
      "client",
      "nothing",
      "null",
      "response",
      "yes",
    ]);
    for (const { code, error } of entries) {
      assert.equal(code, "destination-unclear");
      assert.match(
        error ?? "",
        /^The effect may have arrived\. The function returned .* return sent\(result\)/,
      );
    }
    assert.doesNotMatch(JSON.stringify([lines, entries]), /re_secret/);
  });

const failures: Readonly<Record<string, unknown>> = {
  resend: { ...failure, headers: {} },
  supabase: { ...failure, count: null, status: 409, statusText: "Conflict" },
  graphql: { data: null, errors: [failure.error] },
  braintree: { success: false, errors: { validationErrors: {} } },
  slack: { ok: false, error: "channel_not_found" },
  "openapi-fetch": { error: {}, response: new Response(null, { status: 500 }) },
  bare: { error: failure.error },
  caught: new Error(failure.error.message),
  settled: [{ status: "fulfilled" }, { status: "rejected", reason: new Error(failure.error.message) }],
  mutation: { data: { createPayout: null }, errors: [failure.error] },
  throttled: { errors: [failure.error], extensions: { cost: {} } },
  "json-rpc": { jsonrpc: "2.0", id: 1, error: { code: -32_000 } },
  telegram: { ok: false, error_code: 400, description: "chat not found" },
  oauth: { error: "invalid_grant", error_description: "It has expired." },
  "with status": { error: failure.error, status: 400, requestId: "r1" },
  unsuccessful: { success: false, message: "declined" },
  boom: { statusCode: 400, error: "Bad Request", message: "No." },
  fulfilled: [{ status: "fulfilled", value: failure }],
  promised: Promise.resolve(failure),
  "json-rpc's code 0": { jsonrpc: "2.0", id: 1, error: { code: 0, message: "reverted" } },
  "not created": { status: 201, headers: {}, data: { success: false, message: "no funds" } },
  "empty id": { status: 201, headers: {}, data: { id: "", success: false, errors: ["no funds"] } },
  sqs: { $metadata: {}, Successful: [], Failed: [{ Id: "1", Code: "InternalError" }] },
  eventbridge: { $metadata: {}, FailedEntryCount: 1, Entries: [{ ErrorCode: "InternalFailure" }] },
  shopify: { data: { refundCreate: { refund: null, userErrors: [failure.error] } } },
  "shopify's data": { refundCreate: { refund: null, userErrors: [failure.error] } },
};
const successes: Readonly<Record<string, unknown>> = {
  confirmed: { data: { id: "m1" }, error: null },
  empty: { data: null, error: null },
  "no errors": { data: null, errors: [] },
  partial: { data: { id: "m1" }, error: failure.error },
  "partial graphql": { data: { order: 1, user: null }, errors: [failure.error] },
  "no field errors": { errors: {} },
  "json-rpc result": { jsonrpc: "2.0", id: 1, result: null, error: null },
  "with id": { id: "m1", error: failure.error },
  "some accepted": { accepted: ["a"], errors: [failure.error] },
  "all fulfilled": [{ status: "fulfilled", value: { id: "m1" } }],
  redirected: new Response(null, { status: 303 }),
  no: false,
  "empty error": { success: true, data: null, error: [] },
  "error code 0": { error: { code: 0, message: "success" } },
  "error code ok": { data: {}, error: { code: "ok" } },
  created: { status: 201, headers: {}, data: { id: 1, success: false, error: "declined" } },
  "whole sqs batch": { $metadata: {}, Successful: [{ Id: "1" }], Failed: [] },
  "all events put": { $metadata: {}, FailedEntryCount: 0 },
  "no user errors": { data: { refundCreate: { refund: { id: "1" }, userErrors: [] } } },
  bulk: { errors: true, items: [] },
  declined: { status: "rejected", reason: "insufficient_funds" },
};
const answerFor = ({ id }: Effect) => sent(failures[id] ?? successes[id]);

for (const [form, there] of Object.entries<Destination>({
  deliver: { deliver: async (one) => answerFor(one) },
  deliverBatch: { deliverBatch: async (all) => all.map(answerFor) },
}))
  test(`a result that reports a failure goes to quarantine, and holds no key: ${form}`, async (t) => {
    const place = await testOutbox(t);
    const effects = Object.keys({ ...failures, ...successes }).map((id) => effect(id, { key: "k" }));
    await place.commit((client) => place.outbox.sendAll(client, effects));
    const { logger, logged } = keepLog();
    await startRelay(t, place, { there }, { logger });
    assert.deepEqual(
      (await until(place.attempts, (all) => all.length === effects.length)).toSorted(),
      [
        ...Object.keys(failures).map((id) => `${id}: ambiguous`),
        ...Object.keys(successes).map((id) => `${id}: sent`),
      ].sort(),
    );
    const entries = await createAdmin({ store: place.store }).listQuarantine();
    assert.deepEqual(
      entries.map(({ code }) => code),
      Object.keys(failures).map(() => "destination-unclear"),
    );
    assert.doesNotMatch(JSON.stringify([logged, entries]), /re_secret/);
  });

test("a client's own result does not compile as a declared result", () => {
  const fit: (() => DeclaredResult)[] = [() => sent(), () => Promise.resolve(sent())];
  // @ts-expect-error It may have ignored a failure.
  const silent: () => DeclaredResult = () => Promise.resolve();
  // @ts-expect-error It may report a failure.
  const later: () => DeclaredResult = () => Promise.resolve(failure);
  // @ts-expect-error So may this.
  const now: () => DeclaredResult = () => false;
  assert.equal([...fit, silent, later, now].length, 5);
});

test("a batch whose function has refused the failed entries itself sends the others", async (t) => {
  const place = await testOutbox(t);
  await place.commit((client) =>
    place.outbox.sendAll(
      client,
      ["good", "bad"].map((id) => effect(id, { key: "k" })),
    ),
  );
  const result = { $metadata: {}, Successful: [{ Id: "good" }], Failed: [{ Id: "bad" }] };
  const there: Destination = {
    deliverBatch: async (all) => all.map(({ id }) => (id === "bad" ? refused("no") : sent(result))),
  };
  await startRelay(t, place, { there }, { logger: keepLog().logger });
  const attempts = await until(place.attempts, (all) => all.length === 2);
  assert.ok(attempts.includes("good: sent"), attempts.join());
});

for (const [service, result] of Object.entries({
  SQS: { $metadata: {}, Successful: [{ Id: "good" }], Failed: [{ Id: "throttled" }] },
  EventBridge: { $metadata: {}, FailedEntryCount: 1, Entries: [{}, { ErrorCode: "Throttling" }] },
}))
  test(`a function's own refusal does not hide an entry that ${service} has refused`, async (t) => {
    const place = await testOutbox(t);
    const effects = ["good", "throttled", "large"].map((id) => effect(id, { key: "k" }));
    await place.commit((client) => place.outbox.sendAll(client, effects));
    const there: Destination = {
      deliverBatch: async (all) => all.map(({ id }) => (id === "large" ? refused("no") : sent(result))),
    };
    await startRelay(t, place, { there }, { logger: keepLog().logger });
    const attempts = await until(place.attempts, (all) => all.length === 3);
    assert.deepEqual(attempts.toSorted(), ["good: ambiguous", "large: rejected", "throttled: ambiguous"]);
  });

test("a batch that has refused an effect with two failed entries sends the others", async (t) => {
  const place = await testOutbox(t);
  const effects = ["good", "bad"].map((id) => effect(id, { key: "k" }));
  await place.commit((client) => place.outbox.sendAll(client, effects));
  const result = {
    $metadata: {},
    FailedEntryCount: 2,
    Entries: [{}, {}, { ErrorCode: "x" }, { ErrorCode: "x" }],
  };
  const there: Destination = {
    deliverBatch: async (all) => all.map(({ id }) => (id === "bad" ? refused("no") : sent(result))),
  };
  await startRelay(t, place, { there }, { logger: keepLog().logger });
  const attempts = await until(place.attempts, (all) => all.length === 2);
  assert.deepEqual(attempts.toSorted(), ["bad: rejected", "good: sent"]);
});

test("effects that share a failed entry are not sent, although the function has refused another one", async (t) => {
  const place = await testOutbox(t);
  const effects = ["a", "b", "large"].map((id) => effect(id, { key: "k" }));
  await place.commit((client) => place.outbox.sendAll(client, effects));
  const result = { $metadata: {}, FailedEntryCount: 1, Entries: [{ ErrorCode: "x" }] };
  const there: Destination = {
    deliverBatch: async (all) => all.map(({ id }) => (id === "large" ? refused("no") : sent(result))),
  };
  await startRelay(t, place, { there }, { logger: keepLog().logger });
  const attempts = await until(place.attempts, (all) => all.length === 3);
  assert.deepEqual(attempts.toSorted(), ["a: ambiguous", "b: ambiguous", "large: rejected"]);
});
