import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../../../src/errors.ts";
import { settle, type Verdict } from "../../../src/store/effects/settle.ts";
import type { LaneTransaction } from "../../../src/store/transaction/lane-transaction.ts";
import { decide } from "../../../src/store/quarantine/decide.ts";
import { quarantineMessage } from "../../../src/store/quarantine/quarantine-message.ts";
import { putOffMessage } from "../../../src/store/queue/put-off.ts";
import { destinationQueue } from "../../../src/store/queue/queue-name.ts";
import { openSlots } from "../../../src/store/queue/slots.ts";
import { take, type TakenMessage } from "../../../src/store/queue/take.ts";
import { until } from "../../support/wait.ts";
import { entryOf, failed, leasesOf, name, randomWorker, stored, testStore } from "../support.ts";
import { testRandom } from "../../support/seed.ts";

const random = testRandom();

const destination = "there";
const keys = ["a", "b", "c", "d", "e"];
const messagesPerKey = 60;
const chance = (probability: number): boolean => random.next() < probability;
const soon = (): number => Math.round(random.next() * 40);

/** Runs a transaction again after a deadlock, a serialization failure or a lock timeout. */
async function again<T>(work: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!["40001", "40P01", "55P03"].some((code) => hasCode(error, code))) throw error;
    }
  }
}

test(
  "messages and their effects keep the order of their keys while workers lose leases, entries are retried, transactions stay open and the clock goes back",
  { timeout: 300_000 },
  async (t) => {
    const { store, begin, rows, pool, schema } = await testStore(t);
    await rows("create table applied (position bigserial, id text)");
    await openSlots(store, [destinationQueue(destination)]);
    const sent: string[] = [];
    let over = false;

    /** Some messages and effects fail once or twice. */
    const failuresLeft = new Map<string, number>();
    function fails(id: string): boolean {
      const left = failuresLeft.get(id) ?? (chance(0.1) ? Math.ceil(random.next() * 2) : 0);
      failuresLeft.set(id, left - 1);
      return left > 0;
    }
    const fail = (message: Parameters<typeof failed>[0]): Promise<unknown> =>
      chance(0.3)
        ? quarantineMessage(store, name, entryOf(message))
        : putOffMessage(store, name, failed(message, { counts: chance(0.5), delayAfter: soon }));

    /** What a handler does: it writes a row, and requests an effect with the key of its message. */
    async function handle(tx: LaneTransaction, id: string, key: string | undefined): Promise<void> {
      await tx.query({ text: `insert into ${schema}.applied (id) values ($1)`, values: [id] });
      const effect = { destination, tenant: "", producer: "shop", id, key, type: undefined, time: undefined };
      await tx.bundleEffects!([
        { ...effect, headers: {}, payload: id, delayMs: undefined, lifetimeMs: undefined },
      ]);
    }

    async function inTransaction<T>(work: (tx: LaneTransaction) => Promise<T>): Promise<T> {
      const tx = await begin();
      try {
        const result = await work(tx);
        await tx.commit();
        return result;
      } catch (error) {
        await tx.rollback(error);
        throw error;
      }
    }

    /** Messages of a key arrive one after another, as at a process that handles what it receives. */
    async function receive(key: string): Promise<void> {
      for (let n = 0; n < messagesPerKey; n++) {
        const message = stored(`${key}${String(n).padStart(3, "0")}`, { key });
        const bad = fails(message.id);
        const toFail = await again(() =>
          inTransaction(async (tx) => {
            const { keysParked } = await tx.claim([message]);
            if (keysParked && (await tx.parked([message])).size > 0) return tx.storeBehind([message]);
            if (!bad) return handle(tx, message.id, key);
            await tx.unclaim([message]);
            return message;
          }),
        );
        if (toFail !== undefined) await again(() => fail(toFail));
        await sleep(soon());
      }
    }

    /** Takes what waits, until the test is over. `process` gets the messages of one slot, and settles them. */
    async function work(
      queue: string,
      process: (messages: readonly TakenMessage[]) => Promise<void>,
    ): Promise<void> {
      const workerId = randomWorker();
      let done = leasesOf([]);
      while (!over) {
        const leaseMs = queue === name.consumer && chance(0.1) ? 50 : 30_000;
        const request = { workerId, leaseMs, maxSlots: 1, maxMessages: 1 + soon(), maxBytes: 1e7, done };
        const { messages } = await again(() => take(store, queue, request));
        done = leasesOf(messages);
        if (messages.length === 0) await sleep(5);
        if (leaseMs === 50) await sleep(soon() * 2);
        await process(messages);
      }
    }

    async function processMessages(messages: readonly TakenMessage[]): Promise<void> {
      const stuck = new Set<string | undefined>();
      for (const message of messages) {
        if (stuck.has(message.key)) continue;
        if (fails(message.id)) {
          stuck.add(message.key);
          await again(() => fail(message));
          continue;
        }
        await again(() =>
          inTransaction(async (tx) => {
            if ((await tx.hold([message])).size > 0) return void stuck.add(message.key);
            await handle(tx, message.id, message.key);
            await tx.finish([message]);
          }),
        );
      }
    }

    async function sendEffects(effects: readonly TakenMessage[]): Promise<void> {
      const stuck = new Set<string | undefined>();
      const verdicts = effects.flatMap(({ id, key, lease, position }): readonly Verdict[] => {
        if (stuck.has(key)) return [];
        if (!fails(`effect ${id}`)) {
          sent.push(id);
          return [{ lease, position, action: "settle", outcome: "sent" }];
        }
        stuck.add(key);
        const why = { lease, position, counts: true, code: "refused", error: "no" };
        return chance(0.3)
          ? [{ ...why, action: "quarantine", outcome: "rejected" }]
          : [{ ...why, action: "schedule", outcome: "failed", delayMs: soon() }];
      });
      const request = { destination, relayId: randomWorker(), verdicts, done: [] };
      assert.deepEqual(await again(() => settle(store, request)), []);
    }

    async function retryFromQuarantine(): Promise<void> {
      while (!over) {
        await sleep(100);
        for (const { id } of await rows<{ id: string }>(
          "select id::text from quarantine where status = 'open'",
        ))
          await again(() => decide(store, "retry", id, { by: "ann", why: "fixed" }));
      }
    }

    async function keepTransactionsOpen(): Promise<void> {
      while (!over) {
        const client = await pool.connect();
        await client.query("begin");
        await client.query("select pg_current_xact_id()");
        await sleep(soon() * 50);
        await client.query("commit");
        client.release();
      }
    }

    /** What was written before lies an hour ahead of the clock now. */
    const turnClockBack = (): Promise<unknown> =>
      again(() =>
        rows(`with s as (
            update slot set leased_until = leased_until + interval '1 hour', taken_at = taken_at + interval '1 hour',
              next_at = next_at + interval '1 hour', whole_at = whole_at + interval '1 hour',
              due_from = due_from + interval '1 hour', next_due = next_due + interval '1 hour'
          ), k as (
            update parked_key set due_at = due_at + interval '1 hour'
          )
          update waiting set due_at = due_at + interval '1 hour' where state = 'scheduled'`),
      );

    const running = [
      work(name.consumer, processMessages),
      work(name.consumer, processMessages),
      work(destinationQueue(destination), sendEffects),
      work(destinationQueue(destination), sendEffects),
      retryFromQuarantine(),
      keepTransactionsOpen(),
    ];
    const receiving = Promise.all(keys.map(receive));
    await sleep(1_000);
    await turnClockBack();
    await Promise.race([receiving, Promise.all(running)]);
    await until(async () => {
      const left = await rows(
        "select queue, state from waiting union all select queue, 'bundle' from effect_bundle",
      );
      return left.length === 0;
    });
    // A key is freed by the take after its last message.
    await until(async () => (await rows("select from parked_key")).length === 0);
    over = true;
    await Promise.all(running);

    const all = keys.flatMap((key) =>
      Array.from({ length: messagesPerKey }, (_, n) => `${key}${String(n).padStart(3, "0")}`),
    );
    const applied = (await rows<{ id: string }>("select id from applied order by position")).map(
      ({ id }) => id,
    );
    const byKey = (ids: readonly string[]): readonly string[] =>
      keys.flatMap((key) => ids.filter((id) => id.startsWith(key)));
    assert.deepEqual(byKey(applied), all);
    assert.deepEqual(byKey(sent), all);
    assert.deepEqual(await rows("select from parked_key"), []);
  },
);
