import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { gzipSync } from "node:zlib";
import { processIo } from "../../src/cli/io.ts";
import { redactFor } from "../../src/cli/output/redact.ts";
import { runProgram } from "../../src/cli/program.ts";
import { createItemReader } from "../../src/message/formats/read-items.ts";
import {
  createAdmin,
  defineConsumer,
  formats,
  idempotent,
  postgres,
  quarantine,
  sent,
  versions,
  type MessageHandler,
  type PayloadKeys,
} from "../../src/index.ts";
import { refused } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { runHere } from "../cli/in-process.ts";
import { message, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { ann, email, leftIn, manySchemas } from "./erase-support.ts";
import { TestRoute } from "../support/route.ts";

const key = Buffer.alloc(32, 1);
const keys: PayloadKeys = { current: () => ({ id: "k1", key }), byId: () => key };
const about = (id: string, payload: string | Buffer = JSON.stringify({ email })) => ({
  ...message(id),
  payload,
});

async function eraseCase(t: TestContext, handler: MessageHandler = () => {}, payloadKeys?: PayloadKeys) {
  const given = await shop(t);
  const store = postgres(given.pool, { payloadKeys });
  const orders = { history: "7d", ignore: ({ id }: { id: string }) => id === "ignored", handler };
  const unused = { deliver: () => sent() };
  const destinations = { mail: unused, news: unused };
  const consumer = given.closing(
    defineConsumer({ ...given.options, payloadKeys, routes: { orders }, destinations }),
  );
  return {
    ...given,
    store,
    admin: createAdmin({ store }),
    inbox: new TestRoute({ store, consumer: "shop", logger: given.options.logger }),
    orders: consumer.route("orders"),
    erase: (...args: string[]) =>
      runHere(["erase", "--consumer", "shop", "--why", "asked", ...args], {
        env: { DATABASE_URL: given.url },
      }),
    kept: async () =>
      (
        await given.pool.query<{ id: string }>(
          "select message_id as id from inbox.inbox_history where headers is not null order by 1",
        )
      ).rows.map(({ id }) => id),
  };
}

for (const payloadKeys of [undefined, keys])
  test(`a text is erased wherever it is, ${payloadKeys ? "also in encrypted bodies" : "and nothing else"}`, async (t) => {
    const handler: MessageHandler = ({ id }, { outbox }) => {
      outbox.send({ destination: "mail", payload: id });
      outbox.send({ destination: "mail", id: `receipt-${id}`, payload: id });
    };
    const { pool, store, admin, inbox, orders, kept } = await eraseCase(t, handler, payloadKeys);
    const applied = [
      about("plain"),
      about("ignored"),
      about("escaped", '"JANE\\u0040example.com"'),
      { ...about("header", "x"), headers: { from: email } },
      about("other", "bob@example.com"),
    ];
    for (const one of applied) await orders.process(one);
    await inbox.process(about("no history"), (_, { outbox }) => {
      outbox.send({ destination: "refusing", payload: email });
    });
    await inbox.process(about("repaired"), () => quarantine("no account"));
    await admin.repair("1", { payload: "mended" }, ann);
    await inbox.work(() => {}, { untilDrained: true }).finished;
    await inbox.process({ ...about("discarded"), key: email }, () => quarantine(`no account for ${email}`));
    await admin.decideMany("discard", { key: email }, { ...ann, expected: 1 });
    await inbox.process(about("same batch", "bob"), () => quarantine(`the batch of ${email} has failed`));
    const [unread] = createItemReader(formats.json({ producer: "shop", idPath: "/id" })).read({
      body: `{${email}`,
      headers: {},
    });
    await inbox.process(unread as never, () => {});
    await inbox.accept({ ...about("waits", "to=jane%40example.com"), key: email });
    const destinations = {
      mail: (effect: { text(): string | null }) => sent(`answer to ${effect.text()}`),
      refusing: () => refused(new Error(`unknown ${email}`)),
    };
    const relay = createRelay({
      producer: "shop",
      store,
      destinations,
      logger: { debug() {}, info() {}, warn() {}, error() {} },
    });
    await relay.start();
    await until(
      async () =>
        (await admin.countWaiting({ destination: "mail" })) +
          (await admin.countWaiting({ destination: "refusing" })) ===
        0,
    );
    await relay.stop();
    await admin.decideMany("discard", { destination: "refusing" }, { ...ann, expected: 1 });

    const search = { text: email };
    const decider = { by: "ann", why: `${email.toUpperCase()} has asked` };
    const tried = await admin.eraseMatching("shop", search, decider, { dryRun: true, discard: true });
    assert.equal(tried.matched, 10);
    await assert.rejects(admin.eraseMatching("shop", search, decider, { atMost: 9, discard: true }), {
      code: "count-changed",
    });
    assert.equal((await kept()).length, 5);
    const done = await admin.eraseMatching("shop", search, decider, { atMost: 10, discard: true });
    assert.deepEqual([done.erased, done.left, done.isComplete], [tried.erased, [], true]);
    assert.equal((await admin.decisions())[0]?.why, "(erased) has asked");

    for (const one of applied) await orders.process(one);
    for (const text of [email, "jane%40"]) assert.deepEqual(await leftIn(pool, text), []);
    assert.deepEqual(await kept(), ["other"]);
    const answers = await pool.query(
      "select from inbox.attempt where outcome = 'sent' and result is not null",
    );
    assert.equal(answers.rowCount, 2, "only the effects of the other customer keep their answers");
    const open = await admin.listQuarantine();
    assert.deepEqual(
      open.map(({ messageId, error }) => [messageId, error]),
      [["same batch", "(erased)"]],
    );
    assert.equal((await admin.eraseMatching("shop", search, decider, { atMost: 0 })).matched, 0);
  });

test("what is still to be processed or sent is left and named, and a second run finds it", async (t) => {
  const handler: MessageHandler = ({ id }, { outbox }) => {
    if (id === "mails") outbox.send({ destination: "mail", id: "receipt", payload: "x" });
    for (let n = 0; id === "bundles" && n < 20; n++) outbox.send({ destination: "news", payload: email });
  };
  const { pool, admin, orders, erase, kept } = await eraseCase(t, handler);
  for (const id of ["applied", "mails", "bundles"]) await orders.process(about(id));
  await orders.accept(about("waits"));
  const first = await erase("--text", email, "--at-most", "4");
  assert.equal(first.code, 3);
  assert.match(first.stderr, /^4 messages match\. Erased these rows: 1 history\./);
  assert.match(
    first.stderr,
    /add --discard.*: waits\.\n.*effects are not sent yet: bundles, mails\.\n.*mail\/receipt/,
  );
  assert.deepEqual(await kept(), ["bundles", "mails"]);
  assert.equal(await admin.countWaiting({ consumer: "shop" }), 1);

  await pool.query("delete from inbox.effect_bundle; delete from inbox.waiting where queue = '>mail'");
  const second = await erase("--text", email, "--at-most", "3", "--discard");
  assert.equal(second.code, 0, second.stderr);
  assert.deepEqual(await leftIn(pool, email), []);
});

test("a longer address stays wherever it is, and is listed without its value", async (t) => {
  const { pool, admin, inbox, orders, erase, kept } = await eraseCase(t);
  const longer = `mary.${email}`;
  await orders.process(about("applied", longer));
  await orders.process(about("both", `${longer}, ${email}`));
  await orders.accept({ ...about("waits", "{}"), key: longer });
  await inbox.process(about("fails", "{}"), () => quarantine(`no account for ${longer}`));
  await admin.decideMany("retry", { text: longer }, { ...ann, expected: 1 });
  const { code, stderr } = await erase("--text", email, "--at-most", "1", "--discard");
  assert.equal(code, 3, stderr);
  assert.deepEqual(/^Skipped.*: (.*)\.$/m.exec(stderr)?.[1]?.split(", ").sort(), [
    "applied",
    "fails",
    "waits",
  ]);
  assert.doesNotMatch(stderr, /mary|jane/);
  assert.deepEqual([await kept(), await admin.countWaiting({ consumer: "shop" })], [["applied"], 2]);
  for (const table of ["inbox.quarantine", "inbox.decision"])
    assert.ok((await leftIn(pool, longer)).includes(table), table);
});

test("of a script that erases consumer by consumer, only the last run exits with 0", async (t) => {
  const { pool, store, url, orders } = await eraseCase(t);
  await orders.process(about("a"));
  await new TestRoute({ store, consumer: "archive" }).accept(about("a"));
  await new TestRoute({ store, consumer: "stock" }).accept(about("a", `mary.${email}`));
  const codes = [];
  for (const name of ["shop", "archive", "shop"]) {
    const words = `erase --consumer ${name} --text ${email} --discard --at-most 1 --why asked`;
    codes.push((await runHere(words.split(" "), { env: { DATABASE_URL: url } })).code);
  }
  assert.deepEqual(codes, [3, 0, 0]);
  assert.deepEqual((await pool.query("select queue from inbox.waiting where payload is not null")).rows, [
    { queue: "stock" },
  ]);
});

test("a confirmation erases only what was counted, and says that more match by then", async (t) => {
  const { url, admin, orders, kept } = await eraseCase(t);
  await orders.accept(about("counted"));
  const [env, said] = [{ DATABASE_URL: url }, [] as string[]];
  const code = await runProgram(`erase --consumer shop --text ${email} --discard --why asked`.split(" "), {
    ...processIo(redactFor(env), {
      env,
      stdin: process.stdin,
      stdout: process.stdout,
      stderr: process.stderr,
    }),
    say: (line) => void said.push(line),
    async ask() {
      await orders.process(about("applied since"));
      await orders.accept(about("waits since"));
      return "1";
    },
  });
  assert.equal(code, 3);
  assert.match(said.join("\n"), /2 more messages match since the count/);
  const waiting = (await admin.listWaiting()).map(({ messageId }) => messageId);
  assert.deepEqual([await kept(), waiting], [["applied since"], ["waits since"]]);
});

test("without ids, a search spares the history of another customer's event with the same id", async (t) => {
  const { pool, options, closing, admin } = await eraseCase(t);
  const routes = { states: { protect: idempotent(), history: "7d", handler() {} } };
  const states = closing(defineConsumer({ ...options, routes })).route("states");
  for (const payload of [email, "bob@example.com"]) await states.process(about("1", payload));
  await admin.eraseMatching("shop", { text: email }, ann, { atMost: 1 });
  assert.deepEqual(
    [await leftIn(pool, email), await leftIn(pool, "bob@example.com")],
    [[], ["inbox.inbox_history"]],
  );
});

test("a key or a tenant chooses messages, also those of which only a result is left", async (t) => {
  const { pool, orders, erase, kept } = await eraseCase(t);
  for (const [id, tenant, key] of [
    ["a", "north", email],
    ["b", "south", email],
    ["c", "north", "bob"],
    ["d", "", `x${email}`],
  ] as const)
    await orders.process({ ...message(id, key), tenant });
  assert.equal((await erase("--key", email, "--tenant", "south", "--at-most", "1")).code, 0);
  assert.deepEqual(await kept(), ["a", "c", "d"]);
  assert.equal((await erase("--key", email, "--at-most", "1")).code, 0);
  assert.deepEqual(await kept(), ["c", "d"]);
  await pool.query(
    "insert into inbox.response (digest, consumer, status, headers, body) select digest, consumer, 0, '{}', 'x' from inbox.message where message_id in ('a', 'b')",
  );
  assert.match((await erase("--tenant", "north", "--at-most", "2")).stderr, /1 responses, 1 history/);
  assert.deepEqual(await kept(), ["d"]);
});

test("an empty or a missing value, or too many matches, erase nothing", async (t) => {
  const { admin, orders, erase, kept } = await eraseCase(t);
  await orders.process({ ...about("a"), tenant: "north" });
  const wrong = [
    [],
    ["--text", ""],
    ["--text", " "],
    ["--key", ""],
    ["--tenant", ""],
    ["--tenant", "north", "--text", ""],
    ["--tenant", "north", "--producer", "shop"],
    ["", "--tenant", "north"],
    ["a", "--producer", "shop", "--text", email],
  ];
  for (const args of wrong) assert.equal((await erase(...args, "--at-most", "9")).code, 2, args.join(" "));
  assert.match(
    (await erase("--tenant", "north")).stderr,
    /1 message matches\. Confirm this with --at-most 1/,
  );
  assert.match((await erase("--text", email, "--at-most", "0")).stderr, /Nothing was erased/);
  assert.match((await erase("--text", email, "--dry-run")).stderr, /Would erase these rows: 1 history/);
  for (const [search, options] of [
    [{ text: email }, {}],
    [{ text: undefined }, { atMost: 9 }],
    [{ tenant: "north", txt: "bob" }, { atMost: 9 }],
    [{ text: email }, { atMost: 9, dryrun: true }],
  ] as const)
    await assert.rejects(admin.eraseMatching("shop", search as never, ann, options as never), {
      code: "invalid-option",
    });
  assert.deepEqual([await kept(), await admin.decisions()], [["a"], []]);
});

test("the command names what it could not search, and what stays", async (t) => {
  const { pool, options, closing, orders, erase } = await eraseCase(t, undefined, keys);
  await orders.process(about("sealed"));
  const protect = versions({ entity: () => email, version: () => "1" });
  const plain = closing(
    defineConsumer({
      ...options,
      routes: { prices: { protect, handler() {} }, files: { history: "7d", handler() {} } },
    }),
  );
  await plain.route("prices").process(about("price"));
  await plain.route("files").process(about("zipped", gzipSync(email.repeat(9))));
  await new TestRoute({ store: postgres(pool), consumer: "archive" }).accept(about("copy"));
  const { code, stderr } = await erase("--text", email, "--at-most", "9", "--discard");
  assert.equal(code, 3);
  for (const line of [
    /key is missing.*\(1\)/,
    /compressed.*\(1\)/,
    /other consumers.*\(archive\)/,
    /versions\(\).*\(1\)/,
  ])
    assert.match(stderr, line);
  assert.doesNotMatch(stderr, /jane/);
  assert.deepEqual(await leftIn(pool, email), ["inbox.entity", "inbox.waiting"]);
});

test("many schemas are counted together, and the detours of each are erased with it", async (t) => {
  const { pool, url, options, closing } = await shop(t, ["a", "b"]);
  const consumer = closing(
    defineConsumer({ ...options, ...manySchemas, routes: { orders: { history: "7d", handler() {} } } }),
  );
  for (const tenant of ["a", "b"]) {
    await consumer.route("orders").process({ ...about("applied"), tenant });
    await new TestRoute({ store: postgres(pool), consumer: `shop@tenant_${tenant}` }).accept({
      ...about("detour"),
      tenant,
    });
  }
  const erase = (schema: string, atMost: string) =>
    runHere(
      [
        "erase",
        "--consumer",
        "shop",
        "--text",
        email,
        "--discard",
        "--why",
        "asked",
        "--schema",
        schema,
        "--at-most",
        atMost,
      ],
      { env: { DATABASE_URL: url } },
    );
  assert.match((await erase("inbox,tenant_*", "3")).stderr, /4 messages match, more than --at-most 3/);
  assert.match((await erase("tenant_a", "2")).stderr, /2 messages match[^]*other schemas/);
  assert.deepEqual(await leftIn(pool, email), ["inbox.waiting", "tenant_b.inbox_history"]);
  assert.doesNotMatch((await erase("inbox,tenant_*", "2")).stderr, /other schemas|other consumers/);
  assert.deepEqual(await leftIn(pool, email), []);
});
