import assert from "node:assert/strict";
import { test } from "node:test";
import { payloadKeys, sendingShop } from "../history/sending.ts";

test("a relay with keys warns once of a new plain effect, and not of an old one or a resend", async (t) => {
  const plain = await sendingShop(t);
  const keyed = plain.open({ payloadKeys });
  const warnings = () => plain.logged.filter((line) => line.includes("is not encrypted"));
  await plain.ask({ id: "old" });
  await plain.pool.query(`update inbox.waiting set stored_at = now() - interval '1 day';
                          update inbox.effect_bundle set requested_at = now() - interval '1 day'`);
  await keyed.ask({ id: "encrypted" });
  await keyed.relay();
  await plain.resend();
  await keyed.relay();
  assert.deepEqual([plain.arrived.length, warnings()], [4, []]);
  for (const id of ["new", "newer"]) {
    await plain.ask({ id });
    await keyed.relay();
  }
  assert.equal(warnings().length, 1);
  assert.match(warnings()[0]!, /"new" of "shop" for "partner"/);
});
