import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { carryOutCancel } from "../../src/operate/cancel-matching.ts";
import { planCancel } from "../../src/operate/plan-cancel.ts";
import { createRedaction } from "../../src/operate/redact.ts";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { testOutbox as outboxOver } from "../support/outbox.ts";
import { postgres } from "../../src/store/postgres.ts";
import { doneCount } from "../../src/store/quarantine/decision.ts";
import { objects, testDesk } from "../cli/desk.ts";
import { ownModule } from "../cli/own-module.ts";
import { bundle, inTransaction, testOutbox } from "../outbox/support.ts";
import { effect, openDestination, settleEffects, takeEffects, until, verdict } from "../relay/support.ts";
import { hiding } from "../support/hiding.ts";

const ann = { by: "ann", why: "a bug" };
const search = { destination: "there", text: "owe nan" };
const redaction = createRedaction({});
const wrong = (id: string, more: Partial<EffectInput> = {}): EffectInput =>
  effect(id, { payload: '{"subject":"You owe NaN","card":"4111-1111"}', ...more });
const derived = (n: number): string => `${"a".repeat(32)}-${n}`;

test("a search finds each effect once while bundles are unpacked, and changes nothing", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  const ids = Array.from({ length: 2_400 }, (_, n) => derived(n));
  for (const at of [0, 800, 1_600])
    await place.commit((tx) =>
      bundle(
        place,
        tx,
        ids.slice(at, at + 800).map((id) => wrong(id)),
      ),
    );
  await admin.cancel({ destination: "there", producer: "orders", id: derived(0) }, ann);
  let page = await admin.searchWaiting({ text: search.text, limit: 700 });
  assert.deepEqual(await place.waiting(), ["…", "…", "…"]);
  const rows = [...page.rows];
  while (page.next !== undefined) {
    await place.pool.query("select unpack('>there', 1)");
    page = await admin.searchWaiting({ ...search, limit: 700, after: page.next });
    rows.push(...page.rows);
  }
  assert.deepEqual(
    rows.map((row) => row.messageId),
    ids.slice(1),
  );
  assert.equal((await admin.searchWaiting({ text: "absent", withinMs: 0 })).timedOut, true);
});

test("a search reads encrypted payloads, reveals no redacted part, and counts what it cannot read", async (t) => {
  const keysOf = (id: string) => {
    const key = { id, key: Buffer.alloc(32, id) };
    return {
      current: () => key,
      byId: (wanted: string) => (wanted === id ? key : assert.fail("no such key")),
    };
  };
  const { store, pool, schema, outbox, commit, waiting } = await testOutbox(t, { payloadKeys: keysOf("a") });
  const other = outboxOver({
    store: postgres(pool, { schema, payloadKeys: keysOf("b") }),
    producer: "billing",
  });
  await commit((tx) =>
    outbox.sendAll(tx, [
      wrong("json", { headers: { authorization: "4111" } }),
      wrong("plain", { payload: "owe NaN 4111" }),
    ]),
  );
  await commit((tx) => other.send(tx, wrong("other key")));
  const admin = createAdmin({ store: hiding(store, { redact: ["/card"] }) });
  assert.deepEqual(
    (await admin.searchWaiting()).rows.map((row) => row.preview),
    ['{"subject":"You owe NaN","card":"***"}', "(hidden)", "(encrypted)"],
  );
  assert.deepEqual(await admin.searchWaiting({ text: "4111" }), await admin.searchWaiting({ text: "4112" }));
  assert.equal((await admin.cancelMatching({ ...search, text: "4111" }, ann, { dryRun: true })).matched, 0);
  const { unsearched, isComplete } = await admin.cancelMatching(search, ann, { atMost: 1 });
  assert.deepEqual([unsearched, isComplete], [{ keyMissing: 1, damaged: 0, redacted: 1, notText: 0 }, false]);
  assert.deepEqual(await waiting(), ["plain", "other key"]);
});

test("a dry run warns of inexact matches and of other producers beyond its ten examples", async (t) => {
  const { store, outbox, commit } = await testOutbox(t);
  await commit((tx) =>
    outbox.sendAll(tx, [
      ...Array.from({ length: 10 }, (_, n) => wrong(`wrong ${n}`)),
      // A redacted field must not change the warning.
      effect("name", { payload: '{"to":"Fernando","card":"NaN"}' }),
      effect("header", { payload: "{}", headers: { "x-request": "a7NaN2" } }),
    ]),
  );
  await commit((tx) => outboxOver({ store, producer: "billing" }).send(tx, wrong("other")));
  const admin = createAdmin({ store: hiding(store, { redact: ["/card"] }) });
  const broad = await admin.cancelMatching({ ...search, text: "NaN" }, ann, { dryRun: true });
  assert.match(broad.warnings.join("\n"), /: 2, such as "name", "header"\..*\n.*: "orders", "billing"\./);
  for (const warning of broad.warnings) assert.match(warning, /will be cancelled/);
  const narrow = await admin.cancelMatching({ ...search, text: "owe NaN", producer: "orders" }, ann, {
    dryRun: true,
  });
  assert.deepEqual([broad.matched, narrow.matched, narrow.warnings], [13, 10, []]);
});

test("each answer is counted apart, in one decision without the text", async (t) => {
  const { store, outbox, commit, waiting } = await testOutbox(t);
  await commit((tx) =>
    outbox.sendAll(
      tx,
      ["sent", "refused", "in hand"].map((id) => wrong(id)),
    ),
  );
  await openDestination(store);
  const taken = new Map((await takeEffects(store)).map((one) => [one.id, one]));
  const refusal = {
    action: "quarantine",
    outcome: "rejected",
    code: "destination-refused",
    error: "no",
  } as const;
  await settleEffects(store, [verdict(taken.get("refused")!, refusal)]);
  await commit((tx) =>
    outbox.sendAll(tx, [
      wrong("delayed", { key: "k", delayMs: 1e7 }),
      wrong("behind", { key: "k" }),
      wrong("mended"),
      wrong("still wrong"),
    ]),
  );
  const plan = await planCancel({ store, redaction }, search, {});
  await settleEffects(store, [verdict(taken.get("sent")!)]);
  await commit((tx) => outbox.replace(tx, wrong("still wrong")));
  await commit((tx) => outbox.send(tx, wrong("newer")));
  // The replacement commits while the cancellation is under way.
  const { running } = await commit(async (tx) => {
    await outbox.replace(tx, effect("mended"));
    const running = carryOutCancel({ store, redaction }, plan, ann);
    await until(async () => !(await waiting()).includes("delayed"));
    return { running };
  });
  const { answers, mayHaveBeenSent, quarantined, isComplete } = await running;
  const counts = { cancelled: 2, "already-sent": 1, "may-have-been-sent": 1, changed: 2 };
  assert.deepEqual(
    [answers, mayHaveBeenSent, quarantined, isComplete],
    [{ ...counts, unknown: 0 }, ["in hand"], 1, false],
  );
  assert.deepEqual(await waiting(), ["refused", "in hand", "mended", "still wrong", "newer"]);
  assert.deepEqual(
    (await createAdmin({ store }).decisions()).map((one) => [one.subject, doneCount(one)]),
    [[{ destination: "there", text: "(not stored)", matched: 6, ...counts }, 2]],
  );
});

test("an interrupted cancellation has recorded what it did, and a second run cancels the rest", async (t) => {
  const place = await testOutbox(t);
  const { store } = place;
  const admin = createAdmin({ store });
  await place.commit((tx) =>
    bundle(
      place,
      tx,
      Array.from({ length: 120 }, (_, n) => wrong(derived(n))),
    ),
  );
  const plan = await planCancel({ store, redaction }, search, {});
  await assert.rejects(
    carryOutCancel({ store, redaction }, plan, { ...ann, onProgress: () => assert.fail("stopped") }),
    /stopped/,
  );
  await admin.cancelMatching(search, ann, { atMost: 120 });
  assert.deepEqual([(await admin.decisions()).map(doneCount), await place.waiting()], [[70, 50], []]);
});

test("a wrong second request of an id does not cancel the right first one", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  for (const make of [effect, wrong]) await place.commit((tx) => bundle(place, tx, [make(derived(0))]));
  assert.equal((await admin.cancelMatching(search, ann, { atMost: 1 })).answers.cancelled, 0);
  assert.equal(await admin.countWaiting(), 1);
});

test("a wrong filter or too many matches cancel nothing, and an erasure at the same moment does no harm", async (t) => {
  const { store, outbox, commit, waiting } = await testOutbox(t);
  const admin = createAdmin({ store });
  await commit((tx) => outbox.sendAll(tx, [wrong("a"), wrong("b")]));
  for (const fault of [
    { txet: "a" },
    { text: " " },
    { key: null },
    { since: "today" },
    { state: "sent" },
    { destination: undefined },
    { consumer: "orders" },
  ] as object[])
    await assert.rejects(admin.cancelMatching({ ...search, ...fault }, ann, { atMost: 9 }), {
      code: "invalid-option",
    });
  await assert.rejects(admin.cancelMatching(search, ann, {}), { code: "invalid-option" });
  await assert.rejects(admin.cancelMatching(search, ann, { atMost: 1 }), { code: "count-changed" });
  assert.deepEqual([await waiting(), await admin.decisions()], [["a", "b"], []]);
  const [{ answers }] = await Promise.all([
    admin.cancelMatching(search, ann, { atMost: 2 }),
    admin.eraseMatching("orders", { text: search.text }, ann, { atMost: 2 }),
  ]);
  assert.deepEqual([answers.cancelled, await waiting()], [2, []]);
});

test("the commands share their filters, and refuse those that they would ignore", async (t) => {
  const { store, pool, inbox, answering, file } = await testDesk(t);
  const send = (producer: string, ...effects: EffectInput[]) =>
    inTransaction(pool, (tx) => outboxOver({ store, producer }).sendAll(tx, effects));
  await send(
    "orders",
    wrong("old", { type: "reminder" }),
    wrong("acme", { tenant: "acme" }),
    effect("right"),
    wrong("sms", { destination: "sms" }),
  );
  await send("billing", wrong("billed"));
  await pool.query("update waiting set stored_at = '2020-01-01Z' where message_id = 'old'");
  const ids = async (...args: string[]) =>
    objects((await inbox("waiting", "--json", ...args)).stdout).map((row) => row["messageId"]);
  const filter = ["--destination", "there", "--text", "owe NaN"];
  const config = ownModule({ file, schema: store.schema }, { name: "orders", redact: ["/card"] });
  assert.match((await inbox("waiting", ...config)).stdout, /old.*reminder.*You owe NaN","card":"\*\*\*"/);
  assert.deepEqual(await ids("--text", "4111", ...config), []);
  assert.deepEqual(await ids("--until", "2020-01-02"), ["old"]);
  assert.deepEqual(await ids(...filter, "--since", "2020-01-02"), ["acme", "billed"]);
  const cancel = ["cancel", ...filter, "--why", "a bug"];
  for (const flag of ["--text", "--since", "--until"])
    assert.equal((await inbox("waiting", "--retry-now", flag, "2020-01-02")).code, 2);
  for (const more of [[], ["right"], ["--at-most", "2"]])
    assert.equal((await inbox(...cancel, ...more)).code, 2);
  const dry = await inbox(...cancel, "--dry-run", ...config);
  assert.match(dry.stderr, /Destination: there\. Filter: text "owe NaN"\./);
  assert.match((await inbox("cancel", "--destination", "there", "--dry-run")).stderr, /Filter: none/);
  assert.match(
    dry.stdout + dry.stderr,
    /"card":"\*\*\*"[^]*not be searched: 1[^]*2 waiting effects match. Nothing was cancelled/,
  );
  for (const more of [
    ["--tenant", "acme"],
    ["--producer", "billing"],
  ])
    assert.equal((await inbox(...cancel, ...more, "--at-most", "1")).code, 0);
  assert.match((await answering(["1"], ...cancel)).stderr, /Cancelled: 1\./);
  assert.deepEqual(await ids(), ["right", "sms"]);

  await send("orders", wrong("in hand"), effect("binary", { payload: Buffer.from([255, 0, 254]) }));
  await openDestination(store);
  await takeEffects(store);
  assert.match((await inbox("waiting", ...filter)).stderr, /could not be searched: 1/);
  const late = await inbox(...cancel, "--at-most", "1");
  assert.deepEqual([late.code, late.stdout.trim()], [3, "may-have-been-sent in hand"]);
  assert.doesNotMatch(late.stderr, /Cancelled/);
});

test("an effect that was replaced or cancelled in its bundle counts once, or not at all", async (t) => {
  const place = await testOutbox(t);
  const admin = createAdmin({ store: place.store });
  const ids = Array.from({ length: 9_000 }, (_, n) => derived(n));
  for (let at = 0; at < ids.length; at += 1_000)
    await place.commit((tx) =>
      bundle(
        place,
        tx,
        ids.slice(at, at + 1_000).map((id) => wrong(id)),
      ),
    );
  await admin.cancel({ destination: "there", producer: "orders", id: derived(8_999) }, ann);
  const all = { destination: "there" };
  // A scan lists 8,000 places, and reads about 985 in a step. In one of the rounds, a step ends between the two places of an effect.
  for (const replaced of [ids.slice(975, 1_000), ids.slice(0, 1)]) {
    await place.commit(async (tx) => {
      for (const id of replaced) await place.outbox.replace(tx, effect(id));
    });
    assert.equal((await admin.cancelMatching(all, ann, { dryRun: true })).matched, 8_999);
  }
  assert.equal(await admin.countWaiting(all), 8_999);
});

test("retryNow obeys a text", async (t) => {
  const place = await testOutbox(t);
  const effects = ["red", "green"].map((id) => ({
    id,
    destination: "mail",
    json: `a ${id} lamp`,
    delayMs: 600_000,
  }));
  await place.commit((tx) => place.outbox.sendAll(tx, effects));
  await place.pool.query("update waiting set last_code = 'destination-failed'");
  const admin = createAdmin({ store: place.store });
  await assert.rejects(
    admin.retryNow({ destination: "mail", until: null as never }),
    /filter\.until must be/,
  );
  assert.equal(await admin.retryNow({ destination: "mail", text: "Green lamp" }), 1);
  assert.deepEqual((await admin.decisions())[0]?.subject, {
    destination: "mail",
    byText: true,
    retriedNow: 1,
  });
  assert.deepEqual(
    (await admin.listWaiting({ state: "ready" })).map(({ messageId }) => messageId),
    ["green"],
  );
});
