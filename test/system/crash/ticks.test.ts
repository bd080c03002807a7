// Waiting for 500 seconds would take too long. So the first 470 ticks are downtime, made by a mark that lies so far back.
// The replicas catch up on those, and then run the ticks of each second as they come. The kills go on throughout.
import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../../../scripts/bundle.ts";
import { migrate } from "../../../src/index.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { table, type Run } from "./ticking.ts";

const missed = 470;
const victims = ["the replica with the last tick", "PostgreSQL", "any replica"] as const;

/** Starts three replicas. One that ends is replaced. */
async function startReplicas(t: Scope, url: string) {
  const program = await bundle(join(import.meta.dirname, "ticking-replica.ts"));
  const children: ChildProcess[] = [];
  let [isOver, busy, said] = [false, 0, ""];

  function start(at: number): void {
    const child = fork(program, [url], { execArgv: [], stdio: ["ignore", "ignore", "pipe", "ipc"] });
    children[at] = child;
    child.stderr!.on("data", (chunk) => (said += String(chunk)));
    child.on("message", () => (busy = at));
    child.once("exit", () => isOver || start(at));
  }
  const kill = (child: ChildProcess): Promise<unknown> => (child.kill("SIGKILL"), once(child, "exit"));

  onTestEnd(t, async () => {
    isOver = true;
    await Promise.all(children.map(kill));
  });
  for (const at of [0, 1, 2]) start(at);
  return { kill: (at = busy) => kill(children[at]!), said: () => said.slice(-4_000) };
}

test("500 ticks commit once, in order and one at a time, while three replicas and PostgreSQL are killed", async (t) => {
  const server = await ownServer(t);
  const pool = await testPool(t, { url: server.url, max: 2, pipeline: false });
  await migrate(pool);
  await pool.query(table);
  const { rows } = await pool.query<{ first: Date }>(`
    insert into inbox.schedule (consumer, name, route, cron, time_zone, missed, queue, next_at)
    values ('clock', 'second', 'second', '* * * * * *', 'UTC', 'all', 'clock', date_trunc('second', now()) - interval '${missed} s')
    returning next_at as first`);
  const { first } = rows[0]!;
  const replicas = await startReplicas(t, server.url);

  /** Resolves with the committed runs, as soon as there are so many. */
  async function runsFrom(count: number): Promise<readonly Run[]> {
    const read = () => pool.query<Run>("select * from run order by n").catch(() => ({ rows: [] }));
    return (await until(read, ({ rows }) => rows.length >= count, replicas.said)).rows;
  }

  const kills = { catchingUp: 0, live: 0 };
  let runs = await runsFrom(1);
  for (let turn = 0; runs.length < 500 || kills.live < victims.length; turn++) {
    const isLive = runs.length > missed && runs.at(-1)!.time > Date.now() - 3_000;
    await sleep(randomInt(isLive ? 1_100 : 200));
    const victim = victims[turn % victims.length]!;
    if (victim === "PostgreSQL") await server.kill().then(() => server.restart());
    else await replicas.kill(victim === "any replica" ? randomInt(3) : undefined);
    kills[isLive ? "live" : "catchingUp"]++;
    // A tick whose process dies three times goes to quarantine. So the next kill waits for progress.
    const { length } = await runsFrom(1);
    runs = await runsFrom(length < missed ? Math.min(missed, length + randomInt(15, 45)) : length + 2);
  }

  t.diagnostic(`${runs.length} ticks, ${kills.catchingUp} kills while catching up, and ${kills.live} later`);
  assert.ok(kills.catchingUp >= victims.length);
  assert.deepEqual(
    runs.map(({ time, seen }) => ({ time, seen })),
    runs.map((_, n) => ({ time: first.getTime() + n * 1_000, seen: n })),
  );
  assert.deepEqual(
    runs.filter(({ began }, n) => n > 0 && began < runs[n - 1]!.ended),
    [],
  );
  assert.deepEqual((await pool.query("select message_id, code from inbox.quarantine")).rows, []);
});
