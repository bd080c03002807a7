import { setTimeout as sleep } from "node:timers/promises";
import type { Stage } from "./play.ts";
import { killsIn } from "./result.ts";

const everyMs = [100, 700] as const;
const databaseEvery = 12;
const leastKills = 3;
const leastOrders = 12;

/** Kills random processes for some seconds, and on a slow machine until three have died. One kill in twelve hits a PostgreSQL server. */
export const killAtRandom =
  (seconds: number) =>
  async ({ fleet, world, random, signal, customers }: Stage): Promise<Readonly<Record<string, number>>> => {
    const kills: Record<string, number> = {};
    const count = (name: string): void => void (kills[name] = (kills[name] ?? 0) + 1);
    // Let the processes start working first.
    while (customers.placed.size < leastOrders && !signal.aborted) await sleep(20);
    const end = performance.now() + seconds * 1_000;
    const isOver = (): boolean => performance.now() >= end && killsIn(kills) >= leastKills;
    for (let n = 1; !isOver() && !signal.aborted; n++) {
      await sleep(random.whole(...everyMs));
      if (n % databaseEvery === 0) {
        const name = random.pick(["orders", "ledger"] as const);
        await fleet.excuse(async () => {
          await world.databases[name].kill();
          await world.databases[name].restart();
        });
        count(`PostgreSQL of ${name}`);
        continue;
      }
      const members = fleet.members();
      if (members.length === 0) continue;
      const member = random.pick(members);
      await fleet.kill(member);
      count(member.name);
    }
    return kills;
  };
