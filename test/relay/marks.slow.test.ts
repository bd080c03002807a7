import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { retryNow } from "../../src/store/queue/list-waiting.ts";
import { destinationQueue } from "../../src/store/queue/queue-name.ts";
import type { Lease } from "../../src/store/queue/stored-message.ts";
import type { TakenMessage } from "../../src/store/queue/take.ts";
import { withWork } from "../../src/store/queue/with-work.ts";
import { bundle, testOutbox, type TestOutbox } from "../outbox/support.ts";
import { ownServer } from "../support/postgres.ts";
import type { TestServer } from "../support/server.ts";
import { effect, openDestination, settleEffects, takeEffects, verdict } from "./support.ts";

const take = ({ store }: TestOutbox, maxMessages = 1_000): Promise<readonly TakenMessage[]> =>
  takeEffects(store, "there", { maxMessages });

/** Whether a look from the marks finds something to take. */
const hasWork = async ({ store }: TestOutbox): Promise<boolean> =>
  (await withWork(store, [destinationQueue("there")], true)).queues.length > 0;

const leasesOf = (effects: readonly TakenMessage[]): readonly Lease[] => [
  ...new Map(effects.map(({ lease }) => [lease.slot, lease])).values(),
];

/** Takes what may be sent, has it sent, and gives the lanes back. */
async function sendAll(place: TestOutbox): Promise<readonly string[]> {
  const effects = await take(place);
  await settleEffects(
    place.store,
    effects.map((one) => verdict(one)),
    leasesOf(effects),
  );
  return effects.map(({ id }) => id);
}

/** As if the last look of every lane was three seconds ago. */
const threeSecondsLater = ({ pool }: TestOutbox): Promise<unknown> =>
  pool.query("update slot set next_at = next_at - interval '3 seconds' where taken_at is not null");

const laneOf = async ({ pool }: TestOutbox): Promise<{ ready_from: string; next_ready: string }> =>
  (await pool.query("select ready_from, next_ready from slot where taken_at is not null")).rows[0] as never;

/** How many blocks the database reads to find out whether there is work. */
async function blocksOfLook({ pool }: TestOutbox): Promise<number> {
  const { rows } = await pool.query<{ "QUERY PLAN": readonly [{ Plan: { "Shared Hit Blocks": number } }] }>(
    "explain (analyze, buffers, format json) select * from with_work(array['>there'], true)",
  );
  return rows[0]!["QUERY PLAN"][0].Plan["Shared Hit Blocks"];
}

// Marks move when every transaction of their moment has ended, so nobody else's may run beside them.
let server: TestServer;
const ends: (() => Promise<void> | void)[] = [];
before(async () => {
  // Autovacuum has transactions too. And after it has analyzed a table, the next look reads extra blocks to plan again.
  server = await ownServer({ after: (end) => void ends.push(end) }, { autovacuum: "off" });
});
after(async () => {
  for (const end of ends) await end();
});

async function place(t: Parameters<typeof testOutbox>[0]): Promise<TestOutbox> {
  const made = await testOutbox(t, {}, { url: server.url });
  await openDestination(made.store);
  return made;
}

const keyed = (id: string) => effect(id, { key: "k" });

test("a lane is looked at from behind what was sent, also when nothing more comes", async (t) => {
  const outbox = await place(t);
  await outbox.commit((client) => outbox.outbox.sendAll(client, ["1", "2"].map(keyed)));
  assert.deepEqual(await sendAll(outbox), ["1", "2"]);
  const { rows } = await outbox.pool.query<{ last: string }>("select last_value as last from position");
  for (let i = 0; i < 2; i++) {
    await threeSecondsLater(outbox);
    assert.equal(await hasWork(outbox), true);
    assert.deepEqual(await take(outbox), []);
  }
  assert.equal((await laneOf(outbox)).ready_from, rows[0]!.last);
  assert.equal(await hasWork(outbox), false);
  await outbox.commit((client) => outbox.outbox.send(client, keyed("3")));
  assert.deepEqual(await sendAll(outbox), ["3"]);
});

for (const form of ["alone", "in a bundle"]) {
  test(`what a transaction asks for ${form} that stays open for long is sent when it commits, and first of its key`, async (t) => {
    const outbox = await place(t);
    await outbox.commit((client) => outbox.outbox.send(client, keyed("before")));
    const ids = await outbox.commit(async (late) => {
      // Its first statement: it has no number of its own before.
      if (form === "alone") await outbox.outbox.send(late, keyed("late"));
      else await bundle(outbox, late, [keyed("late")]);
      await outbox.commit((client) => outbox.outbox.send(client, effect("other", { key: "k" })));
      const taken = [...(await sendAll(outbox))];
      for (let i = 0; i < 4; i++) {
        await threeSecondsLater(outbox);
        taken.push(...(await sendAll(outbox)));
        await outbox.commit((client) => outbox.outbox.send(client, effect(`other-${i}`, { key: "k" })));
      }
      return taken;
    });
    assert.deepEqual(ids, ["before", "other", "other-0", "other-1", "other-2"]);
    // The one behind it was asked for when it was committed, or not: here it waits with it, and goes behind it.
    assert.equal(await hasWork(outbox), true);
    assert.deepEqual(await sendAll(outbox), ["late", "other-3"]);
  });
}

for (const way of ["at once", "slot by slot"]) {
  test(`a relay that takes ${way} waits with its marks for the newest transaction too`, async (t) => {
    const outbox = await place(t);
    const look = async (): Promise<void> => {
      const effects = await takeEffects(
        outbox.store,
        "there",
        way === "at once" ? {} : { passOver: ["other"] },
      );
      await settleEffects(
        outbox.store,
        effects.map((one) => verdict(one)),
        leasesOf(effects),
      );
    };
    await outbox.commit((client) => outbox.outbox.send(client, keyed("before")));
    await look();
    await threeSecondsLater(outbox);
    await outbox.commit(async (late) => {
      await outbox.outbox.send(late, keyed("late"));
      await outbox.outbox.send(late, effect("elsewhere", { destination: "elsewhere" }));
      // No transaction that began after this one has ended yet, so a snapshot does not list it.
      await look();
      await threeSecondsLater(outbox);
      await look();
    });
    await outbox.commit((client) => outbox.outbox.send(client, keyed("next")));
    assert.deepEqual(await sendAll(outbox), ["late", "next"]);
  });
}

test("an effect whose transaction was open while the database's clock went back is sent when it commits", async (t) => {
  const outbox = await place(t);
  await outbox.commit(async (late) => {
    await outbox.outbox.send(late, keyed("late"));
    await outbox.commit((client) => outbox.outbox.send(client, keyed("1")));
    assert.deepEqual(await sendAll(outbox), ["1"]);
    // What was written before lies an hour ahead of the clock now.
    await outbox.pool
      .query(`update slot set taken_at = taken_at + interval '1 hour', next_at = next_at + interval '1 hour',
      whole_at = whole_at + interval '1 hour', due_from = due_from + interval '1 hour', next_due = next_due + interval '1 hour'`);
    for (const id of ["2", "3"]) {
      await outbox.commit((client) => outbox.outbox.send(client, keyed(id)));
      assert.deepEqual(await sendAll(outbox), [id]);
    }
  });
  assert.deepEqual(await sendAll(outbox), ["late"]);
});

test("a bundle that waits holds the marks before it", async (t) => {
  const outbox = await place(t);
  await outbox.commit((client) => outbox.outbox.send(client, keyed("1")));
  assert.deepEqual(await sendAll(outbox), ["1"]);
  await outbox.commit((client) => bundle(outbox, client, [keyed("2"), keyed("3")]));
  // Somebody else unpacks it and takes its time.
  await outbox.commit(async (client) => {
    await client.query("select unpack('>there', 1)");
    for (let i = 0; i < 3; i++) {
      await threeSecondsLater(outbox);
      assert.deepEqual(await take(outbox), []);
    }
  });
  assert.deepEqual(await sendAll(outbox), ["2", "3"]);
});

test("what waited behind its key is found at its old place when the key is free", async (t) => {
  const outbox = await place(t);
  await outbox.commit((client) => outbox.outbox.sendAll(client, ["1", "2", "3"].map(keyed)));
  const [first, ...others] = await take(outbox, 1);
  assert.deepEqual([first!.id, others.length], ["1", 0]);
  const failed = verdict(first!, {
    action: "schedule",
    outcome: "failed",
    delayMs: 60_000,
    code: "destination-failed",
  });
  await settleEffects(outbox.store, [failed], [first!.lease]);
  // 2 and 3 are put behind it, and the marks pass them.
  assert.deepEqual(await take(outbox), []);
  await outbox.commit((client) => outbox.outbox.send(client, keyed("4")));
  for (let i = 0; i < 3; i++) {
    await threeSecondsLater(outbox);
    assert.deepEqual(await take(outbox), []);
  }
  const { rows } = await outbox.pool.query<{ id: string; passed: boolean }>(
    `select o.message_id as id, o.position < l.ready_from as passed
       from waiting o join slot l on l.queue = o.queue and l.slot = o.slot order by o.position`,
  );
  assert.ok(
    rows.filter(({ id }) => id !== "4").every(({ passed }) => passed),
    JSON.stringify(rows),
  );
  assert.equal(await retryNow(outbox.store, { destination: "there" }), 1);
  assert.deepEqual(await sendAll(outbox), ["1", "2", "3", "4"]);
});

test("with an old snapshot open, handing out goes on costing what it did", async (t) => {
  const outbox = await place(t);
  const reader = await outbox.pool.connect();
  try {
    await reader.query("begin isolation level repeatable read read only");
    await reader.query("select count(*) from waiting");
    const scanned: number[] = [];
    for (let round = 0; round < 6; round++) {
      const ids = Array.from({ length: 400 }, (_, i) => `${round}-${i}`);
      await outbox.commit((client) =>
        outbox.outbox.sendAll(
          client,
          ids.map((id) => effect(id, { key: "k" })),
        ),
      );
      await threeSecondsLater(outbox);
      assert.deepEqual(await sendAll(outbox), ids);
      await threeSecondsLater(outbox);
      await take(outbox);
      // The index holds an entry of everything that was sent.
      scanned.push(await blocksOfLook(outbox));
    }
    assert.ok(scanned.at(-1)! < scanned[1]! * 1.3, `blocks read a look: ${scanned.join(", ")}`);
  } finally {
    await reader.query("rollback");
    reader.release();
  }
});

test("effects that are not due yet are not read by each look", async (t) => {
  const outbox = await place(t);
  const later = Array.from({ length: 5_000 }, (_, i) => effect(`${i}`, { delayMs: 3_600_000 }));
  for (let i = 0; i < later.length; i += 1_000) {
    await outbox.commit((client) => outbox.outbox.sendAll(client, later.slice(i, i + 1_000)));
  }
  await blocksOfLook(outbox);
  const blocks = await blocksOfLook(outbox);
  assert.ok(blocks < 2_000, `${blocks} blocks read`);
});
