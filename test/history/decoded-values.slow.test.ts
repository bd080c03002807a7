import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { createAdmin, defineConsumer, PermanentError, type Message } from "../../src/index.ts";
import { runHere } from "../cli/in-process.ts";
import { desk } from "../console/desk.ts";
import { shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";

const ann = { by: "ann", why: "a request" };
const quoted = (text: string): string => JSON.stringify(text);
const wrapped = (json: string, type = "string"): string =>
  `{"schema":{"type":"${type}","optional":false},"payload":${json}}`;

/** A consumer with a history, which rejects the payload `bad`. `admin` does not know its module, and `own` does. */
async function customers(t: TestContext, decodeJsonValues: boolean) {
  const at = await shop(t);
  const handler = (message: Message) => {
    if (message.text() === "bad") throw new PermanentError("bad");
    return [];
  };
  const define = () =>
    defineConsumer({ ...at.options, routes: { crm: { decodeJsonValues, history: "3d", handler } } });
  const consumer = at.closing(define());
  const directory = mkdtempSync(join(tmpdir(), "inbox-decoded-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true }));
  const module = join(directory, "shop.mjs");
  Object.assign(globalThis, { [module]: define });
  writeFileSync(module, `export default globalThis[${quoted(module)}]();`);
  const route = consumer.route("crm");
  return {
    ...at,
    route,
    module,
    own: createAdmin({ store: await consumer.store() }),
    inbox: (line: string, ...more: readonly string[]) =>
      runHere([...line.split(" "), ...more], { env: { DATABASE_URL: at.url } }),
    /** One message each in the history, in quarantine and in the queue. */
    async fill(encode: (text: string) => string): Promise<void> {
      const parts = { producer: encode("crm"), key: encode("c-1"), type: encode("Moved") };
      await route.process({ ...parts, id: encode("m-1"), payload: "good" });
      await route.process({ ...parts, id: encode("m-2"), payload: "bad" });
      await route.accept({ ...parts, id: encode("m-3"), payload: "good" });
    },
  };
}

for (const [name, encode] of Object.entries({
  quotes: quoted,
  "a schema": (text: string) => wrapped(quoted(text)),
}))
  test(`the values that a handler sees find and erase a message that has them in ${name}`, async (t) => {
    const { admin, own, fill, pool } = await customers(t, true);
    await fill(encode);
    const filter = { producer: "crm", key: "c-1", type: "Moved" };
    for (const one of [admin, own]) {
      assert.equal((await one.listHistory({ ...filter, messageId: "m-1" })).rows.length, 1);
      assert.equal((await one.listHistory({ type: "Moved", text: "m-1" })).rows.length, 1);
      assert.equal((await one.listQuarantine({ ...filter, messageId: "m-2" })).length, 1);
      assert.equal(await one.countWaiting({ ...filter, messageId: "m-3" }), 1);
      assert.equal((await one.searchWaiting({ ...filter, text: "m-3" })).rows.length, 1);
      assert.equal((await one.find("c-1")).length, 3);
      assert.equal((await one.explain({ id: "m-1" }))[0]?.state, "applied");
    }
    const identity = { tenant: "", producer: "crm", id: "m-1" };
    assert.equal((await own.explain({ ...identity, consumer: "shop" }))[0]?.id, encode("m-1"));
    assert.deepEqual(await own.keptBy(identity), ["shop"]);
    assert.equal((await own.erase("shop", identity, ann, { dryRun: true })).history, 1);
    assert.equal((await own.eraseMatching("shop", { text: "m-1" }, ann, { dryRun: true })).matched, 1);
    assert.equal((await own.decideMany("discard", filter, { ...ann, expected: 1 })).done, 1);
    const erased = await own.eraseMatching("shop", { key: "c-1" }, ann, { atMost: 3, discard: true });
    assert.deepEqual([erased.matched, erased.isComplete], [3, true]);
    for (const table of ["inbox_history", "waiting", "quarantine", "parked_key"])
      assert.equal(
        (await pool.query(`select from inbox.${table} where message_key is not null`)).rowCount,
        0,
        table,
      );
  });

test("a key is found however its JSON is written, and other keys are not", async (t) => {
  const { own, route } = await customers(t, true);
  const forms = {
    "é/+😀": ["é/+😀", '"é/+😀"', String.raw`"\u00e9/+\ud83d\ude00"`, wrapped(String.raw`"é\/\u002B😀"`)],
    "17": [
      wrapped("17", "int32"),
      wrapped("17", "int64"),
      '{"schema": null, "payload": "17"}',
      '{"payload":17,"schema":{}}',
    ],
    '{"id":17}': [wrapped('{"id":17}', "struct")],
  };
  const others = [
    '"170"',
    wrapped("170", "int32"),
    '"17',
    '"17\\u0000"',
    '"17\\ud83d"',
    '"17\t"',
    '{"schema":"a","b":1,"payload":17}',
  ];
  for (const [n, key] of [...Object.values(forms).flat(), ...others].entries()) {
    await route.process({ producer: "crm", id: `applied-${n}`, key, payload: "good" });
    await route.accept({ producer: "crm", id: `waiting-${n}`, key, payload: "good" });
  }
  for (const [key, stored] of Object.entries(forms)) {
    assert.deepEqual(
      (await own.listHistory({ key })).rows.map((row) => row.key),
      stored.toReversed(),
    );
    assert.deepEqual(
      (await own.listWaiting({ key })).map((row) => row.key),
      stored,
    );
    assert.equal(
      (await own.eraseMatching("shop", { key }, ann, { dryRun: true })).matched,
      2 * stored.length,
    );
  }
});

test("in a consumer that decodes nothing, a key in quotes is neither discarded nor erased with the plain key", async (t) => {
  const { admin, own, fill } = await customers(t, false);
  await fill(quoted);
  await fill((text) => text);
  const key = "c-1";
  assert.equal((await own.listHistory({ key })).rows.length, 1);
  assert.equal(await own.countQuarantine({ key }, "discard"), 1);
  await admin.decideMany("discard", { key }, { ...ann, expected: 1 });
  for (const [one, atMost] of [
    [admin, 3],
    [admin, 0],
    [own, 0],
  ] as const) {
    const erased = await one.eraseMatching("shop", { key }, ann, { atMost, discard: true });
    assert.deepEqual([erased.matched, erased.unsearched.encoded, erased.isComplete], [atMost, 3, false]);
  }
  assert.equal((await admin.find(quoted(key))).length, 3);
});

test("without the module, the commands and the console say what they leave out", async (t) => {
  const at = await customers(t, true);
  const { inbox, module } = at;
  await at.fill(quoted);
  const erase = "erase --consumer shop --key c-1 --discard --at-most 3 --why asked";
  const blind = await inbox(erase);
  assert.equal(blind.code, 3);
  assert.match(blind.stderr, /Not erased: .*encoded as JSON.*--module.*\(3\)/);
  const byId = "erase m-1 --consumer shop --producer crm --dry-run";
  assert.match((await inbox(byId)).stderr, /id "m-1", producer "crm"/);
  assert.match((await inbox(byId, "--module", module)).stderr, /Would erase of m-1: history/);
  assert.match((await inbox("quarantine discard --key c-1 --dry-run")).stderr, /encoded as JSON: 1\./);
  await at.pool.query("update inbox.quarantine set last_failed_at = '2020-01-01'");
  assert.match((await desk(at).get("/entries?key=c-1")).text, /encoded as JSON: 1\./);
  assert.match((await desk(at).get("/key?key=c-1")).text, /m-1[^]*m-2[^]*m-3/);
  const replay = "replay run --dry-run --rebuild-as view --history --type Moved --module";
  assert.match((await inbox(replay, module)).stdout, /would run +1/);
  const done = await inbox(erase, "--module", module);
  assert.equal(done.code, 0);
  assert.match(done.stderr, /3 messages match/);
});

test("explain lists the key of that name if no message has the id", async (t) => {
  const { inbox, route, store } = await customers(t, false);
  await route.process({ producer: "crm", id: "m-1", key: "10005", payload: "good" });
  const { code, stdout, stderr } = await inbox("explain 10005");
  assert.equal(code, 1);
  assert.match(stdout, /applied.*m-1/);
  assert.match(stderr, /^10005 is a key, and not an id/);
  assert.equal((await inbox("explain 10005 --json")).stdout, "");
  assert.match((await desk({ store }).get("/search?q=10005")).location, /id=m-1/);
});
