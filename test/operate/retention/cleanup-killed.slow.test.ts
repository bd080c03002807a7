import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test, type TestContext } from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { hoursAgo } from "../reconcile/ledger-case.ts";
import { cleanupCase } from "./cleanup-case.ts";

const script = await bundle(join(import.meta.dirname, "cleanup-process.ts"));

interface Cleaner {
  readonly child: ChildProcess;
  readonly started: Promise<void>;
}

function cleaner(t: TestContext, url: string, schema: string): Cleaner {
  const child = spawn(process.execPath, [script, schema], {
    env: { ...process.env, DATABASE_URL: url },
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill("SIGKILL"));
  const started = new Promise<void>((resolve) => {
    createInterface({ input: child.stdout }).on("line", (line) => {
      if (line === "started") resolve();
    });
  });
  return { child, started };
}

test("one of four processes cleans up; if it is killed or stopped another one takes over, until everything old is deleted", async (t) => {
  const { pool, url, schema, fill, count } = await cleanupCase(t);
  await fill(Array.from({ length: 12_000 }, () => ({ id: randomUUID(), at: hoursAgo(48) })));
  /** Locks a row, so that its part is not deleted before the returned function is called. */
  const hold = async (offset: number): Promise<() => Promise<unknown>> => {
    const holder = await pool.connect();
    onTestEnd(t, () => holder.release(true));
    await holder.query(
      `begin; select from message where ctid = (select ctid from message order by ctid offset ${offset} limit 1) for update`,
    );
    return () => holder.query("rollback");
  };
  // However late this test looks, something is left for the second process, and for the third.
  const [freeMiddle, freeLast] = [await hold(4_000), await hold(11_999)];
  const cleaners = Array.from({ length: 4 }, () => cleaner(t, url, schema));
  await Promise.all(cleaners.map(({ started }) => started));

  /** The process that is cleaning, once it has deleted something more. */
  const working = async (than: number): Promise<Cleaner> => {
    for (;;) {
      const left = await count();
      assert.ok(left > 0, "everything was deleted before a process could be killed");
      const { rows } = await pool.query<{ pid: string }>(
        `select split_part(application_name, ' ', 2) as pid from pg_stat_activity join pg_locks using (pid)
          where application_name like 'cleanup %' and relation = 'message'::regclass and mode = 'RowExclusiveLock'`,
      );
      const found = cleaners.find(({ child }) => String(child.pid) === rows[0]?.pid);
      if (found !== undefined && left < than && !found.child.killed) return found;
    }
  };
  const first = await working(12_000);
  first.child.kill("SIGKILL");
  await once(first.child, "exit");
  const left = await count();
  await freeMiddle();
  const second = await working(left);
  assert.notEqual(second.child.pid, first.child.pid);
  second.child.kill("SIGSTOP");
  t.after(() => second.child.kill("SIGCONT"));
  await freeLast();
  while ((await count()) > 0) await new Promise((resolve) => setTimeout(resolve, 50));
  second.child.kill("SIGCONT");
  for (const { child } of cleaners)
    assert.ok(child === first.child || child.exitCode === null, "no other process ended");
  const { rows } = await pool.query<{ taken: number }>(
    "select lease_token::int as taken from housekeeping where task = 'messages'",
  );
  assert.ok(rows[0]!.taken >= 2, "the lease was taken more than once");
});
