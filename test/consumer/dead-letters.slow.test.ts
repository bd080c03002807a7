import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, test, type TestContext } from "node:test";
import { z } from "zod";
import {
  defineConsumer,
  formats,
  quarantine,
  sent,
  type Consumer,
  type ConsumerDefinition,
  type Message,
} from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { replay, replayFile } from "../../src/replay.ts";
import { until } from "../support/wait.ts";
import { message, quietly, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

type Route = Partial<ConsumerDefinition["routes"][string]>;
const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;
const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
const webhook = { verify: false, keepFailed: true } as const;
const post = (body: string, headers = {}) =>
  new Request("http://localhost/", { method: "POST", body, headers });
const decider = { by: "ann", why: "a test" };

async function startShop(t: TestContext, route: Route = {}, more: Partial<ConsumerDefinition> = {}) {
  const place = await shop(t, more.schemas === undefined ? [] : ["a"]);
  const letters: Effect[] = [];
  const consumer = place.closing(
    define({
      ...place.options,
      retry: { maxAttempts: 2, delayMs: 1 },
      routes: { orders: { handler: () => quarantine("no stock"), deadLetters: "failed", ...route } },
      destinations: { failed: (letter: Effect) => (letters.push(letter), sent()) },
      ...more,
    }),
  );
  const count = async (table: string) => (await place.pool.query(`select from inbox.${table}`)).rowCount;
  /** Starts the consumer, and resolves with its letters in the order of their entries. */
  async function lettersSent(expected: number): Promise<Effect[]> {
    await consumer.start(quietly);
    await until(() => letters.length >= expected);
    const entryOf = ({ headers }: Effect) => Number(headers["dead-letter-entry"]);
    return letters.toSorted((a, b) => entryOf(a) - entryOf(b));
  }
  return { ...place, lettersSent, consumer, orders: consumer.route("orders"), letters, count };
}

describe("dead letters", { concurrency: 4 }, () => {
  for (const way of ["process", "accept"] as const)
    for (const [code, handler] of Object.entries({
      "handler-rejected": () => quarantine("no stock"),
      "attempts-exhausted": () => Promise.reject(new Error("no stock")),
    }))
      test(`with ${way}, ${code} sends the message with only its trace headers`, async (t) => {
        const { consumer, orders, letters, count } = await startShop(t, { handler });
        await consumer.start(quietly);
        const headers = {
          Authorization: "Bearer secret",
          "inbox-request": "POST /hook?token=secret",
          "Stripe-Signature": "v1=0",
          "x-shop": "berlin",
          traceparent,
        };
        const order = {
          ...message("o1", "k"),
          tenant: "acme",
          type: "order.placed",
          payload: '{ "a": 1 }',
          headers,
        };
        await until(async () => (await orders[way](order).catch(resultOf), await count("quarantine")));
        await orders[way](order);
        await until(() => letters.length > 0);
        const [letter] = letters as [Effect];
        assert.deepEqual(
          [letter.text(), letter.tenant, letter.type, letter.key, await count("effect")],
          [order.payload, "acme", "order.placed", undefined, 1],
        );
        assert.deepEqual(letter.headers, {
          traceparent,
          "content-type": "application/json",
          "dead-letter-code": code,
          "dead-letter-entry": "1",
          "dead-letter-id": "o1",
          "dead-letter-producer": "shop",
          "dead-letter-key": "k",
        });
      });

  test("the letter commits with its entry, and a retry that fails again gets another", async (t) => {
    const { consumer, orders, pool, retryAll, letters } = await startShop(t);
    await orders.process(message("o1"));
    const { rows } = await pool.query(
      "select q.status from inbox.quarantine q join inbox.effect f on f.requested_at < clock_timestamp()",
    );
    assert.deepEqual(rows, [{ status: "open" }]);
    await retryAll();
    await consumer.start(quietly);
    await until(() => letters.length === 2);
    assert.deepEqual(letters.map(({ headers }) => headers["dead-letter-entry"]).sort(), ["1", "2"]);
  });

  for (const [codes, expected] of [
    [undefined, 1],
    [["handler-rejected"], 0],
    [["invalid-payload", "payload-conflict"], 2],
  ] as const)
    test(`a conflict and an invalid payload send ${expected} with the codes ${String(codes)}`, async (t) => {
      const validate = z.object({ a: z.number() });
      const deadLetters = { destination: "failed", codes };
      const { orders, count } = await startShop(t, { handler() {}, validate, deadLetters });
      for (const a of [1, 2, 2]) await orders.process({ producer: "shop", id: "o1", json: { a } });
      await orders.process(message("o2"));
      assert.deepEqual([await count("quarantine"), await count("effect")], [2, expected]);
    });

  test("a message that is a dead letter sends none", async (t) => {
    const { orders, count } = await startShop(t);
    await orders.process({ ...message("o1"), headers: { "dead-letter-code": "crashed" } });
    assert.deepEqual([await count("quarantine"), await count("effect")], [1, 0]);
  });

  test("an operator who gives up sends none", async (t) => {
    const handler = () => Promise.reject(new Error("no stock"));
    const { consumer, orders, admin, count } = await startShop(t, {
      handler,
      retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
    });
    await consumer.start(quietly);
    await orders.accept(message("o1"));
    await until(() => count("waiting where last_code is not null"));
    await admin.giveUp({ consumer: "shop" }, decider, { atMost: 1 });
    assert.deepEqual([await count("quarantine"), await count("effect")], [1, 0]);
  });

  test("a replay sends none", async (t) => {
    const { consumer, count } = await startShop(t, {
      format: formats.json({ producer: "shop", idPath: "/id" }),
    });
    const directory = mkdtempSync(join(tmpdir(), "inbox-letters-"));
    t.after(() => rmSync(directory, { recursive: true }));
    const from = join(directory, "events.ndjson");
    writeFileSync(from, '{"id":"a"}\n');
    const policy = { kind: "rebuild", of: "shop-before", consumer: "shop", effects: "drop" } as const;
    const source = (route: object) => replayFile({ ...route, from } as never);
    await replay({ consumer, route: "orders", policy, source, ...decider }).finished;
    assert.deepEqual([await count("quarantine"), await count("effect")], [1, 0]);
  });

  test("other headers travel only by name, and a hidden trace header too", async (t) => {
    const deadLetters = { destination: "failed", headers: ["X-Shop", "x-pin", "dead-letter-id"] };
    const redactHeaders = ["X-Pin", "Baggage"];
    const { orders, lettersSent } = await startShop(t, { deadLetters }, { redactHeaders });
    const secret = { baggage: "card=4242", "uberctx-token": "t", "x-gitlab-token": "t", "x-other": "o" };
    const named = { "x-SHOP": "berlin", "x-pin": "1234" };
    const forged = { "dead-letter-id": "o2", "dead-letter-key": "k2" };
    await orders.process({ ...message("o1"), headers: { ...secret, ...named, ...forged } });
    assert.deepEqual((await lettersSent(1))[0]!.headers, {
      ...named,
      "content-type": "application/json",
      "dead-letter-code": "handler-rejected",
      "dead-letter-entry": "1",
      "dead-letter-id": "o1",
      "dead-letter-producer": "shop",
    });
  });

  test("the content type describes the letter's body", async (t) => {
    const { orders, lettersSent } = await startShop(t);
    const cases = [
      [undefined, "{}", "application/json"],
      ["application/vnd.shop+json; v=2", "{}", "application/vnd.shop+json; v=2"],
      ["text/plain", "17", "text/plain"],
      ["application/xml", "<a/>", "application/xml"],
      ["application/x-www-form-urlencoded", "a=1", "application/x-www-form-urlencoded"],
      ["application/x-www-form-urlencoded", '{"a":1}', "application/json"],
      ["application/cloudevents+json", '{"a":1}', "application/json"],
      ["application/json", "{", undefined],
      ["text/csv\r\nx: y", "a,b", undefined],
      [undefined, null, undefined],
    ] as const;
    for (const [i, [type, payload]] of cases.entries())
      await orders.process({ ...message(`o${i}`), payload, headers: type && { "Content-Type": type } });
    assert.deepEqual(
      (await lettersSent(cases.length)).map(({ headers }) => headers["content-type"]),
      cases.map(([, , expected]) => expected),
    );
  });

  test("the letter of a decoded body does not have the type of the encoded one", async (t) => {
    const json = formats.json({ producer: "shop", idPath: "/id" });
    const format = formats.decoded((body) => ({ id: String(body) }), json);
    const { orders, lettersSent } = await startShop(t, { format, webhook });
    await orders.fetch(post("o1", { "content-type": "application/x-protobuf" }));
    const [letter] = await lettersSent(1);
    assert.deepEqual([letter!.text(), letter!.headers["content-type"]], ['{"id":"o1"}', "application/json"]);
  });

  test("a webhook without an id or JSON gets a letter, and another if its retry fails", async (t) => {
    const format = formats.json({ producer: "shop", idPath: "/id" });
    const { orders, lettersSent, admin, letters } = await startShop(t, {
      format,
      webhook,
      tenant: "acme",
    });
    for (const body of ["{}", "{"]) assert.equal((await orders.fetch(post(body))).status, 202);
    assert.deepEqual(
      (await lettersSent(2)).map((one) => [one.text(), one.tenant, one.headers["dead-letter-code"]]),
      [
        ["{}", "acme", "no-identity"],
        ["{", "acme", "malformed"],
      ],
    );
    await admin.decide("retry", "2", decider);
    await until(() => letters.length === 3);
    assert.equal(letters[2]!.text(), "{");
  });

  test("a payload that the handler cannot parse gets a letter", async (t) => {
    const { orders, lettersSent } = await startShop(t, { handler: (one: Message) => void one.json() });
    await orders.process({ ...message("o1"), payload: "{" });
    assert.equal((await lettersSent(1))[0]!.headers["dead-letter-code"], "malformed");
  });

  test("nothing in a message, and no function of the program, fails its letter", async (t) => {
    const outbox = { headers: () => assert.fail("A letter has only the headers of its message.") };
    const deadLetters = { destination: "failed", headers: ["__proto__", "", "a\0b"] };
    const { orders, lettersSent, count } = await startShop(t, { deadLetters }, { outbox });
    const odd = ["", "a\0b", "\ud800", "\r\n", "x".repeat(100_000), 17, null, {}];
    const parts = ["tenant", "producer", "id", "key", "type"];
    const given = [
      ...parts.flatMap((part) => odd.map((value) => ({ [part]: value }))),
      ...odd.map((value) => ({
        headers: Object.fromEntries(
          [...deadLetters.headers, "content-type", "traceparent"].map((name) => [name, value]),
        ),
      })),
      ...[null, "", "\ud800", Buffer.alloc(8_000_000, 0xff), "[".repeat(100_000)].map((payload) => ({
        payload,
      })),
    ];
    for (const [i, one] of given.entries())
      assert.equal((await orders.process({ ...message(`o${i}`), ...one } as never)).outcome, "rejected");
    assert.deepEqual([await count("quarantine"), await count("effect")], [given.length, given.length]);
    await lettersSent(given.length);
  });

  test("with many schemas, a message that belongs to none gets its letter too", async (t) => {
    const schema = ({ tenant }: { tenant: string }) => (tenant === "" ? "" : `tenant_${tenant}`);
    const { consumer, orders, letters } = await startShop(t, {}, { schema, schemas: "tenant_*" });
    await consumer.start(quietly);
    for (const one of [{ ...message("own"), tenant: "a" }, message("stray"), message("")])
      await orders.accept(one);
    await until(() => letters.length === 3);
    assert.deepEqual(letters.map(({ headers }) => headers["dead-letter-id"]).sort(), [
      "own",
      "stray",
      undefined,
    ]);
  });

  test("while the effects are locked, no entry is made without its letter", async (t) => {
    const { orders, pool, count } = await startShop(t);
    await orders.accept(message("warm-up"));
    const locker = await pool.connect();
    await locker.query("begin; lock table inbox.effect");
    const { settle } = await orders
      .process(message("o1"))
      .catch(resultOf)
      .finally(() => locker.query("commit").then(() => locker.release()));
    assert.deepEqual([settle === "ack", await count("quarantine")], [false, 0]);
    await orders.process(message("o1"));
    assert.deepEqual([await count("quarantine"), await count("effect")], [1, 1]);
  });

  test("a letter is encrypted with a key that was fetched before the transaction", async (t) => {
    const key = { id: "k1", key: Buffer.alloc(32, 1) };
    const open =
      "select from pg_stat_activity where datname = current_database() and state = 'idle in transaction' and query like '%inbox.quarantine%'";
    let inTransaction = 0;
    const current = async () => ((inTransaction += (await pool.query(open)).rowCount!), key);
    const payloadKeys = { current, byId: () => key };
    const { consumer, orders, pool, count, letters } = await startShop(t, {}, { payloadKeys });
    await orders.process({ ...message("o1"), payload: '"jane"' });
    const clear = "waiting where headers not like 'sealed:%' or position('jane' in payload) > 0";
    assert.deepEqual([await count("waiting"), await count(clear), inTransaction], [2, 0, 0]);
    await consumer.start(quietly);
    await until(() => letters.length > 0);
    assert.equal(letters[0]!.json(), "jane");
  });

  test("an erasure of the message knows its letter", async (t) => {
    const { orders, admin } = await startShop(t);
    await orders.process(message("o1"));
    await assert.rejects(
      admin.erase("shop", { tenant: "", producer: "shop", id: "o1" }, decider, { discard: true }),
      {
        message: /1 effects of the message are not sent yet/,
      },
    );
  });

  for (const [deadLetters, text] of [
    ["fialed", /routes.orders: deadLetters must name one of the consumer's destinations, not "fialed"/],
    [{ destination: "failed", codes: ["busy"] }, /deadLetters.codes/],
    [{ destination: "failed", headers: "x-shop" }, /deadLetters.headers must be a list/],
    [{ destination: "failed", codes: "crashed" }, /must be a list/],
    [{ queue: "failed" }, /queue/],
    [null, /deadLetters/],
  ] as const)
    test(`the option ${JSON.stringify(deadLetters)} is refused`, (t) =>
      assert.rejects(startShop(t, { deadLetters } as Route), { code: "invalid-option", message: text }));
});
