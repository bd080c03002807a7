import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { httpReceiver, unlessThrows, verifiedBy } from "../../src/http.ts";
import { property } from "../../src/message/property.ts";
import { declared } from "../../src/options/rules.ts";
import { testInbox } from "../inbox/support.ts";
import { httpCase } from "./support.ts";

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

test("verifiedBy refuses a request if the check returns or resolves with a no", async () => {
  for (const no of refusals()) assert.equal(await verifiedBy(() => no)(request), false, inspect(no));
  for (const no of refusals()) assert.equal(await verifiedBy(async () => no)(request), false, inspect(no));
});

test("verifiedBy accepts a request if the check returns true, the event, a yes or nothing", async () => {
  for (const yes of [
    ...[true, { id: "evt_1" }, undefined, "SUCCESS", [true, true], [null, { id: "evt_1" }]],
    { valid: true, error: null, errors: [] },
    new Verdict(true),
    { verification_status: "SUCCESS" },
    new Response(null, { status: 204 }),
    Response.json({ verification_status: "SUCCESS" }),
  ])
    assert.equal(await verifiedBy(() => yes)(request), true, inspect(yes));
});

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

test("verifiedBy lets the JSON of a failed payment in, if its check throws for any other body", async () => {
  for (const event of failedPayments) {
    const signed = requestWith(event);
    const verify = verifiedBy(({ body }) => (assert.deepEqual(body, signed.body), event));
    assert.equal(await verify(signed), true, inspect(event));
  }
});

test("a forged body is refused if it equals a refusal that looks like a failed payment", async () => {
  for (const refusal of failedPayments) await assertRefused(refusal);
  const form = { headers: new Headers(), body: Buffer.from("id=pay_1&status=failed&signature=5f") };
  assert.equal(await verifiedBy(() => failedPayments[0])(form), false);
  for (const no of [{ status: "rejected" }, { success: false }, { error: "wrong" }]) {
    const verify = verifiedBy(
      ({ body }) => ({ ...JSON.parse(Buffer.from(body).toString()), ...no }) as object,
    );
    assert.equal(await verify(requestWith({ id: "pay_1", type: "paid", cents: 5, ...no })), false);
  }
});

async function assertRefused(refusal: object): Promise<void> {
  for (const result of [refusal, [refusal]])
    for (const forged of requestsWith(result))
      assert.equal(await verifiedBy(() => result)(forged), false, forged.body.toString());
}

test("a forged body that equals a refusal with an id is refused", async () => {
  for (const no of [
    ...[{ success: false }, { authorized: false }, { failed: true }],
    ...[{ errors: ["wrong"] }, { result: "failed" }],
    ...["error", "invalid", "failed: wrong key"].map((status) => ({ status })),
    ...[{ success: false }, { error: "wrong" }].map((more) => ({ status: "failed", ...more })),
  ])
    await assertRefused({ id: "evt_1", ...no });
});

test("a result that blames the request is final, whatever it copies from the body", async () => {
  for (const no of [
    ...[{ ok: false }, { valid: false }, { statusCode: 401 }, { status: "unauthorized" }],
    ...[{ error: "unauthorized" }, { errors: ["Bad signature"] }, { error: { message: "Wrong HMAC" } }],
    { status: "failed", reason: "Bad signature" },
    { success: false, error: "Bad signature" },
  ])
    for (const copied of [{ id: "evt_1" }, { id: "evt_1", type: "paid", cents: 5 }])
      await assertRefused({ ...copied, ...no });
});

test("a check whose refusal differs from the body is called once, and its refusal is final", async () => {
  for (const no of [
    ...[{ valid: false }, { ok: false }, { success: false }, { status: "failed" }],
    ...[{ error: "wrong" }, { error: "bad signature", at: 5 }, { error: new Error("wrong"), at: 5 }],
  ]) {
    let calls = 0;
    const verify = verifiedBy(() => (assert.equal(++calls, 1), { ...no, id: "evt_1" }));
    assert.equal(await verify(request), false, inspect(no));
    assert.equal(calls, 1);
  }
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
  const { inbox } = await testInbox(t, { logger: { warn: note, error: note, info() {}, debug() {} } });
  const receiver = httpReceiver({
    inbox,
    identity: "stripe",
    source: "stripe",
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

test("a result that may be a yes or a no gets one warning, which names the explicit forms", async (t) => {
  let result: unknown = true;
  const { send, warnings } = await receiverWith(t, { verify: verifiedBy(() => result) });
  assert.equal(await send(), 204);
  assert.equal(warnings.length, 0);
  result = { code: 7 };
  assert.deepEqual([await send(), await send()], [204, 204]);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /may be forged.*returns true.*unlessThrows/);
});

test("an event that cannot be told from a refusal gets 401, and a warning that names the explicit forms", async (t) => {
  const event = { id: "evt_1", success: false };
  const { send, warnings } = await receiverWith(t, { verify: verifiedBy(() => event) });
  assert.equal(await send(event), 401);
  assert.match(warnings.join(), /may be genuine.*returns true.*unlessThrows/);
});

test("a declared receiver says yes only by true, or by a principal with a name", async (t) => {
  await assert.rejects(receiverWith(t, { [declared]: true, verify: verifiedBy(() => true) }), /unlessThrows/);
  let [answer, found]: unknown[] = [{ valid: true }, { tenant: "acme" }];
  const { send, warnings } = await receiverWith(t, {
    [declared]: true,
    verify: () => answer,
    principal: () => found,
  });
  assert.equal(await send(), 401);
  assert.match(warnings.join(), /verify of stripe returned a value of the type object/);
  answer = true;
  assert.equal(await send(), 204);
  for (found of [{}, true, { code: 7 }]) assert.equal(await send(), 401);
  assert.match(warnings.join(), /neither a tenant nor a producer/);
});

test("a body that repeats the check's refusal is refused", async () => {
  for (const no of [{ valid: false, reason: "invalid_hmac" }, { verification_status: "FAILURE" }]) {
    assert.equal(await verifiedBy(() => no)(requestWith(no)), false);
    const withEvent = verifiedBy(
      ({ body }) => ({ ...JSON.parse(Buffer.from(body).toString()), ...no }) as object,
    );
    assert.equal(await withEvent(requestWith({ id: "evt_1", ...no })), false);
  }
});

test("a verdict is refused also if its check needs a field of the event that says no", async () => {
  const parse = (body: Uint8Array, allowed?: string[]) => {
    const event = JSON.parse(Buffer.from(body).toString()) as Record<string, unknown>;
    assert.equal(typeof event["status"], "string");
    if (allowed !== undefined) assert.deepEqual(Object.keys(event), allowed);
    return event;
  };
  const event = { id: "evt_1", status: "failed" };
  const withId = verifiedBy(({ body }) => ({ valid: false, id: parse(body, ["id", "status"])["id"] }));
  assert.equal(await withId(requestWith(event)), false);
  const withEvent = verifiedBy(({ body }) => ({ ...parse(body), valid: false }));
  assert.equal(await withEvent(requestWith({ ...event, valid: false })), false);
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
  for (found of [{}, true, { tenant: "acme", verified: false }])
    assert.equal((await send({ body: '{"id":"evt_2"}' })).status, 204, inspect(found));
});

test("a refusal with an id is final, also if the id is not from the body, or a larger body repeats the refusal", async () => {
  for (const no of [
    { success: false },
    { authorized: false },
    { error: "unauthorized" },
    { status: "failed" },
  ]) {
    const refusal = { ...no, id: "evt_1" };
    const encoded = Buffer.from(JSON.stringify(refusal)).toString("base64url");
    for (const body of [{ cents: 5 }, { ...refusal, cents: 5 }, { id: "evt_1", cents: 5, encoded }])
      assert.equal(await verifiedBy(() => refusal)(requestWith(body)), false, inspect([refusal, body]));
  }
  assert.equal(await verifiedBy(() => ({ status: "failed", id: "evt_1" }))(requestWith({ cents: 5 })), false);
});

test("a refusal by status is final unless the body holds the same object, and no other with its id", async () => {
  const refusal = { id: "pay_1", type: "charge", status: "failed" };
  const paid = { ...refusal, status: "paid" };
  const check = verifiedBy(() => refusal);
  for (const body of [paid, { ...paid, note: "failed" }, { ...paid, refusal }, [paid, refusal]])
    for (const forged of requestsWith(body)) assert.equal(await check(forged), false, forged.body.toString());
  assert.equal(
    await check({ headers: new Headers(), body: Buffer.from("8f3a61c09be2d47755", "hex") }),
    false,
  );
});

test("a refusal that names the payment and its amount is final, although a forged body has its status", async () => {
  const paid = { id: "p-1", type: "payment.succeeded", account: "ann", amount: 900 };
  for (const refusal of [
    { id: "p-1", amount: 900, status: "rejected" },
    { orderId: "p-1", amount: 9, status: "failed" },
  ])
    for (const name of ["status", "state"])
      for (const forged of requestsWith({ ...paid, [name]: refusal.status }))
        assert.equal(await verifiedBy(() => refusal)(forged), false, forged.body.toString());
});
