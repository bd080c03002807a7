import assert from "node:assert/strict";
import test from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { testOutbox } from "../support/outbox.ts";
import { accept } from "../../src/store/queue/accept.ts";
import { letTimePass } from "../doctor/time-passes.ts";
import { putOffMessage } from "../../src/store/queue/put-off.ts";
import type { Store } from "../../src/store/store.ts";
import { heartbeat } from "../../src/store/workers/heartbeat.ts";
import { inTransaction } from "../outbox/support.ts";
import { consumer, put, storedMessage } from "../operate/quarantine/support.ts";
import { effect, openDestination, settleEffects, takeEffects, verdict } from "../relay/support.ts";
import { objects, testDesk } from "./desk.ts";
import { TestRoute } from "../support/route.ts";

const name = { consumer, handlerVersion: "3" };

const putOff = (store: Store, id: string, code = "handler-failed") =>
  putOffMessage(store, name, {
    message: storedMessage(id),
    deferrals: 0,
    ...{ code, error: `no account ${id}`, counts: true, park: false },
    delayAfter: () => 3_600_000,
  });

test("waiting lists messages and effects in order, page by page, and --retry-now lets them run", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  const empty = await inbox("waiting");
  assert.deepEqual([empty.code, empty.stdout], [0, ""]);
  assert.match(empty.stderr, /Nothing that waits matches/);

  for (const id of ["m1", "m2"]) await putOff(store, id);
  await accept(store, name, 100, [storedMessage("m3")]);
  const outbox = testOutbox({ store, producer: "orders" });
  await inTransaction(pool, (client) => outbox.send(client, effect("e1", { delayMs: 3_600_000 })));
  const table = await inbox("waiting");
  assert.match(table.stdout, /scheduled.*m1.*no account m1/);
  assert.match(table.stdout, /ready.*m3/);
  assert.match(table.stdout, /scheduled.*-> there.*e1/);
  const ids = async (...args: string[]): Promise<unknown[]> =>
    objects((await inbox("waiting", "--json", ...args)).stdout).map(({ messageId }) => messageId);
  assert.deepEqual(await ids(), ["m1", "m2", "m3", "e1"]);
  assert.deepEqual(await ids("--state", "ready"), ["m3"]);
  assert.deepEqual(await ids("--destination", "there"), ["e1"]);
  const page = await inbox("waiting", "--limit", "1");
  const [, after = ""] = /--after (\d+)/.exec(page.stderr) ?? [];
  assert.deepEqual(await ids("--after", after), ["m2", "m3", "e1"]);

  const retried = await inbox("waiting", "m1", "--retry-now");
  assert.equal(retried.code, 0);
  assert.match(retried.stderr, /1 message or effect will be processed now/);
  const again = await inbox("waiting", "m1", "--retry-now");
  assert.equal(again.code, 1);
  assert.match(again.stderr, /inbox explain m1/);
  assert.deepEqual(objects((await inbox("waiting", "--retry-now", "--json")).stdout), [{ retried: 1 }]);
  assert.deepEqual(await ids("--state", "ready"), ["m1", "m2", "m3"]);
});

test("--retry-now ends an effect's delay only if that one effect is named, and is recorded", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  const admin = createAdmin({ store });
  await putOff(store, "failed");
  await putOff(store, "deferred", "handler-deferred");
  const instalments = ["a", "b"].map((tenant) => effect("instalment", { tenant, delayMs: 3_600_000 }));
  await inTransaction(pool, (tx) => testOutbox({ store, producer: "orders" }).sendAll(tx, instalments));

  const all = await inbox("waiting", "--retry-now", "--why", "the bank is back", "--by", "ann");
  assert.match(all.stderr, /^2 messages and effects will be processed now.\n2 keep the delay/);
  for (const filter of [{ destination: "there" }, { messageId: "instalment" }])
    assert.equal(await admin.retryNow(filter), 0);
  assert.equal(await admin.retryNow({ messageId: "instalment", tenant: "a" }), 1);
  await putOff(store, "later");
  assert.equal((await inbox("waiting", "later", "--retry-now", "--by", "bob")).code, 0);
  assert.deepEqual(
    (await admin.listWaiting({ state: "scheduled" })).map(({ tenant }) => tenant),
    ["b"],
  );
  assert.deepEqual(
    (await admin.decisions()).map(({ kind, by, why, subject }) => [kind, by, why, subject]),
    [
      ["retry", "bob", "No reason was given.", { messageId: "later", retriedNow: 1 }],
      [
        "retry",
        "admin.retryNow",
        "No reason was given.",
        { messageId: "instalment", tenant: "a", retriedNow: 1 },
      ],
      ["retry", "ann", "the bank is back", { retriedNow: 2 }],
    ],
  );
});

test("cancel takes one effect back, says what it found, and is recorded", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  const admin = createAdmin({ store });
  const outbox = testOutbox({ store, producer: "orders" });
  await inTransaction(pool, (tx) => outbox.sendAll(tx, [effect("sent"), effect("in hand")]));
  await openDestination(store);
  await settleEffects(store, [verdict((await takeEffects(store))[0]!)]);
  const reminders = ["a", "b"].map((tenant) => effect("reminder", { tenant, delayMs: 3_600_000 }));
  await inTransaction(pool, (tx) => outbox.sendAll(tx, reminders));
  async function cancel(...args: string[]): Promise<unknown[]> {
    const { code, stdout } = await inbox("cancel", "--destination", "there", "--json", ...args);
    return [code, objects(stdout)[0]?.["answer"]];
  }
  const why = ["--why", "paid", "--by", "ann"];
  assert.deepEqual(await cancel("reminder", ...why), [2, undefined]);
  assert.deepEqual(await cancel("reminder", "--tenant", "a"), [2, undefined]);
  assert.deepEqual(await cancel("reminder", "--tenant", "b", "--dry-run"), [0, "cancelled"]);
  assert.deepEqual(await cancel("reminder", "--tenant", "a", ...why), [0, "cancelled"]);
  assert.deepEqual(await cancel("sent", ...why), [1, "already-sent"]);
  assert.deepEqual(await cancel("other", ...why), [1, "unknown"]);
  assert.deepEqual(await cancel("in hand", "--producer", "orders", ...why), [3, "may-have-been-sent"]);
  assert.deepEqual(
    (await admin.listWaiting({ state: "scheduled" })).map(({ tenant }) => tenant),
    ["b"],
  );
  assert.deepEqual(
    (await admin.decisions()).map(({ kind, by, subject }) => [
      kind,
      by,
      subject["effect"],
      subject["answer"],
    ]),
    [
      ["cancel", "ann", "in hand", "may-have-been-sent"],
      ["cancel", "ann", "reminder", "cancelled"],
    ],
  );
});

test("explain says what became of a message, and its exit code whether someone must decide", async (t) => {
  const { store, inbox } = await testDesk(t);
  const own = new TestRoute({ store, consumer, handlerVersion: "3" });
  await own.process({ producer: "shop", id: "applied", payload: "{}" }, () => undefined);
  await putOff(store, "scheduled");
  await put(store, "rejected");
  const key = ["--consumer", consumer, "--producer", "shop"];

  const applied = await inbox("explain", "applied", ...key);
  assert.equal(applied.code, 0, applied.stderr);
  assert.match(applied.stdout, /state +applied: the handler's changes are committed/);
  assert.match(applied.stdout, /handler version +3/);
  const scheduled = await inbox("explain", "scheduled");
  assert.equal(scheduled.code, 0);
  assert.match(scheduled.stdout, /waits for +the time of its next attempt\nnext attempt +\d{4}-/);
  assert.match(scheduled.stdout, /attempt +\d{4}.* failed, handler-failed, no account scheduled/);
  const rejected = await inbox("explain", "rejected", ...key);
  assert.equal(rejected.code, 3);
  assert.match(rejected.stdout, /quarantine +entry \d+, open, handler-rejected/);
  const [json] = objects((await inbox("explain", "rejected", "--json")).stdout);
  assert.deepEqual([json!["state"], (json!["openEntries"] as unknown[]).length], ["quarantined", 1]);
  for (const args of [[], key]) {
    const unknown = await inbox("explain", "nobody", ...args);
    assert.equal(unknown.code, 1);
    assert.match(unknown.stderr, /There is no trace of nobody/);
  }
});

test("status has a line for each consumer and destination, and its exit code says whether one needs attention", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  const nothing = await inbox("status");
  assert.deepEqual([nothing.code, nothing.stdout], [0, ""]);
  await heartbeat(store, {
    workerId: "00000000-0000-4000-8000-000000000001",
    queue: consumer,
    leaseMs: 60_000,
    careful: false,
  });
  await accept(store, name, 100, [storedMessage("m1")]);
  const fine = await inbox("status", "--json");
  assert.equal(fine.code, 0);
  assert.deepEqual(
    objects(fine.stdout).map((row) => [row["consumer"], row["ready"], row["workers"], "retention" in row]),
    [
      [consumer, 1, 1, false],
      [undefined, undefined, undefined, true],
    ],
  );
  await put(store, "rejected");
  const outbox = testOutbox({ store, producer: "orders" });
  await inTransaction(pool, (client) => outbox.send(client, effect("e1")));
  await letTimePass(pool);
  const status = await inbox("status");
  assert.equal(status.code, 3);
  assert.match(status.stdout, /accounting +running +1 /);
  assert.match(status.stdout, /-> there +stopped +1 /);
  assert.match(status.stderr, /No relay sends to "there"/);
});

test("--retry-now says so if the named effect still waits for an earlier one with its key", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  const instalments = ["first", "second"].map((id) => effect(id, { key: "invoice", delayMs: 3_600_000 }));
  await inTransaction(pool, (tx) => testOutbox({ store, producer: "orders" }).sendAll(tx, instalments));
  const second = await inbox("waiting", "second", "--retry-now");
  assert.match(second.stderr, /second still waits for first, which has the same key/);
  assert.doesNotMatch(second.stderr, /processed now/);
  assert.match((await inbox("waiting", "first", "--retry-now")).stderr, /will be processed now/);
});

test("waiting says which rows wait for a pause", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  const effects = [effect("mail", { delayMs: 3_600_000 }), effect("text", { destination: "sms" })];
  await inTransaction(pool, (tx) => testOutbox({ store, producer: "orders" }).sendAll(tx, effects));
  await openDestination(store);
  await createAdmin({ store }).pause({ destination: "there" }, { by: "ann", why: "a bug" });
  assert.match(
    (await inbox("waiting")).stderr,
    /^1 of these waits for the end of the pause of the destination "there"/,
  );
  assert.match(
    (await inbox("waiting", "mail", "--retry-now")).stderr,
    /except those that wait for the end of a pause/,
  );
});
