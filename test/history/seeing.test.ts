import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import test, { type TestContext } from "node:test";
import {
  createAdmin,
  defineConsumer,
  idempotent,
  postgres,
  sent,
  versions,
  type MessageHandler,
} from "../../src/index.ts";
import { objects, testFiles } from "../cli/desk.ts";
import { runHere } from "../cli/in-process.ts";
import { desk } from "../console/desk.ts";
import { shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testPool } from "../support/postgres.ts";
import { hiding } from "../support/hiding.ts";
import { ownModule } from "../cli/own-module.ts";

const hostile = "<script>\u001b[31m100%_";
const redact = ["/card"];

const pays: MessageHandler = (_, { outbox }) => {
  for (const destination of ["payouts", "mail", "payouts"]) outbox.send({ destination, json: {} });
};

/** A history of six messages. Only `orders` and `plain` keep ids, and `plain` has no history. */
async function withHistory(t: TestContext, more: Partial<Parameters<typeof defineConsumer>[0]> = {}) {
  const place = await shop(t, more.schemas === undefined ? [] : ["north"]);
  const protect = versions({ entity: () => "e", version: () => "1" });
  const routes = {
    orders: {
      history: "7d",
      ignore: ({ type }: { type?: string | undefined }) => type === "ping",
      handler: pays,
    },
    states: { history: "7d", protect: idempotent(), handler: pays },
    prices: { history: "7d", protect, handler() {} },
    plain: { handler: pays },
  };
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      ...more,
      routes,
      destinations: { payouts: { deliver: () => sent() }, mail: { deliver: () => sent() } },
    }),
  );
  const send = (route: keyof typeof routes, id: string, payload: string, rest = {}) =>
    consumer.route(route).process({ producer: "stripe", tenant: "north", id, payload, ...rest });
  const headers = { "x-token": "hush", trace: "t-1" };
  await send("orders", "a", '{"to":"Ann\\u0040example.com","card":"4242"}', {
    key: "k1",
    type: "paid",
    headers,
  });
  await send("orders", "b", '{"to":"ann@example.com"}', { key: "k2", type: "ping" });
  await send("orders", "form", "To=ann%40example.com&Card=4242");
  await send("orders", hostile.replace("\u001b", ""), JSON.stringify(hostile).replace("\\u001b", "\u001b"), {
    key: hostile,
  });
  await send("states", "s", '{"state":"on"}');
  await send("prices", "p", '{"price":7}');
  await send("plain", "n", '{"to":"ann@example.com"}');
  const inbox = (...args: readonly string[]) => runHere(args, { env: { DATABASE_URL: place.url } });
  return { ...place, inbox };
}

test("the command lists, pages and explains the history, and the console shows it", async (t) => {
  const { inbox, admin, store } = await withHistory(t);
  const module = ownModule({ file: testFiles(t), schema: "inbox" }, { name: "shop" });
  const ids = async (...flags: readonly string[]) =>
    objects((await inbox("history", "list", "--json", ...flags)).stdout).map(({ messageId }) => messageId);
  assert.deepEqual(await ids("--text", "ANN@example.com"), ["form", "b", "a"]);
  assert.deepEqual(await ids("--text", "ann@", "--exhaustive", "--outcome", "ignored"), ["b"]);
  assert.deepEqual(await ids("--key", "k1", "--type", "paid", "--tenant", "north", "--from", "2020-01-01"), [
    "a",
  ]);
  assert.deepEqual(await ids("--route", "states", "--since", "2020-01-01"), ["s"]);
  assert.deepEqual(await ids("--until", "2020-01-01"), []);
  assert.equal((await ids("--text", "%_")).length, 1);
  const first = await inbox("history", "list", "--limit", "4");
  assert.match(first.stdout, /handled.*outcome.*consumer.*route.*tenant.*type.*key.*message id/);
  assert.ok(!first.stdout.includes("\u001b"));
  assert.deepEqual(await ids("--after", /--after (\S+)/.exec(first.stderr)![1]!), ["b", "a"]);
  assert.match(
    (await inbox("history", "list", "--route", "plain")).stderr,
    /"plain" has kept no messages.*history: "30d"/,
  );
  assert.match(
    (await inbox("history", "list", "--key", "x")).stderr,
    /Nothing in the history matches\. A message enters/,
  );
  for (const wrong of [
    ["--after", "17"],
    ["--text", ""],
    ["--outcome", "sent"],
  ])
    assert.equal((await inbox("history", "list", ...wrong)).code, 2, String(wrong));

  const stopped = await admin.listHistory({ text: "ann@", withinMs: 0 });
  assert.deepEqual([stopped.rows, stopped.searched, stopped.stoppedAt instanceof Date], [[], 1, true]);
  assert.equal((await admin.listHistory({ text: "ann@", after: stopped.next })).rows.length, 3);

  for (const [id, state, payload] of [
    ["a", "applied", "4242"],
    ["b", "ignored", "ann@example.com"],
    ["s", "applied", '"on"'],
    ["p", "applied", '"price":7'],
  ] as const) {
    const { code, stdout } = await inbox("explain", id, ...module);
    assert.equal(code, 0);
    assert.match(stdout, new RegExp(`state +${state}:[^]*payload .*${payload}`));
  }
  const [explained] = objects((await inbox("explain", "s", "--json", ...module)).stdout);
  assert.equal((explained!["history"] as { payload: string }[])[0]!.payload, '{"state":"on"}');
  assert.equal(explained!["route"], "states");

  const { get } = desk({ store });
  const listed = (await get("/history")).text;
  assert.equal(listed.match(/data-label="Outcome"/g)?.length, 6);
  assert.equal(
    (await get("/history?outcome=ignored&since=2020-01-01T00:00&key=")).text.match(/"Outcome"/g)?.length,
    1,
  );
  assert.match((await get("/history?route=plain")).text, /has kept no messages/);
  for (const wrong of ["since=soon", "outcome=sent", "after=1"])
    assert.equal((await get(`/history?${wrong}`)).status, 400);
  for (const [q, id] of [
    ["s", "s"],
    ["k2", "b"],
    ['"PRICE"', "p"],
  ] as const) {
    const { text, location } = await get(`/search?${new URLSearchParams({ q }).toString()}`);
    assert.match(location || text, new RegExp(`id=${id}($|")`));
  }
  const page = (await get((await get("/search?q=%25_")).location.replace("/ops/inbox", ""))).text;
  assert.match(page, /class="payload"/);
  for (const text of [listed, page]) assert.ok(!text.includes("<script>") && !text.includes("\u001b"));
  assert.equal((await get("/search?q=a%00")).status, 200);

  // With a history and ids, with a history alone, and with ids alone.
  for (const id of ["a", "s", "n"]) {
    const { text } = await get(`/message?consumer=shop&tenant=north&producer=stripe&id=${id}`);
    const words = text.replace(/<[^>]*>/g, " ").replace(/\s+/g, " ");
    assert.match(words, /payouts Effect 1 Waiting Effect 3 Waiting/, id);
    assert.match(words, /mail Effect 2 Waiting/, id);
    assert.doesNotMatch(words, /[0-9a-f]{32}/);
    assert.equal(words.includes("Its payload is not kept"), id === "n");
  }
});

test("what is redacted or encrypted is neither shown nor found, and a search says what it has left out", async (t) => {
  const key = randomBytes(32);
  const payloadKeys = { current: () => ({ id: "k1", key }), byId: () => key };
  const { pool, inbox } = await withHistory(t, { payloadKeys });
  const store = postgres(pool, { payloadKeys });
  const hidden = { redact, redactHeaders: ["x-token"] };
  const admin = createAdmin({ store: hiding(store, hidden) });
  const search = async (text: string) => {
    const { rows, searched, unsearched } = await admin.listHistory({ text });
    return [rows.map(({ messageId }) => messageId), searched, unsearched.redacted];
  };
  assert.deepEqual(await search("ann@example.com"), [["b", "a"], 4, 2]);
  assert.deepEqual(await search("t-1"), [["a"], 4, 2]);
  for (const secret of ["4242", "hush", "nowhere"]) {
    assert.deepEqual(await search(secret), [[], 4, 2]);
    assert.deepEqual(await admin.find(secret), []);
  }
  const { get } = desk({ store }, hidden);
  for (const id of ["a", "form"]) {
    const { text } = await get(`/message?consumer=shop&tenant=north&producer=stripe&id=${id}`);
    assert.match(text, id === "a" ? /example\.com.*\*\*\*/s : /The payload is hidden/);
    assert.doesNotMatch(
      text + JSON.stringify((await admin.explain({ id }))[0]!.history!.map(({ body }) => body)),
      /"4242|=4242|;4242|hush/,
    );
  }
  assert.match((await get("/search?q=ann")).text, /could not be searched: 2\. They are hidden/);

  assert.match(
    (await inbox("history", "list", "--text", "ann")).stderr,
    /could not be searched: 6\. They are encrypted/,
  );
  assert.match(
    (await inbox("explain", "a")).stdout,
    /payload +It is encrypted with a key that this process lacks/,
  );
  await pool.query("update inbox.inbox_history set payload = 'x' where message_id = 'a'");
  await pool.query("update inbox.inbox_history set payload = null, headers = null where message_id = 'b'");
  assert.equal((await admin.listHistory({ text: "ann" })).unsearched.damaged, 1);
  assert.equal((await admin.explain({ id: "b" }))[0]!.history![0]!.unreadable, "gone");
});

test("with many schemas, the list names the schema of each message", async (t) => {
  const { inbox } = await withHistory(t, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  const { stdout } = await inbox("history", "list", "--schema", "inbox,tenant_*", "--text", "ann@", "--json");
  assert.deepEqual(
    objects(stdout).map(({ schema, route, messageId }) => [schema, route, messageId].join(" ")),
    ["form", "b", "a"].map((id) => `tenant_north orders ${id}`),
  );
});

test("a role without a right on the history still explains and searches, and is told what is missing", async (t) => {
  const { pool, url } = await withHistory(t);
  const role = `reader_${randomBytes(6).toString("hex")}`;
  await pool.query(`create role ${role}; grant usage on schema inbox to ${role};
    grant select on all tables in schema inbox to ${role}; revoke all on inbox.inbox_history from ${role}`);
  onTestEnd(t, async () => void (await pool.query(`drop owned by ${role}; drop role ${role}`)));
  const store = postgres(await testPool(t, { url, options: `-c role=${role}` }));
  const [one] = await createAdmin({ store }).explain({ id: "a" });
  assert.deepEqual([one?.state, one?.history, one?.historyDenied], ["applied", undefined, true]);
  const { get } = desk({ store });
  for (const path of [
    "/history",
    "/search?q=ann",
    "/message?consumer=shop&tenant=north&producer=stripe&id=a",
  ])
    assert.match((await get(path)).text, /no right on the table inbox_history/, path);
});

test("a history that an erasure has emptied gets no advice to keep one", async (t) => {
  for (const kept of ["route", "destination"]) {
    const place = await shop(t);
    const handler: MessageHandler = (message, { outbox }) =>
      void outbox.send({ destination: "mail", json: message.json() });
    const consumer = place.closing(
      defineConsumer({
        ...place.options,
        routes: { orders: { handler, ...(kept === "route" && { history: "7d" }) } },
        destinations: { mail: { deliver: () => sent(), ...(kept === "destination" && { history: "7d" }) } },
      }),
    );
    await consumer
      .route("orders")
      .process({ producer: "shop", id: "a", payload: '{"to":"ann@example.com"}' });
    await consumer.runDue({ timeLimitMs: 10_000 });
    const inbox = (...args: readonly string[]) => runHere(args, { env: { DATABASE_URL: place.url } });
    const text = ["--text", "ann@example.com"];
    const erased = await inbox(
      "erase",
      "--consumer",
      place.options.name,
      ...text,
      "--at-most",
      "2",
      "--by",
      "bob",
      "--why",
      "asked",
    );
    assert.equal(erased.code, 0, erased.stderr);
    for (const flags of [[], kept === "route" ? ["--route", "orders"] : ["--destination", "mail"]]) {
      const { stdout, stderr } = await inbox("history", "list", ...text, ...flags);
      assert.equal(stdout, "");
      assert.doesNotMatch(stderr, /option history/, `${kept} ${flags.join(" ")}: ${stderr}`);
    }
  }
});
