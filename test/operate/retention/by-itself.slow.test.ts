import assert from "node:assert/strict";
import { test } from "node:test";
import type pg from "pg";
import type { Delivery, Intake, Source } from "../../../src/inbox/source.ts";
import { receiveMessage } from "../../../src/message/create-message.ts";
import type { MessageInput } from "../../../src/message/message.ts";
import { message, recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { fastPace } from "./cleanup-case.ts";

const dayMs = 86_400_000;
const daysAgo = (days: number): Date => new Date(Date.now() - days * dayMs);

/** So many days have passed. `used`: the consumer was in use; otherwise no process ran. */
async function pass(pool: pg.Pool, days: number, used: boolean): Promise<void> {
  const earlier = (columns: readonly string[]): string =>
    columns.map((column) => `${column} = ${column} - $1 * interval '1 day'`).join(", ");
  const source = used ? ["since"] : ["since", "caught_up_at", "advanced_at"];
  await pool.query(
    `with m as (update message set ${earlier(["processed_at"])}),
          n as (delete from ledger_stretch),
          r as (update retention set ${earlier(["deleted_to", "horizon"])})
     update source set ${earlier(source)},
            stopped = coalesce((select range_agg(tstzrange(lower(r) - $1 * interval '1 day', upper(r) - $1 * interval '1 day'))
                                  from unnest(stopped) r), '{}')`,
    [days],
  );
}

const applied = async (pool: pg.Pool): Promise<number> =>
  (await pool.query("select from message where processed_at is not null")).rowCount!;

/** A queue that hands over what it is given. */
function queue(): Source & { deliver(messages: readonly MessageInput[]): Promise<void> } {
  let intake: Intake | undefined;
  let open = 0;
  let settled: () => void = () => undefined;
  return {
    name: "queue:orders",
    start: async (given) => void (intake = given),
    async settle(list) {
      open -= list.length;
      if (open === 0) settled();
    },
    stop: async () => undefined,
    close: async () => undefined,
    lag: async () => 0,
    async deliver(messages) {
      open = messages.length;
      const done = new Promise<void>((resolve) => (settled = resolve));
      const deliveries = messages.map((given): Delivery => ({
        received: receiveMessage(given),
        redelivered: false,
      }));
      await intake!.deliver(deliveries);
      await done;
    },
  };
}

test("a consumer that was never configured runs for 60 days: its ledger stops growing, nothing is applied twice, and late messages are held", async (t) => {
  const cleanup = { ...fastPace, everyMs: 10, skewMs: 3_600_000 };
  const { pool, inbox, effects, quarantined, logged } = await testInbox(t, {
    limits: { progressEveryMs: 100, cleanup },
  });
  const source = queue();
  const run = inbox.run(source, recordEffect);
  onTestEnd(t, async () => void (await run.stop()));
  // The time before its first report does not count.
  await until(
    async () => (await pool.query("select from source where source = 'queue:orders'")).rowCount === 1,
  );
  const perDay = 20;
  const sizes: number[] = [];
  let late = 0;
  for (let day = 0; day < 60; day++) {
    const sent = (ago: number, count: number): MessageInput[] =>
      Array.from({ length: day < ago ? 0 : count }, (_, i) =>
        message(`day ${day - ago}, ${i}`, { time: daysAgo(ago) }),
      );
    // New ones, copies that come again while their ids are kept, and copies of others that come too late.
    const tooLate = sent(45, 2);
    late += tooLate.length;
    await source.deliver([...sent(0, perDay), ...sent(1, 5), ...sent(25, 5), ...tooLate]);
    sizes.push(await applied(pool));
    await pass(pool, 1, true);
    const old = "select from message where processed_at < now() - interval '30 days 1 minute'";
    let asked = 0;
    await until(async () => {
      // A cleanup that ran while the day passed may have noted these messages as new.
      if (++asked % 100 === 0) await pool.query("delete from ledger_stretch");
      return (await pool.query(old)).rowCount === 0;
    });
  }
  const health = await run.health();
  await run.stop();
  const counts = await effects();
  assert.equal(Object.keys(counts).length, 60 * perDay);
  assert.deepEqual(new Set(Object.values(counts)), new Set([1]));
  const held = await quarantined();
  assert.deepEqual([held.length, new Set(held.map(({ code }) => code))], [late, new Set(["late"])]);
  assert.ok(Math.max(...sizes) <= 31 * perDay, sizes.join(" "));
  assert.ok(sizes.at(-1)! >= 29 * perDay, sizes.join(" "));
  assert.deepEqual([health.status, health.cleanup.status], ["ok", "ok"]);
  assert.ok(health.cleanup.deleted >= 29 * perDay, `${health.cleanup.deleted}`);
  assert.deepEqual(
    logged.filter((line) => /^(warn|error)/.test(line) && !line.includes("quarantine")),
    [],
  );
});

test("with retention forever nothing is deleted", async (t) => {
  const { pool, inbox, inboxWith } = await testInbox(t, {
    limits: { cleanup: { ...fastPace, everyMs: 1 } },
  });
  const endless = inboxWith({ consumer: "audit", retention: "forever" });
  for (const one of [inbox, endless]) await one.process(message("old"), recordEffect);
  await pass(pool, 2_000, true);
  await until(async () => {
    for (const one of [inbox, endless]) await one.process(message("new"), recordEffect);
    const { rows } = await pool.query<{ consumer: string }>(
      "select consumer from message where message_id = 'old'",
    );
    return rows.length === 1;
  });
  const copy = await endless.process(message("old"), recordEffect);
  assert.equal(copy.outcome, "duplicate");
});

test("a loop of your own needs no call for it, and time in which nobody called does not count", async (t) => {
  const { pool, inbox, effects } = await testInbox(t, { limits: { cleanup: { ...fastPace, everyMs: 1 } } });
  const process = async (id: string): Promise<string> =>
    (await inbox.process(message(id), recordEffect)).outcome;
  /** Calls until two cleanups have ended: the second one has begun since. */
  const cleaned = async (): Promise<void> => {
    for (let ended = 0; ended < 2; ended++) {
      const { rows } = await pool.query<{ now: string }>("select clock_timestamp()::text as now");
      await until(async () => {
        await process("again");
        const { rowCount } = await pool.query(
          "select from housekeeping where task = 'messages' and finished_at > $1",
          [rows[0]!.now],
        );
        return rowCount === 1;
      });
    }
  };
  assert.equal(await process("m1"), "applied");
  await pass(pool, 20, true);
  await cleaned();
  // The message has no time, so only its id protects it.
  await pass(pool, 40, false);
  await cleaned();
  assert.equal(await process("m1"), "duplicate");
  await pass(pool, 9, true);
  await cleaned();
  assert.equal(await process("m1"), "duplicate", "29 days of use");
  await pass(pool, 2, true);
  await cleaned();
  assert.equal((await pool.query("select from message where message_id = 'm1'")).rowCount, 0);
  assert.deepEqual(await effects(), { m1: 1, again: 1 });
});
