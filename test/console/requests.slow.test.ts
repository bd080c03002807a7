import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { inboxConsole } from "../../src/console.ts";
import { doctor } from "../../src/doctor/doctor.ts";
import { testOutbox } from "../support/outbox.ts";
import { postgres } from "../../src/store/postgres.ts";
import { entryId, put, testStore } from "../operate/quarantine/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { ann, desk, formOf } from "./desk.ts";
import { failMany } from "./shop.ts";
import { keepLog } from "../support/log.ts";

test("strangers learn nothing, also not from an error of who", async (t) => {
  const database = await testStore(t);
  await put(database.store, "1");
  for (const nobody of [undefined, null, false, new Error("no session")] as const)
    assert.equal((await desk(database, { who: () => nobody }).get("/entry/1")).status, 401);
  const failing = desk(database, { who: () => Promise.reject(new Error("no session at 10.0.0.7")) });
  const { status, text } = await failing.get("/entry/1");
  assert.deepEqual([status, text.includes("10.0.0.7")], [500, false]);
  assert.throws(() => desk(database, { who: undefined as never }), /who must be a function/);
});

test("while the database is away, the pages of a schema answer 503, and the log says why", async () => {
  const pool = new pg.Pool({ connectionString: "postgres://127.0.0.1:1/none" });
  const log = keepLog();
  const store = postgres(pool, { schema: () => "tenant_1", connectTimeoutMs: 500 });
  const answer = inboxConsole({ store, who: () => ann, logger: log.logger });
  const { status } = await answer(new Request("http://localhost/schema/tenant_1/"));
  assert.equal(status, 503);
  assert.match(log.logged.join("\n"), /could not show a page/);
});

test("who may read changes nothing, and neither does another site or an anonymous request", async (t) => {
  const database = await testStore(t);
  await put(database.store, "1");
  const { get, post } = desk(database);
  const { path, fields } = await formOf(get, 1);
  const form = { ...fields, do: "retry" };
  assert.equal((await post(path, form, { "sec-fetch-site": "cross-site" })).status, 403);
  assert.equal((await post(path, form, { origin: "http://evil.example", host: "localhost" })).status, 403);
  assert.equal((await post(path, form, {})).status, 403);
  const reader = desk(database, { who: () => ({ name: "omar" }) });
  assert.equal((await reader.post(path, form)).status, 403);
  assert.doesNotMatch((await reader.get("/problems")).text, /<button/);
  assert.equal((await desk(database, { who: () => undefined }).post(path, form)).status, 401);
  assert.equal(await database.admin.countQuarantine(), 1);
  assert.deepEqual(await database.admin.decisions(), []);
});

test("the doctor's checks run once for all who look at the overview", async (t) => {
  const database = await testStore(t);
  const withoutVacuum = /Autovacuum is off/;
  assert.doesNotMatch((await desk(database).get("/")).text, withoutVacuum);
  await database.pool.query("alter table waiting set (autovacuum_enabled = off)");
  assert.doesNotMatch((await desk(database).get("/")).text, withoutVacuum);
  assert.ok((await doctor(database.store)).some(({ code }) => code === "autovacuum-off"));
});

test("the page of decisions counts what a cancel and a retry before its time have done", async (t) => {
  const database = await testStore(t);
  const { store, pool, admin } = database;
  const outbox = testOutbox({ store, producer: "billing" });
  const reminders = ["1", "2"].map((id) => ({ destination: "email", id, json: {}, delayMs: 3_600_000 }));
  await inTransaction(pool, (tx) => outbox.sendAll(tx, reminders));
  const decider = { by: "ann", why: "a call" };
  await admin.cancel({ destination: "email", producer: "billing", id: "1" }, decider);
  await admin.retryNow({ messageId: "2" }, decider);
  await admin.setWindow("effects", "forever", decider);
  const { text } = await desk(database).get("/decisions");
  const done = [...text.matchAll(/<\/span><\/td>\s*<td[^>]*>(\d*)<\/td>/g)].map(([, count]) => count);
  assert.deepEqual(done, ["", "1", "1"]);
});

test("of a group that shrank, the rest is decided about, and a refusal keeps the reason", async (t) => {
  const database = await testStore(t);
  for (const id of ["1", "2", "3"]) await put(database.store, id);
  const { get, post } = desk(database);
  const { path, fields } = await formOf(get, 3);
  await database.admin.decide("discard", await entryId(database.store, "1"), { by: "omar", why: "a test" });
  const refused = await post(path, { ...fields, do: "discard", confirm: "2" });
  assert.equal(refused.status, 400);
  assert.match(refused.text, /Nothing was changed\.[^]*name="why" value="the account is there"/);
  assert.equal(await database.admin.countQuarantine(), 2);
  const { text } = await desk(database).submit(path, { ...fields, do: "retry" });
  assert.match(text, /ann retried 2 messages\.<\/b> 1 other did not change/);
  assert.equal(await database.admin.countQuarantine(), 0);
});

test("a group that grew is decided about as it was shown", async (t) => {
  const database = await testStore(t);
  for (const id of ["1", "2"]) await put(database.store, id);
  const { get, post } = desk(database);
  const { path, fields } = await formOf(get, 2);
  await put(database.store, "3");
  const { status, location } = await post(path, { ...fields, do: "retry" });
  assert.equal(status, 303);
  assert.match((await get(location.slice("/ops/inbox".length))).text, /ann retried 2 messages/);
  const [left, ...others] = await database.admin.listQuarantine();
  assert.deepEqual([left?.messageId, others], ["3", []]);
  const [decision] = await database.admin.decisions();
  assert.deepEqual([decision?.by, decision?.why, decision?.done], ["ann", "the account is there", 2]);
});

test("discarding many needs the number and a reason", async (t) => {
  const database = await testStore(t);
  for (const id of ["1", "2"]) await put(database.store, id);
  const { get, post } = desk(database);
  const { path, fields } = await formOf(get, 2);
  const form = { ...fields, do: "discard" };
  assert.equal((await post(path, form)).status, 400);
  assert.equal((await post(path, { ...form, confirm: "2", why: " " })).status, 400);
  assert.equal(await database.admin.countQuarantine(), 2);
  assert.equal((await post(path, { ...form, confirm: "2" })).status, 303);
  assert.equal(await database.admin.countQuarantine(), 0);
});

test("hostile ids, payloads, headers and errors stay text on every page", async (t) => {
  const database = await testStore(t);
  const evil = `"'><script>alert(1)</script><img src=x onerror=alert(1)>\u202e`;
  await put(database.store, evil, {
    producer: evil,
    key: evil,
    type: evil,
    error: evil,
    payload: JSON.stringify({ evil }),
    headers: { [evil]: evil },
  });
  const { get } = desk(database, { title: evil });
  const id = await entryId(database.store, evil);
  assert.match((await get(`/entry/${id}`)).text, /name="id" value="[^"]*\u202e"/);
  const message = `/message?${new URLSearchParams({ consumer: "accounting", producer: evil, id: evil }).toString()}`;
  const search = `/search?${new URLSearchParams({ q: `<b>${evil}` }).toString()}`;
  for (const path of [
    "/",
    "/problems",
    "/entries",
    `/entries?${new URLSearchParams({ key: evil, type: evil, text: evil }).toString()}`,
    "/consumer?consumer=accounting",
    `/entry/${id}`,
    message,
    search,
    "/waiting",
    "/decisions",
    "/retention",
  ]) {
    const { status, text } = await get(path);
    assert.equal(status, 200, path);
    assert.doesNotMatch(text, /<script>|<img|<b>"/, path);
    // Only fields of a form hold a text exactly as it is.
    assert.doesNotMatch(text.replaceAll(/ value="[^"]*"|<textarea[^]*<\/textarea>/g, ""), /\u202e/, path);
  }
});

test("hidden parts of an edited payload keep their values, and are nowhere on the page", async (t) => {
  const database = await testStore(t);
  const card = { number: "4111111111111111", month: 4 };
  await put(database.store, "1", { payload: JSON.stringify({ amount: "x12", card }) });
  const { get, post } = desk(database, { redact: ["/card/number"] });
  const id = await entryId(database.store, "1");
  const { text } = await get(`/entry/${id}`);
  assert.doesNotMatch(text, /4111/);
  assert.match((await get("/search?q=4111")).text, /Nothing found/);
  const payload = `{\r\n  "amount": 12,\r\n  "card": {"number": "***:/card/number", "month": 4}\r\n}`;
  const compared = await post(`/entry/${id}`, { do: "try", payload });
  assert.match(compared.text, /<ins> {2}&#34;amount&#34;: 12,<\/ins>/);
  assert.equal((await post(`/entry/${id}`, { do: "retry", payload, why: "x12 is 12" })).status, 303);
  const entry = await database.admin.entry(id);
  assert.deepEqual(JSON.parse(Buffer.from(entry!.repairedBody!.payload!).toString()), { amount: 12, card });
});

test("a decision that is refused says why, and a second one who was first", async (t) => {
  const database = await testStore(t);
  await put(database.store, "1");
  const { post } = desk(database);
  const id = await entryId(database.store, "1");
  const refused = await post(`/entry/${id}`, { do: "retry", why: "" });
  assert.equal(refused.status, 409);
  assert.match(refused.text, /Nothing was decided\.[^]*reason/);
  assert.equal(
    (await post(`/entry/${id}`, { do: "retry", why: "a test", id: "" })).status,
    409,
    "without an id",
  );
  assert.equal((await post(`/entry/${id}`, { do: "discard", why: "a test" })).status, 303);
  assert.match((await post(`/entry/${id}`, { do: "retry", why: "again" })).text, /ann[^]*decided this/);
});

test("search leads from an id, a key or a text in a payload to the message, and from there to what it waits for", async (t) => {
  const database = await testStore(t);
  await failMany(database.pool, { failed: 1, behind: 1 });
  const { get } = desk(database);
  const { location } = await get("/search?q=pay-20002");
  assert.match(location, /\/message\?consumer=accounting&producer=shop&id=pay-20002$/);
  const entry = await entryId(database.store, "pay-20001");
  assert.match(
    (await get(location.slice("/ops/inbox".length))).text,
    new RegExp(`decides about <a href="/ops/inbox/entry/${entry}">pay-20001</a>`),
  );
  for (const text of ["cust-0", '"amount":1249']) {
    const { text: page } = await get(`/search?${new URLSearchParams({ q: text }).toString()}`);
    assert.match(page, /2 results for[^]*pay-20002[^]*pay-20001/, text);
  }
});
