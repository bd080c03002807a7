import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test, type TestContext } from "node:test";
import { defineConsumer, formats, type RouteDefinition } from "../../src/index.ts";
import { pubsubPush } from "../../src/brokers/pubsub/push.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { books, shop } from "./support.ts";

const format = formats.json({ producer: "bank", idPath: "/id" });

async function serve(t: TestContext, bank: RouteDefinition) {
  const { options, bookings, closing } = await shop(t);
  const consumer = closing(defineConsumer({ ...options, routes: { bank } }));
  const service = await consumer.start({ port: 0, host: "127.0.0.1", signals: false });
  const url = `http://127.0.0.1:${service.port}/webhooks/bank`;
  const post = (id: string, query = "", headers = {}) =>
    fetch(url + query, { method: "POST", body: JSON.stringify({ id }), headers });
  /** Writes the beginning of a request. */
  function begin(headers: string, body = "") {
    const socket = connect(service.port!, "127.0.0.1").on("error", () => undefined);
    onTestEnd(t, () => void socket.destroy());
    socket.write(`POST /webhooks/bank HTTP/1.1\r\nHost: x\r\n${headers}\r\n\r\n${body}`);
    return { socket, answer: once(socket, "data").then(String, String) };
  }
  return { url, post, begin, bookings };
}

test("verify, principal and the handler of a question get one real Request, also through a copy of their argument", async (t) => {
  const seen: Request[] = [];
  let called = "";
  const { url, post } = await serve(t, {
    format,
    webhook: {
      keepFailed: false,
      verify(arrived) {
        called = arrived.url;
        seen.push({ ...arrived }.request);
        return true;
      },
      principal({ request }) {
        seen.push(request);
        request.headers.set("x-caller", "shop");
        return { tenant: "acme" };
      },
    },
    handler(message, context) {
      assert.equal(message.headers["x-caller"], "shop");
      seen.push({ ...context }.request!);
    },
  });
  assert.equal((await post("1", "?a=1", { "x-trace": "t" })).status, 204);
  assert.equal(called, `${url}?a=1`);
  assert.deepEqual([seen.length, new Set(seen).size], [3, 1]);
  const request = seen[0]!;
  assert.ok(request instanceof Request);
  assert.deepEqual(
    [request.method, request.url, request.headers.get("x-trace"), request.bodyUsed],
    ["POST", "http://localhost/webhooks/bank?a=1", "t", true],
  );
  await assert.rejects(request.text(), TypeError);
});

test("a receiver of the user's gets a Request with its body, even if it copies the properties of ours", async (t) => {
  const bodies: string[] = [];
  const { url, bookings } = await serve(t, {
    format,
    webhook: {
      receiver(route) {
        const ours = pubsubPush({ ...route, verify: false });
        const guard = async (request: Request): Promise<Response> => {
          bodies.push(await request.clone().text());
          return request.headers.has("x-key") ? ours(request) : new Response(null, { status: 403 });
        };
        return Object.assign(guard, ours);
      },
    },
    handler: books("bank"),
  });
  const [first, second] = ["1", "2"].map((id) =>
    JSON.stringify({
      subscription: "projects/shop/subscriptions/bank",
      message: { messageId: id, data: btoa(JSON.stringify({ id })) },
    }),
  );
  assert.equal((await fetch(url, { method: "POST", body: first! })).status, 403);
  assert.equal((await fetch(url, { method: "POST", body: second!, headers: { "x-key": "k" } })).status, 204);
  assert.deepEqual(bodies, [first, second]);
  assert.equal((await bookings()).length, 1);
});

test("a body that is too large, too slow or cut off is refused, and uses up no id", async (t) => {
  const { post, begin, bookings } = await serve(t, {
    format,
    webhook: { keepFailed: true, verify: false, maxBodyBytes: 100, bodyTimeoutMs: 2_000 },
    handler: books("bank"),
  });
  const whole = '{"id":"1"}';
  begin("Content-Length: 20", whole).socket.end();
  assert.match(await begin("Content-Length: 100000000").answer, /^HTTP\/1\.1 413 /);
  const endless = begin("Transfer-Encoding: chunked", `a\r\n${whole}\r\n100\r\n${" ".repeat(256)}\r\n`);
  assert.match(await endless.answer, /^HTTP\/1\.1 413 [^]*connection: close/i);
  assert.match(await begin("Content-Length: 20", whole).answer, /^HTTP\/1\.1 408 /);
  assert.deepEqual(await bookings(), []);
  assert.equal((await post("1")).status, 204);
  assert.equal((await bookings()).length, 1);
});
