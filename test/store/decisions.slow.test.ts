import assert from "node:assert/strict";
import { test } from "node:test";
import { identityDigest } from "../../src/message/identity.ts";
import { query } from "../../src/store/connection.ts";
import { carryOut, decide, decideMany } from "../../src/store/quarantine/decide.ts";
import { findDecision, listDecisions, unfinishedDecisions } from "../../src/store/quarantine/decision.ts";
import { findEntry } from "../../src/store/quarantine/find-entry.ts";
import { countQuarantine, historySql, listQuarantine } from "../../src/store/quarantine/list-quarantine.ts";
import { countPurgeable, purge } from "../../src/store/quarantine/purge.ts";
import { quarantineMessage } from "../../src/store/quarantine/quarantine-message.ts";
import type { QuarantineRow } from "../../src/store/quarantine/quarantine-row.ts";
import { repair, type Repair } from "../../src/store/quarantine/repair.ts";
import { accept } from "../../src/store/queue/accept.ts";
import { putOffMessage } from "../../src/store/queue/put-off.ts";
import type { StoredMessage } from "../../src/store/queue/stored-message.ts";
import type { Store } from "../../src/store/store.ts";
import { codeOf, putMany } from "../operate/quarantine/support.ts";
import {
  entryOf,
  failed,
  idsOf,
  keyed,
  leasesOf,
  name,
  stored,
  testStore,
  type TestStore,
} from "./support.ts";

const lockTimeoutMs = 5_000;
const decider = { by: "ann", why: "fixed" };
const print = (n: number): StoredMessage["fingerprint"] => ({ mode: "b", digest: `0${n}`.repeat(32) });

const quarantineHistory = (store: Store, digest: string): Promise<readonly QuarantineRow[]> =>
  query(store, historySql, [digest]);

const repairOf = (message: StoredMessage, n: number, id = message.id): Repair => {
  const identity = { tenant: message.tenant, producer: message.producer, id };
  return {
    ...{ identity, digest: identityDigest(name.consumer, identity), key: message.key, type: message.type },
    ...{ headers: {}, payload: Buffer.from(`repaired ${n}`), fingerprint: print(n) },
  };
};

/** What the claim says of a delivery with this fingerprint: the fingerprint it is compared with. */
async function knownAs({ begin }: TestStore, message: StoredMessage): Promise<string | undefined> {
  const tx = await begin();
  const { notNew } = await tx.claim([message]);
  await tx.rollback();
  return notNew[0]?.seen?.fingerprint;
}

async function openEntry(store: Store, code?: string): Promise<QuarantineRow> {
  const [row] = await listQuarantine(store, { code });
  assert.ok(row);
  return row;
}

async function finish(store: Store, decisionId: string): Promise<void> {
  while (!(await carryOut(store, decisionId)));
}

test("after a repair a redelivery of neither body is a conflict, also when the repaired one failed and was retried", async (t) => {
  const at = await testStore(t);
  const { store, take, handle, rows } = at;
  const [a1] = keyed("a1");
  await quarantineMessage(store, name, entryOf(a1!));
  const entry = await openEntry(store);
  await repair(store, entry, repairOf(a1!, 2), decider);
  const check = async (): Promise<void> => {
    assert.equal(await knownAs(at, a1!), print(1).digest);
    assert.equal(await knownAs(at, { ...a1!, fingerprint: print(2) }), print(2).digest);
    assert.equal(await knownAs(at, { ...a1!, fingerprint: print(3) }), print(1).digest);
    const again = await accept(store, name, lockTimeoutMs, [{ ...a1!, fingerprint: print(2) }]);
    assert.equal(again[0]?.seen?.fingerprint, print(2).digest, "accept says the same");
  };
  await check();
  const first = (await take()).messages;
  assert.equal(Buffer.from(first[0]!.payload!).toString(), "repaired 2");
  await quarantineMessage(store, name, entryOf(first[0]!));
  await take({ maxMessages: 0, done: leasesOf(first) });
  await decide(store, "retry", (await openEntry(store)).id, decider);
  await check();
  assert.deepEqual(await handle((await take()).messages), ["a1"]);
  await check();
  const history = await quarantineHistory(store, a1!.digest);
  assert.deepEqual(
    history.map(({ status, decision, decidedBy }) => [status, decision, decidedBy]),
    [
      ["repaired", "repair", "ann"],
      ["retried", "retry", "ann"],
    ],
  );
  const shown = await findEntry(store, entry.id);
  assert.equal(Buffer.from(shown!.body!.payload!).toString(), "body of a1");
  assert.deepEqual(await rows("select from waiting"), []);
});

test("a repair may change the key: the old key goes on without the message, and the new key keeps its order", async (t) => {
  const { store, take, handle, rows } = await testStore(t);
  const [a1, a2, b1, b2] = keyed("a1", "a2", "b1", "b2");
  await quarantineMessage(store, name, entryOf(a1!));
  await accept(store, name, lockTimeoutMs, [a2!]);
  await putOffMessage(store, name, failed(b1!));
  await accept(store, name, lockTimeoutMs, [b2!]);
  assert.deepEqual(idsOf((await take()).messages), []);
  await repair(store, await openEntry(store), { ...repairOf(a1!, 2), key: "b" }, decider);
  const { messages } = await take();
  // It arrived before b1, which waits for its next attempt.
  assert.deepEqual(idsOf(messages).toSorted(), ["a1", "a2"]);
  assert.equal(messages.find(({ id }) => id === "a1")!.key, "b");
  assert.deepEqual((await handle(messages)).toSorted(), ["a1", "a2"]);
  assert.deepEqual(await rows("select message_id, state from waiting order by position"), [
    { message_id: "b1", state: "scheduled" },
    { message_id: "b2", state: "behind" },
  ]);
});

test("a conflict that comes again after its repair is not sent on to yet another id", async (t) => {
  const { store, begin, pool } = await testStore(t);
  const tx = await begin();
  await tx.claim([stored("p1")]);
  await tx.commit();
  const deliver = async (): Promise<QuarantineRow> => {
    const conflict = { code: "payload-conflict", fingerprint: print(2), blocking: false };
    await quarantineMessage(store, name, entryOf(stored("p1"), conflict));
    return openEntry(store);
  };
  const renamed = repairOf(stored("p1"), 2, "p1b");
  await repair(store, await deliver(), renamed, decider);
  const again = await deliver();
  const message = /with the new id .* may be the same message, repaired before.* If so, discard the entry/;
  await assert.rejects(repair(store, again, renamed, decider), { code: "already-waiting", message });
  await pool.query("update message set processed_at = now() where message_id = 'p1b'");
  await assert.rejects(repair(store, again, renamed, decider), { code: "already-applied", message });
  await decide(store, "discard", again.id, decider);
  assert.notEqual((await deliver()).id, again.id);
});

test("an entry without a message id can only be repaired, with an id that no other message has", async (t) => {
  const at = await testStore(t);
  const { store, take, begin } = at;
  const nameless = entryOf(stored("x"), {
    identity: undefined,
    rawIdentity: { id: 7 },
    code: "invalid-identity",
    blocking: false,
  });
  await quarantineMessage(store, name, nameless);
  const entry = await openEntry(store);
  assert.equal(await codeOf(decide(store, "retry", entry.id, decider)), "decision-needs");
  const tx = await begin();
  await tx.claim([stored("applied")]);
  await tx.commit();
  await quarantineMessage(store, name, entryOf(stored("parked")));
  const repairAs = (id: string): Promise<string> =>
    codeOf(repair(store, entry, repairOf(stored(id), 2), decider));
  assert.equal(await repairAs("applied"), "already-applied");
  assert.equal(await repairAs("parked"), "already-waiting");
  assert.equal(await repairAs("own"), "done");
  assert.equal(await repairAs("own"), "already-decided");
  const { messages } = await take();
  assert.deepEqual(idsOf(messages), ["own"]);
  // It fails again: an entry of its own, which knows where it comes from.
  await quarantineMessage(store, name, entryOf(messages[0]!));
  const history = await quarantineHistory(store, stored("own").digest);
  assert.deepEqual(
    history.map(({ id, status, previousId }) => [id, status, previousId]),
    [
      [entry.id, "repaired", undefined],
      [history[1]?.id, "open", entry.id],
    ],
  );
});

test("the second payload of an applied message cannot be retried, only repaired with another id, or discarded", async (t) => {
  const { store, begin, take, handle } = await testStore(t);
  const tx = await begin();
  await tx.claim([stored("m1")]);
  await tx.commit();
  const second = stored("m1", { fingerprint: print(2) });
  const conflict = entryOf(second, { code: "payload-conflict", blocking: false });
  assert.equal(await quarantineMessage(store, name, conflict), "stored");
  assert.equal(await quarantineMessage(store, name, conflict), "stored");
  const entry = await openEntry(store);
  assert.equal(entry.deliveries, 2);
  assert.equal(await codeOf(decide(store, "retry", entry.id, decider)), "already-applied");
  assert.equal(await codeOf(repair(store, entry, repairOf(second, 2, "m1-b"), decider)), "done");
  assert.deepEqual(await handle((await take()).messages), ["m1-b"]);
});

test("a message gets no entry while a copy that was stored after its failure waits", async (t) => {
  const { store, take } = await testStore(t);
  await accept(store, name, lockTimeoutMs, [stored("m1")]);
  assert.equal(await quarantineMessage(store, name, entryOf(stored("m1"))), "copy-waits");
  assert.deepEqual(await listQuarantine(store, {}), []);
  const [copy] = (await take()).messages;
  assert.equal(await quarantineMessage(store, name, entryOf(copy!)), "stored");
  assert.equal((await openEntry(store)).deliveries, 1);
});

test("of two payloads of one message the first is retried, and the ledger knows the one that is", async (t) => {
  const at = await testStore(t);
  const { store, take, handle } = at;
  await quarantineMessage(store, name, entryOf(stored("m1")));
  const other = stored("m1", { fingerprint: print(2) });
  await quarantineMessage(store, name, entryOf(other, { code: "payload-conflict" }));
  const id = await decideMany(store, "retry", {}, { ...decider, expected: 2 });
  await finish(store, id);
  const { done, skipped } = await findDecision(store, id);
  assert.deepEqual([done, skipped], [1, 1]);
  const { messages } = await take();
  assert.deepEqual(
    messages.map(({ fingerprint }) => fingerprint.digest),
    [print(1).digest],
  );
  const conflict = await openEntry(store);
  assert.equal(conflict.code, "payload-conflict");
  assert.equal(await codeOf(decide(store, "retry", conflict.id, decider)), "already-waiting");
  await quarantineMessage(store, name, entryOf(messages[0]!, { blocking: false }));
  assert.equal(await codeOf(decide(store, "retry", conflict.id, decider)), "done");
  assert.equal(await knownAs(at, other), print(2).digest);
  await take({ maxMessages: 0, done: leasesOf(messages) });
  assert.deepEqual(await handle((await take()).messages), ["m1"]);
});

test("what cannot be retried stays open, and its key keeps waiting", async (t) => {
  const { store, rows, pool, take } = await testStore(t);
  const [a1, b1] = keyed("a1", "b1");
  await quarantineMessage(store, name, entryOf(a1!));
  await quarantineMessage(store, name, entryOf(b1!));
  assert.deepEqual((await take()).messages, []);
  const id = await decideMany(store, "retry", {}, { ...decider, expected: 2 });
  // Applied in another way after the decision had counted it.
  await pool.query("update message set processed_at = now() where message_id = 'a1'");
  await finish(store, id);
  const { done, skipped } = await findDecision(store, id);
  assert.deepEqual([done, skipped], [1, 1]);
  assert.deepEqual(
    await rows("select message_key, due_at = 'infinity' as decision from parked_key order by 1"),
    [
      { message_key: "a", decision: true },
      { message_key: "b", decision: false },
    ],
  );
  assert.equal((await openEntry(store)).messageId, "a1");
});

test("a late message is retried only by those who say that it was not applied", async (t) => {
  const { store, take, handle } = await testStore(t);
  await quarantineMessage(store, name, entryOf(stored("old"), { code: "late" }));
  await quarantineMessage(store, name, entryOf(stored("bad")));
  const [bad, old] = await listQuarantine(store, {});
  assert.equal(await countQuarantine(store, {}, "apply"), 1);
  assert.equal(await countQuarantine(store, {}, "retry"), 1);
  assert.equal(await countQuarantine(store, {}, "discard"), 2);
  assert.equal(await codeOf(decide(store, "retry", old!.id, decider)), "decision-needs");
  assert.equal(await codeOf(decide(store, "apply", bad!.id, decider)), "decision-needs");
  await decide(store, "apply", old!.id, decider);
  assert.deepEqual(await handle((await take()).messages), ["old"]);
});

test("two decisions and a redelivery at once: the message is applied once, and the second caller learns who was first", async (t) => {
  const at = await testStore(t);
  const { store, untilBlocked, take, handle, rows } = at;
  const [a1] = keyed("a1");
  await quarantineMessage(store, name, entryOf(a1!));
  const { id } = await openEntry(store);
  // Hold the entry so that both decisions meet at it.
  const gate = await at.session();
  await gate.query("select from quarantine for update");
  const decisions = Promise.allSettled([
    decide(store, "retry", id, { by: "ann", why: "fixed" }),
    decide(store, "discard", id, { by: "ben", why: "a test" }),
  ]);
  const redelivery = accept(store, name, lockTimeoutMs, [a1!]);
  await untilBlocked(2);
  await gate.query("commit");
  const refused = (await decisions).flatMap((result) =>
    result.status === "rejected" ? [result.reason as unknown] : [],
  );
  assert.equal(refused.length, 1);
  const { code, message } = refused[0] as { code: string; message: string };
  assert.equal(code, "already-decided");
  assert.match(message, /^Entry \d+ is (retried|discarded)\. "(ann|ben)" decided this at 2/);
  assert.equal((await redelivery).length, 1);
  assert.equal((await rows("select from waiting")).length, 1);
  const retried = message.includes("retried");
  assert.deepEqual(await handle((await take()).messages), retried ? ["a1"] : []);
  assert.equal((await rows("select from decision")).length, 1, "the refused decision left nothing");
});

test("a decision about many that dies on the way is finished by others, each entry once, in the order of its key", async (t) => {
  const at = await testStore(t);
  const { store, storeWith, pool, rows, untilBlocked, session, take, handle } = at;
  // Three parts of up to 500 entries, three messages for each key.
  await putMany(pool, 1_350, 450);
  const id = await decideMany(store, "retry", { consumer: name.consumer }, { ...decider, expected: 1_350 });
  assert.equal((await findDecision(store, id)).finishedAt, undefined);
  assert.equal(await countQuarantine(store, {}, "retry"), 0, "no other decision can choose them");
  assert.equal(await carryOut(store, id), false);
  assert.equal((await findDecision(store, id)).done, 500);
  // What comes later does not belong to it.
  await quarantineMessage(store, name, entryOf(stored("later")));
  // The second part meets a lock, and its server process dies there.
  const gate = await session();
  await gate.query("select from message where message_id = 'm700' for update");
  const dying = carryOut(store, id);
  dying.catch(() => undefined);
  await untilBlocked();
  await pool.query(
    "select pg_terminate_backend(pid) from pg_stat_activity where cardinality(pg_blocking_pids(pid)) > 0 and query like '%' || $1 || '%'",
    [at.schema],
  );
  await assert.rejects(dying);
  await gate.query("commit");
  const other = storeWith({});
  assert.deepEqual(await unfinishedDecisions(other), [id]);
  assert.equal((await findDecision(other, id)).done, 500);
  await Promise.all([finish(other, id), finish(store, id)]);
  const [{ done, skipped, finishedAt: end } = {}] = await listDecisions(other, 1);
  assert.deepEqual([done, skipped, end === undefined], [1_350, 0, false]);
  assert.deepEqual(await unfinishedDecisions(other), []);
  assert.deepEqual(idsOf((await listQuarantine(store, {})).map((row) => ({ id: row.messageId! }))), [
    "later",
  ]);
  assert.deepEqual(await rows("select from parked_key where due_at = 'infinity' limit 1"), []);
  const order = new Map<string, number>();
  for (let leases = leasesOf([]), n = 0; n < 1_350;) {
    const { messages } = await take({ done: leases });
    for (const { key, id: message } of messages) {
      const place = Number(message.slice(1));
      assert.ok((order.get(key!) ?? 0) < place, "of a key in the order of arrival");
      order.set(key!, place);
    }
    n += (await handle(messages)).length;
    leases = leasesOf(messages);
  }
});

test("a decision about many skips what someone else decides in the meantime", async (t) => {
  const { store } = await testStore(t);
  for (const message of keyed("a1", "b1", "c1")) await quarantineMessage(store, name, entryOf(message));
  const id = await decideMany(store, "discard", {}, { ...decider, expected: 3 });
  const [row] = await listQuarantine(store, { key: "b" });
  await decide(store, "retry", row!.id, { by: "ben", why: "mine" });
  await finish(store, id);
  const { done, skipped } = await findDecision(store, id);
  assert.deepEqual([done, skipped], [2, 1]);
  assert.equal((await findEntry(store, row!.id))?.status, "retried");
});

test("a message that fails again and again has one entry for each time, which names the one before", async (t) => {
  const { store, take } = await testStore(t);
  const [a1] = keyed("a1");
  await quarantineMessage(store, name, entryOf(a1!));
  const ids: string[] = [];
  for (let i = 0; i < 3; i++) {
    const { id } = await openEntry(store);
    ids.push(id);
    await decide(store, "retry", id, decider);
    const { messages } = await take();
    await putOffMessage(store, name, failed(messages[0]!));
    await quarantineMessage(store, name, entryOf(messages[0]!, { error: `failed again ${i}` }));
    await take({ maxMessages: 0, done: leasesOf(messages) });
  }
  ids.push((await openEntry(store)).id);
  const history = await quarantineHistory(store, a1!.digest);
  assert.deepEqual(
    history.map(({ id, previousId, status }) => [id, previousId, status]),
    ids.map((id, i) => [id, ids[i - 1], i === 3 ? "open" : "retried"]),
  );
  assert.equal(await countQuarantine(store, {}, undefined), 1);
  assert.ok(
    history.at(-1)!.firstFailedAt > history[0]!.lastFailedAt,
    "earlier failures belong to earlier entries",
  );
});

test("a purge deletes what was decided long ago with its body, and nothing that is still needed", async (t) => {
  const at = await testStore(t);
  const { store, rows, pool, take, handle } = at;

  const [open, discarded, retried, repaired, twice] = keyed("a1", "b1", "c1", "d1", "e1");
  for (const message of [open!, discarded!, retried!, repaired!, twice!])
    await quarantineMessage(store, name, entryOf(message));
  const find = async (key: string): Promise<QuarantineRow> => (await listQuarantine(store, { key }))[0]!;
  // This one failed again after a retry, and was discarded just now.
  await decide(store, "retry", (await find("e")).id, decider);
  const { messages } = await take();
  await quarantineMessage(store, name, entryOf(messages[0]!));
  await take({ maxMessages: 0, done: leasesOf(messages) });
  await decide(store, "discard", (await find("b")).id, decider);
  await decide(store, "retry", (await find("c")).id, decider);
  await repair(store, await find("d"), repairOf(repaired!, 9), decider);
  await pool.query(
    "update quarantine set decided_at = decided_at - interval '10 days' where status <> 'open'",
  );
  await decide(store, "discard", (await find("e")).id, decider);

  const left = async (table: "quarantine" | "waiting"): Promise<string> =>
    (await rows<{ id: string }>(`select message_id as id from ${table} order by 1`))
      .map(({ id }) => id)
      .join(" ");
  assert.equal(await purge(store, 11 * 86_400_000, undefined), 0);
  assert.equal(await purge(store, 86_400_000, "other"), 0);
  assert.equal(await countPurgeable(store, 86_400_000, name.consumer), 2);
  assert.equal(await purge(store, 86_400_000, name.consumer), 2);
  assert.equal(await left("quarantine"), "a1 c1 d1 e1", "c1 and d1 still wait to be handled");
  assert.equal(await left("waiting"), "a1 c1 d1 e1", "e1 was discarded just now");
  assert.deepEqual((await handle((await take()).messages)).toSorted(), ["c1", "d1"]);
  assert.equal(await purge(store, 86_400_000, undefined), 2);
  assert.equal(await left("quarantine"), "a1 e1");
  assert.equal((await rows("select from decision")).length, 5, "decisions stay");
  assert.equal((await rows("select from message")).length, 5, "ids stay");
});

test("a purge deletes at most 1,000 entries at once, and two purges do not wait for each other", async (t) => {
  const { store, pool } = await testStore(t);

  await putMany(pool, 2_500, 100);
  await pool.query("update quarantine set status = 'discarded', decided_at = now() - interval '1 day'");
  await pool.query("update waiting set state = 'discarded'");
  const deleted = await Promise.all([purge(store, 1_000, undefined), purge(store, 1_000, undefined)]);
  assert.deepEqual(deleted, [1_000, 1_000]);
  assert.equal(await purge(store, 1_000, undefined), 500);
  assert.deepEqual((await pool.query("select from waiting")).rows, []);
});
