import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { dirname, join } from "node:path";
import test, { type TestContext } from "node:test";
import { entryId, put } from "../operate/quarantine/support.ts";
import { objects, testDesk, type TestDesk } from "./desk.ts";
import { runHere } from "./in-process.ts";
import { runCase } from "./run-case.ts";
import { runInbox } from "./run-inbox.ts";
import { consumerModule, moduleHead } from "./consumer-module.ts";
import { ownModule } from "./own-module.ts";

const why = ["--why", "amount was a text", "--by", "ann"];

/** A desk whose commands have the consumer's module. */
async function deskWithModule(t: TestContext): Promise<TestDesk> {
  const desk = await testDesk(t);
  return { ...desk, inbox: (...args) => desk.inbox(...args, ...ownModule(desk)) };
}

test("repair shows what it changes, keeps the id, and keeps the payload that arrived", async (t) => {
  const { store, inbox, file, admin } = await deskWithModule(t);
  await put(store, "m1", { payload: '{"account":"a","amount":"5"}' });
  const id = await entryId(store, "m1");
  const fixed = file("fixed.json", '{"account":"a","amount":5}');
  const look = await inbox("quarantine", "repair", id, "--payload", fixed, "--dry-run");
  assert.equal(look.code, 0, look.stderr);
  assert.match(look.stdout, /^-  "amount": "5"$/m);
  assert.match(look.stdout, /^\+  "amount": 5$/m);
  assert.match(look.stderr, /would be processed again as shop m1/);
  assert.equal(await admin.countQuarantine(), 1);

  const done = await inbox("quarantine", "repair", id, "--payload", fixed, "--json", ...why);
  assert.equal(done.code, 0, done.stderr);
  const [answer] = objects(done.stdout);
  assert.equal((answer!["message"] as { id: string }).id, "m1");
  assert.ok(answer!["decision"]);
  const shown = await inbox("quarantine", "show", id);
  assert.match(shown.stdout, /status +repaired/);
  assert.match(shown.stdout, /^payload +\{"account":"a","amount":"5"\}/m);
  assert.match(shown.stdout, /^repaired payload +\{"account":"a","amount":5\}/m);
  const again = await inbox("quarantine", "repair", id, "--payload", fixed, ...why);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /is repaired\. "ann" decided this/);
});

test("repair gives an id to a message without one, and another id to the second payload of an applied message", async (t) => {
  const { store, pool, inbox, admin } = await deskWithModule(t);
  await put(store, "", { named: false, code: "no-identity", rawIdentity: { producer: "shop" } });
  await put(store, "m1", { code: "payload-conflict" });
  await pool.query("update message set processed_at = now()");
  const [conflict, lost] = (await admin.listQuarantine()).map(({ id }) => id);
  const half = await inbox("quarantine", "repair", lost!, "--tenant", "t", ...why);
  assert.equal(half.code, 1);
  assert.match(half.stderr, /cannot be repaired/);
  assert.equal((await inbox("quarantine", "repair", lost!, "--id", "m2", ...why)).code, 0);
  const same = await inbox("quarantine", "repair", conflict!, "--type", "order", ...why);
  assert.equal(same.code, 1);
  assert.match(same.stderr, /another message id/);
  assert.equal((await inbox("quarantine", "repair", conflict!, "--id", "m1b", ...why)).code, 0);
  const waiting = await admin.listWaiting();
  assert.deepEqual(waiting.map(({ messageId }) => messageId).toSorted(), ["m1b", "m2"]);
});

test("a group of messages without ids gets them from a header, after a look at those that cannot", async (t) => {
  const { store, inbox, admin } = await deskWithModule(t);
  const lost = (payload: string, headers: Readonly<Record<string, string>>) =>
    put(store, "", {
      ...{ named: false, code: "no-identity", error: "The message has no id.", attempts: 0 },
      ...{ rawIdentity: { producer: "payments" }, payload, headers },
    });
  await lost('{"n":1}', { "Message-Id": "k-1" });
  await lost('{"n":2}', { "message-id": "k-2" });
  await lost('{"n":3}', { "message-id": "k-1" });
  await lost('{"n":4}', { trace: "t" });
  const { group } = (await admin.groupQuarantine())[0]!;
  const repair = ["quarantine", "repair", "--group", group, "--id-from", "header:message-id"];
  const look = await inbox(...repair, "--dry-run", "--json");
  assert.deepEqual([look.code, await admin.countQuarantine()], [0, 4]);
  const entries = (await admin.listQuarantine()).map(({ id }) => id).toReversed();
  assert.deepEqual(
    objects(look.stdout).map(({ entry, id, problem }) => [entry, id, problem]),
    [
      [entries[0], "k-1", undefined],
      [entries[1], "k-2", undefined],
      [entries[2], "k-1", `Entry ${entries[2]} has the same id as entry ${entries[0]}.`],
      [
        entries[3],
        undefined,
        `Entry ${entries[3]} cannot be repaired. No id: the header "message-id" is missing. The message has: trace.`,
      ],
    ],
  );
  assert.match(look.stderr, /2 entries without an id would get one: --expected 2/);

  assert.equal((await inbox(...repair, "--expected", "4", ...why)).code, 1);
  const done = await inbox(...repair, "--expected", "2", ...why);
  assert.equal(done.code, 3, done.stderr);
  assert.match(done.stderr, /2 entries are repaired/);
  const waiting = await admin.listWaiting();
  assert.deepEqual(waiting.map(({ producer, messageId }) => `${producer} ${messageId}`).toSorted(), [
    "payments k-1",
    "payments k-2",
  ]);
  assert.equal(await admin.countQuarantine(), 2);

  const wrongField = await inbox("quarantine", "repair", entries[3]!, "--id-from", "field:id", ...why);
  assert.equal(wrongField.code, 1);
  assert.match(wrongField.stderr, /No id: the field "\/id" is missing\. The message has: n\./);
  const byField = await inbox("quarantine", "repair", entries[3]!, "--id-from", "field:n", ...why);
  assert.equal(byField.code, 0, byField.stderr);
  assert.ok((await admin.listWaiting()).some(({ messageId }) => messageId === "4"));
});

test("with a module, the repaired payload must match the schema of its route", async (t) => {
  const { store, schema, inbox, file } = await testDesk(t);
  await put(store, "m1", { source: "payments" });
  const id = await entryId(store, "m1");
  const zod = JSON.stringify(import.meta.resolve("zod"));
  const module = file(
    "consumer.mjs",
    `${moduleHead}
     import { z } from ${zod};
     const payments = { validate: z.object({ amount: z.number() }), handler() {} };
     export default defineConsumer({ name: "accounting", schema: "${schema}", pool, routes: { payments } });`,
  );
  const repair = (name: string, content: string) =>
    inbox("quarantine", "repair", id, "--payload", file(name, content), "--module", module, ...why);
  const wrong = await repair("wrong.json", '{"amount":"5"}');
  assert.equal(wrong.code, 1);
  assert.match(wrong.stderr, /schema: amount/);
  assert.equal((await repair("right.json", '{"amount":5}')).code, 0);
});

test("with a handler of byType, the repaired payload must match the schema of its type", async (t) => {
  const { store, url, schema, file, admin } = await testDesk(t);
  await put(store, "m1", { source: "payments" });
  const id = await entryId(store, "m1");
  const module = consumerModule(dirname(file("new.json", "")), "by-type", { schema, format: "undefined" });
  const repair = (type: string, content: string) =>
    runInbox(
      [
        "quarantine",
        "repair",
        id,
        "--type",
        type,
        "--payload",
        file("new.json", content),
        "--module",
        module,
        ...why,
      ],
      { env: { DATABASE_URL: url } },
    );
  for (const [type, says] of [
    ["paid", /schema: amount/],
    ["refunded", /schema: reason/],
  ] as const) {
    const wrong = await repair(type, '{"amount":"5"}');
    assert.equal(wrong.code, 1);
    assert.match(wrong.stderr, says);
  }
  assert.equal(await admin.countQuarantine(), 1);
  assert.equal((await repair("paid", '{"amount":5}')).code, 0);
  assert.equal(await admin.countQuarantine(), 0);
});

test("try shows what a handler would do with an entry or its repair, and does nothing", async (t) => {
  const { store, pool, url, schema, file, admin } = await testDesk(t);
  await pool.query("create table account (id text primary key, balance bigint not null)");
  await put(store, "m1", { source: "payments", payload: '{"account":"a","amount":5,"kind":"never"}' });
  const id = await entryId(store, "m1");
  // The handler's table is found by the search path.
  const env = { DATABASE_URL: url, PGOPTIONS: `-c search_path=${schema}` };
  const attempt = (...args: string[]) =>
    runInbox(["quarantine", "try", id, ...args, "--schema", schema], { env });
  const moduleOf = (name: string): string =>
    consumerModule(dirname(file("fixed.json", "")), name, { schema, format: "undefined" });
  const [credit, record] = [moduleOf("credit"), moduleOf("record")];
  const rejected = await attempt(credit);
  assert.equal(rejected.code, 3, rejected.stderr);
  assert.match(rejected.stdout, /It would fail \(permanent.*an unknown kind of account/);

  const fixed = file("fixed.json", '{"account":"secret-account","amount":5}');
  const applied = await attempt(credit, "--payload", fixed);
  assert.equal(applied.code, 0, applied.stderr);
  assert.match(applied.stdout, /1\. insert into account \(id, balance\) values \(\$1, \$2\)/);
  assert.match(applied.stdout, /INSERT 1\nIt would be applied\. Nothing was\./);
  assert.doesNotMatch(applied.stdout, /secret-account/);
  const valued = await attempt(credit, "--payload", fixed, "--values", "--json");
  assert.match(valued.stdout, /secret-account/);
  const other = await attempt(record);
  assert.equal(other.code, 2);
  assert.match(other.stderr, /is not a message of "recording"/);

  assert.deepEqual((await pool.query("select * from account")).rows, []);
  assert.equal(await admin.countQuarantine(), 1);
  assert.deepEqual(await admin.decisions(), []);
});

test("encrypted payloads need the keys of a module", async (t) => {
  const key = randomBytes(32);
  const desk = await testDesk(t, { payloadKeys: { current: () => ({ id: "k1", key }), byId: () => key } });
  await put(desk.store, "m1", { payload: '{"card":"4111","amount":5}' });
  const id = await entryId(desk.store, "m1");
  const config = join(import.meta.dirname, "handlers", "sealing.ts");
  const env = { DATABASE_URL: desk.url, TEST_PAYLOAD_KEY: key.toString("hex") };
  const inbox = (...args: string[]) => runInbox([...args, "--schema", desk.schema], { env });

  const shown = await inbox("quarantine", "show", id, "--config", config);
  assert.equal(shown.code, 0, shown.stderr);
  assert.match(shown.stdout, /payload +hidden: 26 bytes; give the module/);
  const bytes = `Buffer.from("${key.toString("hex")}", "hex")`;
  const options = `payloadKeys: { current: () => ({ id: "k1", key: ${bytes} }), byId: () => ${bytes} }`;
  const [, module = ""] = ownModule(desk, {}, options);
  const byVariable = await runHere(["quarantine", "show", id, "--payload"], {
    env: { ...env, INBOX_CONFIG: module },
  });
  assert.equal(byVariable.stdout, '{"card":"4111","amount":5}');
  const without = await desk.inbox("quarantine", "show", id);
  assert.equal(without.code, 0);
  assert.match(without.stdout, /encrypted with the payload key "k1"[^]*payload +hidden: 26 bytes/);
  // What needs no payload needs no key.
  assert.match((await desk.inbox("quarantine", "list")).stdout, /m1/);
  assert.equal((await desk.inbox("quarantine", "retry", id, ...why)).code, 0);
  for (const { stdout, stderr } of [shown, byVariable, without])
    assert.ok(!(stdout + stderr).includes(key.toString("hex")));
});

test("inbox run encrypts what it stores with the keys of the module", async (t) => {
  const { file, pool, env, cwd, module, schema: name } = await runCase(t);
  const path = file("orders.ndjson", [
    { id: "bad", account: "account-s3cret", amount: 1, kind: "never" },
    { id: "behind", account: "account-s3cret", amount: 1 },
  ]);
  const key = randomBytes(32).toString("hex");
  const schema = ["--schema", name];
  const bytes = `Buffer.from("${key}", "hex")`;
  const options = `payloadKeys: { current: () => ({ id: "k1", key: ${bytes} }), byId: () => ${bytes} }`;
  const ran = await runInbox(["run", module("credit", { options }), "--source", path], { cwd, env });
  assert.equal(ran.code, 3, ran.stderr);
  const { rows } = await pool.query<{ state: string; payload: Buffer; key: string }>(
    "select state, payload, payload_key_id as key from waiting order by position",
  );
  assert.deepEqual(
    rows.map(({ state, key }) => `${state} ${key}`),
    ["quarantined k1", "behind k1"],
  );
  for (const { payload } of rows) assert.ok(!payload.includes("account-s3cret"));
  const shown = await runInbox(
    ["quarantine", "show", "1", "--module", module("credit", { options }), ...schema],
    { cwd, env },
  );
  assert.match(shown.stdout, /payload +\{.*account-s3cret/);
});

test("a module without settings, or with wrong ones, is wrong usage", async (t) => {
  const { inbox, file } = await testDesk(t);
  let n = 0;
  for (const [content, reason] of [
    ["export const something = 1;", /does not export payloadKeys/],
    ["export const payloadKeys = { current: 1 };", /must have two functions/],
    ["export const redact = ['/card'];", /into defineConsumer:\s+redact: \["\/card"\],/],
  ] as const) {
    const { code, stdout, stderr } = await inbox(
      ...["quarantine", "list", "--config", file(`config-${n++}.mjs`, content)],
    );
    assert.deepEqual([code, stdout], [2, ""], stderr);
    assert.match(stderr, reason);
  }
  assert.equal((await inbox("quarantine", "list", "--config", "no-such-file.ts")).code, 2);
});
