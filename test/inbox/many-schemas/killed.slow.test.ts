import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { join } from "node:path";
import test from "node:test";
import { bundle } from "../../../scripts/bundle.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { lockTenant, sumOf, tenantDatabase } from "./support.ts";

const payer = bundle(join(import.meta.dirname, "payer.ts"));
const logReader = bundle(join(import.meta.dirname, "log-reader.ts"));

/** Pays so many tenants in a process of its own. `hangs`: called when one of its handlers hangs, with what kills it. */
async function pay(
  t: test.TestContext,
  url: string,
  tenants: number,
  hangs?: (kill: () => void) => void,
): Promise<number | null> {
  const args = [url, String(tenants), ...(hangs === undefined ? [] : ["hangs"])];
  const child = fork(await payer, args, { execArgv: [] });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  child.once("message", () => hangs?.(() => child.kill("SIGKILL")));
  return new Promise((resolve) => child.on("exit", resolve));
}

const names = (count: number): readonly string[] => Array.from({ length: count }, (_, i) => String(i));

test("two processes pay the same tenants and one is killed: each payment is applied once, in its tenant's schema", async (t) => {
  const { url, pool } = await tenantDatabase(t, names(5));
  let other: Promise<number | null> | undefined;
  const killed = await pay(t, url, 5, (kill) => {
    other = pay(t, url, 5);
    setTimeout(kill, 1_000);
  });
  assert.deepEqual([killed, await other], [null, 0]);
  for (const tenant of names(5)) assert.equal(await sumOf(pool, tenant), 10, tenant);
});

test("one consumer serves 100 schemas", async (t) => {
  const { url, pool } = await tenantDatabase(t, names(100));
  assert.equal(await pay(t, url, 100), 0);
  for (const tenant of names(100)) assert.equal(await sumOf(pool, tenant), 10, tenant);
});

test("a process is killed at each step while messages return to a schema that was away: each is applied once, in order", async (t) => {
  const { url, pool } = await tenantDatabase(t, ["a"]);
  await pool.query(
    "create table tenant_a.arrival (position bigint generated always as identity, number int)",
  );
  const count = 100;
  let offset = 0;
  /** Reads on until it is killed, by itself or when `isDone` says so. */
  const read = async (step: number, isDone: () => Promise<boolean> | boolean): Promise<void> => {
    const args = [url, String(offset), String(count), String(step)];
    const child = fork(await logReader, args, { execArgv: [] });
    onTestEnd(t, () => void child.kill("SIGKILL"));
    child.on("message", (reached) => (offset = Number(reached)));
    const exited = new Promise((resolve) => child.on("exit", resolve));
    await until(async () => child.signalCode !== null || (await isDone()));
    child.kill("SIGKILL");
    await exited;
  };
  const kept = async (): Promise<number> => {
    const { rows } = await pool.query<{ count: string }>("select count(*) from inbox.waiting");
    return Number(rows[0]!.count);
  };
  const unlock = await lockTenant(t, pool, "a");
  await read(0, async () => (await kept()) > 0);
  await read(0, () => offset === count);
  await unlock();
  assert.ok((await kept()) >= count);
  for (const step of [1, 2, 3, 4, 6, 9]) await read(step, () => false);
  await read(0, async () => (await kept()) === 0);
  const { rows } = await pool.query<{ number: number }>(
    "select number from tenant_a.arrival order by number % 4, position",
  );
  const inOrder = Array.from({ length: count }, (_, i) => i).toSorted((x, y) => (x % 4) - (y % 4) || x - y);
  assert.deepEqual(
    rows.map(({ number }) => number),
    inOrder,
  );
});
