// Measures how late ticks begin, what schedules cost an idle service, and what `setTimer` costs a handler.
import { setTimeout as sleep } from "node:timers/promises";
import type { Message } from "../../src/index.ts";
import { admin, benchServer, median } from "../setup.ts";
import { routesLike, startService, type Service } from "./service.ts";
import { measureTimers } from "./timers.ts";

const sizes = {
  full: { restMs: 5_000, idleMs: 60_000, alone: 7, together: 7, turns: 3, messages: 200 },
  quick: { restMs: 2_000, idleMs: 4_000, alone: 2, together: 1, turns: 1, messages: 40 },
};
const many = 100;
const everyMs = 3_000;

/** `npm run bench -- schedules [--quick]` */
export async function benchSchedules({ quick }: { readonly quick: boolean }): Promise<void> {
  const { restMs, idleMs, alone, together, turns, messages } = sizes[quick ? "quick" : "full"];
  const server = await benchServer({ shared_preload_libraries: "pg_stat_statements" });
  const { url } = server;
  try {
    await admin(url, ["create extension if not exists pg_stat_statements"]);
    {
      const plain = { handler: () => undefined };
      // No tick comes during the run.
      const nightly = { ...plain, schedule: `0 ${(new Date().getUTCHours() + 12) % 24} * * *` };
      await using one = await startService(url, "one", { routes: { plain } });
      await using routes = await startService(url, "routes", {
        routes: { plain, ...routesLike(many, plain) },
      });
      await using schedules = await startService(url, "schedules", {
        routes: { plain, ...routesLike(many, nightly) },
      });
      await sleep(restMs);
      // Idle services hardly use the processor, so the delays are measured beside them.
      await Promise.all([
        measureIdle([one, routes, schedules], idleMs),
        measureDelays(url, 1, alone).then(() => measureDelays(url, many, together)),
      ]);
    }
    await measureTimers(url, turns, messages);
  } finally {
    await server.stop();
  }
}

async function measureIdle(services: readonly Service[], ms: number): Promise<void> {
  const [one = 0, routes = 0, schedules = 0] = await Promise.all(
    services.map((service) => service.statementsOf(() => sleep(ms))),
  );
  const beside = (other: number): string => `${other} (ratio ${(schedules / other).toFixed(2)})`;
  console.log(
    `statements in ${ms / 1_000} idle seconds: ${schedules} with ${many} schedules; ` +
      `${beside(routes)} with plain routes in their place; ${beside(one)} with only one route`,
  );
}

/** All schedules are due together, every three seconds. Ticks that fall due while the service starts do not count. */
async function measureDelays(url: string, count: number, rounds: number): Promise<void> {
  const delays: number[] = [];
  const done = Promise.withResolvers<readonly number[]>();
  let startedAt = Infinity;
  function handler({ time }: Message): void {
    const sinceMs = time!.getTime() - startedAt;
    if (sinceMs <= 0 || sinceMs > rounds * everyMs) return;
    if (delays.push(Date.now() - time!.getTime()) === count * rounds) done.resolve(delays);
  }
  const routes = routesLike(count, { schedule: `*/${everyMs / 1_000} * * * * *`, handler });
  await using _service = await startService(url, `due${count}`, { routes });
  startedAt = Date.now() + 1_000;
  const all = await done.promise;
  console.log(
    `${count === 1 ? "one schedule" : `${count} schedules that are due together`}: a handler begins after ` +
      `${median(all)} ms (median), and after ${Math.max(...all)} ms at most, of ${all.length} ticks`,
  );
}
