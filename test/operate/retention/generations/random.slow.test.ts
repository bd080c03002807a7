import assert from "node:assert/strict";
import { test } from "node:test";
import type { IsolationLevel } from "../../../../src/store/transaction/lane-transaction.ts";
import { accept } from "../../../../src/store/queue/accept.ts";
import type { StoredMessage } from "../../../../src/store/queue/stored-message.ts";
import { take } from "../../../../src/store/queue/take.ts";
import { moveHorizons } from "../../../../src/store/retention/move-horizons.ts";
import { rotateLedger } from "../../../../src/store/retention/rotate-ledger.ts";
import { setWindow } from "../../../../src/store/retention/set-window.ts";
import { name, stored, testStore, type TestStore } from "../../../store/support.ts";
import { testRandom } from "../../../support/seed.ts";

const random = testRandom();

/** Claims in all. More: INBOX_TEST_ROUNDS=10000 npx tsx --test test/operate/retention/generations/random.slow.test.ts */
const rounds = Number(process.env["INBOX_TEST_ROUNDS"] ?? 500);
const workers = 6;
// Rows go in batches when they are older than the first, generations when they are older than the second.
const windowMs = 15;
const generationMs = 40;
const isolations: readonly IsolationLevel[] = [
  "read committed",
  "read committed",
  "repeatable read",
  "serializable",
];
/** What a claim may end with besides an answer: it is tried again. */
const retried = /40001|40P01|55P03|57P01|08006|connection-lost|commit-unknown|commit-refused/;

const pick = <T>(list: readonly T[]): T => list[Math.floor(random.next() * list.length)]!;
const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const codeOf = (error: unknown): string => String((error as { code?: unknown }).code ?? error);

test("rotations, batches that forget, copies, stored messages, rollbacks and killed sessions at random: nothing is applied twice", async (t) => {
  const db = await testStore(t);
  const { store, pool } = db;
  await pool.query("create table applied (message_id text not null)");
  await setWindow(store, { consumer: name.consumer }, windowMs, { by: "test", why: "test" });
  const counts: Record<string, number> = {};
  const count = (what: string): void => void (counts[what] = (counts[what] ?? 0) + 1);
  let left = rounds;
  let made = 0;
  let messages: readonly StoredMessage[] = [];
  const renew = async (): Promise<void> => {
    const { rows } = await pool.query<{ ms: string }>(
      "select floor(extract(epoch from clock_timestamp()) * 1000)::text as ms",
    );
    const sentAt = Number(rows[0]!.ms);
    const fresh = Array.from({ length: 10 }, () => stored(`m${made++}`, { sentAt }));
    messages = [...messages.slice(-40), ...fresh];
  };
  await renew();

  /** Claims some messages with their effects, and commits, rolls back, or loses its session. */
  async function claimSome(): Promise<void> {
    const batch = [...new Set([pick(messages), pick(messages), pick(messages)])].slice(
      random.next() < 0.4 ? -1 : -3,
    );
    batch.sort((a, b) => (a.digest < b.digest ? -1 : 1));
    const tx = await db.begin({ isolation: pick(isolations), claimLockTimeoutMs: 2_000 });
    try {
      // Some have a snapshot already, as in a user's own transaction.
      if (random.next() < 0.5) await tx.query({ text: "select count(*) from retention" });
      if (random.next() < 0.3) await turn();
      const { notNew } = await tx.claim(batch);
      const known = new Map(notNew.map((one) => [one.digest, one]));
      const fresh = batch.filter(({ digest }) => !known.has(digest)).map(({ id }) => id);
      await tx.query({ text: "insert into applied select unnest($1::text[])", values: [fresh] });
      const fate = random.next();
      if (fate < 0.1) return await tx.rollback();
      if (fate < 0.13) await tx.query({ text: "select pg_terminate_backend(pg_backend_pid())" });
      await tx.commit();
      for (const { digest } of batch) {
        const met = known.get(digest);
        count(
          met === undefined
            ? "new"
            : met.late
              ? "late"
              : (met.seen?.processed ?? true)
                ? "duplicate"
                : "stored",
        );
      }
    } finally {
      await tx.rollback();
    }
  }

  /** Handles what is stored: hold, effect, finish. */
  async function handleStored(): Promise<void> {
    const { messages: taken } = await db.take({ leaseMs: 5_000, maxSlots: 8, maxMessages: 10 });
    if (taken.length === 0) return;
    const tx = await db.begin({ isolation: pick(isolations), claimLockTimeoutMs: 2_000 });
    try {
      const gone = await tx.hold(taken);
      const held = taken.filter(({ digest }) => !gone.has(digest));
      await turn();
      await tx.query({
        text: "insert into applied select unnest($1::text[])",
        values: [held.map(({ id }) => id)],
      });
      await tx.finish(held);
      await tx.commit();
      if (held.length > 0) count("handled");
    } finally {
      await tx.rollback();
      await take(store, name.consumer, {
        ...{ workerId: "00000000-0000-0000-0000-000000000000", leaseMs: 1_000, maxSlots: 0, maxMessages: 0 },
        ...{ maxBytes: 1, done: [...new Map(taken.map(({ lease }) => [lease.slot, lease])).values()] },
      });
    }
  }

  async function work(): Promise<void> {
    while (left-- > 0) {
      if (left % 10 === 0) await renew();
      try {
        const kind = random.next();
        if (kind < 0.75) await claimSome();
        else if (kind < 0.85) await accept(store, name, 2_000, [pick(messages)]);
        else await handleStored();
      } catch (error) {
        if (!retried.test(codeOf(error))) throw error;
        count(codeOf(error) === "40001" ? "refused" : "failed");
      }
    }
  }

  async function rotate(): Promise<void> {
    while (left > 0) {
      const rotation = await rotateLedger(store, {
        windowMs: generationMs,
        skewMs: 0,
        lockTimeoutMs: 300,
      });
      count(rotation);
      const until = left - 30 * random.next();
      while (left > until && left > 0) await turn();
    }
  }

  async function forget(): Promise<void> {
    while (left > 0) {
      await moveHorizons(store, [{ consumer: name.consumer, before: new Date("9999-01-01") }], 0);
      await forgetDue(db).then(
        (gone) => count(gone > 0 ? "forgotten" : "nothing due"),
        () => count("gave way"),
      );
      const until = left - 3 * random.next();
      while (left > until && left > 0) await turn();
    }
  }

  await Promise.all([rotate(), rotate(), forget(), ...Array.from({ length: workers }, work)]);
  const doubled = await db.rows(
    "select message_id, count(*) from applied group by message_id having count(*) > 1",
  );
  t.diagnostic(JSON.stringify(counts));
  assert.deepEqual(doubled, []);
  for (const what of ["new", "duplicate", "late", "handled", "refused", "rotated"]) {
    assert.ok((counts[what] ?? 0) > 0, `${what} was never seen: ${JSON.stringify(counts)}`);
  }
});

/** As a batch forgets: behind the mark, what the horizon's row says. */
async function forgetDue({ pool }: TestStore): Promise<number> {
  const client = await pool.connect();
  try {
    await client.query("begin isolation level read committed");
    await client.query("set local lock_timeout = '100ms'");
    await client.query("select publish_horizon()");
    const { rowCount } = await client.query(
      `delete from message m using retention r
        where r.consumer = m.consumer and r.producer = '' and m.processed_at < r.deleted_to`,
    );
    await client.query("commit");
    return rowCount ?? 0;
  } catch (error) {
    await client.query("rollback");
    throw error;
  } finally {
    client.release();
  }
}
