// Counts what a relay commits, from the server's own reports. It needs a superuser.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { effectResult, sent, type ConsumerDefinition } from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { ann, define } from "./later.ts";
import { shop } from "./support.ts";

/** Reports each write to the tables of effects and messages. Leases and heartbeats follow the clock, so they are left out. */
const reportWritesSql = `
create function public.report_write() returns trigger language plpgsql as $$ begin raise log 'write'; return null; end $$;
${["waiting", "attempt", "effect", "message"]
  .map(
    (table) => `create trigger report_write after insert or update or delete on inbox.${table}
                for each row execute function public.report_write();`,
  )
  .join("\n")}`;

/** Returns a pool, and a list with the number of statements in each of its transactions that has committed such a write. */
function countingPool(url: string) {
  const commits: number[] = [];
  const options = "-c client_min_messages=log -c log_statement=all";
  const pool = new pg.Pool({ connectionString: url, max: 4, options });
  pool.on("connect", (client) => {
    let [statements, hasWritten] = [0, false];
    client.on("notice", ({ message = "" }) => {
      if (message === "write") hasWritten = true;
      else if (/^(statement:|execute) /.test(message)) statements++;
    });
    // The status is I once a transaction has ended, also after a statement without `begin`.
    (client as unknown as pg.Client).connection.on("readyForQuery", ({ status }: { status: string }) => {
      if (status !== "I") return;
      if (hasWritten) commits.push(statements);
      [statements, hasWritten] = [0, false];
    });
  });
  return { pool, commits };
}

const rounds = 3;

/** Sends `size` effects in each round while the consumer is paused, and then lets it handle their results. */
async function costOf(t: TestContext, bank: object, size: number) {
  const place = await shop(t);
  await place.pool.query(reportWritesSql);
  const { pool, commits } = countingPool(place.url);
  const results: unknown[] = [];
  const routes: ConsumerDefinition["routes"] = {
    settled: { validate: effectResult(), handler: ({ data }) => void results.push(data) },
  };
  const destinations = { bank: bank as never };
  const consumer = place.closing(define({ ...place.options, pool: () => pool, routes, destinations }));
  const run = () => consumer.runDue({ timeLimitMs: 60_000 });
  // Only a consumer that has run can be paused.
  await run();
  await place.admin.pause("shop", ann);
  for (let round = 0; round < rounds; round++) {
    const effects = Array.from({ length: size }, (_, n) => ({
      destination: "bank",
      id: `${round}/${n}`,
      json: {},
    }));
    const tx = await place.pool.connect();
    try {
      await tx.query("begin");
      await consumer.outbox.sendAll(tx, effects);
      await tx.query("commit");
    } finally {
      tx.release(true);
    }
    await run();
  }
  const attempts = await place.pool.query("select from inbox.attempt where outcome = 'sent'");
  assert.deepEqual([attempts.rowCount, results], [rounds * size, []]);
  const sending = commits.splice(0);
  await place.admin.resume("shop", ann);
  await run();
  return { sending, handling: commits, results };
}

const paid = ({ id }: Effect) => sent({ id });

// The answers of one round come together, so no timing decides how many share a commit.
for (const [size, bank] of [
  [1, { deliver: paid }],
  [50, { via: () => ({ deliverBatch: (effects: readonly Effect[]) => effects.map(paid) }) }],
] as const)
  test(`a resultRoute adds no commit to sending ${size} at a time, and the same four statements`, async (t) => {
    const plain = await costOf(t, bank, size);
    const reported = await costOf(t, { ...bank, resultRoute: "settled" }, size);
    assert.deepEqual([plain.sending.length, reported.sending.length], [rounds, rounds]);
    assert.deepEqual(
      reported.sending,
      plain.sending.map((statements) => statements + 4),
    );
    assert.deepEqual([plain.handling, plain.results], [[], []]);
    assert.equal(reported.results.length, rounds * size);
    // Results may share a transaction.
    assert.ok(reported.handling.length > 0 && reported.handling.length <= rounds * size);
  });
