// A handler's refusal never becomes a 2xx, and a caller that acts on the answer gets a 2xx only for what was applied.
import assert from "node:assert/strict";
import test from "node:test";
import { z } from "zod";
import { as4 } from "../../src/edi.ts";
import {
  defineConsumer,
  formats,
  idempotent,
  PermanentError,
  quarantine,
  sql,
  type MessageHandler,
} from "../../src/index.ts";
import { stripe } from "../../src/senders.ts";
import { listFailing } from "../../src/store/stuck/failing.ts";
import { cases, signed } from "../senders/support.ts";
import { gate, until } from "../support/wait.ts";
import { by, fail, senders, vendorShop } from "./kept-support.ts";

const format = formats.json({ producer: "vendor", idPath: "/id", keyPath: "/key", typePath: "/type" });
const plain = (keepFailed: boolean, more = {}) => ({
  webhook: { verify: false as const, keepFailed, ...more },
  format,
});
const keeping = {
  "a sender that repeats": {},
  "a sender that sends once": { webhook: senders["sends once"]({ secret: "s" }) },
  keepFailed: plain(true),
};
const times = async (count: number, send: () => Promise<number>) => {
  const all: number[] = [];
  while (all.length < count) all.push(await send());
  return all;
};

test("a route with neither a preset nor keepFailed is refused, with both lines", () => {
  const define = (route: object) => () =>
    defineConsumer({ name: "shop", pool: fail, routes: { bank: { handler: fail, ...route } } });
  assert.throws(define({ webhook: { verify: { scheme: "github", secret: "s" } }, format }), {
    code: "invalid-option",
    message: /routes\.bank: [^]*keepFailed: true,[^]*keepFailed: false,/,
  });
  for (const route of [
    plain(true),
    plain(false),
    { webhook: stripe({ secret: "s" }), format },
    { webhook: { verify: false }, format: "shopify" },
    { webhook: { verify: false }, format: as4() },
    { webhook: { principal: () => ({ producer: "p" }) }, format: "idempotency-key" },
  ])
    define(route)();
});

for (const [name, route] of Object.entries(keeping)) {
  test(`with ${name}, a refusal rolls back and keeps its status in a pause, in quarantine and after a discard`, async (t) => {
    const handler: MessageHandler = async (_, { tx }) => {
      await tx.query("insert into booking (entry) values ('half')");
      return Response.json({ why: "blocked" }, { status: 403 });
    };
    const { replica, admin, pause, bookings } = await vendorShop(t, { ...route, handler });
    const one = replica();
    assert.deepEqual(await (await one.send(1)).json(), { why: "blocked" });
    await pause();
    assert.equal(await replica().status(1), 403);
    await admin.resume("shop", by);
    const other = replica();
    assert.deepEqual(new Set(await times(12, () => other.status(1))), new Set([403]));
    assert.equal(await admin.countQuarantine(), 1);
    await admin.decideMany("discard", {}, { ...by, expected: 1 });
    assert.deepEqual([await other.status(1), await bookings()], [403, []]);
  });

  test(`with ${name}, a refused webhook gets a 2xx once it is applied`, async (t) => {
    const { replica, state, booked } = await vendorShop(t, route);
    const one = replica();
    await one.start();
    state.trouble = () => Response.redirect("http://localhost/elsewhere", 302);
    assert.equal((await one.send(1)).headers.get("location"), "http://localhost/elsewhere");
    state.trouble = undefined;
    assert.deepEqual([await booked(1), await one.status(1)], [["a1"], 204]);
  });

  test(`with ${name} and no worker, each repeat runs the handler at once`, async (t) => {
    const { replica, state, bookings, waiting } = await vendorShop(t, route);
    const one = replica();
    state.trouble = fail;
    const statuses = await times(2, () => one.status(1));
    state.trouble = undefined;
    assert.deepEqual([...statuses, await one.status(1)], [500, 500, 204]);
    assert.deepEqual([await bookings(), await waiting()], [["a1"], []]);
  });
}

test("without ids, a refused webhook keeps its status if its repeat is stored beside it", async (t) => {
  const handler: MessageHandler = () => new Response(null, { status: 403 });
  const { replica, pause, retryNow, waiting } = await vendorShop(t, { handler, protect: idempotent() });
  assert.equal(await replica().status(1), 403);
  await pause();
  await retryNow();
  assert.equal(await replica().status(1), 403);
  assert.equal((await waiting()).length, 2);
});

test("a webhook that only the worker has refused gets that status from quarantine", async (t) => {
  const { replica, state, admin, pause } = await vendorShop(t, { retry: { maxAttempts: 1 } });
  await pause();
  assert.equal(await replica().status(1), 202);
  await admin.resume("shop", by);
  state.trouble = () => new Response(null, { status: 403 });
  await replica().runDue();
  assert.deepEqual([await admin.countQuarantine(), await replica().status(1)], [1, 403]);
});

test("a thrown refusal reaches the client of an Idempotency-Key each time, and is not stored", async (t) => {
  const route = { webhook: { principal: () => ({ producer: "ann" }) }, format: "idempotency-key" } as const;
  const { replica, state, admin } = await vendorShop(t, route);
  // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- Some frameworks throw responses.
  state.trouble = () => Promise.reject(new Response(null, { status: 402 }));
  const { fetch } = replica().consumer.route("a" as never);
  const request = { method: "POST", body: "{}", headers: { "idempotency-key": '"k"' } };
  const statuses = await times(
    7,
    async () => (await fetch(new Request("http://localhost/", request))).status,
  );
  assert.deepEqual([new Set(statuses), await admin.countQuarantine()], [new Set([402]), 0]);
});

test("a service's response that a handler throws is a failure, and does not reach the sender", async (t) => {
  const { replica, state } = await vendorShop(t);
  const ofService = Object.defineProperty(new Response(null, { status: 410 }), "url", {
    value: "http://localhost/api",
  });
  // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- `if (!response.ok) throw response` is common.
  state.trouble = () => Promise.reject(ofService);
  assert.equal(await replica().status(1), 500);
  state.trouble = () =>
    Promise.reject(new Error("The API has failed.", { cause: new Response(null, { status: 410 }) }));
  assert.equal(await replica().status(2), 500);
});

test("with keepFailed: false, nothing waits or goes to quarantine, and only what is applied gets a 2xx", async (t) => {
  const validate = z.object({ note: z.string().max(9) });
  const { replica, state, admin, pause, waiting, bookings } = await vendorShop(t, {
    ...plain(false),
    validate,
  });
  const one = replica();
  await one.start();
  const troubles = [
    [fail, 500],
    [() => new Response(null, { status: 403 }), 403],
    [() => quarantine("There is no such user."), 422],
    [() => Promise.reject(new PermanentError("There is no such user.")), 422],
  ] as const;
  for (const [id, [trouble, status]] of troubles.entries()) {
    state.trouble = trouble;
    assert.deepEqual(new Set(await times(7, () => one.status(id))), new Set([status]));
  }
  state.trouble = undefined;
  assert.deepEqual(
    [
      await one.status(0),
      await one.status(0),
      await one.status(0, { note: "another" }),
      await one.status(8, { note: "far too long" }),
      await one.status(""),
    ],
    [204, 204, 422, 422, 400],
  );
  await pause();
  assert.equal(await replica().status(9), 503);
  assert.deepEqual([await waiting(), await admin.countQuarantine(), await bookings()], [[], 0, ["a0"]]);
});

test("with keepFailed: false, a request waits for its key beyond storeAfterMs, and is not stored behind a parked one", async (t) => {
  const { replica, state, waiting } = await vendorShop(
    t,
    plain(false, { storeAfterMs: 1 }),
    { retry: { delayMs: 600_000 } },
    { webhook: undefined },
  );
  const one = replica();
  await one.start();
  const [begun, goOn] = [gate(), gate()];
  state.trouble = () => (begun.open(), goOn.opened);
  const first = one.status(1);
  await begun.opened;
  const second = one.status(2);
  assert.equal(await one.status("", { key: "other" }), 400);
  goOn.open();
  assert.deepEqual([await first, await second], [204, 204]);

  state.trouble = fail;
  const route = one.consumer.route("b" as never);
  await route.accept({ producer: "vendor", id: "3", json: { id: "3", key: "k", note: "" } });
  await until(waiting, ([row]) => row?.state === "scheduled");
  state.trouble = undefined;
  assert.deepEqual([await one.status(4), await one.status(3), (await waiting()).length], [503, 409, 1]);
});

test("refusals of a hook are answers, so they raise no alarm", async (t) => {
  const { replica, state, admin, logged } = await vendorShop(t, plain(false));
  const one = replica();
  const service = await one.start();
  state.trouble = () => new Response(null, { status: 403 });
  assert.deepEqual(new Set(await one.statuses(1, 30, String)), new Set([403]));
  assert.deepEqual([(await service.health()).status, await admin.stuck({ afterMs: 0 })], ["ok", []]);
  assert.doesNotMatch(logged.join("\n"), /is failing/);
});

for (const keepFailed of [undefined, true])
  test(`a card authorization is never stored, with keepFailed ${keepFailed}`, async (t) => {
    const webhook = stripe({ secret: cases.stripe.secret, keepFailed });
    const handler: MessageHandler = ({ id }) => (id === "yes" ? sql`select 1` : fail());
    const { replica, admin, waiting } = await vendorShop(t, { webhook, handler });
    const { consumer, start } = replica();
    await start();
    const ask = async (id: string) =>
      (
        await consumer
          .route("a" as never)
          .fetch(signed(cases.stripe, { json: { id, type: "issuing_authorization.request" } }))
      ).status;
    assert.deepEqual(new Set(await times(7, () => ask("no"))), new Set([500]));
    assert.deepEqual([await ask("yes"), await waiting(), await admin.countQuarantine()], [204, [], 0]);
  });

test("with keepFailed: false, a list gets 422 if no repeat would help, and otherwise 503", async (t) => {
  const list = formats.custom(({ body }) => {
    const { id } = JSON.parse(Buffer.from(body!).toString()) as { id: string };
    return ["a", "b"].map((part) => ({ producer: "vendor", id: id + part, payload: "{}" }));
  });
  let second = (): unknown => undefined;
  const handler: MessageHandler = ({ id }) => (id.endsWith("a") ? quarantine("no") : second());
  const { replica } = await vendorShop(t, { ...plain(false), format: list, handler });
  const one = replica();
  assert.equal(await one.status(1), 422);
  second = fail;
  assert.equal(await one.status(2), 503);
});

test("with keepFailed: false, a list that has a conflict twice gets 422", async (t) => {
  let payload = "1";
  const twice = formats.custom(() => [0, 1].map(() => ({ producer: "vendor", id: "a", key: "k", payload })));
  const { replica } = await vendorShop(t, { ...plain(false), format: twice, handler() {} });
  const one = replica();
  assert.equal(await one.status(1), 204);
  payload = "2";
  assert.equal(await one.status(1), 422);
});

test("with keepFailed: false, a list gets 503 if a message beside the refused one is only busy", async (t) => {
  const list = formats.custom(({ body }) => {
    const ids = (JSON.parse(Buffer.from(body!).toString()) as { id: string }).id.split("");
    return ids.map((id) => ({ producer: "vendor", id, payload: "{}" }));
  });
  const [began, end] = [gate(), gate()];
  const handler: MessageHandler = ({ id }) => (id === "a" ? quarantine("no") : (began.open(), end.opened));
  const { replica } = await vendorShop(t, { ...plain(false), format: list, handler });
  const slow = replica().status("b");
  await began.opened;
  const other = replica();
  assert.equal(await other.status("ab"), 503);
  end.open();
  assert.deepEqual([await slow, await other.status("ab")], [204, 422]);
});

for (const [answer, status] of [
  [() => quarantine("no"), 422],
  [() => new Response(null, { status: 402 }), 402],
] as const)
  test(`with keepFailed: false, a failed message is no longer awaited after a final ${status}`, async (t) => {
    const { replica, state, store } = await vendorShop(t, plain(false));
    const one = replica();
    const awaited = async () => (await listFailing(store)).map(({ waitsFor }) => waitsFor);
    state.trouble = fail;
    assert.deepEqual([await one.status(1), await awaited()], [500, ["sender"]]);
    state.trouble = answer;
    assert.deepEqual([await one.status(1), await awaited()], [status, []]);
  });
