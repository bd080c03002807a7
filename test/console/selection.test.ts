import assert from "node:assert/strict";
import { test } from "node:test";
import { entryId, put, testStore, type TestStore } from "../operate/quarantine/support.ts";
import { desk, formOf } from "./desk.ts";

const open = async ({ admin }: TestStore): Promise<readonly (string | undefined)[]> =>
  (await admin.listQuarantine()).map(({ messageId }) => messageId).toReversed();

test("a decision about a consumer covers all its causes, and nothing else or newer", async (t) => {
  const database = await testStore(t);
  const { store, admin } = database;
  await put(store, "1", { error: "no account" });
  await put(store, "2", { error: "timeout", code: "attempts-exhausted" });
  await put(store, "late", { code: "late" });
  await put(store, "other", { consumer: "stock" });
  const { get, post } = desk(database);
  const page = "/entries?consumer=accounting&type=&text=";
  assert.match((await get(page)).text, /Retry 2 of 3/);
  const { path, fields } = await formOf(get, 3, page);
  await put(store, "newer");
  const form = { ...fields, do: "retry" };
  assert.equal((await post(path, form, { "sec-fetch-site": "cross-site" })).status, 403);
  const reader = desk(database, { who: () => ({ name: "omar" }) });
  assert.equal((await reader.post(path, form)).status, 403);
  assert.doesNotMatch((await reader.get(page)).text, /method="post"|checkbox/);
  assert.equal((await post(path, form)).status, 303);
  assert.deepEqual(await open(database), ["late", "other", "newer"]);
  const made = (await admin.decisions()).map(({ by, why, done, subject }) => [
    by,
    why,
    done,
    subject["consumer"],
  ]);
  assert.deepEqual(made, [["ann", "the account is there", 2, "accounting"]]);
});

test("as many other entries as were counted are not decided about", async (t) => {
  const database = await testStore(t);
  const { store, admin } = database;
  await put(store, "seen", { error: "no account" });
  const { get, submit } = desk(database);
  const forms = [await formOf(get, 1), await formOf(get, 1, "/entries")];
  await admin.decide("discard", await entryId(store, "seen"), { by: "omar", why: "a test" });
  // Its transaction commits long after it failed.
  await put(store, "unseen", { error: "no account" });
  for (const { path, fields } of forms)
    for (const kind of ["retry", "discard"]) {
      const { text } = await submit(path, { ...fields, form: "", do: kind, confirm: "1" });
      assert.match(text, /Nothing was decided[^]*Left from the preview: 1\.[^]*Others that match now: 1\./);
    }
  assert.deepEqual(await open(database), ["unseen"]);
  assert.equal((await admin.decisions()).length, 1);
});

test("a selection is one decision about its entries, and an empty one is about none", async (t) => {
  const database = await testStore(t);
  const { store, admin } = database;
  for (const id of ["a", "b", "c"]) await put(store, id);
  const { get, post } = desk(database);
  for (const page of ["/entries?selected=yes", "/entries?id=x"])
    assert.doesNotMatch((await get(page)).text, /method="post"/);
  const ids = [await entryId(store, "a"), await entryId(store, "c")];
  const { path, fields } = await formOf(get, 2, `/entries?id=${ids.join("&id=")}&selected=yes`);
  assert.equal((await post(path, { ...fields, do: "discard" })).status, 400);
  assert.equal((await post(path, { ...fields, do: "discard", confirm: "2" })).status, 303);
  assert.deepEqual(await open(database), ["b"]);
  assert.deepEqual(
    (await admin.decisions()).map(({ done, subject }) => [done, subject]),
    [[2, { ids }]],
  );
});
