import assert from "node:assert/strict";
import { test } from "node:test";
import { doctor, type Store } from "../../src/index.ts";
import { startReplay } from "../../src/store/replay/runs.ts";
import { message, recordEffect, testInbox } from "../inbox/support.ts";

const renames = async (store: Store): Promise<readonly string[]> =>
  (await doctor(store)).flatMap(({ code, about }) => (code === "likely-rename" ? about : []));

const some = (more = {}) => Array.from({ length: 20 }, (_, i) => message(`m${i}`, more));

test("messages that are applied again under another name are found at once", async (t) => {
  const { inbox, inboxWith, store } = await testInbox(t);
  await inbox.processBatch(some(), recordEffect);
  await inboxWith({ consumer: "billing" }).processBatch(some(), recordEffect);
  await inbox.processBatch(some({ producer: "checkout" }), recordEffect);
  assert.deepEqual(await renames(store), [
    'consumer "accounting" to "billing"',
    'producer "payments" to "checkout" for "accounting"',
  ]);
});

test("two consumers of one topic, and two producers that both count from 0, are not a rename", async (t) => {
  const { inbox, inboxWith, store } = await testInbox(t);
  const other = inboxWith({ consumer: "mail" });
  for (const one of some()) for (const reader of [inbox, other]) await reader.process(one, recordEffect);
  await inbox.processBatch(some({ producer: "refunds", payload: "{}" }), recordEffect);
  assert.deepEqual(await renames(store), []);
});

test("a consumer that catches up with its own rebuild is not a rename", async (t) => {
  const { inbox, inboxWith, store } = await testInbox(t);
  for (const reader of [inboxWith({ consumer: "view" }), inbox]) await reader.processBatch(some(), () => []);
  assert.deepEqual(await renames(store), ['consumer "view" to "accounting"']);
  const names = { consumer: "view", of: "accounting", source: "a file", by: "ann", why: "a test" };
  await startReplay(store, {
    ...names,
    policy: "rebuild",
    effects: "drop",
    handlerVersion: "1",
    rate: undefined,
  });
  assert.deepEqual(await renames(store), []);
});

test("a name that takes over from another is found before any copy comes, but not during a usual pause", async (t) => {
  const { pool, store } = await testInbox(t);
  const active = (consumer: string, fromAgo: number, toAgo: number) =>
    pool.query(
      "insert into tally select now() - n * interval '1 minute', $1, 'shop', 'applied', 5 from generate_series($3::int, $2::int) n",
      [consumer, fromAgo, toAgo],
    );
  await active("old", 300, 55);
  await active("new", 60, 0);
  await active("steady", 300, 0);
  assert.deepEqual(await renames(store), ['consumer "old" to "new"']);
  await active("old", 1_740, 1_495);
  assert.deepEqual(await renames(store), []);
});
