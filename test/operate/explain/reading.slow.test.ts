import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { explanationLines } from "../../../src/cli/output/explanation-lines.ts";
import {
  createAdmin,
  defineConsumer,
  idempotent,
  postgres,
  quarantine,
  sent,
  type MessageHandler,
} from "../../../src/index.ts";
import { testOutbox } from "../../support/outbox.ts";
import { findStored } from "../../../src/operate/find-stored.ts";
import { createRedaction } from "../../../src/operate/redact.ts";
import { errorShape } from "../../../src/store/error-shape.ts";
import { objects, testFiles } from "../../cli/desk.ts";
import { runHere } from "../../cli/in-process.ts";
import { ownModule } from "../../cli/own-module.ts";
import { desk } from "../../console/desk.ts";
import { shop } from "../../consumer/support.ts";
import { inTransaction } from "../../outbox/support.ts";
import { testPool } from "../../support/postgres.ts";
import { TestRoute } from "../../support/route.ts";
import { resultOf } from "../../support/failed-call.ts";
import { hiding } from "../../support/hiding.ts";

const ann = { by: "ann", why: "<i>wrong</i> mails" };
const redact = ["/card"];
const secret = { id: "k1", key: Buffer.alloc(32, 1) };
const payloadKeys = { current: () => secret, byId: () => secret };
const reader = { redact, who: () => ({ name: "bob", may: "read" as const }) };

const handler: MessageHandler = ({ id, type, tenant, key }, { outbox }) => {
  if (type === "bad") return quarantine("no such article");
  if (type === "throws") throw new Error("no stock");
  // So many effects are stored as a bundle.
  if (type === "many") for (let n = 0; n < 20; n++) outbox.send({ destination: "email", json: { n } });
  const json = { subject: `<b>lamp</b> for ${tenant} ${id}`, card: "card-4242" };
  const headers = { authorization: "hush" };
  outbox.send({
    destination: "email",
    type: "receipt",
    json,
    headers,
    ...(type === "named" ? { id: `mail-${id}` } : { key }),
  });
  return undefined;
};

async function openShop(t: TestContext, more: Partial<Parameters<typeof defineConsumer>[0]> = {}) {
  const place = await shop(t, more.schemas === undefined ? [] : ["north", "south"]);
  const routes = {
    orders: { history: "7d", handler },
    states: { history: "7d", protect: idempotent(), handler },
  };
  const consumer = place.closing(
    defineConsumer({ ...place.options, ...more, routes, destinations: { email: { deliver: () => sent() } } }),
  );
  const order = (id: string, rest = {}) => ({
    producer: "web",
    tenant: "north",
    id,
    json: { of: `buyer ${id}`, card: "card-4242" },
    ...rest,
  });
  const readOnly = await testPool(t, { url: place.url, options: "-c default_transaction_read_only=on" });
  const store = postgres(readOnly, { payloadKeys: more.payloadKeys });
  const { get } = desk({ store }, reader);
  return {
    ...place,
    consumer,
    order,
    send: (id: string, rest = {}) => consumer.route("orders").process(order(id, rest)).catch(resultOf),
    keep: (id: string, rest = {}) => consumer.route("orders").accept(order(id, rest)),
    reading: createAdmin({ store: hiding(store, { redact }) }),
    inbox: (...args: readonly string[]) => runHere(args, { env: { DATABASE_URL: place.url } }),
    async page(path: string) {
      const { text, location } = await get(path);
      return location === "" ? text : (await get(location.replace("/ops/inbox", ""))).text;
    },
  };
}

for (const [kind, more] of [
  ["bundled", {}],
  ["encrypted", { payloadKeys }],
] as const)
  test(`a reader finds and reads ${kind} effects and waiting messages, without their hidden parts`, async (t) => {
    const { send, keep, reading, page, inbox } = await openShop(t, more);
    await send("o27.", { type: "many", key: "4711" });
    await send("o7.", { tenant: "south" });
    await keep("later");
    const [found, ...others] = await reading.find("FOR NORTH o27.");
    assert.deepEqual(others, []);
    const [mail] = await reading.explain({ id: found!.id! });
    assert.equal(mail!.inBundle, kind === "bundled");
    assert.deepEqual(mail!.causedBy, [
      { consumer: "shop", tenant: "north", producer: "web", id: "o27.", requestedBy: "message" },
    ]);
    assert.ok((await inbox("explain", "--key", "4711", "--destination", "email")).stdout.includes(mail!.id));
    const lines = explanationLines(mail!).join("\n");
    assert.match(lines, /type +receipt\ncaused by +"o27\."[^]*payload .*lamp<\/b> for north o27\./);
    const shown = await page("/search?q=for+south");
    assert.match(shown, /&#60;b&#62;lamp&#60;\/b&#62; for south o7\./);
    assert.match(shown, /Caused by the message <a href="[^"]*tenant=south[^"]*id=o7\."/);
    const waiting = await page("/search?q=later");
    assert.match(waiting, /buyer later/);
    assert.doesNotMatch(shown + waiting + JSON.stringify(mail), /card-4242|hush|Cancel…/);
    for (const hidden of ["card-4242", "hush"]) assert.deepEqual(await reading.find(hidden), []);
  });

test("an effect leads to its message by the history or by its transaction, and otherwise to none", async (t) => {
  const { consumer, order, send, reading, store, pool, inbox } = await openShop(t);
  await consumer.route("states").process(order("s"));
  await send("n", { type: "named" });
  await inTransaction(pool, (tx) =>
    testOutbox({ store, producer: "app" }).send(tx, { destination: "email", id: "alone", json: 7 }),
  );
  const causes = async (id: string) =>
    (await reading.explain({ id }))[0]!.causedBy?.map((one) => `${one.requestedBy} ${one.id}`);
  assert.deepEqual(await causes((await reading.find("for north s"))[0]!.id!), ["message s"]);
  assert.deepEqual(await causes("mail-n"), ["transaction n"]);
  assert.equal(await causes("alone"), undefined);
  const module = ownModule({ file: testFiles(t), schema: "inbox" }, { outbox: { producer: "app" } });
  assert.deepEqual(objects((await inbox("explain", "alone", "--json", ...module)).stdout)[0]!["content"], {
    headers: { "content-type": "application/json" },
    payload: "7",
  });
});

test("a search reads long and encrypted payloads in quarantine, and says what it could not read", async (t) => {
  const { send, keep, reading, page, store, inbox } = await openShop(t, { payloadKeys });
  await send("long", { type: "bad", json: { pad: "- ".repeat(50_000), to: "jane@example.com" } });
  await keep("form", { json: undefined, payload: "card=card-4242" });
  assert.deepEqual(
    (await reading.find("jane@")).map(({ id, entry, route }) => [id, entry, route]),
    [["long", "1", "orders"]],
  );
  assert.match(await page("/search?q=card-4242"), /Nothing found[^]*not be searched: 1\. They are hidden/);
  assert.match(await page("/search?q=form"), /The payload is hidden/);
  const { text } = await desk({ store }).get("/search?q=jane@");
  assert.match(text, /not among those that were searched[^]*not be searched: 2\. They are encrypted/);
  assert.match(
    (await inbox("explain", "form")).stdout,
    /payload +It is encrypted with a key that this process lacks/,
  );
});

test("a search reaches old rows, and if its time runs out, it says so and still has the plain matches", async (t) => {
  const { pool, store } = await shop(t);
  await pool.query(`insert into inbox.waiting (position, digest, queue, slot, tenant, producer, message_id, headers, payload)
    select i, md5(i::text)::uuid, 'shop', 0, '', 'web', 'm' || i, '{}', convert_to('buyer ' || i || '.', 'utf8') from generate_series(1, 7000) i`);
  async function search(text: string, withinMs: number) {
    const { places, timedOut } = await findStored({ store, redaction: createRedaction({}) }, text, withinMs);
    return [places.map(({ id }) => id), timedOut];
  }
  assert.deepEqual(await search("buyer 1500.", Infinity), [["m1500"], false]);
  assert.deepEqual(await search("buyer 1500.", 0), [[], true]);
  assert.deepEqual(await search("buyer 3000.", 0), [["m3000"], true]);
});

test("whatever waits for a pause names it, and nothing else does", async (t) => {
  const { send, keep, admin, page, inbox, pool, store } = await openShop(t);
  await send("n", { type: "named" });
  await send("bad", { type: "bad" });
  await keep("later");
  await admin.decide("retry", "1", ann);
  await inTransaction(pool, (tx) =>
    testOutbox({ store, producer: "app" }).send(tx, {
      destination: "email",
      id: "soon",
      json: 7,
      delayMs: 1e7,
    }),
  );
  const printed = async (...args: readonly string[]) => (await inbox(...args)).stdout;
  for (const [part, holds] of [
    [{ destination: "email" }, "effects"],
    [{ consumer: "shop", route: "orders" }, "messages"],
    [{ consumer: "shop", route: "states" }, "nothing"],
    ["shop", "messages"],
  ] as const) {
    await admin.pause(part, ann);
    const texts = {
      effects: [
        await printed("explain", "mail-n"),
        await printed("explain", "n"),
        await page("/search?q=mail-n"),
        await page("/scheduled"),
      ],
      messages: [
        await printed("explain", "later"),
        await printed("quarantine", "show", "1"),
        await page("/search?q=later"),
        await page("/entry/1"),
      ],
    };
    for (const [kind, all] of Object.entries(texts))
      for (const text of all) {
        assert.equal(/end of (a|the) pause/.test(text), kind === holds, text);
        if (kind === holds) assert.doesNotMatch(text, /processed n(ow|ext)|next free|“<i>|>Resume</);
      }
    await admin.resume(part, ann);
  }
});

test("with many schemas, a pause in another schema is named, and a key is found in its tenant's", async (t) => {
  const { send, keep, order, admin, store, pool, inbox } = await openShop(t, {
    schema: ({ tenant }) => `tenant_${tenant}`,
    schemas: "tenant_*",
  });
  await send("n", { type: "named", key: "4711" });
  await keep("later");
  await new TestRoute({ store, consumer: "shop@tenant_north" }).accept(order("detour"));
  const north = createAdmin({ store: postgres(pool, { schema: "tenant_north" }) });
  await admin.pause({ destination: "email" }, ann);
  await north.pause("shop", ann);
  const all = [
    await north.explain({ id: "mail-n" }),
    await north.explain({ id: "later" }),
    await admin.explain({ id: "detour" }),
  ];
  assert.deepEqual(
    all.map(([one]) => one!.pauses?.map(({ schema }) => schema)),
    [["inbox"], ["tenant_north"], ["tenant_north"]],
  );
  const { stdout, code } = await inbox("explain", "--key", "4711", "--schema", "inbox,tenant_*", "--json");
  assert.deepEqual(
    [code, ...objects(stdout).map(({ schema, id }) => [schema, id])],
    [0, ["tenant_north", "n"], ["tenant_north", "mail-n"]],
  );
  const among = (key: string) => inbox("explain", "--key", key, "--schema", "inbox,tenant_*");
  assert.deepEqual([(await among("4711")).code, (await among("none")).code], [0, 1]);
});

test("explain --key lists the history, the effects, the quarantine and what waits, by time", async (t) => {
  const { consumer, send, keep, inbox } = await openShop(t);
  const key = "4711";
  await send("placed", { key, type: "named" });
  await consumer.runDue({ timeLimitMs: 120_000 });
  await send("paid", { key });
  await send("other", { key: "4712" });
  await send("bad", { key, type: "bad" });
  await keep("later", { key, tenant: "south" });
  const list = async (...flags: readonly string[]) =>
    objects((await inbox("explain", "--key", key, "--json", ...flags)).stdout).map(
      ({ id, destination = id, state }) => [destination, state].join(" "),
    );
  assert.deepEqual(await list(), [
    "placed applied",
    "email sent",
    "paid applied",
    "email ready",
    "bad quarantined",
    "later ready",
  ]);
  assert.deepEqual(await list("--tenant", "south"), ["later ready"]);
  assert.deepEqual(await list("--destination", "email"), ["email ready"]);
  assert.deepEqual(await list("--limit", "2"), ["bad quarantined", "later ready"]);
  const { stdout, stderr, code } = await inbox("explain", "--key", key, "--limit", "2");
  assert.match(`${code} ${stdout} ${stderr}`, /^3 [^]*quarantined, entry 1[^]*There may be older ones/);
  assert.equal((await inbox("explain", "--key", "none")).code, 1);
  for (const args of [[], ["--key", ""], ["paid", "--key", key]])
    assert.equal((await inbox("explain", ...args)).code, 2);
});

for (const attempts of [1, 5])
  test(`with payloadKeys and ${attempts} attempts, explain has an error's file and line, and its text and group stay the same`, async (t) => {
    const { send, reading, page, logged } = await openShop(t, {
      payloadKeys,
      retry: { maxAttempts: attempts },
    });
    await send("thrown", { type: "throws" });
    const [one] = await reading.explain({ id: "thrown" });
    assert.match(explanationLines(one!).join("\n"), /thrown at +\S*reading\.slow\.test\.ts:\d+:\d+/);
    assert.match(await page("/search?q=thrown"), /reading\.slow\.test\.ts:\d+/);
    assert.equal(one!.attempts[0]!.error, "no stock");
    const groups = (await reading.groupQuarantine()).map(({ group }) => group);
    assert.deepEqual(groups, attempts === 1 ? [errorShape("attempts-exhausted", "no stock").group] : []);
    assert.doesNotMatch(JSON.stringify(logged), /reading\.slow/);
  });
