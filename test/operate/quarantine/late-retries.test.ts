// Rule: once a provider may have forgotten an idempotency key, only someone who has asked it can repeat the effect.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { refused } from "../../../src/index.ts";
import { ann, formNamed, payouts, timeout } from "./payouts.ts";

/** `late` may have arrived three days ago, `recent` a moment ago, and `refused` never. */
async function monday(t: TestContext) {
  const place = await payouts(t);
  const late = await place.failed("late", timeout);
  await place.failed("recent", timeout);
  await place.failed("refused", () => refused("no"));
  for (const id of ["late", "refused"]) await place.age(id, "3 days");
  return { ...place, late };
}

test("a late retry of one entry needs the answer, which the decision records", async (t) => {
  const { admin, inbox, late, run, calls } = await monday(t);
  await assert.rejects(admin.decide("retry", late, ann), { code: "decision-needs" });
  const notArrived = "yes" as never;
  await assert.rejects(admin.decide("retry", late, { ...ann, notArrived }), { code: "invalid-option" });
  assert.equal((await inbox(`quarantine retry ${late} --dry-run`)).code, 3);
  const { code, text } = await inbox(`quarantine retry ${late} --why back`);
  assert.equal(code, 1);
  assert.ok(text.includes(`quarantine retry ${late} --not-arrived`), text);
  assert.deepEqual(await admin.decisions(), []);
  assert.equal((await inbox(`quarantine retry ${late} --not-arrived --why asked`)).code, 0);
  await run();
  assert.deepEqual(calls, ["late"]);
  assert.deepEqual((await admin.decisions())[0]!.subject, { id: late, notArrived: true });
});

test("a retry by a filter leaves the late effects out, and says so", async (t) => {
  const { admin, inbox, run, calls, open } = await monday(t);
  await assert.rejects(admin.decideMany("retry", {}, { ...ann, expected: 3 }), /left out.*: 1\./);
  assert.equal(await admin.countQuarantine({}, "retry"), 2);
  assert.match((await inbox("quarantine retry --all --dry-run")).text, /add --expected 2\./);
  const { code, text } = await inbox("quarantine retry --all --expected 2 --why back");
  assert.equal(code, 3);
  assert.match(text, /--not-arrived/);
  assert.doesNotMatch(text, /cannot be retried like this/);
  await run();
  assert.deepEqual([calls.sort(), await open()], [["recent", "refused"], ["late"]]);
  assert.equal((await inbox("quarantine retry --all --not-arrived --expected 1 --why asked")).code, 0);
  await run();
  assert.equal(calls.at(-1), "late");
});

test("the console asks for the answer, for one entry and for many", async (t) => {
  const { get, post, preview, late, run, calls, open, failed, age } = await monday(t);
  assert.equal((await (await preview(`/entry/${late}`))({ do: "retry", why: "back" })).status, 409);
  await post(...formNamed((await get("/entries")).text, "Retry 2 of 3"));
  assert.deepEqual(await open(), ["late"]);
  const form = async () => formNamed((await get("/entries")).text, "Retry 1 that did not arrive");
  await post(...(await form()));
  assert.deepEqual(await open(), ["late"]);
  const [path, fields] = await form();
  await post(path, { ...fields, "not-arrived": "on" });
  await run();
  assert.deepEqual(calls.sort(), ["late", "recent", "refused"]);
  const other = await failed("other", timeout);
  await age("other", "3 days");
  const send = await preview(`/entry/${other}`);
  await send({ do: "retry", why: "asked", "not-arrived": "on" });
  await run();
  assert.deepEqual(calls, ["other"]);
});

test("a command without a module knows the destination's window", async (t) => {
  const options = { retry: { idempotencyWindowMs: 48 * 3_600_000 } };
  const { inbox, failed, age, run, calls } = await payouts(t, { options });
  const entries = [await failed("within", timeout), await failed("beyond", timeout)];
  await age("within", "47 hours");
  await age("beyond", "49 hours");
  assert.equal((await inbox("quarantine retry --why back", ...entries)).code, 1);
  await run();
  assert.deepEqual(calls, ["within"]);
});

test("the relay does not send an effect whose window has ended between the check and the decision", async (t) => {
  const { admin, failed, age, run, calls, open } = await payouts(t);
  await admin.decide("retry", await failed("payout", timeout), ann);
  await age("payout", "3 days");
  await run();
  assert.deepEqual([calls, await open()], [[], ["payout"]]);
});

test("a late repair with the answer is sent", async (t) => {
  const { admin, late, run, calls } = await monday(t);
  await admin.repair(late, { payload: "1", notArrived: true }, ann);
  await run();
  assert.deepEqual(calls, ["late"]);
});
