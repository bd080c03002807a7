import assert from "node:assert/strict";
import { createHmac, generateKeyPairSync, sign } from "node:crypto";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { compileErrors } from "../../support/compile-examples.ts";
import { installPackages } from "../../support/install-packages.ts";
import { exampleDatabase, examplesOf, runElsewhere } from "../../support/run-example.ts";
import { listen } from "./support.ts";

const directory = await installPackages("senders", {
  twilio: "6.3.1",
  "@sendgrid/eventwebhook": "8.0.0",
  "@paddle/paddle-node-sdk": "3.10.0",
  "@adyen/api-library": "32.3.0",
});
const recipes = examplesOf("docs/senders.md");

interface Sent {
  readonly body: string;
  readonly headers?: Record<string, string>;
  readonly path?: string;
}

/** Posts requests to a server with a recipe. `requests` is code if the signature must be fresh. Returns the statuses and what was applied. */
async function receive(
  t: TestContext,
  name: string,
  env: Record<string, string>,
  requests: readonly Sent[] | string,
) {
  const database = await exampleDatabase(t);
  await database.pool.query("create table applied (what text)");
  const code = `${recipes.find((recipe) => recipe.includes(`export const ${name} =`))}
    import { createHmac } from "node:crypto";
    import pg from "pg";
    import { defineConsumer, sql } from "transactional-inbox";
    const handler = ({ id, type, key }) => sql\`insert into applied values (\${[id, type, key].join(" ")})\`;
    const { identity: format, ...webhook } = ${name};
    const service = await defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url }),
      routes: { hooks: { webhook: { ...webhook, path: "/hooks", storeAfterMs: 60_000 }, format, handler } },
    }).start({ port: 0, host: "127.0.0.1" });
    for (const { path = "/hooks", ...sent } of ${typeof requests === "string" ? requests : JSON.stringify(requests)})
      console.log((await fetch("http://127.0.0.1:" + service.port + path, { method: "POST", ...sent })).status);
    await service.stop();`;
  const { stdout } = await runElsewhere(t, database, { name, code, env, directory });
  const { rows } = await database.pool.query<{ what: string }>(
    'select what from applied order by what collate "C"',
  );
  return [stdout.trim().split("\n").join(" "), rows.map(({ what }) => what)];
}

test("the recipes compile under strict, and fit a route", () => {
  assert.equal(recipes.length, 5);
  const used = recipes.map(
    (recipe) => `${recipe}
      import { defineConsumer } from "transactional-inbox";
      declare const pool: { end(): void };
      const { identity: format, ...webhook } = ${/export const (\w+)/.exec(recipe)![1]};
      defineConsumer({ name: "shop", pool, routes: { hooks: { webhook, format, handler: () => [] } } });`,
  );
  assert.deepEqual(compileErrors(used, directory), []);
});

test("Twilio, behind a proxy", async (t) => {
  const sent = (status: string, signedPath = "/hooks?order=1"): Sent => {
    const signed = `https://shop.example${signedPath}MessageSidSM1MessageStatus${status}To+4930123`;
    const signature = createHmac("sha1", "token").update(signed).digest("base64");
    return {
      path: "/hooks?order=1",
      body: `To=%2B4930123&MessageStatus=${status}&MessageSid=SM1`,
      headers: {
        "x-twilio-signature": signature,
        "x-forwarded-proto": "https",
        "x-forwarded-host": "shop.example",
      },
    };
  };
  const requests = [
    sent("sent"),
    sent("delivered"),
    sent("sent"),
    sent("failed", "/hooks?order=2"),
    { body: "MessageSid=SM2" },
  ];
  assert.deepEqual(await receive(t, "twilio", { TWILIO_AUTH_TOKEN: "token" }, requests), [
    "204 204 204 401 401",
    ["SM1:delivered delivered SM1", "SM1:sent sent SM1"],
  ]);
});

test("SendGrid, with lists that overlap", async (t) => {
  const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
  const sent = (ids: string): Sent => {
    const body = `${JSON.stringify([...ids].map((id) => ({ sg_event_id: id, sg_message_id: "m1", event: "open" })))}\r\n`;
    const signature = sign("sha256", Buffer.from(`1700000000${body}`), privateKey).toString("base64");
    const prefix = "x-twilio-email-event-webhook";
    return { body, headers: { [`${prefix}-signature`]: signature, [`${prefix}-timestamp`]: "1700000000" } };
  };
  const env = { SENDGRID_PUBLIC_KEY: publicKey.export({ type: "spki", format: "der" }).toString("base64") };
  const { body } = sent("x");
  assert.deepEqual(
    await receive(t, "sendgrid", env, [sent("ab"), sent("bc"), { ...sent("a"), body }, { body }]),
    ["204 204 401 401", ["a open m1", "b open m1", "c open m1"]],
  );
});

test("Paddle, which takes only 200", async (t) => {
  // Paddle's library refuses a signature after five seconds.
  const requests = `(function* () {
    for (const [id, secret] of [["evt_1", "secret"], ["evt_1", "secret"], ["evt_2", "wrong"], ["evt_3"]]) {
      const body = JSON.stringify({ event_id: id, event_type: "transaction.paid", data: { id: "txn_1" } });
      const time = Math.floor(Date.now() / 1000);
      const signature = secret && createHmac("sha256", secret).update(time + ":" + body).digest("hex");
      yield { body, headers: secret && { "paddle-signature": "ts=" + time + ";h1=" + signature } };
    }
  })()`;
  assert.deepEqual(
    await receive(t, "paddle", { PADDLE_API_KEY: "unused", PADDLE_SECRET: "secret" }, requests),
    ["200 200 401 401", ["evt_1 transaction.paid txn_1"]],
  );
});

test("Adyen, with a signature for each item", async (t) => {
  const item = (pspReference: string, eventDate: string, key = "00ff") => {
    const signed = `${pspReference}:P0:Shop:order-1:500:EUR:REFUND:true`;
    const hmacSignature = createHmac("sha256", Buffer.from(key, "hex")).update(signed).digest("base64");
    const fields = { originalReference: "P0", merchantAccountCode: "Shop", merchantReference: "order-1" };
    const event = { amount: { value: 500, currency: "EUR" }, eventCode: "REFUND", success: "true" };
    return {
      NotificationRequestItem: {
        ...fields,
        ...event,
        pspReference,
        eventDate,
        additionalData: { hmacSignature },
      },
    };
  };
  const lists = [
    [item("P1", "10:00")],
    [item("P1", "10:05"), item("P2", "10:05")],
    [item("P3", ""), item("P4", "", "0000")],
    [],
  ];
  const requests = lists.map((notificationItems) => ({ body: JSON.stringify({ notificationItems }) }));
  assert.deepEqual(await receive(t, "adyen", { ADYEN_HMAC_KEY: "00ff" }, requests), [
    "204 204 401 401",
    ["REFUND:P1:true REFUND P0", "REFUND:P2:true REFUND P0"],
  ]);
});

test("PayPal, whose API says yes, says no, or is down", async (t) => {
  const body =
    '{"id": "WH-1", "event_type": "PAYMENT.CAPTURE.COMPLETED", "resource": {"id": "C1", "rate": 1.50}}';
  const api = createServer((request, response) => {
    void text(request).then((question) => {
      const { authorization } = request.headers;
      if (request.url === "/v1/oauth2/token" && authorization === `Basic ${btoa("id:secret")}`)
        return response.end('{"access_token":"token"}');
      const { transmission_sig, webhook_id } = JSON.parse(question) as Record<string, string>;
      if (transmission_sig === "down" || authorization !== "Bearer token")
        return response.writeHead(500).end();
      const isGenuine = transmission_sig === "right" && webhook_id === "hook" && question.includes(body);
      return response.end(JSON.stringify({ verification_status: isGenuine ? "SUCCESS" : "FAILURE" }));
    });
  });
  const PAYPAL_API = `http://127.0.0.1:${await listen(t, api)}`;
  const env = { PAYPAL_API, PAYPAL_CLIENT_ID: "id", PAYPAL_SECRET: "secret", PAYPAL_WEBHOOK_ID: "hook" };
  const others = ["auth-algo", "cert-url", "transmission-id", "transmission-time"].map(
    (name) => [`paypal-${name}`, "x"] as const,
  );
  const requests = ["wrong", "down", "right", "right"].map((signature) => ({
    body,
    headers: { ...Object.fromEntries(others), "paypal-transmission-sig": signature },
  }));
  assert.deepEqual(await receive(t, "paypal", env, [...requests, { body }]), [
    "401 503 204 204 401",
    ["WH-1 PAYMENT.CAPTURE.COMPLETED C1"],
  ]);
});
