import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import {
  createAdmin,
  createMessage,
  effectResults,
  offsets,
  type Intake,
  type Route,
  type Source,
} from "../../src/index.ts";
import { httpDestination } from "../../src/relay.ts";
import { allFields, body, longAgo, mended, payment, type Options, type Shop } from "./shop.ts";

/** The messages that the consumer of each fingerprint mode has applied. */
export const applied = [
  payment("json"),
  payment("json", { tenant: "acme", payload: '{"amount":6}' }),
  payment("größe/€", { payload: "plain text" }),
  payment("bytes", { payload: Uint8Array.of(0, 255, 1) }),
  payment("tombstone", { payload: null }),
];

/** One webhook of each format. */
export const webhooks = [
  [
    "cloudevents",
    {
      headers: {
        "ce-specversion": "1.0",
        "ce-id": "cloudevents",
        "ce-source": "/shop",
        "ce-type": "paid",
      },
    },
  ],
  ["github", { headers: { "x-github-delivery": "github", "x-github-hook-id": "12" } }],
  ["shopify", { headers: { "x-shopify-webhook-id": "shopify", "x-shopify-shop-domain": "shop.test" } }],
  ["standard-webhooks", { headers: { "webhook-id": "standard-webhooks" } }],
  ["stripe", { body: '{"id":"evt_stripe","object":"event","type":"paid","data":{"object":{"id":"in_1"}}}' }],
] as const;

/** The route of the shop's own API. */
export const ofPayments = {
  format: "idempotency-key",
  webhook: { principal: () => ({ tenant: "acme", producer: "user-1" }) },
} as const;

async function knowsIds(
  { outcome }: Shop,
  consumer: string,
  fingerprint?: Options["fingerprint"],
): Promise<void> {
  for (const message of applied) {
    assert.equal(await outcome(consumer, message, { fingerprint }), "duplicate", message.id);
    assert.equal(
      await outcome(consumer, { ...message, payload: "[9]" }, { fingerprint }),
      "conflict",
      message.id,
    );
  }
  assert.equal(await outcome(consumer, payment("json", { tenant: "other" }), { fingerprint }), "applied");
}

/** Posts to a route, by default with a small JSON body. */
export const post = (route: Route, path: string, init: RequestInit): Promise<Response> =>
  route.fetch(new Request(`http://shop.test${path}`, { method: "POST", body: '{"amount":5}', ...init }));

const textOf = (stored?: { readonly payload: Uint8Array | null }): string =>
  Buffer.from(stored?.payload ?? []).toString();
const idsOf = (all: readonly { readonly id: string }[]): string[] => all.map(({ id }) => id);

/** A log that delivers all of its records, from the first. */
export function log(records: number): Source {
  let intake: Intake;
  let settled = 0;
  return {
    name: "log:meter",
    byOffset: true,
    async start(given) {
      intake = given;
      const taken = await intake.takeCursor!("kafka:meter/0", {
        cluster: undefined,
        incarnation: "T",
        part: "0",
        begin: undefined,
        accept: [],
      });
      assert.ok("position" in taken);
      void intake.deliver(
        Array.from({ length: records }, (_, i) => ({
          received: createMessage(payment(`T/0/${i}`)),
          redelivered: false,
          position: {
            ...taken.position,
            record: { offset: BigInt(i), previous: i === 0 ? undefined : BigInt(i - 1) },
          },
        })),
      );
    },
    async settle(settlements) {
      if ((settled += settlements.length) === records) intake.end();
    },
    async stop() {},
    async close() {},
  };
}

/** What the dump of every release holds, and how a user finds it again. */
export const storedCases: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
  async "windows, deleted ids and the closed generation"({ admin, outcome }) {
    const { windows } = await admin.retention();
    const set = windows.filter(({ consumer }) => consumer === "windowed").map(({ windowMs }) => windowMs);
    assert.deepEqual(set, [90 * 86_400_000, 500]);
    assert.equal(
      await outcome("windowed", payment("deleted", { producer: "clicks", time: longAgo })),
      "late",
    );
    assert.equal(await outcome("windowed", payment("closed-1")), "duplicate");
  },
  async "ids and fingerprints"(shop) {
    await knowsIds(shop, "by-default");
    await knowsIds(shop, "by-bytes", { by: "bytes" });
  },
  async "fingerprints of JSON"(shop) {
    const copies = [
      ["by-json", { by: "json" }, '{ "at": 1, "amount": 5.0 }'],
      ["by-json-except", { by: "json", except: ["/at"] }, '{"amount":5,"at":2}'],
    ] as const;
    for (const [consumer, fingerprint, payload] of copies) {
      await knowsIds(shop, consumer, fingerprint);
      assert.equal(await shop.outcome(consumer, payment("json", { payload }), { fingerprint }), "duplicate");
    }
  },
  async "webhooks with the default producer of their format"({ declare, book, booked }) {
    const before = await booked("hooks");
    for (const [format, init] of webhooks) {
      const route = {
        format,
        webhook: { verify: false, keepFailed: true },
        formerNames: [`http:${format}`],
        handler: book("hooks"),
      } as const;
      const hooks = declare("hooks", { routes: { [format]: route } }).route(format);
      assert.equal((await post(hooks, "/hooks", init)).status, 204, format);
    }
    assert.deepEqual(await booked("hooks"), before);
  },
  async "responses to requests with a key"({ route }) {
    const receiver = route("api", { ...ofPayments, handler: () => new Response("handled again") });
    const headers = { "idempotency-key": '"key-1"' };
    const response = await post(receiver, "/payments", { headers });
    assert.deepEqual(
      [response.status, response.headers.get("location"), await response.text()],
      [201, "/payments/17", '{"payment":17}'],
    );
    assert.equal((await post(receiver, "/payments", { headers, body: "{}" })).status, 422);
    assert.equal((await post(receiver, "/refunds", { headers })).status, 422);
  },
  async "offsets of a log"({ route, booked }) {
    await (
      await route("meter", { protect: offsets(), formerNames: ["log:meter"] }).run(() => log(5))
    ).finished;
    assert.deepEqual(await booked("meter"), ["T/0/0", "T/0/1", "T/0/2", "T/0/3", "T/0/4"]);
  },
  async "waiting messages, in the order of their keys"({ admin, route, outcome, work, booked, entry }) {
    const ofKey = async (key: string): Promise<string[]> =>
      (await booked("queue")).filter((id) => id[0] === key);
    assert.equal((await admin.listWaiting({ consumer: "queue", messageId: "a-1" }))[0]?.attempts, 1);
    assert.equal(await outcome("queue", payment("c-1", allFields)), "stored");
    for (const id of ["a-4", "b-3"]) await route("queue").accept(payment(id, { tenant: "acme", key: id[0] }));
    const stored = (await work("queue", 5)).get("c-1")!;
    const { tenant, key, type, time, headers } = stored;
    assert.deepEqual([{ tenant, key, type, time, headers }, stored.text()], [allFields, body]);
    assert.deepEqual([await ofKey("a"), await ofKey("b")], [["a-1", "a-2", "a-3", "a-4"], []]);
    await admin.decide("retry", (await entry({ messageId: "b-1" })).id, mended);
    await work("queue", 8);
    assert.deepEqual(await ofKey("b"), ["b-1", "b-2", "b-3"]);
  },
  async "the quarantine and its decisions"({ admin, outcome, work, booked }) {
    const listed = await admin.listQuarantine({ consumer: "desk", status: "all" });
    const entries = await Promise.all(
      idsOf(listed)
        .sort()
        .map(async (id) => (await admin.entry(id))!),
    );
    assert.deepEqual(
      entries.map((entry) => [entry.id, entry.status, entry.code, textOf(entry.body), entry.why]),
      [
        ["2", "open", "handler-rejected", body, undefined],
        ["3", "retried", "handler-rejected", body, "the account exists now"],
        ["4", "repaired", "handler-rejected", body, "a wrong amount"],
        ["5", "discarded", "handler-rejected", body, "a test order"],
        ["6", "open", "payload-conflict", '{"amount":50}', undefined],
        ["7", "open", "no-identity", "no id", undefined],
      ],
    );
    assert.ok((await admin.decisions()).some(({ why }) => why === "clicks are cheap"));
    await admin.decide("retry", "2", mended);
    assert.equal((await work("desk", 4)).get("repaired")?.text(), '{"amount":12}');
    for (const copy of ["retried", "repaired", "discarded"]) await outcome("desk", payment(copy));
    assert.deepEqual((await booked("desk")).sort(), ["conflict", "open", "repaired", "retried"]);
  },
  async "effects that were sent, wait or were refused"({ admin, store, request, send, entry }) {
    for (const id of ["sent", "pending"]) await request({ destination: "mail", id });
    assert.deepEqual(idsOf(await send("mail", 2)).sort(), ["failed", "pending"]);
    const [sent] = await effectResults(store, [{ destination: "mail", producer: "shop", id: "sent" }]);
    assert.equal(sent?.outcome, "sent");
    assert.match(JSON.stringify(sent), /receipt 1/);
    await admin.decide("retry", (await entry({ destination: "mail" })).id, mended);
    assert.deepEqual(idsOf(await send("mail", 2)), ["refused", "behind-refused"]);
    assert.equal(await admin.countWaiting({ destination: "mail" }), 0);
    assert.deepEqual(
      (await send("parcels", 20)).map((effect) => effect.json()),
      [...Array(20).keys()],
    );
  },
  async "the Idempotency-Key of effects without an answer"({ admin, relayUntil, pool }) {
    const keys = new Set<unknown>();
    const bank = createServer(({ headers }, response) => {
      keys.add(headers["idempotency-key"]);
      response.end();
    });
    await once(bank.listen(0, "127.0.0.1"), "listening");
    const url = `http://127.0.0.1:${(bank.address() as AddressInfo).port}/`;
    try {
      await admin.retryNow({ destination: "bank" });
      await relayUntil(
        { bank: { via: () => httpDestination({ url }) } },
        async () => (await admin.countWaiting({ destination: "bank" })) === 0,
      );
    } finally {
      bank.close();
    }
    const { rows } = await pool.query<{ key: string }>("select key from paid_out");
    assert.deepEqual(keys, new Set(rows.map(({ key }) => key)));
  },
  async "encrypted payloads"({ encrypted, withKeys, work, entry, send }) {
    assert.equal((await work("cards", 1, withKeys)).get("card-waits")?.text(), "secret 1");
    assert.equal(
      textOf((await entry({ consumer: "cards" }, createAdmin({ store: encrypted }))).body),
      "secret 2",
    );
    assert.equal((await send("vault", 1, withKeys))[0]?.json(), "secret 3");
  },
};
