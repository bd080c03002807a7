import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { createAdmin, migrate, postgres } from "../../src/index.ts";
import { needsAttention, retentionStatus } from "../../src/operate/retention/retention-status.ts";
import { listSources, type SourceRow } from "../../src/store/sources/list-sources.ts";
import { leaveSource, reportProgress } from "../../src/store/sources/progress.ts";
import { endSource } from "../../src/store/sources/retire-source.ts";
import { testDatabase } from "../support/postgres.ts";

async function progressCase(t: TestContext) {
  const { pool, schema } = await testDatabase(t);
  await migrate(pool, { schema });
  const store = postgres(pool, { schema });
  const leave = (workerId: string): Promise<void> =>
    leaveSource(store, { consumer: "accounting", source: "orders", workerId });
  const list = async (consumer?: string): Promise<readonly SourceRow[]> =>
    (await listSources(store)).filter((row) => row.consumer === (consumer ?? row.consumer));
  const report = (worker: string, behindMs: number | undefined, everyMs = 15_000): Promise<void> =>
    reportProgress(
      store,
      { consumer: "accounting", source: "orders", workerId: worker },
      { behindMs, everyMs },
    );
  /** Lets so many seconds pass for everything that is stored. */
  const pass = async (seconds: number): Promise<void> => {
    await pool.query(
      `update source set since = since - $1 * interval '1 second', caught_up_at = caught_up_at - $1 * interval '1 second',
              advanced_at = advanced_at - $1 * interval '1 second',
              stopped = coalesce((select range_agg(tstzrange(lower(r) - $1 * interval '1 second', upper(r) - $1 * interval '1 second'))
                                    from unnest(stopped) r), '{}')`,
      [seconds],
    );
    await pool.query(
      `update worker set caught_up_at = caught_up_at - $1 * interval '1 second', lease_until = lease_until - $1 * interval '1 second'`,
      [seconds],
    );
  };
  const stops = async (): Promise<number[]> =>
    (
      await pool.query<{ seconds: number }>(
        "select round(extract(epoch from upper(r) - lower(r)))::int as seconds from source, unnest(stopped) r order by r",
      )
    ).rows.map(({ seconds }) => seconds);
  const begunAt = performance.now();
  /** Expects one stop of this length. The real time between two reports adds to it. */
  const stoppedFor = async (seconds: number): Promise<void> => {
    const [stop = 0, ...others] = await stops();
    const most = seconds + Math.round((performance.now() - begunAt) / 1_000);
    assert.ok(stop >= seconds && stop <= most, `a stop of ${stop} s`);
    assert.deepEqual(others, []);
  };
  const state = async (): Promise<string | undefined> => (await list("accounting"))[0]?.state;
  const end = (source: string): Promise<boolean> => endSource(store, "accounting", source);
  const reportAs = (consumer: string, source: string, behindMs = 0): Promise<void> =>
    reportProgress(store, { consumer, source, workerId: randomUUID() }, { behindMs, everyMs: 15_000 });
  return { pool, store, leave, end, reportAs, list, report, pass, stops, stoppedFor, state };
}

test("a source is never caught up before the first report that says so, and its clock begins there", async (t) => {
  const { list, report, state } = await progressCase(t);
  const worker = randomUUID();
  await report(worker, undefined);
  assert.equal(await state(), "starting");
  await report(worker, 5_000);
  const [one] = await list();
  assert.equal(one?.state, "progressing");
  assert.equal(one.since!.getTime(), one.caughtUpAt!.getTime());
  assert.equal(one.workers, 1);
});

test("a new source needs attention only if no process reads it", async (t) => {
  const { store, report, leave } = await progressCase(t);
  await createAdmin({ store }).setWindow({ consumer: "accounting" }, 86_400_000, { by: "ann", why: "new" });
  const worker = randomUUID();
  await report(worker, undefined);
  assert.equal(needsAttention(await retentionStatus(store)), false);
  await leave(worker);
  assert.equal(needsAttention(await retentionStatus(store)), true);
});

test("without an advance for four reports it stands still, and the time is a stop when it goes on", async (t) => {
  const { report, pass, stops, stoppedFor, state } = await progressCase(t);
  const worker = randomUUID();
  // Four of these are 600 seconds, which leaves 10 for the test itself.
  const everyMs = 150_000;
  await report(worker, 0, everyMs);
  await pass(590);
  assert.equal(await state(), "progressing");
  await report(worker, 0, everyMs);
  assert.deepEqual(await stops(), []);
  await pass(7_200);
  assert.equal(await state(), "stalled");
  await report(worker, undefined, everyMs);
  assert.equal(await state(), "stalled", "a worker that has not caught up advances nothing");
  await report(worker, 0, everyMs);
  assert.equal(await state(), "progressing");
  await stoppedFor(7_200);
});

test("a source that is steadily an hour behind makes progress", async (t) => {
  const { report, pass, stops, state } = await progressCase(t);
  const worker = randomUUID();
  for (let i = 0; i < 5; i++) {
    await report(worker, 3_600_000);
    assert.equal(await state(), "progressing");
    await pass(15);
  }
  assert.deepEqual(await stops(), []);
});

test("is as far as the slowest of its workers; one that left, or gave no sign for four reports, has no say", async (t) => {
  const { leave, report, pass, state } = await progressCase(t);
  const [fast, slow] = [randomUUID(), randomUUID()];
  await report(fast, 0);
  await report(slow, undefined);
  await pass(50);
  await report(fast, 0);
  await pass(20);
  assert.equal(await state(), "stalled");
  await report(fast, 0);
  assert.equal(await state(), "progressing", "the slow one gave no sign for 70 seconds");
  await report(slow, undefined);
  await pass(61);
  await report(slow, undefined);
  await report(fast, 0);
  assert.equal(await state(), "stalled");
  await leave(slow);
  await report(fast, 0);
  assert.equal(await state(), "progressing");
});

test("a report that comes late, or twice, moves nothing back; and many at once are one", async (t) => {
  const { pool, list, report } = await progressCase(t);
  const workers = Array.from({ length: 8 }, () => randomUUID());
  await Promise.all(workers.flatMap((worker) => [report(worker, 1_000), report(worker, 60_000)]));
  const [before] = await list();
  await report(workers[0]!, 3_600_000);
  const [after] = await list();
  assert.equal(after!.caughtUpAt!.getTime(), before!.caughtUpAt!.getTime());
  assert.equal((await pool.query("select from worker")).rowCount, 8);
});

test("a source that is retired is gone, and begins anew when it reports again", async (t) => {
  const { end, report, pass, state, stops, stoppedFor } = await progressCase(t);
  await report(randomUUID(), 0);
  await pass(600);
  await report(randomUUID(), 0);
  await stoppedFor(600);
  assert.equal(await end("orders"), true);
  assert.deepEqual([await state(), await stops()], [undefined, []]);
  assert.equal(await end("orders"), false);
  await report(randomUUID(), undefined);
  assert.equal(await state(), "starting");
});

test("names that hold anything are names", async (t) => {
  const { reportAs, list } = await progressCase(t);
  const hostile = `kafka:"'; drop table message; --\u{1f600}`;
  await reportAs(hostile, hostile);
  assert.equal((await list(hostile))[0]?.source, hostile);
});

test("a source of a hundred topics has a clock as any other, under a short name", async (t) => {
  const { reportAs, end, list } = await progressCase(t);
  const long = `kafka:${Array.from({ length: 100 }, () => randomUUID()).join(",")}`;
  await reportAs("accounting", long);
  await reportAs("accounting", `${long}b`);
  const listed = await list("accounting");
  assert.equal(listed.length, 2);
  for (const { source: name } of listed) {
    assert.ok(name.length < 256 && name.startsWith(long.slice(0, 100)), name);
    assert.equal(await end(name), true);
  }
});
