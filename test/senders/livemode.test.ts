import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import type { Pool } from "pg";
import { byType, defineConsumer, formats, ndjson, sql } from "../../src/index.ts";
import type { Consumer, Message, RouteDefinition } from "../../src/index.ts";
import { replay, replayFile } from "../../src/replay.ts";
import { github, shopify, stripe } from "../../src/senders.ts";
import { shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { cases, signed } from "./support.ts";

const given = { secret: cases.stripe.secret, storeAfterMs: 600_000 };
const book = ({ id }: Message) => sql`insert into public.booking (entry) values (${id})`;
const event = (id: string, more: object) => ({
  id,
  type: "charge.succeeded",
  data: { object: { id } },
  ...more,
});

const live = event("live", { livemode: true, account: "acct_1" });
const connected = event("connected", { livemode: false, account: "acct_1" });
const thin = event("thin", { livemode: false, object: "v2.core.event", context: "acct_1" });
const own = event("own", { livemode: false });
const all = [live, connected, thin, own];

type Event = ReturnType<typeof event>;

async function stripeShop(t: TestContext) {
  const place = await shop(t);
  const open = (route: Partial<RouteDefinition>): Consumer =>
    place.closing(defineConsumer({ ...place.options, routes: { hook: { handler: book, ...route } } }));
  const entries = () => place.admin.listQuarantine({ status: "open" });
  const state = async () => ({
    booked: (await place.bookings()).toSorted(),
    held: (await entries()).map(({ messageId, code }) => `${messageId} ${code}`).toSorted(),
  });
  return { ...place, open, entries, state };
}

async function post(consumer: Consumer, json: object, route = "hook"): Promise<void> {
  const { status } = await consumer.route(route).fetch(signed(cases.stripe, { json }));
  assert.ok(status < 300, `The answer is ${status}.`);
}

function fileOf(t: TestContext, events: readonly Event[]): string {
  const folder = mkdtempSync(join(tmpdir(), "livemode-"));
  onTestEnd(t, () => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "events.ndjson"), events.map((one) => `${JSON.stringify(one)}\n`).join(""));
  return join(folder, "events.ndjson");
}

const runDue = (consumer: Consumer) => consumer.runDue({ timeLimitMs: 120_000 });
const fromCode = (json: Event) => ({ producer: "stripe", id: json.id, json });

interface Way {
  readonly route: (livemode?: boolean) => Partial<RouteDefinition>;
  readonly bring: (consumer: Consumer, t: TestContext, pool: Pool) => Promise<unknown>;
}

const preset: Way["route"] = (livemode) => ({ webhook: stripe({ ...given, livemode }) });
const format: Way["route"] = (livemode) => ({
  format: livemode === undefined ? "stripe" : formats.stripe({ livemode }),
});

async function postTwice(consumer: Consumer): Promise<void> {
  for (const one of [...all, ...all]) await post(consumer, one);
}

const readFile: Way["bring"] = async (consumer, t) =>
  (await consumer.route("hook").run((route) => ndjson({ ...route, from: fileOf(t, all) }))).finished;

const ways: Record<string, Way> = {
  "a webhook": { route: preset, bring: postTwice },
  "a webhook with another format": {
    route: (livemode) => ({
      ...preset(livemode),
      format: formats.json({ producer: "stripe", idPath: "/id" }),
    }),
    bring: postTwice,
  },
  "a file": { route: format, bring: readFile },
  "a decoded file": {
    route: (livemode) => ({
      format: formats.decoded((body) => body, formats.firstOf(formats.stripe({ livemode }))),
    }),
    bring: readFile,
  },
  "a backfill from code": {
    route: preset,
    bring: (consumer) => consumer.route("hook").processBatch(all.map(fromCode)),
  },
  accept: {
    route: format,
    async bring(consumer) {
      for (const one of all) await consumer.route("hook").accept(fromCode(one));
      await runDue(consumer);
    },
  },
  processInTransaction: {
    route: format,
    async bring(consumer, _, pool) {
      const client = await pool.connect();
      try {
        for (const one of all) {
          await client.query("begin");
          await consumer.route("hook").processInTransaction(client, fromCode(one), book);
          await client.query("commit");
        }
      } finally {
        client.release(true);
      }
    },
  },
  "a replay": {
    route: preset,
    bring(consumer, t) {
      const from = fileOf(t, all);
      const policy = { kind: "rebuild", of: "before", consumer: consumer.name, effects: "drop" } as const;
      const source = (route: object) => replayFile({ ...route, from } as never);
      return replay({ consumer, route: "hook", policy, source, by: "ann", why: "new" }).finished;
    },
  },
};

for (const [name, { route, bring }] of Object.entries(ways))
  test(`by ${name}, a route handles only the events of its mode`, async (t) => {
    const found = [];
    for (const livemode of [undefined, true, false]) {
      const { open, state, pool } = await stripeShop(t);
      const consumer = open(route(livemode));
      await bring(consumer, t, pool);
      await consumer.close();
      found.push(await state());
    }
    assert.deepEqual(found, [
      { booked: ["live", "own"], held: ["connected wrong-mode", "thin wrong-mode"] },
      { booked: ["live"], held: [] },
      { booked: ["connected", "own", "thin"], held: ["live wrong-mode"] },
    ]);
  });

for (const [before, after, booked] of [
  [undefined, true, ["live", "own"]],
  [undefined, false, ["connected", "live", "own", "thin"]],
  [false, true, ["connected", "live", "own", "thin"]],
] as const)
  test(`after livemode has changed from ${before} to ${after}, a retry settles the entries`, async (t) => {
    const { open, state, entries, retryAll, admin } = await stripeShop(t);
    await postTwice(open(preset(before)));
    for (const { error } of await entries()) assert.match(error, /livemode: true/);
    await retryAll();
    await runDue(open(preset(after)));
    assert.deepEqual([await state(), await admin.countWaiting()], [{ booked, held: [] }, 0]);
  });

test("a test event of a type that one route ignores stays free for the route that handles it", async (t) => {
  const { options, closing, state } = await stripeShop(t);
  const only = (type: string) => byType({ [type]: book }, { others: "ignore" });
  const consumer = closing(
    defineConsumer({
      ...options,
      around: (_, next) => next(),
      routes: {
        invoices: { webhook: stripe(given), handler: only("invoice.paid") },
        charges: { webhook: stripe({ ...given, livemode: false }), handler: only("charge.succeeded") },
      },
    }),
  );
  for (const route of ["invoices", "charges"]) await post(consumer, connected, route);
  assert.deepEqual(await state(), { booked: ["connected"], held: [] });
});

test("a route that stores nothing refuses an event of the wrong mode with 422", async (t) => {
  const { open, state } = await stripeShop(t);
  const { fetch } = open({ webhook: stripe({ ...given, livemode: false, keepFailed: false }) }).route("hook");
  assert.equal((await fetch(signed(cases.stripe, { json: live }))).status, 422);
  assert.deepEqual(await state(), { booked: [], held: [] });
});

test("Shopify's test orders, their refunds and its samples follow livemode too", async (t) => {
  const requests = [
    { id: "order", json: { id: 1, test: false } },
    { id: "product", json: { id: 2 } },
    { id: "refund", json: { id: 3, transactions: [] } },
    { id: "test-order", json: { id: 4, test: true } },
    { id: "test-refund", json: { id: 5, transactions: [{ test: true }] } },
    { id: "test-sample", json: { id: 6 }, headers: { "X-Shopify-Test": "true" } },
  ];
  const ids = requests.map(({ id }) => id);
  const found = [];
  for (const livemode of [undefined, true, false]) {
    const { open, state } = await stripeShop(t);
    const route = open({ webhook: shopify({ ...given, secret: cases.shopify.secret, livemode }) }).route(
      "hook",
    );
    for (const request of requests) assert.ok((await route.fetch(signed(cases.shopify, request))).ok);
    found.push(await state());
  }
  assert.deepEqual(found, [
    { booked: ids.slice(0, 3), held: ids.slice(3).map((id) => `${id} wrong-mode`) },
    { booked: ids.slice(0, 3), held: [] },
    { booked: ids, held: [] },
  ]);
});

test("livemode must be true or false, and only a vendor with modes takes it", () => {
  const code = "invalid-option";
  assert.throws(() => stripe({ ...given, livemode: "false" as never }), { code, message: /livemode/ });
  assert.throws(() => formats.stripe({ livemode: 1 as never }), { code, message: /livemode/ });
  assert.throws(() => github({ secret: "s", livemode: true } as never), {
    code,
    message: /no option livemode/,
  });
});
