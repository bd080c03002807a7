import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { inboxConsole } from "../../src/console.ts";
import { defineConsumer, quarantine, type MessageHandler } from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { runHere } from "./in-process.ts";
import { TestRoute } from "../support/route.ts";

/** `kept-…` are in the history, and `failed-…` in quarantine. The id and the key of `…-padded ` end with a space. */
async function withMessages(t: TestContext) {
  const place = await shop(t);
  const handler: MessageHandler = ({ id }) =>
    id.startsWith("failed") ? quarantine("no jane@example.com") : undefined;
  const consumer = place.closing(
    defineConsumer({ ...place.options, routes: { orders: { history: "7d", handler } } }),
  );
  for (const kind of ["kept", "failed"])
    for (const [id, key] of [
      ["plain", "one"],
      ["padded ", "two "],
      ["twin", "two"],
    ])
      await consumer.route("orders").process({
        producer: "shop",
        tenant: "north",
        type: "paid",
        id: `${kind}-${id}`,
        key: `${kind}-${key}`,
        json: { to: `${id!.trim()}@example.com` },
      });
  const inbox = (...args: string[]) => runHere(args, { env: { DATABASE_URL: place.url } });
  const pages = inboxConsole({ consumer, who: () => ({ name: "ann", may: "decide" }) });
  const page = (path: string) => pages(new Request(`http://localhost/${path}`));
  return { ...place, inbox, page };
}

const idsIn = (text: string) =>
  [...new Set(text.match(/(?<=kept-|failed-)(plain|padded|twin)/g))].sort().join();

test("an option that chooses is refused if it has two values, and any other keeps its last one", async (t) => {
  const { inbox, page, admin } = await withMessages(t);
  for (const [command, flag] of [
    ["erase --consumer shop --at-most 9 --why x", "--text"],
    ["pause --why x", "--route"],
    ["pause --why x", "--destination"],
    ["history list", "--type"],
    ["history apply", "--type"],
    ["quarantine discard --why x --expected 1", "--key"],
    ["quarantine purge --decided-before 1d", "--consumer"],
    ["replay run fix.ts", "--type"],
    ["history resend --destination mail", "--id"],
  ] as const) {
    const { code, stderr } = await inbox(...command.split(" "), flag, "a", `${flag}=b`);
    assert.deepEqual([code, stderr.includes(`${flag} is given more than once`)], [2, true], command);
  }
  assert.equal((await admin.listHistory()).rows.length, 3);
  for (const command of ["migrate", "history list", "pause shop --why x"]) {
    const { code, stderr } = await inbox(...command.split(" "), "--schema", "other", "--schema", "inbox");
    assert.deepEqual(
      [code, /--schema is given more than once. Only the last/.test(stderr)],
      [0, true],
      command,
    );
  }
  const same = await inbox(
    "history",
    "list",
    "--type",
    "paid",
    "--type",
    "paid",
    "--limit",
    "1",
    "--limit",
    "9",
  );
  assert.equal(idsIn(same.stdout), "padded,plain,twin");
  assert.doesNotMatch(
    (await inbox("run", "none.ts", "--producer", "a", "--producer", "b")).stderr,
    /more than once/,
  );
  for (const path of ["history?type=a&type=b", "entries?key=a&key=b", "pause?consumer=shop&route=a&route=b"])
    assert.match(await (await page(path)).text(), /is given more than once/);
  assert.equal((await page("entries?id=1&id=2")).status, 200);
});

test("spaces around a pasted value hide nothing, and a name that has them can be chosen", async (t) => {
  const { inbox, page } = await withMessages(t);
  for (const [kind, command, path] of [
    ["kept", "history", "history"],
    ["failed", "quarantine", "entries"],
  ] as const)
    for (const [field, value, expected] of [
      ["key", ` ${kind}-one\r\n`, "plain"],
      ["key", `\u200b${kind}-one\u00a0`, "plain"],
      ["key", `${kind}-two `, "padded"],
      ["key", `${kind}-two`, "twin"],
      ["type", "paid\t", "padded,plain,twin"],
      ["tenant", " north", "padded,plain,twin"],
      ["since", " 2020-01-01\r", "padded,plain,twin"],
      [
        "text",
        kind === "kept" ? "twin@example.com " : "jane@example.com\r",
        kind === "kept" ? "twin" : "padded,plain,twin",
      ],
    ] as const) {
      const listed = await inbox(
        command,
        "list",
        `--${field}`,
        value,
        "--route",
        "orders\r",
        "--consumer",
        "shop ",
      );
      assert.equal(idsIn(listed.stdout), expected, `${command} ${field}`);
      const shown = await page(`${path}?${String(new URLSearchParams({ [field]: value }))}`);
      assert.equal(idsIn(await shown.text()), expected, `${path} ${field}`);
    }
  assert.equal(idsIn((await inbox("explain", "kept-plain\r")).stdout), "plain");
  assert.equal(idsIn((await inbox("explain", "kept-padded ")).stdout), "padded");
});

test("a second erasure of a key with spaces does not reach the key without them", async (t) => {
  const { inbox, admin } = await withMessages(t);
  const erase = async (...args: string[]) =>
    (await inbox("erase", "--consumer", "shop", "--at-most", "1", "--why", "x", ...args)).code;
  assert.deepEqual([await erase("--key", "kept-two "), await erase("--key", "kept-two ")], [0, 2]);
  assert.equal(idsIn(JSON.stringify((await admin.listHistory()).rows)), "plain,twin");
  assert.equal(await erase("--text", "plain@example.com\r", "--key", "kept-one"), 0);
  assert.equal(idsIn(JSON.stringify((await admin.listHistory()).rows)), "twin");
});

test("a filter that matches nothing says why", async (t) => {
  const { inbox, page } = await withMessages(t);
  const reversed = /start \(2030-02-01T00:00:00.000Z\) is not before the end/;
  for (const command of ["history", "quarantine"])
    assert.match(
      (await inbox(command, "list", "--since", "2030-02-01", "--until", "2030-01-01")).stderr,
      reversed,
    );
  assert.match(await (await page("history?since=2030-02-01&until=2030-01-01")).text(), reversed);
  const unknown = /no message of the type \S*payed.*have these types: \S*paid/s;
  assert.match((await inbox("history", "list", "--type", "payed")).stderr, unknown);
  assert.match(await (await page("history?type=payed")).text(), unknown);
  assert.match(
    (await inbox("history", "list", "--type", "paid", "--key", "none")).stderr,
    /Nothing in the history matches/,
  );
});

test("a history in minutes is warned of", async (t) => {
  const { options, closing, logged } = await shop(t);
  const routes = Object.fromEntries(
    ["1m", "60s", "90m", "30d"].map((history) => [`r${history}`, { history, handler() {} }]),
  );
  await closing(defineConsumer({ ...options, routes })).store();
  assert.equal(logged.length, 1);
  assert.match(
    logged[0]!,
    /^warn: The route "r1m" has history: "1m".*m means minutes. For 1 month, give 31d/,
  );
});

test("the console's search finds an encoded text in quarantine", async (t) => {
  const { page, store, options } = await withMessages(t);
  const json = { data: Buffer.from("to Jane@example.com").toString("base64") };
  await new TestRoute({ store, consumer: "shop", logger: options.logger }).process(
    { producer: "shop", id: "encoded", json },
    () => quarantine("no"),
  );
  assert.match((await page("search?q=jane@example.com")).headers.get("location")!, /id=encoded/);
});

test("of a repeated --schema only the last value counts, also if one of them names several", async (t) => {
  const { inbox, admin } = await withMessages(t);
  await inbox("migrate", "--schema", "other");
  const erase = "erase --consumer shop --text plain@example.com --at-most 9 --why asked".split(" ");
  await inbox(...erase, "--schema", "inbox,other", "--schema", "other");
  assert.equal((await admin.listHistory()).rows.length, 3);
  await inbox(...erase, "--schema", "other", "--schema", "inbox,other");
  assert.equal((await admin.listHistory()).rows.length, 2);
});
