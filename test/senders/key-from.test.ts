import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { defineConsumer, formats, sql, type Message, type RouteDefinition } from "../../src/index.ts";
import { defineSender, stripe, type SenderOptions } from "../../src/senders.ts";
import { shop } from "../consumer/support.ts";
import { cases, genuine, signed, type Case } from "./support.ts";

const patient = { storeAfterMs: 600_000 };
const book = ({ id, key }: Message) => sql`insert into public.booking (entry) values (${`${id} ${key}`})`;

async function keyedShop(t: TestContext) {
  const place = await shop(t);
  const open = (route: Partial<RouteDefinition>, name = "hook") =>
    place.closing(defineConsumer({ ...place.options, routes: { [name]: { handler: book, ...route } } }));
  return { ...place, open };
}

const withKey = (keyFrom?: (event: never) => unknown): Partial<RouteDefinition> => ({
  webhook: stripe({ secret: cases.stripe.secret, ...patient, keyFrom: keyFrom as SenderOptions["keyFrom"] }),
});

interface Event {
  readonly id: string;
  readonly data: { readonly object: { readonly id: string; readonly payment_intent?: string | null } };
}

const ofPayment = (event: Event) => event.data.object.payment_intent;
const request = (id: string, object: Event["data"]["object"]): Request =>
  signed(cases.stripe, { json: { id, type: "any", data: { object } } });

test("each preset gives keyFrom the event that the handler gets, and keeps its own key for undefined", async (t) => {
  const { open } = await keyedShop(t);
  for (const [name, one] of Object.entries<Case>(cases)) {
    const seen: Message[] = [];
    const events: unknown[] = [];
    const keyFrom = (event: unknown) => (events.push(event), seen.length === 0 ? undefined : "computed");
    const webhook = one.make({ secret: one.secret, ...patient, keyFrom });
    const consumer = open({ webhook, handler: (message) => void seen.push(message) }, name);
    for (const n of [1, 2])
      assert.equal((await consumer.route(name).fetch(genuine(one, n))).status, one.status);
    await consumer.close();
    assert.deepEqual(
      seen.map(({ key }) => key ?? ""),
      [one.first.split(" ")[3], "computed"],
      name,
    );
    assert.deepEqual(events.at(-1), seen[1]!.data, name);
  }
});

test("each format takes keyFrom, and it changes neither the identity nor the settings", () => {
  const needs: Record<string, object> = {
    header: { idHeader: "id" },
    json: { idPath: "/id" },
    sqs: { idPath: "/id" },
  };
  for (const name of formats.names) {
    const plain = formats.byName(name, needs[name] as never);
    const keyed = formats.byName(name, { ...needs[name], keyFrom: () => "k" } as never);
    assert.deepEqual(
      [keyed.findsKey, keyed.identifiedBy, keyed.settings],
      [true, plain.identifiedBy, plain.settings],
      name,
    );
  }
});

test("keyFrom gets the message of a payload that is not JSON, and may return a whole number", () => {
  const keyFrom = (event: unknown, message: Message) =>
    event === undefined ? message.text()!.length : "json";
  const [item] = formats
    .header({ producer: "shop", idHeader: "id", keyFrom })
    .read({ body: "a;b", headers: { id: "1" } });
  assert.equal(item?.kind === "message" && item.received.key, "3");
});

test("a sender whose format is async gets its computed key too", async (t) => {
  const { open, bookings } = await keyedShop(t);
  const sender = defineSender({
    name: "late",
    format: () => formats.custom(() => Promise.resolve({ producer: "late", id: "1" })),
    verify: () => true,
    repeats: true,
    timeoutMs: 600_000,
  });
  const webhook = sender({ secret: "s", keyFrom: (event: { order: string }) => event.order });
  await open({ webhook })
    .route("hook")
    .fetch(new Request("http://localhost/", { method: "POST", body: '{"order":"o1"}' }));
  assert.deepEqual(await bookings(), ["1 o1"]);
});

test("a payment and its dispute share a key, and an event that was applied under its old key is a duplicate", async (t) => {
  const { open, bookings, admin } = await keyedShop(t);
  const refund = () => request("evt_0", { id: "re_1", payment_intent: "pi_1" });
  await open(withKey()).route("hook").fetch(refund());
  const { fetch } = open(withKey(ofPayment)).route("hook");
  for (const one of [
    refund(),
    request("evt_1", { id: "pi_1" }),
    request("evt_2", { id: "dp_1", payment_intent: "pi_1" }),
    request("evt_3", { id: "ch_2", payment_intent: null }),
  ])
    assert.equal((await fetch(one)).status, 204);
  assert.deepEqual(await bookings(), ["evt_0 re_1", "evt_1 pi_1", "evt_2 pi_1", "evt_3 ch_2"]);
  assert.equal(await admin.countQuarantine(), 0);
});

const mistakes: Record<string, [keyFrom: () => unknown, error: RegExp]> = {
  throws: [() => assert.fail("No such field."), /keyFrom threw an error: .*No such field/],
  "returns an object": [() => ({ id: "pi_1" }), /returned an object/],
  "returns false": [() => false, /returned a boolean/],
  "returns an inexact number": [() => 2 ** 53, /too large to be exact/],
  "returns a promise that rejects": [() => Promise.reject(new Error("Too late.")), /returned a promise/],
};

for (const [name, [keyFrom, error]] of Object.entries(mistakes))
  test(`if keyFrom ${name}, the event goes to quarantine, and a retry after the fix applies it once with its key`, async (t) => {
    const { open, bookings, admin, retryAll } = await keyedShop(t);
    const object = { id: "dp_1", payment_intent: "pi_1" };
    const broken = open(withKey(keyFrom)).route("hook");
    assert.equal((await broken.fetch(request("evt_1", object))).status, 202);
    const json = { id: "evt_2", data: { object } };
    await assert.rejects(broken.process({ producer: "stripe", id: "evt_2", json }), { message: error });
    const [entry, another] = await admin.listQuarantine({ status: "open" });
    assert.deepEqual([entry!.code, another, await bookings()], ["malformed", undefined, []]);
    assert.match(entry!.error, error);

    const fixed = open(withKey(ofPayment));
    await retryAll();
    await fixed.runDue({ timeLimitMs: 120_000 });
    assert.deepEqual(await bookings(), ["evt_1 pi_1"]);
    assert.equal((await fixed.route("hook").fetch(request("evt_1", object))).status, 204);
    assert.deepEqual([await bookings(), await admin.countQuarantine()], [["evt_1 pi_1"], 0]);
  });

test("keyFrom is refused if it is async, is not a function, or comes with another place for the key", () => {
  const wrong = [
    { keyFrom: async () => await Promise.resolve("k") },
    { keyFrom: "/id" },
    { keyFrom: () => "k", keyPath: "/id" },
  ];
  for (const options of wrong)
    for (const make of [stripe, formats.cloudevents])
      assert.throws(() => make(options as never), { code: "invalid-option", message: /keyFrom/ });
});
