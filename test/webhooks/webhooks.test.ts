import assert from "node:assert/strict";
import test from "node:test";
import { Webhook } from "standardwebhooks";
import { createHmac } from "node:crypto";
import { defineConsumer, formats, PermanentError, retryIn, sql } from "../../src/index.ts";
import { unlessThrows } from "../../src/http.ts";
import { sampleJson } from "../message/samples.ts";
import { gate, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { httpCase, problemIn, record, stripeSignature } from "./support.ts";

interface Sample {
  readonly secret: string;
  readonly receivedAt: readonly number[];
  readonly deliveries: readonly { readonly headers: Record<string, string>; readonly rawBody: string }[];
}

test("Stripe deliveries: retries are duplicates, stale, forged and cut signatures never reach the inbox (SEC-01, SEC-03)", async (t) => {
  const { secret, receivedAt, deliveries } = sampleJson<Sample>("08-webhook-stripe-like.json");
  let now = 0;
  const { send, effects, pool } = await httpCase(t, {
    identity: "stripe",
    verify: { scheme: "stripe", secret },
    now: () => now * 1_000,
  });
  const statuses: number[] = [];
  for (const [i, { headers, rawBody }] of deliveries.entries()) {
    now = receivedAt[i]!;
    statuses.push((await send({ headers, body: rawBody })).status);
  }
  assert.deepEqual(statuses, [204, 204, 401, 401, 204, 204, 401]);
  assert.deepEqual(await effects(), { evt_test_0001: 1, evt_test_0002: 1 });

  // The forged delivery has not kept the id from the genuine one.
  const body = deliveries[3]!.rawBody;
  const headers = { "stripe-signature": stripeSignature(secret, now, body) };
  assert.equal((await send({ headers, body })).status, 204);
  assert.equal((await effects())["evt_test_0999"], 1);

  // A request that was verified at the door and applied needs no fresh signature to be found as a duplicate later: the
  // provider's own retry is signed anew, and a captured one stays outside.
  now += 3_600;
  assert.equal((await send({ headers, body })).status, 401);
  assert.equal(
    (await send({ headers: { "stripe-signature": stripeSignature(secret, now, body) }, body })).status,
    204,
  );
  const { rows } = await pool.query("select count(*)::int as n from quarantine");
  assert.deepEqual(rows, [{ n: 0 }]);
});

test("Shopify deliveries: a retry is a duplicate, a second subscription of the same event runs (IDN-03)", async (t) => {
  const { secret, deliveries } = sampleJson<Sample>("10-webhook-shopify-like.json");
  const { send, effects } = await httpCase(t, {
    identity: "shopify",
    verify: { scheme: "shopify", secret: ["old secret", secret] },
  });
  for (const { headers, rawBody } of deliveries)
    assert.equal((await send({ headers, body: rawBody })).status, 204);
  assert.deepEqual(Object.values(await effects()), [1, 1]);
  const [{ headers, rawBody } = { headers: {}, rawBody: "" }] = deliveries;
  const forged = { ...headers, "x-shopify-webhook-id": "other" };
  const { status } = await send({ headers: forged, body: `${rawBody} ` });
  assert.equal(status, 401);
  assert.equal((await effects())["other"], undefined);
});

test("GitHub sends one event to two hooks under one id: both run, and a redelivery to either is a duplicate (IDN-02)", async (t) => {
  const secret = "s";
  const { send, effects } = await httpCase(t, { identity: "github", verify: { scheme: "github", secret } });
  const body = '{"action":"opened"}';
  for (const hook of ["1", "2", "1", "2"]) {
    const headers = {
      "x-github-delivery": "d-1",
      "x-github-hook-id": hook,
      "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`,
    };
    assert.equal((await send({ headers, body })).status, 204);
  }
  assert.deepEqual(await effects(), { "d-1": 2 });
});

test("a Standard Webhook that is sent again to another spelling of the path is a duplicate", async (t) => {
  const secret = `whsec_${Buffer.from("a secret of at least 24 bytes").toString("base64")}`;
  const { send, effects } = await httpCase(t, {
    identity: "standard-webhooks",
    verify: { scheme: "standard-webhooks", secret },
  });
  const at = new Date();
  const headers = {
    "webhook-id": "w1",
    "webhook-timestamp": String(Math.floor(at.getTime() / 1_000)),
    "webhook-signature": new Webhook(secret).sign("w1", at, "{}"),
  };
  for (const path of ["/hooks", "/Hooks", "/hooks/", "/hooks?a=1"]) {
    assert.equal((await send({ headers, body: "{}", path })).status, 204);
  }
  assert.deepEqual(await effects(), { w1: 1 });
});

test("a header that holds an identity or a signature may come only once (SEC-04)", async (t) => {
  const secret = "s";
  const body = "{}";
  const signature = `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`;
  const github = await httpCase(t, { identity: "github", verify: { scheme: "github", secret } });
  const once = { "x-github-delivery": "g1", "x-github-hook-id": "1", "x-hub-signature-256": signature };
  assert.equal((await github.send({ headers: once, body })).status, 204);
  for (const [name, value] of Object.entries(once)) {
    const answer = await github.send({ headers: { ...once, [name]: [value, value] }, body });
    assert.deepEqual([answer.status, problemIn(answer).code], [400, "header-repeated"], name);
  }
  assert.deepEqual(await github.effects(), { g1: 1 });

  const identity = formats.header({ idHeader: "X-Event-Id", producer: "shop" });
  const own = await httpCase(t, { identity, verify: false });
  assert.equal((await own.send({ headers: { "x-event-id": ["e1", "e1"] }, body })).status, 400);
  assert.equal(
    (await own.send({ headers: { "x-event-id": "e1", accept: ["a/b", "c/d"] }, body })).status,
    204,
  );
});

test("the answer makes the sender stop for what is settled and come again for what is not", async (t) => {
  const secret = "s";
  let failures = 0;
  const { send, effects, quarantined } = await httpCase(t, {
    identity: "stripe",
    verify: { scheme: "stripe", secret },
    handler: async (message, context) => {
      if (message.id === "never") throw new PermanentError("secret reason");
      if (message.id === "later") return retryIn(7_000);
      if (message.id === "fails" && failures++ === 0) throw new Error("secret error text");
      if (message.id === "statement") return sql`insert into applied (message_id) values (${message.id})`;
      return record(message, context);
    },
  });
  const post = (id: string, more = ""): ReturnType<typeof send> => {
    const body = `{"id":"${id}"${more}}`;
    return send({
      headers: { "stripe-signature": stripeSignature(secret, Math.floor(Date.now() / 1_000), body) },
      body,
    });
  };
  assert.deepEqual([(await post("statement")).status, (await post("statement")).status], [204, 204]);

  const failed = await post("fails");
  assert.deepEqual(
    [failed.status, problemIn(failed).code, failed.headers["retry-after"]],
    [500, "handler-failed", "1"],
  );
  assert.equal((await post("fails")).status, 204);
  const later = await post("later");
  assert.deepEqual([later.status, later.headers["retry-after"]], [503, "7"]);

  const never = await post("never");
  assert.deepEqual([never.status, never.body.length], [202, 0]);
  assert.equal((await post("never")).status, 202);
  assert.equal((await post("statement", ',"changed":1')).status, 202, "a conflict is kept");
  assert.equal((await post("")).status, 202, "what has no id is kept, as its sender is known");
  for (const { body } of [failed, later]) assert.doesNotMatch(body.toString(), /secret/);
  assert.deepEqual(await effects(), { statement: 1, fails: 1 });
  assert.deepEqual(
    (await quarantined()).map(({ code }) => code),
    ["handler-rejected", "payload-conflict", "no-identity"],
  );
});

test("a handler that throws is a 500 for the sender and a line in the log", async (t) => {
  const { send, logged } = await httpCase(t, {
    identity: "standard-webhooks",
    verify: false,
    handler: () => {
      throw new Error("typo in my handler");
    },
  });
  const answer = await send({ headers: { "webhook-id": "1" }, body: "{}" });
  assert.equal(answer.status, 500);
  assert.doesNotMatch(answer.body.toString(), /typo/);
  assert.match(logged.join("\n"), /^(warn|error): .*typo in my handler/m);
});

test("copies that arrive together take effect once, and all are told so", async (t) => {
  const secret = "s";
  const { send, effects } = await httpCase(t, { identity: "github", verify: { scheme: "github", secret } });
  const body = '{"action":"opened"}';
  const headers = {
    "x-github-delivery": "d-1",
    "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`,
  };
  const all = await Promise.all(Array.from({ length: 20 }, () => send({ headers, body })));
  assert.deepEqual(new Set(all.map(({ status }) => status)), new Set([204]));
  assert.deepEqual(await effects(), { "d-1": 1 });
});

test("credentials in headers stay out of messages and quarantine", async (t) => {
  let seen: Readonly<Record<string, string>> = {};
  const { send } = await httpCase(t, {
    identity: "standard-webhooks",
    verify: () => true,
    keepHeaders: ["X-Other"],
    handler: ({ headers }) => {
      seen = headers;
    },
  });
  const headers = {
    "webhook-id": "1",
    authorization: "Bearer x",
    cookie: "a=b",
    "x-our-token": "y",
    "x-other": "z",
  };
  assert.equal((await send({ headers, body: "{}" })).status, 204);
  assert.deepEqual({ ...seen }, { "webhook-id": "1", "x-other": "z" });
});

test("a verifier that fails is asked again later, and its words are not passed on", async (t) => {
  const { send, effects } = await httpCase(t, {
    identity: "stripe",
    verify: async () => {
      throw new Error("the key server at 10.0.0.1 is away");
    },
  });
  const answer = await send({ body: '{"id":"1"}' });
  assert.equal(answer.status, 503);
  assert.doesNotMatch(answer.body.toString(), /10\.0/);
  assert.deepEqual(await effects(), {});
});

test("CloudEvents by HTTP: source and id name the event, a retry is a duplicate, a batch is several", async (t) => {
  const { deliveries } = sampleJson<Sample>("01-cloudevents-structured-http.json");
  const { send, pool, effects } = await httpCase(t, {
    identity: "cloudevents",
    verify: false,
    handler: async ({ producer, id }, { tx }) => {
      await tx.query("insert into applied (message_id) values ($1)", [`${producer} ${id}`]);
      if (id === "102" && failBatch) throw new Error("not now");
    },
  });
  let failBatch = true;
  for (const { headers, rawBody } of deliveries.slice(0, 3))
    assert.equal((await send({ headers, body: rawBody })).status, 204);
  const { headers, rawBody } = deliveries[3]!;
  const first = await send({ headers, body: rawBody });
  assert.deepEqual(
    [first.status, first.headers["retry-after"]],
    [503, "1"],
    "one of the batch is to come again",
  );
  failBatch = false;
  assert.equal((await send({ headers, body: rawBody })).status, 204);
  assert.deepEqual(await effects(), {
    "/billing/eu 100": 1,
    "/billing/us 100": 1,
    "/billing/eu 101": 1,
    "/billing/eu 102": 1,
  });
  const { rows } = await pool.query("select count(*)::int as n from response");
  assert.deepEqual(rows, [{ n: 0 }], "what is answered alike each time is not kept");
});

test("a batch of over 10,000 messages goes to quarantine whole, and many unreadable ones are one entry in quarantine", async (t) => {
  const { send, quarantined, pool, logged } = await httpCase(t, {
    identity: "cloudevents",
    verify: () => true,
  });
  const headers = { "content-type": "application/cloudevents-batch+json" };
  const batch = (length: number): string => JSON.stringify(Array.from({ length }, () => 1));
  const refused = await send({ headers, body: batch(10_001) });
  assert.deepEqual([refused.status, problemIn(refused).code], [413, "too-large"]);
  assert.equal((await quarantined()).length, 1);
  assert.match(logged.join("\n"), /^warn: A request was refused with 413: /m);
  assert.equal((await send({ headers, body: batch(10_000) })).status, 202);
  assert.equal((await quarantined()).length, 2);
  assert.equal((await pool.query("select from message")).rowCount, 0);
});

test("a request is answered while the messages of a large batch wait for their handler", async (t) => {
  const { opened, open } = gate();
  onTestEnd(t, open);
  const begun = gate();
  const { send, effects } = await httpCase(t, {
    identity: "cloudevents",
    verify: false,
    handler: async (message, context) => {
      begun.open();
      if (message.producer === "flood") await opened;
      await record(message, context);
    },
  });
  const event = (source: string, id: string): object => ({ specversion: "1.0", type: "t", source, id });
  const events = Array.from({ length: 1_000 }, (_, i) => event("flood", String(i)));
  const headers = { "content-type": "application/cloudevents-batch+json" };
  const flood = send({ headers, body: JSON.stringify(events) });
  await begun.opened;
  const type = { "content-type": "application/cloudevents+json" };
  const one = await send({ headers: type, body: JSON.stringify(event("shop", "one")) });
  assert.equal(one.status, 204);
  assert.deepEqual(await effects(), { one: 1 });
  open();
  assert.equal((await flood).status, 204);
  assert.equal(Object.keys(await effects()).length, 1_001);
});

test("options that would be unsafe or wrong are refused by the start at the latest", async (t) => {
  const { pool, schema } = await testInbox(t);
  async function start({ format = "cloudevents", ...webhook }: { format?: string }): Promise<void> {
    const routes = {
      events: { format, webhook: { keepFailed: false, ...webhook }, handler: record } as never,
    };
    await using consumer = defineConsumer({ name: "accounting", pool, schema, routes });
    await consumer.start({ port: false, signals: false });
  }
  const wrong: readonly (readonly [object, RegExp])[] = [
    [{ format: "stripe" }, /A webhook needs verify/],
    [{ format: "stripe", principal: () => ({}) }, /"stripe" needs webhook\.verify/],
    [{ format: "nothing", verify: false }, /There is no format/],
    [{ format: "idempotency-key", verify: false }, /needs webhook\.principal/],
    [{ verify: { scheme: "md5", secret: "x" } }, /verify\.scheme must be one of/],
    [{ verify: { scheme: "stripe", secret: "" } }, /verify\.secret/],
    [{ verify: { scheme: "stripe", secret: [] } }, /verify\.secret/],
    [{ verify: { scheme: "standard-webhooks", secret: "whsec_!" } }, /whsec_ and base64/],
    [{ verify: { scheme: "stripe", secret: "x", toleranceMs: -1 } }, /toleranceMs/],
    [{ verify: "whsec_!" }, /webhook\.verify must be/],
    [{ verify: false, settledStatus: 400 }, /settledStatus must be/],
    [{ verify: false, keepHeaders: "x-token" }, /keepHeaders must be a list/],
    [{ verify: false, path: "hooks" }, /path such as/],
    [{ verify: false, path: "/health" }, /other than "\/health"/],
    [{ verify: false, maxBodyBytes: 0 }, /maxBodyBytes must be/],
  ];
  for (const [more, expected] of wrong) {
    await assert.rejects(start(more), (error: Error & { code?: string }) => {
      assert.match(error.message, expected);
      assert.doesNotMatch(error.message, /whsec_!/);
      return error.code === "invalid-option";
    });
  }
});

test("a vendor's own check, which throws, is the verification: what it lets in is taken, nothing else is claimed", async (t) => {
  const secret = `whsec_${Buffer.from("a secret of at least 24 bytes").toString("base64")}`;
  const webhook = new Webhook(secret);
  const { send, effects, pool } = await httpCase(t, {
    identity: "standard-webhooks",
    verify: unlessThrows(({ headers, body }) =>
      webhook.verify(Buffer.from(body).toString(), Object.fromEntries(headers)),
    ),
  });
  const at = new Date();
  const body = '{"a":1}';
  const headers = {
    "webhook-id": "w1",
    "webhook-timestamp": String(Math.floor(at.getTime() / 1_000)),
    "webhook-signature": webhook.sign("w1", at, body),
  };
  for (const forged of [{ ...headers, "webhook-id": "w2" }, { "webhook-id": "w1" }]) {
    assert.equal((await send({ headers: forged, body })).status, 401);
  }
  assert.equal((await send({ headers, body: '{"a":2}' })).status, 401);
  assert.equal((await pool.query("select from message")).rowCount, 0);
  for (let i = 0; i < 2; i++) assert.equal((await send({ headers, body })).status, 204);
  assert.deepEqual(await effects(), { w1: 1 });
});
