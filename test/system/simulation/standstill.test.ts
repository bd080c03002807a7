import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { test } from "node:test";
import { message, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { saveStandstill } from "./standstill.ts";

test("a standstill saves the queue and who holds each lock, even if a table is locked", async (t) => {
  const { inbox, pool, url, schema } = await testInbox(t);
  await inbox.accept(message("m1"));
  const holder = await pool.connect();
  onTestEnd(t, () => holder.release(true));
  await holder.query("begin; lock table account");

  const path = await saveStandstill(schema, url, [schema]);
  onTestEnd(t, () => rmSync(path));
  const saved = JSON.parse(readFileSync(path, "utf8")) as Record<string, Record<string, unknown>[]>;
  assert.equal(saved[`${schema}.waiting`]?.[0]?.["message_id"], "m1");
  assert.match(JSON.stringify(saved[`${schema}.account`]), /lock timeout/);
  const lock = saved["locks"]?.find(({ name }) => name === `${schema}.account`);
  const session = saved["sessions"]?.find(({ pid }) => pid === lock?.["pid"]);
  assert.equal(session?.["query"], "begin; lock table account");
});
