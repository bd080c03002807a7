import assert from "node:assert/strict";
import test from "node:test";
import { formats, PermanentError } from "../../src/index.ts";
import { httpCase, record, testReceiver } from "./support.ts";

const list = formats.custom(({ body }) =>
  (JSON.parse(Buffer.from(body!).toString()) as { id?: string }[]).map((event) => ({
    producer: "mailer",
    id: event.id,
    payload: JSON.stringify(event),
  })),
);
const events = (ids: string) => ({ body: JSON.stringify([...ids].map((id) => ({ id }))) });

test("each event of a list is applied once, also if another list repeats it", async (t) => {
  const { send, effects, quarantined } = await httpCase(t, { identity: list, verify: false });
  for (const ids of ["abc", "bcd", "", "d"]) assert.equal((await send(events(ids))).status, 204);
  assert.equal((await send({ body: '[{"id":"e"},{"name":"f"}]' })).status, 202);
  assert.deepEqual(await effects(), { a: 1, b: 1, c: 1, d: 1, e: 1 });
  assert.equal((await quarantined()).length, 1);
});

test("settledStatus answers all that is settled, and nothing else", async (t) => {
  const { send, inboxWith } = await httpCase(t, {
    identity: list,
    verify: false,
    settledStatus: 200,
    handler(message, context) {
      if (message.id === "q") throw new PermanentError("unknown");
      if (message.id === "f") throw new Error("not now");
      return message.id === "r" ? new Response(null, { status: 201 }) : record(message, context);
    },
  });
  const statuses = [];
  for (const ids of ["a", "a", "", "q", "q", "bc", "dq", "r", "f", "ef"])
    statuses.push((await send(events(ids))).status);
  assert.deepEqual(statuses, [200, 200, 200, 200, 200, 200, 200, 201, 500, 503]);
  for (const body of ["not JSON", '[{"id":"a","other":1}]']) assert.equal((await send({ body })).status, 200);
  assert.throws(
    () =>
      testReceiver({ inboxWith }, { identity: "idempotency-key", principal: () => ({}), settledStatus: 200 }),
    /settledStatus is for webhooks/,
  );
});

test("verify sees the URL as its sender wrote it, also behind a proxy", async (t) => {
  const seen: string[] = [];
  const { send, port, receiver } = await httpCase(t, {
    identity: list,
    verify: ({ url, request }) => seen.push(`${request.method} ${url}`) > 0,
  });
  const path = "/status?name=O'Hara&b=%7e";
  const proxied = { "x-forwarded-proto": "https, http", "x-forwarded-host": "shop.example, inner" };
  for (const headers of [
    {},
    proxied,
    { forwarded: 'for=192.0.2.1;proto=https;host="shop.example:8443", host=inner' },
  ])
    await send({ ...events(""), path, headers });
  await receiver(
    new Request("http://inner:3000/status?a=1", { method: "POST", headers: proxied, body: "[]" }),
  );
  assert.deepEqual(seen, [
    `POST http://127.0.0.1:${port}${path}`,
    `POST https://shop.example${path}`,
    `POST https://shop.example:8443${path}`,
    "POST https://shop.example/status?a=1",
  ]);
});
