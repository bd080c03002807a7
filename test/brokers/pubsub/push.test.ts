import assert from "node:assert/strict";
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import test, { type TestContext } from "node:test";
import { OAuth2Client } from "google-auth-library";
import { pubsubMessageId, pubsubPush } from "../../../src/pubsub.ts";
import {
  createAdmin,
  formats,
  PermanentError,
  type Message,
  type MessageHandler,
} from "../../../src/index.ts";
import { testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";

const audience = "https://billing.example/pubsub";
const serviceAccount = "push@shop.example";
const newKeys = () => generateKeyPairSync("rsa", { modulusLength: 2048 });
const keys = newKeys();

function token(claims: object = {}, key = keys.privateKey): string {
  const iat = Math.floor(Date.now() / 1_000);
  const usual = {
    iss: "https://accounts.google.com",
    aud: audience,
    email: serviceAccount,
    email_verified: true,
  };
  const signed = [
    { alg: "RS256", kid: "ours" },
    { ...usual, iat, exp: iat + 3_600, ...claims },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
    .join(".");
  return `${signed}.${sign("sha256", Buffer.from(signed), key).toString("base64url")}`;
}

interface CaseOptions {
  readonly format?: formats.Format;
  readonly tenant?: string;
  readonly unwrapped?: boolean;
  readonly handler?: MessageHandler;
}

const byAttribute = formats.header({ idHeader: "id", producer: "shop" });

/** A route whose client downloads the test's own public key from this machine. */
async function pushCase(t: TestContext, options: CaseOptions = {}, certificateStatus = 200) {
  const server = createServer((_, response) => {
    response.writeHead(certificateStatus, {
      "content-type": "application/json",
      "cache-control": "max-age=600",
    });
    response.end(JSON.stringify({ ours: keys.publicKey.export({ type: "spki", format: "pem" }) }));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const client = new OAuth2Client({
    endpoints: { oauth2FederatedSignonPemCertsUrl: url },
    transporterOptions: { noProxy: ["127.0.0.1"] },
  });
  const seen: Message[] = [];
  function note(message: Message): void {
    if (message.text() === "fails") throw new Error("No.");
    seen.push(message);
  }
  const { format = byAttribute, tenant, unwrapped, handler = note } = options;
  const verify = { client, audience, serviceAccount };
  const made = await testInbox(t, {
    format,
    tenant,
    webhook: { receiver: (route) => pubsubPush({ ...route, verify, unwrapped }) },
  });
  const route = made.inbox.open(handler);
  const receiver = route.receiver();
  const post = async (
    body: string,
    headers: Record<string, string> = { authorization: `Bearer ${token()}` },
  ) => (await receiver(new Request(audience, { method: "POST", body, headers }))).status;
  return { ...made, seen, post, route };
}

const wrapped = (id: string | undefined, data = "paid", messageId = "1"): string =>
  JSON.stringify({
    message: { attributes: { id }, data: Buffer.from(data).toString("base64"), messageId, orderingKey: "k" },
    subscription: "projects/shop/subscriptions/orders",
  });

test("a wrapped message is applied once, with its data, attributes and ordering key", async (t) => {
  const { post, seen } = await pushCase(t, { tenant: "acme" });
  assert.deepEqual([await post(wrapped("p1")), await post(wrapped("p1", "paid", "2"))], [204, 204]);
  assert.deepEqual(
    seen.map((one) => [one.tenant, one.id, one.key, one.text(), one.headers, one.origin]),
    [["acme", "p1", "k", "paid", { id: "p1" }, { source: "orders", position: "1" }]],
  );
});

test("an unwrapped message is applied once, and its token is not among its headers", async (t) => {
  const format = pubsubMessageId({ producer: "shop" });
  const { post, seen } = await pushCase(t, { unwrapped: true, format });
  const headers = {
    authorization: `Bearer ${token()}`,
    "x-goog-pubsub-message-id": "7",
    "x-goog-pubsub-ordering-key": "k",
  };
  assert.deepEqual([await post("paid", headers), await post("paid", headers)], [204, 204]);
  assert.deepEqual(
    seen.map((one) => [one.id, one.key, one.text(), one.headers["authorization"]]),
    [["7", "k", "paid", undefined]],
  );
});

test("a request without a valid token gets 401, nothing is stored, and the log does not show the token", async (t) => {
  const { post, seen, pool, logged } = await pushCase(t);
  const now = Math.floor(Date.now() / 1_000);
  const tokens = [
    "not-a-token",
    token({}, newKeys().privateKey),
    token({ aud: "https://other.example" }),
    token({ email: "someone@else.example" }),
    token({ email_verified: false }),
    token({ iss: "https://other.example" }),
    token({ iat: now - 7_200, exp: now - 3_600 }),
  ];
  assert.equal(await post(wrapped("p1"), {}), 401);
  for (const one of tokens) assert.equal(await post(wrapped("p1"), { authorization: `Bearer ${one}` }), 401);
  const { rows } = await pool.query<{ n: string }>(
    "select (select count(*) from message) + (select count(*) from waiting) as n",
  );
  assert.deepEqual([seen.length, Number(rows[0]!.n)], [0, 0]);
  assert.match(logged.join("\n"), /its token is not from push@shop.example/);
  assert.doesNotMatch(logged.join("\n"), /eyJ|not-a-token/);
});

test("without Google's certificates, the answer is 503", async (t) => {
  const { post, seen, logged } = await pushCase(t, {}, 404);
  assert.deepEqual([await post(wrapped("p1")), seen.length], [503, 0]);
  assert.match(logged.join("\n"), /certificates/);
});

test("a failed message is not acknowledged, and one that cannot be read goes to quarantine", async (t) => {
  const { post, quarantined } = await pushCase(t);
  assert.equal(await post(wrapped("p1", "fails")), 500);
  assert.deepEqual([await post(wrapped(undefined)), await post('{"amount":5}')], [202, 202]);
  assert.deepEqual((await quarantined()).map(({ code }) => code).sort(), ["malformed", "no-identity"]);
});

const decodedLater = formats.decoded((body) => Promise.resolve(body), byAttribute);

for (const [what, options] of [
  ["a message", {}],
  ["a decoded message", { format: decodedLater }],
] as const)
  test(`${what} in quarantine keeps back the later messages of its ordering key`, async (t) => {
    const applied: string[] = [];
    let isBroken = true;
    function handler({ id }: Message): void {
      if (id === "p1" && isBroken) throw new PermanentError("No such account.");
      applied.push(id);
    }
    const { post, route, store } = await pushCase(t, { ...options, handler });
    const work = route.work();
    onTestEnd(t, async () => void (await work.stop()));
    for (const id of ["p1", "p2", "p3"]) assert.equal(await post(wrapped(id)), 202);
    assert.deepEqual(applied, []);

    isBroken = false;
    await createAdmin({ store }).decideMany("retry", {}, { by: "ann", why: "opened", expected: 1 });
    await post(wrapped("p4"));
    await until(() => applied.length === 4);
    assert.deepEqual(applied, ["p1", "p2", "p3", "p4"]);
  });

const ann = { by: "ann", why: "wrong rates" };
const nth = (deliveryAttempt: number, body: string): string =>
  JSON.stringify({ ...(JSON.parse(body) as object), deliveryAttempt });

test("a receiver stores a message that a pause would make a dead letter, and its key keeps its order", async (t) => {
  const { post, route, store, seen, inboxWith } = await pushCase(t);
  const admin = createAdmin({ store });
  await inboxWith({}).process({ producer: "shop", id: "before", payload: "" }, () => undefined);
  await admin.pause("accounting", ann);
  await route.work().stop();
  assert.equal(await post(wrapped("p1")), 503, "without a dead-letter topic, it can wait in Pub/Sub");
  for (const id of ["p1", "p2"])
    assert.deepEqual([await post(nth(2, wrapped(id))), await post(nth(3, wrapped(id)))], [503, 202]);

  await admin.resume("accounting", ann);
  const replica = inboxWith({ webhook: { receiver: (route) => pubsubPush({ ...route, verify: false }) } })
    .open(() => assert.fail("It has overtaken the stored messages."))
    .receiver();
  const next = new Request(audience, { method: "POST", body: nth(1, wrapped("p3")) });
  assert.equal((await replica(next)).status, 202);
  const work = route.work();
  onTestEnd(t, async () => void (await work.stop()));
  await until(() => seen.length === 3);
  assert.deepEqual(
    seen.map(({ id }) => id),
    ["p1", "p2", "p3"],
  );
  let n = 3;
  await until(async () => (await post(nth(1, wrapped(`p${++n}`)))) === 204);
});

test("a broken handler does not use up the deliveries of a message", async (t) => {
  const { post, route, quarantined } = await pushCase(t);
  await route.work().stop();
  const unkeyed = (id: string): string => wrapped(id, "fails").replace(',"orderingKey":"k"', "");
  assert.equal(await post(nth(3, unkeyed("first"))), 500, "this failure counts towards quarantine");
  for (let n = 0; n < 10; n++) await post(nth(1, unkeyed(`p${n}`)));
  assert.equal(await post(nth(3, unkeyed("last"))), 202);
  assert.deepEqual(await quarantined(), []);
});

test("a message that has come eight times goes to the worker, which can find a crash", async (t) => {
  const { post, route, seen } = await pushCase(t);
  await route.work().stop();
  assert.deepEqual([await post(nth(7, wrapped("p1"))), await post(nth(8, wrapped("p1")))], [204, 204]);
  assert.deepEqual([await post(nth(8, wrapped("p2"))), seen.length], [202, 1]);
  await route.work({ untilDrained: true }).finished;
  assert.equal(seen.length, 2);
});

for (const [what, options, hasWorker, body, advice] of [
  ["without a worker", {}, false, nth(3, wrapped("p1")), /dead letters.*a started consumer/],
  ["of unwrapped requests", { unwrapped: true }, true, "paid", /dead letters\. Unwrapped/],
] as const)
  test(`a paused receiver ${what} stores nothing, and warns of dead letters`, async (t) => {
    const { post, route, store, logged, inboxWith } = await pushCase(t, options);
    await inboxWith({}).process({ producer: "shop", id: "before", payload: "" }, () => undefined);
    await createAdmin({ store }).pause("accounting", ann);
    if (hasWorker) await route.work().stop();
    assert.equal(await post(body, { authorization: `Bearer ${token()}`, id: "p1" }), 503);
    assert.match(logged.join("\n"), advice);
  });

test("a check of tokens that would let strangers in is refused", async (t) => {
  const { inboxWith } = await testInbox(t);
  const client = new OAuth2Client();
  for (const verify of [
    undefined,
    true,
    { client, audience },
    { client, serviceAccount },
    { audience, serviceAccount },
  ]) {
    const inbox = inboxWith({
      format: byAttribute,
      webhook: { receiver: (route) => pubsubPush({ ...route, verify: verify as never }) },
    });
    assert.throws(() => inbox.open(() => undefined).receiver(), {
      code: "invalid-option",
      message: /^routes.events: verify/,
    });
  }
});
