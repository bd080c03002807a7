import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import pg from "pg";
import { until } from "../../support/wait.ts";
import { define } from "../later.ts";
import { quietly, shop } from "../support.ts";

const routeCount = 10;
const polls = 8;

const isPoll = (text: string): boolean => text.includes("hasUnread");

/** Starts a service, and resolves with the statements that follow each of its idle polls. */
async function afterEachPoll(t: TestContext, schedule: string | undefined): Promise<readonly string[][]> {
  const { url, options, closing } = await shop(t);
  const sent: string[] = [];
  class Client extends pg.Client {
    override query(...given: unknown[]): never {
      sent.push(JSON.stringify(given[0], (_, value: unknown) => (value === this ? undefined : value)) ?? "");
      return (super.query as (...all: unknown[]) => never)(...given);
    }
  }
  const route = { handler: () => undefined, ...(schedule !== undefined && { schedule }) };
  const routes = Object.fromEntries(Array.from({ length: routeCount }, (_, n) => [`job${n}`, route]));
  const pool = () => new pg.Pool({ connectionString: url, Client });
  await closing(define({ ...options, pool, routes })).start(quietly);
  // Each worker takes three times at its start.
  await until(() => sent.filter((text) => text.includes("take_spread")).length >= 3 * routeCount);
  sent.length = 0;
  await until(() => sent.filter(isPoll).length > polls);
  const at = sent.flatMap((text, index) => (isPoll(text) ? index : []));
  return at.slice(1).map((next, n) => sent.slice(at[n]! + 1, next));
}

test("an idle service sends no more statements for each poll with schedules than without", async (t) => {
  const inHalfADay = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
  const [plain, scheduled] = await Promise.all([afterEachPoll(t, undefined), afterEachPoll(t, inHalfADay)]);
  // Timers, such as the heartbeat's, add their statements to some polls.
  const fewest = (all: readonly string[][]): number => Math.min(...all.map(({ length }) => length));
  assert.deepEqual([fewest(plain), fewest(scheduled)], [0, 0]);
  assert.deepEqual(
    scheduled.flat().filter((text) => /\.schedule\b|take_spread/.test(text)),
    [],
  );
});
