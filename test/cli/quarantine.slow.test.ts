import assert from "node:assert/strict";
import { userInfo } from "node:os";
import test from "node:test";
import { consumer, entryId, put } from "../operate/quarantine/support.ts";
import { testDatabase } from "../support/postgres.ts";
import { moduleHead } from "./consumer-module.ts";
import { objects, testDesk } from "./desk.ts";
import { runInbox } from "./run-inbox.ts";
import { TestRoute } from "../support/route.ts";
import { ownModule } from "./own-module.ts";

const why = ["--why", "the account is there now"];

test("list names the tenant if an entry has one", async (t) => {
  const { store, inbox } = await testDesk(t);
  await put(store, "1");
  assert.doesNotMatch((await inbox("quarantine", "list")).stdout, /tenant/);
  for (const tenant of ["acme", "bolt"]) await put(store, "1", { tenant });
  assert.match((await inbox("quarantine", "list")).stdout, /bolt +│ shop +│ 1 [^]*acme +│ shop +│ 1 /);
});

test("list shows open entries, as a table or as JSON, page by page, and filters them", async (t) => {
  const { store, inbox } = await testDesk(t);
  const empty = await inbox("quarantine", "list");
  assert.deepEqual([empty.code, empty.stdout], [0, ""]);
  assert.match(empty.stderr, /Nothing in quarantine matches/);

  for (const id of ["1", "2", "3"]) await put(store, id);
  await put(store, "4", { code: "payload-conflict", error: "another payload" });
  const table = await inbox("quarantine", "list");
  assert.match(table.stdout, /accounting +│ shop +│ 3 +│ handler-rejected.*no account 3/);
  const ids = async (...filter: string[]): Promise<unknown[]> =>
    objects((await inbox("quarantine", "list", "--json", ...filter)).stdout).map(
      ({ messageId }) => messageId,
    );
  const page = await inbox("quarantine", "list", "--limit", "3");
  const [, after = ""] = /--after (\d+)/.exec(page.stderr) ?? [];
  assert.deepEqual(await ids("--after", after), ["1"]);
  assert.deepEqual(await ids("--message-id", "2", "--producer", "shop"), ["2"]);
  assert.deepEqual(await ids("--text", "ANOTHER"), ["4"]);
  assert.deepEqual(await ids("--until", "2000-01-01"), []);
  assert.deepEqual(await ids("--since", "2000-01-01T12:00Z", "--tenant", "t"), []);
  assert.deepEqual(await ids("--consumer", "another"), []);
  assert.equal((await inbox("quarantine", "list", "--since", "yesterday")).code, 2);

  const counted = await inbox("quarantine", "list", "--groups");
  assert.match(counted.stdout, /│ 3 +│ accounting +│ handler-rejected .*no account <n>/);
  const some = await inbox("quarantine", "list", "--groups", "--limit", "1");
  assert.match(some.stderr, /There may be more: the limit is 1\./);
  const groups = objects((await inbox("quarantine", "list", "--groups", "--json")).stdout);
  assert.deepEqual(
    groups.map(({ code, count }) => [code, count]),
    [
      ["handler-rejected", 3],
      ["payload-conflict", 1],
    ],
  );
  assert.deepEqual(await ids("--group", String(groups[0]!["group"])), ["3", "2", "1"]);
});

test("list --bodies prints what inbox run reads: in another database each message is processed once", async (t) => {
  const from = await testDesk(t);
  const to = await testDesk(t);
  const payload = Buffer.of(0, 255, 10, 13);
  await put(from.store, "order/1", { payload, key: "k", type: "order.created" });
  await put(from.store, "order/2", { payload: null, key: "k" });
  await put(from.store, "", { named: false, code: "no-identity" });
  const { code, stdout, stderr } = await from.inbox("quarantine", "list", "--bodies", ...ownModule(from));
  assert.equal(code, 3, stderr);
  assert.match(stderr, /1 entry without an id left out/);

  const module = to.file(
    "consumer.mjs",
    `${moduleHead}
     export const prepare = (db) => db.query(
       "create table if not exists got (n serial, id text, key text, type text, payload text)");
     const handler = ({ id, key, type, bytes }, { tx }) =>
       tx.query("insert into got (id, key, type, payload) values ($1, $2, $3, $4)", [id, key, type, bytes && Buffer.from(bytes).toString("hex")]);
     export default defineConsumer({ name: "${consumer}", schema: "${to.schema}", pool, routes: { events: { format: "cloudevents", handler } } });`,
  );
  const databaseUrl = new URL(to.url);
  databaseUrl.searchParams.set("options", `-c search_path=${to.schema}`);
  const source = to.file("entries.ndjson", stdout + stdout);
  const args = ["run", module, "--source", source];
  const ran = await runInbox(args, { env: { DATABASE_URL: databaseUrl.href } });
  assert.equal(ran.code, 0, ran.stderr);
  const { rows } = await to.pool.query("select id, key, type, payload from got order by n");
  assert.deepEqual(rows, [
    { id: "order/1", key: "k", type: "order.created", payload: "00ff0a0d" },
    { id: "order/2", key: "k", type: null, payload: null },
  ]);
  // The fingerprint is that of the same bytes, so the broker's own delivery is a duplicate there.
  const inbox = new TestRoute({ store: to.store, consumer });
  const again = await inbox.process({ producer: "shop", id: "order/1", payload }, () => undefined);
  assert.equal(again.outcome, "duplicate");
});

test("show prints everything about an entry, also bytes that are not text", async (t) => {
  const desk = await testDesk(t);
  const { store } = desk;
  const inbox = (...args: string[]) => desk.inbox(...args, ...ownModule(desk));
  const payload = Buffer.of(0, 255, 254, 10, 13);
  await put(store, "m1", { payload, key: "account-7", type: "paid", headers: { trace: "t-1" }, attempts: 4 });
  const id = await entryId(store, "m1");
  const { stdout } = await inbox("quarantine", "show", id);
  assert.match(stdout, /key +account-7/);
  assert.match(stdout, /attempts +4/);
  assert.match(stdout, /header trace +t-1/);
  assert.match(stdout, /payload +5 bytes/);
  const [json] = objects((await inbox("quarantine", "show", id, "--json")).stdout);
  assert.deepEqual(
    [json!["payloadBase64"], json!["messageId"], json!["consumer"], json!["handlerVersion"]],
    [payload.toString("base64"), "m1", consumer, "3"],
  );
  const raw = await inbox("quarantine", "show", id, "--payload");
  assert.deepEqual(Buffer.from(raw.stdout, "latin1"), payload);
  for (const unknown of ["17", "x'; drop", "99999999999999999999"]) {
    const missing = await inbox("quarantine", "show", unknown);
    assert.deepEqual([missing.code, missing.stdout], [1, ""]);
    assert.match(missing.stderr, /There is no entry/);
  }
});

test("a decision says what is missing: which entries, why, by whom, or how many", async (t) => {
  const { store, inbox } = await testDesk(t);
  await put(store, "m1");
  const id = await entryId(store, "m1");
  for (const [args, reason] of [
    [["retry", ...why], /Say which entries/],
    [["retry", id, "--all", ...why], /either ids, or a filter, or --all/],
    [["discard", "--all", "--code", "x", ...why], /either ids/],
    [["retry", id], /Add --why/],
    [["discard", id, "--why", " "], /Add --why/],
    [["retry", id, "--by", "", ...why], /Add --by/],
    [["discard", "--all", ...why], /1 open entry matches\. Confirm this with --expected 1/],
    [["repair", id, ...why], /Say what to change/],
    [["repair", id, "--id", "m2", ...why], /Give its module with --module/],
    [["purge", ...why], /decided-before/],
    [["purge", "--decided-before", "soon", ...why], /duration/],
  ] as const) {
    const { code, stdout, stderr } = await inbox("quarantine", ...args);
    assert.deepEqual([code, stdout], [2, ""], args.join(" "));
    assert.match(stderr, reason);
  }
  assert.equal((await inbox("quarantine", "list", "--json")).stdout.split("\n").length, 2);
});

test("entries are decided by their ids, by the user of the system, and the second person learns who was first", async (t) => {
  const { store, inbox, admin } = await testDesk(t);
  for (const id of ["m1", "m2"]) await put(store, id);
  const [one, two] = [await entryId(store, "m1"), await entryId(store, "m2")];
  const look = await inbox("quarantine", "retry", one, "404", "--dry-run");
  assert.equal(look.code, 1);
  assert.match(look.stdout, /m1/);
  assert.match(look.stderr, /no entry 404/);
  assert.equal(await admin.countQuarantine(), 2);

  const first = await inbox("quarantine", "retry", one, ...why);
  assert.equal(first.code, 0, first.stderr);
  assert.match(first.stderr, new RegExp(`Entry ${one}: will be processed again`));
  const second = await inbox("quarantine", "discard", one, two, "404", "--json", "--by", "bob", ...why);
  assert.equal(second.code, 1);
  assert.deepEqual(
    objects(second.stdout).map(({ id, kind, error }) => [id, kind ?? (error as { code: string }).code]),
    [
      [one, "already-decided"],
      [two, "discard"],
      ["404", "entry-missing"],
    ],
  );
  assert.ok(second.stderr.includes(`"${userInfo().username}" decided this`), second.stderr);
  const shown = await inbox("quarantine", "show", two);
  assert.match(shown.stdout, /decided by +bob/);
  assert.match(shown.stdout, /reason +the account is there now/);
  assert.match((await inbox("decisions")).stdout, /discard.*bob.*the account is there now/);
  assert.deepEqual(
    objects((await inbox("decisions", "--json")).stdout).map(({ kind, by }) => [kind, by]),
    [
      ["discard", "bob"],
      ["retry", userInfo().username],
    ],
  );
});

test("a decision about many shows its entries first, needs their number, and is refused if it has changed", async (t) => {
  const { store, inbox, admin } = await testDesk(t);
  for (const id of ["1", "2", "3"]) await put(store, id);
  const filter = ["--code", "handler-rejected"];
  const look = await inbox("quarantine", "retry", ...filter, "--dry-run");
  assert.match(look.stdout, /no account <n>/);
  assert.match(look.stderr, /3 open entries match.* --expected 3/);
  const [json] = objects((await inbox("quarantine", "retry", ...filter, "--dry-run", "--json")).stdout);
  assert.equal(json!["entries"], 3);

  await put(store, "4");
  const changed = await inbox("quarantine", "retry", ...filter, "--expected", "3", ...why);
  assert.deepEqual([changed.code, changed.stdout], [1, ""]);
  assert.match(changed.stderr, /4 open entries match, not 3/);
  assert.equal(await admin.countQuarantine(), 4);

  const done = await inbox(
    ...["quarantine", "retry", ...filter, "--expected", "4", "--json", "--by", "ann", ...why],
  );
  assert.equal(done.code, 0, done.stderr);
  const [decision] = objects(done.stdout);
  assert.deepEqual([decision!["matched"], decision!["done"], decision!["by"]], [4, 4, "ann"]);
  assert.equal(await admin.countWaiting({ state: "ready" }), 4);
  const none = await inbox("quarantine", "discard", "--all", "--expected", "0", ...why);
  assert.equal(none.code, 0, none.stderr);
});

test("on a terminal the number and the reason are asked for, and another number decides nothing", async (t) => {
  const { store, answering, admin } = await testDesk(t);
  for (const id of ["1", "2"]) await put(store, id);
  const wrong = await answering(["1"], "quarantine", "discard", "--all");
  assert.equal(wrong.code, 2);
  assert.match(wrong.stderr, /To discard them, type the number: .*Nothing was decided/s);
  const silent = await answering(["2", ""], "quarantine", "discard", "--all");
  assert.equal(silent.code, 2);
  assert.equal(await admin.countQuarantine(), 2);
  const right = await answering(["2", "a test of the shop"], "quarantine", "discard", "--all");
  assert.equal(right.code, 0, right.stderr);
  const rows = await admin.listQuarantine({ status: "discarded" });
  assert.deepEqual(
    rows.map((row) => row.why),
    ["a test of the shop", "a test of the shop"],
  );
});

test("late messages, and second payloads of applied messages, are not retried with the others", async (t) => {
  const { store, pool, inbox, admin } = await testDesk(t);
  for (const id of ["l1", "l2"]) await put(store, id, { code: "late", error: "older than the window" });
  for (const id of ["bad", "twice"]) await put(store, id);
  await put(store, "twice", { payload: "another", code: "payload-conflict" });
  await pool.query("update message set processed_at = now() where message_id = 'twice'");
  const retry = await inbox("quarantine", "retry", "--all", "--dry-run");
  assert.match(retry.stderr, /1 open entry matches.* --expected 1/);
  assert.match(retry.stderr, /4 other entries cannot be retried like this/);
  const late = await inbox("quarantine", "retry", "--late", "--all", "--dry-run");
  assert.match(late.stderr, /2 open entries match.* --expected 2/);

  const old = await inbox("quarantine", "retry", await entryId(store, "l1"), ...why);
  assert.equal(old.code, 1);
  assert.match(old.stderr, /inbox quarantine retry \d+ --late/);
  const applied = await inbox("quarantine", "retry", await entryId(store, "twice"), ...why);
  assert.equal(applied.code, 1);
  assert.match(applied.stderr, /was applied at .*another message id/);
  const done = await inbox("quarantine", "retry", "--late", "--all", "--expected", "2", ...why);
  assert.equal(done.code, 0, done.stderr);
  assert.equal(await admin.countWaiting(), 2);
});

test("purge deletes only what was decided long ago, and --dry-run nothing", async (t) => {
  const { store, inbox, admin } = await testDesk(t);
  for (const id of ["1", "2"]) await put(store, id);
  await inbox("quarantine", "discard", await entryId(store, "1"), ...why);
  const look = await inbox("quarantine", "purge", "--decided-before", "0s", "--dry-run", "--json");
  assert.deepEqual(objects(look.stdout), [{ entries: 1 }]);
  const young = await inbox("quarantine", "purge", "--decided-before", "90d", "--json", ...why);
  assert.deepEqual(objects(young.stdout), [{ deleted: 0 }]);
  const purged = await inbox("quarantine", "purge", "--decided-before", "0s", "--by", "ann", ...why);
  assert.equal(purged.code, 0, purged.stderr);
  assert.match(purged.stderr, /1 entry deleted/);
  assert.equal(await admin.countQuarantine({ status: "all" }), 1);
});

test("without the inbox's tables, a command says how to create them", async (t) => {
  const { url, schema } = await testDatabase(t);
  const { code, stderr } = await runInbox(["quarantine", "list", "--schema", schema], {
    env: { DATABASE_URL: url },
  });
  assert.equal(code, 1);
  assert.match(stderr, /Run: npx --no-install inbox migrate --schema/);
});

test("an entry's id belongs to one schema: with several, nothing is decided", async () => {
  for (const verb of ["retry", "discard", "repair"]) {
    const { code, stderr } = await runInbox(["quarantine", verb, "17", "--schema", "a,b", ...why]);
    assert.deepEqual([code, /Each schema has another entry with this id/.test(stderr)], [2, true], stderr);
  }
});
