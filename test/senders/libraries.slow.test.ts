import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { Webhook } from "standardwebhooks";
import Stripe from "stripe";
import { verifyOf } from "../../src/webhooks/verify/verify.ts";
import { senderIn } from "../../src/message/senders/sender.ts";
import { installPackages } from "../support/install-packages.ts";
import { altered, cases, genuine, type Case } from "./support.ts";

const directory = await installPackages("senders", {
  "@adyen/api-library": "32.3.0",
  "@octokit/webhooks-methods": "6.0.0",
  "@paddle/paddle-node-sdk": "3.10.0",
  "@sendgrid/eventwebhook": "8.0.0",
  "@shopify/shopify-api": "13.1.0",
  "@slack/bolt": "5.2.0",
  twilio: "6.3.1",
});
const require = createRequire(join(directory, "package.json"));

/** The parts of the vendors' libraries that these tests call. */
interface Libraries {
  "@adyen/api-library": { hmacValidator: new () => { validateHMAC(item: unknown, key: string): boolean } };
  "./node_modules/@octokit/webhooks-methods/dist-node/index.js": {
    verify(secret: string, body: string, signature: string): Promise<boolean>;
  };
  "@paddle/paddle-node-sdk": {
    Paddle: new (key: string) => {
      webhooks: { isSignatureValid(body: string, secret: string, signature: string): Promise<boolean> };
    };
  };
  "@sendgrid/eventwebhook": {
    EventWebhook: new () => {
      convertPublicKeyToECDSA(key: string): unknown;
      verifySignature(key: unknown, body: string, signature: string, time: string): boolean;
    };
  };
  "@shopify/shopify-api/adapters/web-api": unknown;
  "@shopify/shopify-api": {
    shopifyApi(options: object): { webhooks: { validate(given: object): Promise<{ valid: boolean }> } };
  };
  "@slack/bolt": { isValidSlackRequest(given: object): boolean };
  twilio: {
    validateRequest(
      token: string,
      signature: string,
      url: string,
      fields: object,
      algorithm?: string,
    ): boolean;
    getExpectedTwilioSignature(token: string, url: string, fields: object, algorithm?: string): string;
  };
}
const load = <Name extends keyof Libraries>(name: Name): Libraries[Name] => require(name) as Libraries[Name];

interface Sent {
  readonly request: Request;
  readonly body: string;
  readonly secret: string;
  readonly header: (name: string) => string;
}

/** Each vendor's own check. It may also refuse by throwing. */
const theirs: Readonly<Record<Exclude<keyof typeof cases, "meta">, (sent: Sent) => unknown>> = {
  stripe: ({ body, header, secret }) =>
    Stripe.webhooks.constructEvent(body, header("stripe-signature"), secret),
  github: ({ body, header, secret }) =>
    load("./node_modules/@octokit/webhooks-methods/dist-node/index.js").verify(
      secret,
      body,
      header("x-hub-signature-256"),
    ),
  async shopify({ body, request, secret }) {
    load("@shopify/shopify-api/adapters/web-api");
    const options = {
      apiKey: "key",
      apiSecretKey: secret,
      hostName: "localhost",
      apiVersion: "2026-01",
      logger: { level: 0 },
    };
    const { webhooks } = load("@shopify/shopify-api").shopifyApi(options);
    return (await webhooks.validate({ rawBody: body, rawRequest: request })).valid;
  },
  standardWebhooks: ({ body, request, secret }) =>
    new Webhook(secret).verify(body, Object.fromEntries(request.headers)),
  twilio: ({ body, header, request, secret }) =>
    load("twilio").validateRequest(
      secret,
      header("x-twilio-signature"),
      request.url,
      Object.fromEntries(new URLSearchParams(body)),
    ),
  sendgrid({ body, header, secret }) {
    const library = new (load("@sendgrid/eventwebhook").EventWebhook)();
    const [signature, time] = ["signature", "timestamp"].map((name) =>
      header(`x-twilio-email-event-webhook-${name}`),
    );
    return library.verifySignature(library.convertPublicKeyToECDSA(secret), body, signature!, time!);
  },
  paddle: ({ body, header, secret }) =>
    new (load("@paddle/paddle-node-sdk").Paddle)("unused").webhooks.isSignatureValid(
      body,
      secret,
      header("paddle-signature"),
    ),
  adyen: ({ body, secret }) =>
    (
      JSON.parse(body) as { notificationItems: { NotificationRequestItem: unknown }[] }
    ).notificationItems.every((one) =>
      new (load("@adyen/api-library").hmacValidator)().validateHMAC(one.NotificationRequestItem, secret),
    ),
  slack: ({ body, header, secret }) =>
    load("@slack/bolt").isValidSlackRequest({
      signingSecret: secret,
      body,
      headers: {
        "x-slack-signature": header("x-slack-signature"),
        "x-slack-request-timestamp": Number(header("x-slack-request-timestamp")),
      },
    }),
};

const ours = async ({ make, secret }: Case, request: Request, url = request.url): Promise<boolean> =>
  verifyOf(
    senderIn(make({ secret }))!,
    Date.now,
  )({
    headers: request.headers,
    body: Buffer.from(await request.clone().text()),
    url,
    request,
    query: () => assert.fail("A preset needs no lookup."),
  });

async function withHeader(request: Request, name: string, value: string | undefined): Promise<Request> {
  const headers = new Headers(request.headers);
  if (value === undefined) headers.delete(name);
  else headers.set(name, value);
  return new Request(request.url, { method: "POST", headers, body: await request.clone().text() });
}

for (const [name, check] of Object.entries(theirs))
  test(`${name}: its vendor's library and we agree on genuine, altered, unsigned and old requests`, async (t) => {
    // Paddle's library refuses a signature after five seconds, which a busy machine may need.
    t.mock.timers.enable({ apis: ["Date"], now: Date.now() });
    const one: Case = cases[name as keyof typeof cases];
    async function verdict(request: Request): Promise<boolean> {
      const sent = {
        request,
        body: await request.clone().text(),
        secret: one.secret,
        header: (key: string) => request.headers.get(key) ?? "",
      };
      const vendor = await Promise.resolve(sent)
        .then(check)
        .then(Boolean, () => false);
      assert.equal(await ours(one, request), vendor, JSON.stringify([...request.headers]));
      return vendor;
    }
    const request = genuine(one, 1, 2);
    assert.equal(await verdict(request), true);
    assert.equal(await verdict(await altered(request.clone())), false);
    for (const header of senderIn(one.make({}))!.sender.signatureHeaders ?? []) {
      const value = request.headers.get(header);
      if (value === null) continue;
      const changed = value.slice(0, -4) + (value.at(-4) === "1" ? "2" : "1") + value.slice(-3);
      // The last characters of SendGrid's base64 may be padding.
      const wrong =
        name === "sendgrid" ? value.slice(0, 9) + (value[9] === "1" ? "2" : "1") + value.slice(10) : changed;
      for (const other of [undefined, wrong])
        assert.equal(await verdict(await withHeader(request, header, other)), false);
    }
    t.mock.timers.tick(600_000);
    assert.equal(await verdict(request), !["stripe", "standardWebhooks", "paddle", "slack"].includes(name));
  });

test("twilio: we take what its library signs, with each spelling of the URL, each algorithm and repeated fields", async () => {
  const fields = { MessageSid: "SM1", MediaUrl: ["b", "a", "a"] };
  const body = "MessageSid=SM1&MediaUrl=b&MediaUrl=a&MediaUrl=a";
  const called = "https://shop.example/sms?name=O'Neil";
  const urls = [called, "https://shop.example:443/sms?name=O'Neil", "https://shop.example/other"];
  for (const algorithm of ["HMAC_SHA1", "HMAC_SHA256"])
    for (const url of urls) {
      const signature = load("twilio").getExpectedTwilioSignature("token", url, fields, algorithm);
      const headers = {
        "x-twilio-signature": signature,
        "x-twilio-webhooks-signature-settings": `key=k,algorithm=${algorithm}`,
      };
      const expected = load("twilio").validateRequest("token", signature, called, fields, algorithm);
      assert.equal(expected, !url.endsWith("other"));
      assert.equal(
        await ours(cases.twilio, new Request(called, { method: "POST", headers, body }), called),
        expected,
      );
    }
});

test("meta: the signature is the HMAC of the raw body, as its documentation says", async () => {
  const body = '{"object":"page","note":"\\u00fc"}';
  const headers = { "x-hub-signature-256": `sha256=${createHmac("sha256", "s").update(body).digest("hex")}` };
  const post = (text: string): Request =>
    new Request("http://localhost/", { method: "POST", headers, body: text });
  assert.equal(await ours(cases.meta, post(body)), true);
  assert.equal(await ours(cases.meta, post(JSON.stringify(JSON.parse(body)))), false);
});
