import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import {
  createAdmin,
  defineConsumer,
  retryIn,
  type ConsumerDefinition,
  type MessageHandler,
} from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { doneCount, leftCount } from "../../src/store/quarantine/decision.ts";
import { objects } from "../cli/desk.ts";
import { runHere } from "../cli/in-process.ts";
import { desk } from "../console/desk.ts";
import { books, message, shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { effect } from "../relay/support.ts";
import { keysOf } from "./rekey/support.ts";

const ann = { by: "ann", why: "it never works" };
const errors: Readonly<Record<string, () => Error>> = {
  failed: () => new Error("no account 17"),
  timeout: () => new DOMException("The call timed out.", "TimeoutError"),
  limited: () => Object.assign(new Error("Too many requests"), { status: 429 }),
};

/** A consumer whose messages fail as their ids say, and then wait for an hour. No worker runs between the calls. */
async function failingShop(t: TestContext, more: Partial<ConsumerDefinition> = {}) {
  const place = await shop(t);
  const state = { isMended: false };
  const handler: MessageHandler = (one, context) => {
    if (one.id === "delayed") return retryIn(3_600_000);
    if (!state.isMended && one.id in errors) throw errors[one.id]!();
    return books("a")(one, context);
  };
  const retry = { delayMs: 3_600_000, maxDelayMs: 3_600_000 };
  const consumer = place.closing(
    defineConsumer({ ...place.options, retry, ...more, routes: { orders: { handler } } } as never),
  );
  const accept = (id: string, key: string = id) =>
    consumer.route("orders" as never).accept({ ...message(id, key), payload: `{"note":"about ${id}"}` });
  const work = () => consumer.runDue({ timeLimitMs: 120_000 });
  async function fail(...ids: readonly string[]): Promise<void> {
    for (const id of ids) await accept(id);
    await work();
  }
  const admin = createAdmin({ store: await consumer.store() });
  const inbox = (...args: readonly string[]) => runHere(args, { env: { DATABASE_URL: place.url } });
  const quarantined = async () => (await admin.listQuarantine()).map(({ messageId }) => messageId).sort();
  return { ...place, keyless: place.admin, admin, state, accept, work, fail, inbox, quarantined };
}

test("giveUp takes only failed messages, and their keys wait for a decision", async (t) => {
  const { admin, accept, work, fail, state, bookings, quarantined, pool, store } = await failingShop(t);
  await fail("failed", "timeout", "limited", "delayed");
  for (const key of ["failed", "timeout", "limited"]) await accept(`after ${key}`, key);
  await work();
  await accept("untried");
  await inTransaction(pool, (tx) => testOutbox({ store, producer: "shop" }).send(tx, effect("mail")));
  await admin.listWaiting({});
  await pool.query(
    "update inbox.waiting set last_code = 'destination-failed', last_failed_at = now() where queue like '>%'",
  );

  assert.equal((await admin.giveUp({}, ann, { dryRun: true })).matched, 3);
  await assert.rejects(admin.giveUp({}, ann, { atMost: 2 }), { code: "count-changed" });
  await assert.rejects(admin.giveUp({}, ann, {}), { code: "invalid-option" });
  await assert.rejects(admin.giveUp({}, { ...ann, why: " " }, { atMost: 3 }), { code: "decision-needs" });
  await assert.rejects(admin.giveUp({ typ: "a" } as never, ann, { atMost: 3 }), { code: "invalid-option" });
  await assert.rejects(admin.giveUp({ destination: "there" }, ann, { atMost: 3 }), /cancel them/);
  assert.deepEqual([await quarantined(), await admin.decisions()], [[], []]);

  assert.equal((await admin.giveUp({ text: "about LIMITED" }, ann, { atMost: 1 })).quarantined, 1);
  assert.equal((await admin.giveUp({ consumer: "shop" }, ann, { atMost: 2 })).quarantined, 2);
  assert.deepEqual(await quarantined(), ["failed", "limited", "timeout"]);
  assert.deepEqual(
    (await admin.decisions()).map((one) => [
      one.kind,
      one.by,
      doneCount(one),
      leftCount(one),
      one.subject["text"],
    ]),
    [
      ["give-up", "ann", 2, 0, undefined],
      ["give-up", "ann", 1, 0, "(not stored)"],
    ],
  );

  state.isMended = true;
  await work();
  assert.deepEqual(await bookings(), ["a: untried"]);
  const idOf = async (messageId: string) => (await admin.listQuarantine({ messageId }))[0]!.id;
  await admin.decide("retry", await idOf("failed"), ann);
  await admin.repair(await idOf("timeout"), { payload: "{}" }, ann);
  await admin.decide("discard", await idOf("limited"), ann);
  assert.equal((await admin.giveUp({}, ann, { dryRun: true })).matched, 0, "They have not failed again.");
  await work();
  const booked = await bookings();
  assert.deepEqual(
    ["failed", "timeout", "limited"].map((key) => booked.filter((entry) => entry.endsWith(key))),
    [["a: failed", "a: after failed"], ["a: timeout", "a: after timeout"], ["a: after limited"]],
  );
});

for (const payloadKeys of [undefined, keysOf("k1")])
  test(`the entry is the one that a worker makes, and names who gave up, encrypted: ${payloadKeys !== undefined}`, async (t) => {
    const given = await failingShop(t, { payloadKeys });
    const exhausted = await failingShop(t, { payloadKeys, retry: { maxAttempts: 1 } });
    for (const { fail } of [given, exhausted]) await fail("failed");
    if (payloadKeys !== undefined)
      await assert.rejects(given.keyless.giveUp({}, ann, { atMost: 1 }), { code: "payload-key-missing" });
    await given.admin.giveUp({}, ann, { atMost: 1 });
    async function entryOf({ admin, pool }: typeof given) {
      const { firstFailedAt: _first, lastFailedAt: _last, ...entry } = (await admin.entry("1"))!;
      const { rows } = await pool.query(
        `select w.state, w.holds_key, w.last_code, w.due_at, (select count(*) from inbox.parked_key) as parked,
                concat(q.error, q.error_shape, w.last_error) like '%no account%' as readable
           from inbox.waiting w join inbox.quarantine q using (position)`,
      );
      return { entry, rows };
    }
    const { entry, rows } = await entryOf(exhausted);
    assert.deepEqual(await entryOf(given), { entry: { ...entry, givenUpBy: "ann" }, rows });
  });

test("inbox waiting --give-up needs a number and a reason", async (t) => {
  const { fail, inbox, quarantined } = await failingShop(t);
  await fail("failed", "timeout", "delayed");
  const dry = await inbox("waiting", "--give-up", "--dry-run");
  assert.match(dry.stdout, /no account 17/);
  assert.match(dry.stderr, /2 failed messages match[^]*--at-most 2/);
  for (const wrong of [
    "--give-up --why x",
    "--give-up --at-most 2",
    "--give-up --at-most 1 --why x",
    "--give-up --at-most 2 --why x --limit 1",
    "--give-up --at-most 2 --why x --retry-now",
    "--give-up --at-most 2 --why x --destination mail",
    "--give-up --at-most 2 --why x --schema inbox,other",
    "--retry-now --dry-run",
  ])
    assert.equal((await inbox("waiting", ...wrong.split(" "))).code, 2, wrong);
  assert.deepEqual(await quarantined(), []);
  const done = await inbox("waiting", "timeout", "--give-up", "--at-most", "1", "--why", "x", "--json");
  assert.deepEqual([done.code, objects(done.stdout)[0]!["quarantined"]], [0, 1]);
  assert.deepEqual(await quarantined(), ["timeout"]);
  assert.match((await inbox("decisions")).stdout, /give-up/);
});

test("the console's form quarantines no more than it has shown, and a reader can only look", async (t) => {
  const { fail, store, quarantined } = await failingShop(t);
  await fail("failed", "timeout", "delayed");
  const path = "/give-up?consumer=shop";
  const { get, post } = desk({ store });
  const reader = desk({ store }, { who: () => ({ name: "bob", may: "read" }) });
  assert.ok((await get("/waiting?consumer=shop")).text.includes(path));
  assert.match((await get(path)).text, /Give up on 2 failed messages[^]*no account 17/);
  for (const page of ["/waiting", path])
    assert.doesNotMatch((await reader.get(page)).text, /Give up on failed|method="post"/);
  const confirm = await desk({ store }).preview(`${path}&id=failed`);
  const form = { ...confirm.fields, confirm: "1", why: "never works" };
  assert.equal((await reader.post(path, form)).status, 403);
  for (const fault of [{ why: " " }, { confirm: "2" }, { shown: "x" }])
    assert.equal((await post(path, { ...form, ...fault })).status, 400);
  assert.deepEqual(await quarantined(), []);
  // With this wider filter, the other message matches too.
  const { text } = await desk({ store }).submit(path, form);
  assert.match(text, /Quarantined 1 of 1 message[^]*Others that match now: 1\./);
  assert.deepEqual(await quarantined(), ["failed"]);
});
