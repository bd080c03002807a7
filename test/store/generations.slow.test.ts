import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import type { NotNew } from "../../src/store/ledger/claim.ts";
import type { IsolationLevel } from "../../src/store/transaction/lane-transaction.ts";
import { quarantineMessage } from "../../src/store/quarantine/quarantine-message.ts";
import { accept } from "../../src/store/queue/accept.ts";
import { putOffMessage } from "../../src/store/queue/put-off.ts";
import type { StoredMessage } from "../../src/store/queue/stored-message.ts";
import { findDecided } from "../../src/store/replay/find-decisions.ts";
import { moveHorizons } from "../../src/store/retention/move-horizons.ts";
import { rotateLedger, type RotateOptions, type Rotation } from "../../src/store/retention/rotate-ledger.ts";
import { setWindow } from "../../src/store/retention/set-window.ts";
import { moveHorizon } from "../support/horizon.ts";
import { entryOf, idsOf, name, stored, testStore, type TestStore } from "./support.ts";

const now = Date.now();
const decider = { by: "ann", why: "test" };

const rotate = ({ store }: TestStore, more: Partial<RotateOptions> = {}): Promise<Rotation> =>
  rotateLedger(store, { windowMs: 0, skewMs: 0, lockTimeoutMs: 10_000, ...more });

/** How many rotations there were. */
async function rotations(db: TestStore): Promise<number> {
  const [row] = await db.rows<{ n: number }>(
    "select coalesce(pg_sequence_last_value('generation'), 0)::int as n",
  );
  return row!.n;
}

async function claim(
  { begin }: TestStore,
  messages: readonly StoredMessage[],
  isolation: IsolationLevel = "read committed",
): Promise<readonly NotNew[]> {
  const tx = await begin({ isolation });
  try {
    const { notNew } = await tx.claim(messages);
    await tx.commit();
    return notNew;
  } finally {
    await tx.rollback();
  }
}

const verdictsOf = (notNew: readonly NotNew[]): readonly string[] =>
  notNew.map(({ seen, late }) =>
    seen === undefined ? (late ? "late" : "gone") : seen.processed ? "duplicate" : "stored",
  );

const sent = (id: string): StoredMessage => stored(id, { sentAt: now - 60_000 });

for (const isolation of ["read committed", "repeatable read", "serializable"] as const) {
  test(`${isolation}: an id is known in the current generation and the previous one, and late after that`, async (t) => {
    const db = await testStore(t);
    const m = sent("m");
    assert.deepEqual(await claim(db, [m], isolation), []);
    assert.equal(await rotate(db), "rotated");
    assert.deepEqual(verdictsOf(await claim(db, [m], isolation)), ["duplicate"]);
    assert.deepEqual(await claim(db, [sent("n")], isolation), [], "nothing is forgotten yet");
    assert.deepEqual(verdictsOf(await claim(db, [m, sent("o")], isolation)), ["duplicate"], "in a batch too");
    assert.equal(await rotate(db), "rotated");
    assert.deepEqual(verdictsOf(await claim(db, [m], isolation)), ["late"]);
    assert.deepEqual(verdictsOf(await claim(db, [sent("n")], isolation)), ["duplicate"]);
    assert.deepEqual(await claim(db, [stored("young", { sentAt: now + 3_600_000 })], isolation), []);
    assert.equal(await rotations(db), 2);
  });

  test(`${isolation}: a rotation waits for a running claim, and a copy waits for both`, async (t) => {
    const db = await testStore(t);
    const first = await db.begin({ isolation });
    await first.claim([sent("m")]);
    const rotation = rotate(db);
    await db.untilBlocked();
    // Its look into the closed generation, or its snapshot, may be from before the rotation: it is refused and comes again.
    const copy = claim(db, [sent("m")], isolation).then(verdictsOf, (error: { code?: string }) => [
      error.code,
    ]);
    await db.untilBlocked(2);
    await first.commit();
    assert.equal(await rotation, "rotated");
    const verdicts = await copy;
    assert.ok(verdicts[0] === "duplicate" || verdicts[0] === "40001", verdicts[0]);
    assert.deepEqual(verdictsOf(await claim(db, [sent("m")], isolation)), ["duplicate"]);
  });
}

for (const isolation of ["repeatable read", "serializable"] as const) {
  test(`${isolation}: a snapshot from before a rotation is refused, also before the first one`, async (t) => {
    const db = await testStore(t);
    for (const id of ["a", "b", "c"]) {
      const tx = await db.begin({ isolation });
      // A snapshot that holds no lock on what is rotated.
      await tx.query({ text: "select 1" });
      await claim(db, [sent(id)]);
      assert.equal(await rotate(db), "rotated");
      await assert.rejects(tx.claim([sent(id)]), { code: "40001" }, id);
      await tx.rollback();
    }
  });

  test(`${isolation}: a message that was held before a rotation is refused at the end, and handled the next time`, async (t) => {
    const db = await testStore(t);
    await accept(db.store, name, 1_000, [sent("m")]);
    const { messages } = await db.take();
    const tx = await db.begin({ isolation });
    await tx.hold(messages);
    await rotate(db);
    await assert.rejects(tx.finish(messages), { code: "40001" });
    await tx.rollback();
    assert.deepEqual(await db.handle(messages), ["m"]);
    assert.deepEqual(verdictsOf(await claim(db, [sent("m")])), ["duplicate"]);
  });
}

test("a late message in a batch does not hide an id of the previous generation", async (t) => {
  const db = await testStore(t);
  const young = stored("young", { sentAt: now + 3_600_000 });
  await claim(db, [young]);
  await rotate(db);
  await moveHorizon(db.store, name.consumer);
  assert.deepEqual(verdictsOf(await claim(db, [young, sent("old")])).toSorted(), ["duplicate", "late"]);
});

test("a session goes on in the new generation with cached plans and prepared statements", async (t) => {
  const db = await testStore(t);
  const client = await db.session();
  await client.query("commit");
  const claimOne = `select claim('accounting', '1', 1000, array[$1::uuid], '{""}', '{p}', array[$1::text], '{"\\\\x01"}', '{b}', '{null}', null) as answer`;
  const once = async (id: string): Promise<unknown> =>
    (await client.query<{ answer: string | null }>({ name: "claim", text: claimOne, values: [id] })).rows[0]!
      .answer;
  const uuid = (n: number): string => `00000000-0000-0000-0000-${String(n).padStart(12, "0")}`;
  // Six executions: from then on a plan is generic.
  for (let i = 0; i < 8; i++) assert.equal(await once(uuid(i)), null);
  await rotate(db);
  assert.match(String(await once(uuid(1))), /true/);
  assert.equal(await once(uuid(100)), null);
  assert.deepEqual(
    await db.rows(
      "select (select count(*)::int from message) as open, (select count(*)::int from message_closed) as closed",
    ),
    [{ open: 1, closed: 8 }],
  );
  await rotate(db);
  assert.match(String(await once(uuid(100))), /true/);
  assert.equal(await once(uuid(1)), null, "without a time it is new again: its window is over");
});

/** A claim that has looked into the closed generation and has not inserted yet, while its message is claimed and closed. */
async function rotatedMeanwhile(db: TestStore): Promise<{ readonly claimed: Promise<readonly NotNew[]> }> {
  await moveHorizon(db.store, "other");
  const rotator = await db.session();
  await rotator.query("lock table retention in access exclusive mode");
  const claimed = claim(db, [stored("m", { sentAt: now - 3_600_000 })]);
  claimed.catch(() => undefined);
  await db.untilBlocked();
  // Without its time it does not look at horizons, so it passes.
  assert.deepEqual(await claim(db, [stored("m")]), []);
  const { rows } = await rotator.query<{ rotation: string }>("select rotate(0, 0, 'infinity') as rotation");
  assert.equal(rows[0]!.rotation, "rotated");
  await rotator.query("commit");
  return { claimed };
}

test("a claim notices a rotation between its lookup and its insert", async (t) => {
  const db = await testStore(t);
  await assert.rejects((await rotatedMeanwhile(db)).claimed, { code: "40001" });
});

test("without the second look at the mark such a claim would take the message again", async (t) => {
  const db = await testStore(t);
  const [claimFunction] = await db.rows<{ text: string }>(
    "select pg_get_functiondef(oid) as text from pg_proc where proname = 'claim' and pronamespace = current_schema()::regnamespace",
  );
  const text = claimFunction!.text.replaceAll("is distinct from mark", "is distinct from mark and false");
  assert.notEqual(text, claimFunction!.text);
  await db.pool.query(text);
  assert.deepEqual(await (await rotatedMeanwhile(db)).claimed, [], "it was taken for new");
});

test("stored messages move along with each rotation and are handled once", async (t) => {
  const db = await testStore(t);
  await accept(db.store, name, 1_000, [sent("a"), sent("b")]);
  await claim(db, [sent("applied")]);
  const { messages } = await db.take();
  const [first, second] = messages;
  // One is held across the rotation.
  const tx = await db.begin();
  await tx.hold([first!]);
  await rotate(db);
  await tx.finish([first!]);
  await tx.commit();
  await rotate(db);
  assert.deepEqual(verdictsOf(await claim(db, [sent(second!.id)])), ["stored"]);
  assert.deepEqual(await db.handle([second!]), [second!.id]);
  for (const id of idsOf(messages)) assert.deepEqual(verdictsOf(await claim(db, [sent(id)])), ["duplicate"]);
  assert.deepEqual(verdictsOf(await claim(db, [sent("applied")])), ["late"]);
});

test("a conflict is late if its id is deleted between its claim and its entry, so a plain retry does not apply it", async (t) => {
  const db = await testStore(t);
  const conflict = { ...sent("c"), fingerprint: { mode: "b" as const, digest: "02".repeat(32) } };
  await claim(db, [sent("c")]);
  await rotate(db);
  await rotate(db);
  const entry = entryOf(conflict, { identity: conflict, code: "payload-conflict", blocking: false });
  await quarantineMessage(db.store, name, entry);
  const admin = createAdmin({ store: db.store });
  const [row] = await admin.listQuarantine();
  await assert.rejects(admin.decide("retry", row!.id, decider), /late/);
  assert.equal(row!.code, "late");
  assert.deepEqual((await db.take()).messages, []);
});

test("an open conflict becomes late when it comes again after a cleanup that did not see its entry", async (t) => {
  const db = await testStore(t);
  const conflict = { ...sent("c"), fingerprint: { mode: "b" as const, digest: "02".repeat(32) } };
  const entry = entryOf(conflict, { identity: conflict, code: "payload-conflict", blocking: false });
  await claim(db, [sent("c")]);
  await quarantineMessage(db.store, name, entry);
  // So does a cleanup that begins before the entry is committed.
  await db.rows("delete from message");
  await rotate(db);
  await rotate(db);
  assert.equal(await quarantineMessage(db.store, name, entry), "late");
  const admin = createAdmin({ store: db.store });
  const [row, ...others] = await admin.listQuarantine();
  assert.deepEqual([row!.code, others], ["late", []]);
  await assert.rejects(admin.decide("retry", row!.id, decider), /late/);
  await admin.decide("discard", row!.id, decider);
  const [decided] = await findDecided(db.store, [conflict.digest]);
  assert.equal(decided!.isAbandoned, false, "a rebuild must apply the first payload");
});

test("ids of messages in quarantine survive rotations, and so do applied ones in conflict with them", async (t) => {
  const db = await testStore(t);
  const { store } = db;
  const conflict = { ...sent("c"), fingerprint: { mode: "b" as const, digest: "02".repeat(32) } };
  await claim(db, [sent("c")]);
  await quarantineMessage(store, name, entryOf(sent("q")));
  await rotate(db);
  // The identity it is in conflict with is closed by now.
  await quarantineMessage(store, name, entryOf(conflict, { code: "payload-conflict" }));
  await rotate(db);
  await rotate(db);
  assert.deepEqual(verdictsOf(await claim(db, [sent("q")])), ["stored"]);
  assert.deepEqual(verdictsOf(await claim(db, [sent("c")])), ["duplicate"]);
  const admin = createAdmin({ store });
  const open = await admin.listQuarantine();
  const of = (id: string): string => open.find(({ messageId }) => messageId === id)!.id;
  await admin.decide("retry", of("q"), decider);
  await assert.rejects(admin.decide("retry", of("c"), decider), { code: "already-applied" });
  await admin.decide("discard", of("c"), decider);
  const { messages } = await db.take();
  assert.deepEqual(await db.handle(messages), ["q"]);
});

test("no message is stored or retried whose id is in the previous generation", async (t) => {
  const db = await testStore(t);
  await claim(db, [sent("m")]);
  await rotate(db);
  assert.deepEqual(verdictsOf(await accept(db.store, name, 1_000, [sent("m")])), ["duplicate"]);
  const put = await putOffMessage(db.store, name, {
    ...{
      message: sent("m"),
      deferrals: 0,
      code: "handler-failed",
      error: "no",
      counts: true,
      park: false,
    },
    delayAfter: () => 1,
  });
  assert.equal(put.kind, "duplicate");
  assert.equal(await quarantineMessage(db.store, name, entryOf(sent("m"))), "already-applied");
  assert.deepEqual(await db.rows("select from pending"), []);
  assert.deepEqual(await db.rows("select from message"), []);
});

test("a generation is only deleted when it is older than every window, by the clock of the sources", async (t) => {
  const db = await testStore(t);
  const hour = 3_600_000;
  assert.equal(await rotate(db, { windowMs: hour }), "rotated", "there is nothing to forget yet");
  assert.equal(await rotate(db, { windowMs: hour }), "too young");
  assert.equal(await rotate(db, { notAfter: new Date(now - hour) }), "too young");
  await setWindow(db.store, { consumer: "other" }, hour, decider);
  assert.equal(await rotate(db, { windowMs: 0 }), "window too short");
  await setWindow(db.store, { consumer: "other" }, "forever", decider);
  assert.equal(await rotate(db, { windowMs: 0 }), "window too short", "it is kept forever");
  assert.equal(await rotations(db), 1);
});

test("a rotation that gets no lock gives up, and claims go on", async (t) => {
  const db = await testStore(t);
  const tx = await db.begin();
  await tx.claim([sent("m")]);
  assert.equal(await rotate(db, { lockTimeoutMs: 50 }), "busy");
  assert.deepEqual(await claim(db, [sent("n")]), []);
  await tx.commit();
  assert.equal(await rotations(db), 0);
});

test("a rotation that is rolled back leaves a mark that no later change has again", async (t) => {
  const db = await testStore(t);
  const markOf = async (): Promise<number> =>
    Number(
      (await db.rows<{ mark: string }>("select pg_sequence_last_value('horizon_mark') as mark"))[0]!.mark,
    );
  const session = await db.session();
  await session.query("select rotate(0, 0, 'infinity')");
  await session.query("rollback");
  const left = await markOf();
  assert.ok(left > 0, "it was set before the rollback");
  assert.deepEqual(await claim(db, [sent("m")]), [], "claims go on as before");
  await moveHorizons(db.store, [{ consumer: name.consumer, before: new Date() }], 0);
  assert.ok((await markOf()) > left);
});

test("people see both generations", async (t) => {
  const db = await testStore(t);
  await claim(db, [sent("a")]);
  await rotate(db);
  await claim(db, [sent("b")]);
  assert.deepEqual(await db.rows("select message_id, state from seen order by 1"), [
    { message_id: "a", state: "processed" },
    { message_id: "b", state: "processed" },
  ]);
  const [, digests] = await db.rows<{ digest: string }>("select digest from ledger order by message_id");
  assert.equal(digests?.digest.replaceAll("-", ""), sent("b").digest);
});

test("a generation of 200,000 ids is deleted at once and leaves nothing to vacuum", async (t) => {
  const db = await testStore(t);
  await db.pool.query(
    `insert into message (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version)
     select gen_random_uuid(), now(), 'c', '', 'p', n::text, '', 'b', '1' from generate_series(1, 200000) n`,
  );
  await rotate(db);
  const start = performance.now();
  assert.equal(await rotate(db), "rotated");
  t.diagnostic(`rotated in ${Math.round(performance.now() - start)} ms`);
  const [size] = await db.rows<{ bytes: string }>(
    "select pg_total_relation_size('message') + pg_total_relation_size('message_closed') as bytes",
  );
  assert.ok(Number(size!.bytes) < 100_000);
});
