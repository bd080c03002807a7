// Rule: an effect that may have arrived ends as its destination says, and its result route hears of that once.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { test, type TestContext } from "node:test";
import { z } from "zod";
import { again, doctor, effectResult, effectResults, refused } from "../../../src/index.ts";
import { ann, formNamed, payouts, timeout } from "./payouts.ts";

const iban = "DE89370400440532013000";

/** With a result route, whose `booked` runs what is due and lists all that the route has got. */
async function withRoute(t: TestContext, consumer: object = {}) {
  const got: string[] = [];
  const settled = {
    validate: effectResult(z.looseObject({ id: z.string() })),
    handler: ({ data }: { data: { id: string; outcome: string; result?: { id: string } } }) =>
      void got.push([data.id, data.outcome, data.result?.id].join(" ").trim()),
  };
  const place = await payouts(t, {
    declared: { resultRoute: "settled" },
    consumer: { routes: { settled }, ...consumer },
  });
  return { ...place, booked: async () => (await place.run(), got.toSorted()) };
}

test("without a module or a result route, an effect that has arrived counts as sent, and its key continues", async (t) => {
  const { failed, request, inbox, run, calls, admin, store } = await payouts(t);
  const id = await failed("payout", timeout, { key: "seller" });
  await request("next", { key: "seller" });
  await run();
  const result = '{"id":12345678901234567890}';
  assert.equal((await inbox(`quarantine settle ${id} --arrived --dry-run`)).code, 0);
  assert.deepEqual([calls, await admin.decisions()], [[], []]);
  assert.equal(
    (await inbox(`quarantine settle ${id} --arrived --by ann --why asked --result`, result)).code,
    0,
  );
  await run();
  assert.deepEqual(calls, ["next"]);
  const [end] = await effectResults(store, [{ destination: "provider", producer: "shop", id: "payout" }]);
  assert.deepEqual([end!.outcome, end!.result], ["sent", result]);
  const { kind, by, why, subject } = (await admin.decisions())[0]!;
  assert.deepEqual([kind, by, why, subject], ["settle", "ann", "asked", { id, arrived: true }]);
  const [one] = await admin.explain({ id: "payout" });
  assert.deepEqual(
    [one!.state, one!.effectHistory![0]!.outcome, one!.quarantined[0]!.status],
    ["sent", "sent", "settled"],
  );
  assert.match((await inbox(`quarantine show ${id}`)).text, /since then +Sent/);
  assert.equal(await admin.purge({ decidedBeforeMs: 0 }, ann), 1);
});

test("an effect that has not arrived is discarded, and is no longer in doubt", async (t) => {
  const { failed, inbox, run, calls, admin } = await payouts(t);
  const id = await failed("payout", timeout);
  assert.equal((await inbox(`quarantine settle ${id} --not-arrived --why asked`)).code, 0);
  await run();
  const [one] = await admin.explain({ id: "payout" });
  assert.deepEqual([calls, one!.state, one!.effectHistory![0]!.mayHaveArrived], [[], "discarded", false]);
  assert.deepEqual((await admin.decisions())[0]!.subject, { id, notArrived: true });
});

test("explain tells an attempt that an operator has ruled out from one that has failed by itself", async (t) => {
  const { failed, inbox, admin } = await payouts(t);
  await admin.settle(await failed("settled", timeout), { arrived: false }, ann);
  await admin.decide("discard", await failed("discarded", timeout), { ...ann, notArrived: true });
  await admin.decide("discard", await failed("busy", () => again("busy")), { ...ann, notArrived: true });
  for (const id of ["settled", "discarded"])
    assert.match(
      (await inbox(`explain ${id}`)).text,
      /^attempt +\S+ ambiguous until an operator answered, not-arrived, .*timeout$/m,
    );
  assert.match((await inbox("explain busy")).text, /^attempt +\S+ failed, attempts-exhausted, .*busy$/m);
});

test("the result route gets each answer once, also if two operators answer at the same time", async (t) => {
  const { failed, inbox, booked, admin } = await withRoute(t);
  const [paid, lost, both] = [
    await failed("paid", timeout),
    await failed("lost", timeout),
    await failed("both", timeout),
  ];
  assert.deepEqual(await booked(), []);
  await inbox(`quarantine settle ${paid} --arrived --why asked --result {"id":"po_1"}`);
  await inbox(`quarantine settle ${lost} --not-arrived --why asked`);
  const answers = await Promise.allSettled([
    admin.settle(both, { arrived: true, result: { id: "po_2" } }, ann),
    admin.settle(both, { arrived: false }, ann),
  ]);
  const refusals = answers.flatMap((one) =>
    one.status === "rejected" ? (one.reason as { code: string }).code : [],
  );
  assert.deepEqual(refusals, ["already-decided"]);
  const first = answers[0].status === "fulfilled" ? "both sent po_2" : "both discarded";
  assert.deepEqual(await booked(), [first, "lost discarded", "paid sent po_1"]);
});

test("a doubtful effect that was cancelled can be settled in either way", async (t) => {
  const { failed, booked, admin } = await withRoute(t);
  for (const [id, answer] of [
    ["paid", { arrived: true, result: { id: "po_1" } }],
    ["lost", { arrived: false }],
  ] as const) {
    const entry = await failed(id, timeout);
    await admin.cancel({ destination: "provider", producer: "shop", id }, ann);
    await admin.settle(entry, answer, ann);
    assert.equal(
      (await admin.explain({ id, destination: "provider" }))[0]!.state,
      answer.arrived ? "sent" : "cancelled",
    );
  }
  assert.deepEqual(await booked(), ["lost discarded", "paid sent po_1"]);
});

test("with a result route, a discard needs the answer, by id and by a filter", async (t) => {
  const { failed, inbox, booked, admin, open } = await withRoute(t);
  const one = await failed("one", timeout);
  await failed("two", timeout);
  await failed("refused", () => refused("no"));
  await assert.rejects(admin.decide("discard", one, ann), {
    code: "decision-needs",
    message: /quarantine settle/,
  });
  assert.equal(await admin.countQuarantine({}, "discard"), 1);
  const { code, text } = await inbox("quarantine discard --all --expected 1 --why enough");
  assert.equal(code, 3);
  assert.match(text, /left out, because they may have arrived: 2\./);
  assert.deepEqual([await booked(), await open()], [["refused discarded"], ["one", "two"]]);
  assert.equal((await inbox(`quarantine discard ${one} --not-arrived --why asked`)).code, 0);
  assert.equal((await inbox("quarantine discard --all --not-arrived --expected 1 --why asked")).code, 0);
  assert.deepEqual(await booked(), ["one discarded", "refused discarded", "two discarded"]);
});

test("without a result route, a discard needs no answer", async (t) => {
  const { failed, admin, open } = await payouts(t);
  await admin.decide("discard", await failed("mail", timeout), ann);
  assert.deepEqual(await open(), []);
});

test("the console settles an entry, and asks for the answer before it discards many", async (t) => {
  const { failed, get, post, submit, booked, open } = await withRoute(t);
  const [paid, lost] = [await failed("paid", timeout), await failed("lost", timeout)];
  await failed("many", timeout);
  await failed("refused", () => refused("no"));
  async function send(page: string, label: string, typed: Record<string, string> = {}) {
    const [path, fields] = formNamed((await get(page)).text, label);
    return submit(path, { ...fields, ...typed });
  }
  assert.equal((await post(...formNamed((await get(`/entry/${lost}`)).text, "Discard instead"))).status, 409);
  const wrong = await send(`/entry/${paid}`, "Settle as arrived", { result: "po_1" });
  assert.equal(wrong.status, 409);
  assert.match(wrong.text, /must be JSON[^]*name="result" value="po_1"/);
  assert.match(
    (await send(`/entry/${paid}`, "Settle as arrived", { result: '{"id":"po_1"}' })).text,
    /ann settled it/,
  );
  await send(`/entry/${lost}`, "Settle as not arrived");
  await send("/entries", "Discard 1 of 2", { confirm: "1" });
  assert.deepEqual(await open(), ["many"]);
  await send("/entries", "Discard 1 that did not arrive", { confirm: "1", "not-arrived": "on" });
  assert.deepEqual(await booked(), [
    "lost discarded",
    "many discarded",
    "paid sent po_1",
    "refused discarded",
  ]);
});

test("bad input decides nothing, and no error quotes the result", async (t) => {
  const { failed, inbox, admin } = await payouts(t);
  const [id, certain] = [await failed("payout", timeout), await failed("refused", () => refused("no"))];
  for (const [line, expected] of [
    [id, /either --arrived or --not-arrived/],
    [`${id} --arrived --not-arrived`, /either --arrived or --not-arrived/],
    [`${id} --not-arrived --result "${iban}"`, /--result needs --arrived/],
    [`${id} --arrived --result {${iban}`, /must be JSON/],
    [`${id} --arrived --result "${iban.repeat(20_000)}"`, /larger than/],
    [`${certain} --arrived`, /cannot have arrived/],
    ["99 --arrived", /no entry/],
    ["x --arrived", /no entry/],
  ] as const) {
    const { code, text } = await inbox(`quarantine settle ${line} --why asked`);
    assert.notEqual(code, 0);
    assert.match(text, expected);
    assert.ok(!text.includes(iban));
  }
  for (const answer of [{}, { arrived: "no" }, { arrived: false, result: 1 }, { arrived: true, result: 1n }])
    await assert.rejects(admin.settle(id, answer as never, ann), { code: "invalid-option" });
  assert.deepEqual(await admin.decisions(), []);
});

test("a result is encrypted and hidden, and a command without the keys refuses it", async (t) => {
  const key = { id: "k1", key: randomBytes(32) };
  const payloadKeys = { current: () => key, byId: () => key };
  const { failed, inbox, admin, pool, booked, logged, get } = await withRoute(t, {
    payloadKeys,
    redact: ["/iban"],
  });
  const id = await failed("payout", timeout);
  const result = { id: "po_1", iban };
  const { code, text } = await inbox(
    `quarantine settle ${id} --arrived --why asked --result`,
    JSON.stringify(result),
  );
  assert.deepEqual([code, /--module/.test(text)], [1, true]);
  await admin.settle(id, { arrived: true, result }, ann);
  for (const table of ["attempt", "waiting", "decision", "quarantine", "inbox_history"]) {
    const rows = JSON.stringify((await pool.query(`select t::text from inbox.${table} t`)).rows);
    assert.ok(!rows.includes(iban) && !rows.includes(Buffer.from(iban).toString("hex")), table);
  }
  const shown = JSON.stringify(await admin.explain({ id: "payout" }));
  const page = await get("/message?destination=provider&producer=shop&id=payout");
  for (const one of [shown, page.text])
    assert.deepEqual([one.includes("po_1"), one.includes(iban)], [true, false]);
  assert.deepEqual(await booked(), ["payout sent po_1"]);
  assert.ok(!logged.join().includes(iban));
});

test("the doctor and the entry name the command", async (t) => {
  const { failed, inbox, store } = await payouts(t);
  const id = await failed("payout", timeout);
  const finding = (await doctor(store)).find(({ code }) => code === "quarantine-open");
  assert.match(finding!.fix, /inbox quarantine settle/);
  assert.ok((await inbox(`quarantine show ${id}`)).text.includes(`quarantine settle ${id} --arrived`));
});

for (const hasRoute of [true, false])
  test(`a doubtful effect past its lifetime is offered ${hasRoute ? "no retry with" : "a retry without"} a result route`, async (t) => {
    const { failed, inbox, get, pool } = await (hasRoute ? withRoute(t) : payouts(t));
    const id = await failed("payout", timeout);
    const shown = async () => [(await get(`/entry/${id}`)).text, (await inbox(`quarantine show ${id}`)).text];
    for (const text of await shown()) assert.match(text, /quarantine retry/);
    await pool.query("update inbox.waiting set expires_at = now()");
    for (const text of await shown()) {
      assert.equal(/quarantine retry|--renew/.test(text), !hasRoute);
      assert.equal(text.includes("Ask the destination, and settle it"), hasRoute);
      assert.match(text, /quarantine settle/);
    }
    const { text } = await inbox(`quarantine retry ${id} --not-arrived --why asked`);
    assert.match(text, hasRoute ? /returns to quarantine/ : /expires unsent/);
  });

for (const hasRoute of [true, false])
  test(`a refused effect past its lifetime is offered ${hasRoute ? "no renewal with" : "a renewal without"} a result route`, async (t) => {
    const { failed, inbox, get, pool, run } = await (hasRoute ? withRoute(t) : payouts(t));
    const id = await failed("payout", () => refused("no such account"));
    const shown = async () => [(await get(`/entry/${id}`)).text, (await inbox(`quarantine show ${id}`)).text];
    await pool.query("update inbox.waiting set expires_at = now()");
    const texts = [...(await shown()), (await inbox(`quarantine retry ${id} --why asked`)).text];
    await run();
    for (const text of [...texts, ...(await shown())]) {
      assert.equal(text.includes("--renew"), !hasRoute);
      assert.equal(text.includes("cannot be renewed"), hasRoute);
    }
    const { text } = await inbox("history resend --destination provider --renew 1d --dry-run");
    assert.match(text, hasRoute ? /0 effects can be renewed/ : /1 effect can be renewed/);
  });
