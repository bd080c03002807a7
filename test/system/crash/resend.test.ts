import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import test from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { defineConsumer, sql, type MessageHandler } from "../../../src/index.ts";
import { shop } from "../../consumer/support.ts";
import { ann, partner, sendingShop } from "../../history/sending.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { inTime, until } from "../../support/wait.ts";

const count = 10_000;
const keys = 100;
const points = ["stored", "answered", "taken"];
const numbers = Array.from({ length: count }, (_, n) => n);

/** The sort is stable, so it keeps the order within each key. */
const byKey = (some: readonly number[]): number[] => some.toSorted((a, b) => (a % keys) - (b % keys));

const handler: MessageHandler = (message) =>
  sql`insert into public.booking (entry) values (${message.text()})`;

test("a resend restores the half of 10,000 effects that their receiver has lost, while relays are killed", async (t) => {
  const program = await bundle(join(import.meta.dirname, "dying-sender.ts"));
  const [sender, receiver] = [await sendingShop(t), await shop(t)];
  const receiving = receiver.closing(
    defineConsumer({
      ...receiver.options,
      name: "partner",
      routes: { shipments: { handler, transactions: "shared" } },
    }),
  );

  function startRelay(point: string) {
    const child = fork(program, [sender.url, receiver.url, point, String(count / 4)], { execArgv: [] });
    const exited = once(child, "exit");
    const kill = () => (child.kill("SIGKILL"), exited);
    onTestEnd(t, async () => void (await kill()));
    return { exited, kill };
  }
  /** Resolves with the number of effects that the receiver knew already. */
  async function sendWithKills(): Promise<number> {
    const began = new Date();
    for (const point of points)
      assert.deepEqual(await inTime("the relay dies", startRelay(point).exited), [null, "SIGKILL"]);
    const last = startRelay("never");
    await until(
      () => sender.admin.listWaiting({ limit: 1 }),
      ({ length }) => length === 0,
    );
    await last.kill();
    await receiving.runDue({ timeLimitMs: 180_000 });

    assert.deepEqual(byKey((await receiver.bookings()).map(Number)), byKey(numbers));
    for (const { admin } of [sender, receiver]) assert.equal(await admin.countQuarantine(), 0);
    const { rows } = await sender.pool.query<{ sent: number; known: number }>(
      `select count(*)::int as sent, count(*) filter (where result = 'known')::int as known
         from inbox.attempt where outcome = 'sent' and at >= $1`,
      [began],
    );
    t.diagnostic(JSON.stringify({ kills: points.length, ...rows[0], ms: Date.now() - began.getTime() }));
    assert.equal(rows[0]!.sent, count);
    return rows[0]!.known;
  }
  const historySql =
    "select message_id as id, outcome, handled_at from inbox.inbox_history order by handled_at, digest";
  const history = async () => (await sender.pool.query<{ id: string; outcome: string }>(historySql)).rows;

  const effects = numbers.map((n) => ({ id: String(n), key: `order-${n % keys}`, json: n }));
  for (let at = 0; at < count; at += 500) await sender.ask(...effects.slice(at, at + 500));
  assert.ok((await sendWithKills()) > 0, "a kill has made a relay send copies");
  const kept = await history();
  assert.deepEqual(byKey(kept.map(({ id }) => Number(id))), byKey(numbers));
  assert.ok(kept.every(({ outcome }) => outcome === "sent"));

  const lost = await receiver.pool.query(
    `with lost as (delete from public.booking where entry::int >= $1 returning entry)
     delete from inbox.message where message_id in (select entry from lost)`,
    [count / 2],
  );
  assert.equal(lost.rowCount, count / 2);
  assert.equal((await sender.admin.resend(partner, ann, { atMost: count })).queued, count);
  assert.ok((await sendWithKills()) >= count / 2);
  assert.deepEqual(await history(), kept);
});
