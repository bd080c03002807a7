import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { Webhook } from "standardwebhooks";
import { httpDestination, webhookDestination, type Destination } from "../../../src/relay.ts";
import { isAgain, isGone } from "../../../src/relay/answer.ts";
import { destinationSettings } from "../../../src/relay/destination-settings.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { verdictOf } from "../../../src/relay/verdict.ts";
import { taken } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";

const key = Buffer.alloc(32, 0xfb);
const secret = `whsec_${key.toString("base64")}`;
const local = { allowPrivateAddresses: true };

/** By default it responds with the status in the path, or 200. */
async function receiver(t: TestContext, respond?: (response: ServerResponse) => unknown) {
  const seen: IncomingHttpHeaders[] = [];
  const server = createServer(({ url, headers: { host: _h, connection: _c, ...headers } }, response) => {
    seen.push(headers);
    if (respond) respond(response);
    else response.writeHead(Number(url!.slice(1)) || 200).end();
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  return { seen, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

const send = (destination: Destination, more: Parameters<typeof taken>[0] = {}) =>
  destination.deliver!(effectOf("there", taken(more)), { signal: AbortSignal.timeout(20_000) });

test("a plain request has the user's headers, the content type, the key and signatures, also after a redirect", async (t) => {
  const { url, seen } = await receiver(t, (response) =>
    response.writeHead(response.req.url === "/old" ? 307 : 200, { location: "/" }).end(),
  );
  const headers = { "Content-Type": "application/json", "x-own": "1", "ce-id": "mine", ce_kind: "a b" };
  const effect = { headers, key: "k", type: "paid", time: new Date(0) };
  await send(httpDestination({ url, plain: true }), effect);
  await send(httpDestination({ url: `${url}/old`, plain: true }), effect);
  await send(webhookDestination({ endpoint: () => ({ url, secret }), plain: true, ...local }), effect);
  const { "Content-Type": type, ...own } = headers;
  const plain = { ...own, "content-type": type, "content-length": "2", "idempotency-key": '"m1"' };
  const { "webhook-id": _i, "webhook-timestamp": _t, "webhook-signature": _s, ...unsigned } = seen[3]!;
  assert.deepEqual([seen[0], seen[2], unsigned], [plain, plain, plain]);
  new Webhook(secret).verify("{}", seen[3] as Record<string, string>);
  assert.throws(() => httpDestination({ url, plain: "false" as never }), /plain must be/);
});

test("an endpoint's headers are trimmed, replace neither the option's nor a signature, and are in no answer", async (t) => {
  const { url, seen } = await receiver(t);
  const headers = { Authorization: "Bearer abc\n", "X-Shop": "theirs", "webhook-id": "theirs" };
  const endpoint = () => ({ url: `${url}/401`, secret, headers });
  const answer = await send(webhookDestination({ endpoint, headers: { "x-shop": " ours\r\n" }, ...local }));
  const { authorization, "x-shop": shop, "webhook-id": id } = seen[0]!;
  assert.deepEqual([authorization, shop, id], ["Bearer abc", "ours", "m1"]);
  assert.doesNotMatch(inspect(answer), /Bearer/);
});

test("a row whose column headers holds something else is sent without it", async (t) => {
  const { url, seen } = await receiver(t);
  for (const headers of [undefined, null, "a: b", ["a"], { a: null }])
    await send(
      webhookDestination({ endpoint: () => ({ url, secret, headers: headers as never }), ...local }),
    );
  assert.equal(seen.length, 5);
  for (const one of seen) assert.deepEqual(Object.keys(one), Object.keys(seen[0]!));
});

test("only a webhook whose content is refused slows down to an hour, unless maxDelayMs is stated", async (t) => {
  const { url } = await receiver(t);
  t.mock.method(Math, "random", () => 1);
  async function waitOf(destination: Destination, attempts = 15) {
    const call = { answer: await send(destination), tookMs: 1, counts: true };
    const verdict = verdictOf(taken({ attempts }), call, destinationSettings("there", destination));
    return "delayMs" in verdict ? verdict.delayMs : verdict.action;
  }
  const answering = (status: number, retry = {}) =>
    webhookDestination({ endpoint: () => ({ url: `${url}/${status}`, secret }), retry, ...local });
  for (const status of [400, 413, 415, 422]) assert.equal(await waitOf(answering(status)), 3_600_000);
  for (const status of [301, 401, 403, 404, 405, 409, 429, 500, 503])
    assert.equal(await waitOf(answering(status)), 300_000);
  assert.equal(await waitOf(answering(400), 0), 1_000);
  assert.equal(await waitOf(answering(400, { maxDelayMs: 300_000 })), 300_000);
  assert.equal(await waitOf(httpDestination({ url: `${url}/400` })), "quarantine");
});

test("a secret that is not in standard base64 signs the same, with one warning that does not show it", async (t) => {
  const { url, seen } = await receiver(t);
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const secrets = [`${secret}\n`, `whsec_${key.toString("base64url")}`, secret.replace("=", "")];
  const destination = webhookDestination({
    endpoint: ({ tenant }) => ({ url, secret: secrets[Number(tenant)]! }),
    ...local,
  });
  for (const tenant of "012") await send(destination, { tenant });
  for (const one of seen) new Webhook(secret).verify("{}", one as Record<string, string>);
  assert.equal(warn.mock.callCount(), 1);
  const text = String(warn.mock.calls[0]!.arguments[0]);
  assert.match(text, /secret of tenant "1"/);
  assert.ok(!text.includes(secrets[1]!.slice(6, 14)));
});

test("a 410 whose body stays open ends the webhook", async (t) => {
  const { url } = await receiver(t, (response) => response.writeHead(410).write("gone"));
  const endpoint = () => ({ url, secret });
  assert.ok(isGone(await send(webhookDestination({ endpoint, timeoutMs: 500, ...local }))));
});

test("users of endpoint are not told about the option url", async (t) => {
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  const destination = webhookDestination({ endpoint: () => new Promise(() => undefined), timeoutMs: 20 });
  destination.recipientOf!(effectOf("there", taken()));
  assert.doesNotMatch(String(warn.mock.calls[0]!.arguments[0]), /url/);
  // The lookup's timer does not keep the process alive.
  await receiver(t);
  const answer = await send(destination);
  assert.ok(isAgain(answer));
  assert.match(String(answer.error), /function for endpoint did not answer/);
});
