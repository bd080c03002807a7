import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { unlessThrows } from "../../src/http.ts";
import { property } from "../../src/message/property.ts";
import { testInbox } from "../inbox/support.ts";
import { httpCase, testReceiver } from "./support.ts";

const requestWith = (json: unknown) => ({ headers: new Headers(), body: Buffer.from(JSON.stringify(json)) });
const request = requestWith({ id: "evt_1" });

class Verdict {
  readonly #says: boolean;
  constructor(says = false) {
    this.#says = says;
  }
  get isValid(): boolean {
    return this.#says;
  }
}

const refusals = (): unknown[] => [
  ...[false, null, 0, Number.NaN, "", "FAILURE", "invalid signature", 401, () => true],
  ...[new Error("wrong"), new Response(null, { status: 401 }), new Verdict()],
  { valid: false, reason: "invalid_hmac" },
  { valid: false, id: "evt_1" },
  ...[{ isValid: false }, { verified: null }, { ok: false }, { success: "false" }],
  ...[{ error: "wrong" }, { errors: ["wrong"] }, { status: "failed" }, { statusCode: 403 }],
  { verification_status: "FAILURE" },
  { status: 200, data: { verification_status: "FAILURE" } },
  Response.json({ verification_status: "FAILURE" }),
  ...[[true, false], [Promise.resolve(false)], [new Error("wrong"), undefined]],
];

const failedPayments = [
  { id: "pay_1", status: "failed" },
  { id: "pay_1", status: "expired", amount: 5 },
  { paymentId: "pay_1", status: "REJECTED", reason: "no funds", error: null },
  { type: "charge", status: "failed", data: { id: "pay_1" } },
  { id: "pay_1", amount: 5, status: "failed", error: { code: "card_declined" } },
  { paymentId: "pay_1", amount: 5, success: false },
  { order: "7", cents: 5, authorized: false, result: "refused" },
  [
    { id: "pay_1", status: "paid" },
    { id: "pay_2", status: "failed" },
  ],
];

/** The event as JSON, as a token, in a form, and in two kinds of envelope. */
function requestsWith(event: unknown) {
  const json = JSON.stringify(event);
  const encoded = Buffer.from(json).toString("base64url");
  const form = new URLSearchParams({ event: json }).toString();
  const envelopes = [{ signedPayload: encoded }, { id: "evt_9", data: { object: event } }];
  return [json, `${encoded}.signature`, form, ...envelopes.map((one) => JSON.stringify(one))].map((text) => ({
    headers: new Headers(),
    body: Buffer.from(text),
  }));
}

test("with unlessThrows, what an event says about a payment never decides, however the event is encoded", async () => {
  for (const event of failedPayments)
    for (const signed of requestsWith(event))
      assert.equal(await unlessThrows(() => event)(signed), true, signed.body.toString());
});

test("unlessThrows lets no request in if its check answers instead of throwing", async () => {
  for (const no of refusals().filter((one) => property(one, "data") === undefined))
    assert.equal(await unlessThrows(() => no)(request), false, inspect(no));
  assert.equal(await unlessThrows(() => Promise.reject(new Error("wrong")))(request), false);
  assert.equal(await unlessThrows(() => {})(request), true);
  assert.equal(await unlessThrows(() => Promise.resolve({ id: "evt_1", livemode: false }))(request), true);
  // @ts-expect-error It answers with a boolean.
  unlessThrows(({ body }) => body.length > 0);
  // @ts-expect-error It answers with a verdict.
  unlessThrows(() => Promise.resolve({ valid: false, id: "evt_1" }));
  // @ts-expect-error It answers with nothing for a wrong signature.
  unlessThrows(({ body }) => (body.length > 0 ? { id: "evt_1" } : undefined));
});

async function receiverWith(t: TestContext, options: object) {
  const warnings: string[] = [];
  const note = (text: string): void => void warnings.push(text);
  const place = await testInbox(t, { logger: { warn: note, error: note, info() {}, debug() {} } });
  const receiver = testReceiver(place, {
    identity: "stripe",
    verify: false,
    // A slow request would add a warning of its own.
    storeAfterMs: 600_000,
    handler() {},
    ...options,
  });
  const send = async (json: object = { id: "evt_1" }): Promise<number> =>
    (await receiver(new Request("http://127.0.0.1/", { method: "POST", body: JSON.stringify(json) }))).status;
  return { send, warnings };
}

test("a route says yes only by true, or by a principal with a name", async (t) => {
  let [answer, found]: unknown[] = [{ valid: true }, { tenant: "acme" }];
  const { send, warnings } = await receiverWith(t, {
    verify: () => answer,
    principal: () => found,
  });
  assert.equal(await send(), 401);
  assert.match(warnings.join(), /verify of events returned a value of the type object/);
  answer = true;
  assert.equal(await send(), 204);
  for (found of [{}, true, { code: 7 }]) assert.equal(await send(), 401);
  assert.match(warnings.join(), /neither a tenant nor a producer/);
});

test("a principal that says no, in any way, gets 401", async (t) => {
  let found: unknown;
  const { send, effects } = await httpCase(t, {
    identity: "stripe",
    verify: false,
    principal: () => found as never,
  });
  for (found of [undefined, [], ...refusals().filter((no) => !Array.isArray(no))])
    assert.equal((await send({ body: '{"id":"evt_1"}' })).status, 401, inspect(found));
  assert.deepEqual(await effects(), {});
  found = { tenant: "acme", verified: false };
  assert.equal((await send({ body: '{"id":"evt_2"}' })).status, 204);
});
