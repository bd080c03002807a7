// A response with a status of 2xx may report a failure in its body, and may have its request with it.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { request } from "gaxios";
import { createAdmin } from "../../../src/operate/admin.ts";
import { httpDestination, webhookDestination, type Destination } from "../../../src/relay.ts";
import { sent } from "../../../src/relay/answer.ts";
import { testOutbox } from "../../outbox/support.ts";
import { effect, startRelay, until } from "../../relay/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";

const token = "q7Lm2Xv9Rk4Tz8Wp";
const failures: Readonly<Record<string, string>> = {
  slack: `{"ok":false,"error":"invalid_auth","token":"${token}"}`,
  graphql: '{"data":null,"errors":[{"message":"Throttled"}]}',
  rpc: ' [{"jsonrpc":"2.0","id":1,"error":{"code":-32000}}]',
  duplicate: '{"success":false,"reason":"duplicate"}',
};
const successes: Readonly<Record<string, string>> = {
  "no-errors": '{"data":null,"errors":[]}',
  partial: '{"data":{"id":1},"errors":[{"message":"No avatar."}]}',
  nested: '{"id":1,"check":{"ok":false}}',
  text: "{ok: false, said the server",
  empty: "",
  large: JSON.stringify({ ok: true, rows: "x".repeat(1_000_000) }),
};
const bodies = { ...failures, ...successes };
const ids = Object.keys(bodies);

/** Responds with the body that the path names. Any other body never ends. `paths` has each request. */
async function receiver(t: TestContext) {
  const paths: string[] = [];
  const server = createServer(({ url }, response) => {
    const name = url!.slice(1);
    paths.push(name);
    const type = name === "events" ? "text/event-stream" : "application/json; charset=utf-8";
    response.writeHead(200, { "content-type": type, "set-cookie": `session=${token}` });
    if (name in bodies) response.end(bodies[name]);
    else response.write('{"id":');
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { paths, url: ({ id }: { readonly id: string }) => `http://127.0.0.1:${port}/${id}` };
}

/** Sends an effect for each name, and waits until each has an attempt. */
async function sendAll(t: TestContext, names: readonly string[], there: Destination, key?: string) {
  const place = await testOutbox(t);
  const effects = names.map((id) => effect(id, { key, tenant: "acme" }));
  await place.commit((client) => place.outbox.sendAll(client, effects));
  await startRelay(t, place, { there });
  const attempts = (await until(place.attempts, (all) => all.length >= names.length)).toSorted();
  return { ...place, attempts, entries: await createAdmin({ store: place.store }).listQuarantine() };
}

const each = (names: readonly string[], outcome: string) => names.map((id) => `${id}: ${outcome}`).sort();
const local = { allowPrivateAddresses: true };
const headers = { authorization: `Bearer ${token}` };
type Url = Awaited<ReturnType<typeof receiver>>["url"];

const ways: Readonly<Record<string, (url: Url) => Destination>> = {
  httpDestination: (url) => httpDestination({ url, headers, ...local }),
  "a judge that leaves it to the rules": (url) =>
    httpDestination({ url, headers, judge: () => undefined, ...local }),
  fetch: (url) => ({ deliver: async (one) => sent(await fetch(url(one))) }),
  "a list of promises": (url) => ({ deliver: async (one) => sent([fetch(url(one))]) }),
  "a client that parses the body": (url) => ({
    deliver: async (one) => sent(await request({ url: url(one), noProxy: ["127.0.0.1"] })),
  }),
};

for (const [way, destination] of Object.entries(ways))
  test(`a 2xx whose body reports a failure goes to quarantine after one call, and holds no key: ${way}`, async (t) => {
    const { url, paths } = await receiver(t);
    const { attempts, entries } = await sendAll(t, ids, destination(url), "k");
    const failed = Object.keys(failures);
    assert.deepEqual(
      attempts,
      [...each(failed, "ambiguous"), ...each(Object.keys(successes), "sent")].sort(),
    );
    assert.deepEqual(paths, ids);
    assert.deepEqual(
      entries.map(({ messageId, code }) => `${messageId}: ${code}`).sort(),
      each(failed, "destination-unclear"),
    );
    for (const { error } of entries) assert.match(error, /^The effect may have arrived\./);
    assert.ok(!JSON.stringify(entries).includes(token));
  });

test("a judge may accept such a body, and the entry of another one quotes the reason", async (t) => {
  const { url } = await receiver(t);
  const there = httpDestination({
    url,
    judge: ({ body }) => (body.includes("duplicate") ? sent(body) : undefined),
    ...local,
  });
  const { attempts, entries } = await sendAll(t, ["duplicate", "graphql"], there);
  assert.deepEqual(attempts, ["duplicate: sent", "graphql: ambiguous"]);
  assert.match(entries[0]!.error, /judge\. HTTP 200: .*Throttled/);
});

test("a customer's 2xx confirms a webhook, whatever its body says", async (t) => {
  const { url } = await receiver(t);
  const secret = `whsec_${Buffer.alloc(32, 1).toString("base64")}`;
  const there = webhookDestination({ endpoint: (one) => ({ url: url(one), secret }), ...local });
  assert.deepEqual((await sendAll(t, ids, there)).attempts, each(ids, "sent"));
});

test("the failure in a response counts for each effect of a batch", async (t) => {
  const { url } = await receiver(t);
  const { attempts } = await sendAll(t, ["a", "b", "c"], {
    async deliverBatch(effects) {
      const response = await fetch(url({ id: "slack" }));
      return effects.map(() => sent(response));
    },
  });
  assert.deepEqual(attempts, each(["a", "b", "c"], "ambiguous"));
});

test("a response counts as sent if its body stays open, or if the function has read it", async (t) => {
  const { url } = await receiver(t);
  const names = ["open", "events", "duplicate"];
  const { attempts } = await sendAll(t, names, {
    timeoutMs: 2_000,
    async deliver(one, { signal }) {
      const response = await fetch(url(one), { signal });
      if (one.id === "duplicate") await response.json();
      return sent(response);
    },
  });
  assert.deepEqual(attempts, each(names, "sent"));
});

test("of a response that has its request, only the body is stored", async (t) => {
  const { url } = await receiver(t);
  const config = { headers, data: token };
  const response = { status: 200, headers: { "set-cookie": token } };
  const results: Readonly<Record<string, unknown>> = {
    gaxios: await request({ url: url({ id: "nested" }), method: "POST", noProxy: ["127.0.0.1"], ...config }),
    axios: { ...response, config, request: {}, data: { id: 2 } },
    inside: { charge: [{ ...response, config, data: { id: 3 } }] },
    toJSON: { ...response, request: config, body: { id: 4 }, toJSON: () => ({ req: config }) },
    "no request": { statusCode: 202, headers: { "x-message-id": "m5" } },
    "no response": { id: 6, status: "active", config: {}, headers: {} },
  };
  const { pool } = await sendAll(t, Object.keys(results), { deliver: async ({ id }) => sent(results[id]) });
  const { rows } = await pool.query<{ id: string; result: string }>(
    "select message_id as id, result from attempt",
  );
  assert.deepEqual(Object.fromEntries(rows.map(({ id, result }) => [id, JSON.parse(result)])), {
    ...results,
    gaxios: { id: 1, check: { ok: false } },
    axios: { id: 2 },
    inside: { charge: [{ id: 3 }] },
    toJSON: { id: 4 },
  });
});
