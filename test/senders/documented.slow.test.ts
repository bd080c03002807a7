import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { listen } from "../webhooks/support.ts";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, examplesOf, runExample } from "../support/run-example.ts";

const examples = [
  ...examplesOf("docs/sources/own-senders.md"),
  ...["graph", "paypal", "mollie"].map((name) =>
    readFileSync(new URL(`../../examples/senders/${name}.ts`, import.meta.url), "utf8"),
  ),
];

interface Sent {
  readonly body?: string;
  readonly headers?: Record<string, string>;
  readonly path?: string;
}

/** Posts requests to a server with an example's sender. Returns the statuses, each with its body if it is 200, and what was applied. */
async function receive(t: TestContext, name: string, env: Record<string, string>, requests: readonly Sent[]) {
  const database = await exampleDatabase(t);
  await database.pool.query("create table applied (what text)");
  const needed = name === "paypal" ? 'clientId: "id", webhookId: "hook"' : "";
  const code = `${examples.find((example) => example.includes(`export const ${name} =`))}
    import pg from "pg";
    import { defineConsumer, sql } from "transactional-inbox";
    const handler = ({ id, type, key }) => sql\`insert into applied values (\${[id, type, key].join(" ")})\`;
    const webhook = ${name}({ secret: "secret", path: "/hooks", storeAfterMs: 60_000, toleranceMs: 3_600_000, ${needed} });
    const service = await defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url }),
      routes: { hooks: { webhook, handler } },
    }).start({ port: 0, host: "127.0.0.1" });
    for (const { path = "/hooks", ...sent } of ${JSON.stringify(requests)}) {
      const answer = await fetch("http://127.0.0.1:" + service.port + path, { method: "POST", ...sent });
      console.log(answer.status + (answer.status === 200 ? await answer.text() : ""));
    }
    await service.stop();`;
  const stdout = await runExample(t, database, name, code, env);
  const { rows } = await database.pool.query<{ what: string }>(
    'select what from applied order by what collate "C"',
  );
  return [stdout.trim().split("\n").join(" "), rows.map(({ what }) => what)];
}

test("the examples compile under strict, and each has under 60 lines", () => {
  assert.equal(examples.length, 4);
  assert.deepEqual(compileErrors(examples), []);
  for (const example of examples) assert.ok(example.split("\n").length < 60);
});

test("Acme, which signs a time and takes only 200", async (t) => {
  const body = '{"id":"e1","type":"paid","order":"o1"}';
  const sent = (secret: string, age = 0): Sent => {
    const time = String(Math.floor(Date.now() / 1_000) - age);
    const signature = createHmac("sha256", secret).update(`${time}.${body}`).digest("hex");
    return { body, headers: { "acme-time": time, "acme-signature": signature } };
  };
  const requests = [sent("wrong"), sent("secret", 7_200), { body }, sent("secret"), sent("secret")];
  assert.deepEqual(await receive(t, "acme", {}, requests), ["401 401 401 200 200", ["e1 paid o1"]]);
});

test("Microsoft Graph, with its handshake and lists that overlap", async (t) => {
  const sent = (clientState: string, ...etags: string[]): Sent => ({
    body: JSON.stringify({
      value: etags.map((etag) => ({
        clientState,
        subscriptionId: "s",
        changeType: "updated",
        resourceData: { id: "m", "@odata.etag": etag },
      })),
    }),
  });
  const requests = [
    { path: "/hooks?validationToken=a%3A+b" },
    sent("secret", "1", "2"),
    sent("secret", "2"),
    sent("wrong", "3"),
    sent("secret"),
    {},
  ];
  assert.deepEqual(await receive(t, "graph", {}, requests), [
    "200a: b 204 204 401 401 401",
    ["s:updated:m:1 updated m", "s:updated:m:2 updated m"],
  ]);
});

test("Mollie, which sends one id for a payment and its refund", async (t) => {
  const payment = {
    resource: "payment",
    id: "tr_1",
    status: "paid",
    amount: { value: "5.00", currency: "EUR" },
  };
  const refund = { ...payment, resource: "refund", id: "re_1", status: "refunded" };
  const answers = [undefined, payment, payment, { ...payment, _embedded: { refunds: [refund] } }];
  const api = createServer(({ url, headers }, response) => {
    if (!url!.startsWith("/v2/payments/tr_1?") || headers.authorization !== "Bearer secret")
      return response.writeHead(404).end();
    const answer = answers.shift();
    return response.writeHead(answer ? 200 : 500).end(JSON.stringify(answer));
  });
  const env = { MOLLIE_API: `http://127.0.0.1:${await listen(t, api)}` };
  const requests = ["tr_1", "tr_1", "tr_1", "tr_1", "tr_2", "../x"].map((id) => ({ body: `id=${id}` }));
  assert.deepEqual(await receive(t, "mollie", env, requests), [
    "503 200 200 200 200 401",
    ["re_1:refunded refund.refunded tr_1", "tr_1:paid payment.paid tr_1"],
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
  const env = { PAYPAL_API };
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
