// The third list: troubles that hit only some letters, while ordinary traffic goes on. `steady.ts` plays them.
import { setTimeout as sleep } from "node:timers/promises";
import type { Letter } from "../world/journal.ts";
import { refusedConnection, timedOut, tooManyRequests } from "../world/services.ts";
import { deliver } from "../world/traffic.ts";
import type { World } from "../world/world.ts";
import type { Entry } from "./entry.ts";

export interface Trouble extends Entry {
  /** Resolves when the trouble has lasted long enough to do harm. It may go on beside the next one. */
  play(world: World): Promise<void>;
}

/** The twelve free timeouts and five attempts, and one more. */
const mostTimeouts = 18;
/** The default `maxAttempts` of a route and of a destination, and one more. */
const attemptsIn = (world: World): number => (world.has("effects") ? 21 : 6);
/** Probes come three times a second, so this is as many as fit into a quarter of a minute. */
const mostRetriesOfOthers = 45;
/** More than 0.10.0 holds while the database stands still. */
const stalledWebhooks = 1_300;

function sendNew(world: World, prefix: string, length: number, tenant?: string): readonly Letter[] {
  const letters = world.journal.writeExtra(prefix, length).map((letter) => Object.assign(letter, { tenant }));
  for (const letter of letters) void deliver(world, letter);
  return letters;
}

/** Waits until each letter has called its service so often, or is in quarantine. `minutes` pass between two looks. */
async function awaitCalls(
  world: World,
  letters: readonly Letter[],
  count: number,
  minutes = 0,
): Promise<void> {
  const { oracle, operator, services } = world;
  await oracle.eventually("each entry happens", 300, async () => {
    if (minutes > 0) await operator.letPass(minutes);
    if ((await operator.quarantined()).length > 0) return [];
    const few = letters.filter((letter) => services.callsOf(letter) < count);
    return few.map((letter) => `${letter.id} has made ${services.callsOf(letter)} calls`);
  });
}

/** Lets these letters fail so often, and not the traffic beside them. */
async function failSome(world: World, length: number, error: () => Error, count: number): Promise<void> {
  world.services.faults.set("some", ({ id }) => (id.startsWith("some") ? error() : undefined));
  await awaitCalls(world, sendNew(world, "some", length), count, 12);
}

export const troubles = {
  /** The server of one tenant refuses connections. Its letters go on coming, faster than retries are probed. */
  "tenant-down": {
    async play(world) {
      world.services.faults.set("down", ({ tenant }) =>
        tenant === "down" ? refusedConnection() : undefined,
      );
      // A relay limits only the retries that take time.
      if (world.has("effects")) world.services.failMs = 300;
      world.services.tenants.push("down", "down");
      await awaitCalls(world, sendNew(world, "down", 100, "down"), 1);
      await world.oracle.eventually("each entry happens", 300, async () =>
        world.services.retriesOf("down") < 20 ? [`${world.services.retriesOf("down")} retries`] : [],
      );
    },
  },
  /** A provider hangs that only a few letters of a type need. */
  "few-time-out": {
    play: (world) => failSome(world, 3, timedOut, Math.max(mostTimeouts, attemptsIn(world))),
  },
  "rate-limit": {
    play: (world) => failSome(world, 3, tooManyRequests, attemptsIn(world)),
  },
  /** The server of another tenant restarts. */
  "second-outage": {
    async play(world) {
      const { services, oracle } = world;
      services.faults.set("restart", ({ tenant }) =>
        tenant === "restart" ? refusedConnection() : undefined,
      );
      const letters = sendNew(world, "restart", 5, "restart");
      await awaitCalls(world, letters, 1);
      await sleep(2_000);
      services.faults.delete("restart");
      const before = services.retriesOf("down");
      const others = (): number => services.retriesOf("down") - before;
      const left = (): readonly string[] =>
        letters.filter((one) => !services.hasServed(one)).map(({ id }) => id);
      const promise = "a letter is applied soon after its service is back";
      await oracle.eventually(promise, 100, async () => (others() > mostRetriesOfOthers ? [] : left()));
      if (others() > mostRetriesOfOthers)
        oracle.fail(promise, `${left().join(", ")} still wait after ${others()} retries of the other tenant`);
    },
  },
  /** More slow letters come at once than the pool has connections. One handler reads through that pool. */
  peak: {
    async play(world) {
      world.services.slowMs = 4_000;
      await awaitCalls(world, sendNew(world, "peak", 12), 1);
      world.services.slowMs = 0;
    },
  },
  /** As in a switchover that loses no connection. */
  "stalled-database": {
    async play(world) {
      const count = world.has("github") ? stalledWebhooks : 130;
      world.database.line.setFrozen(true);
      for (let part = 0; part < 10; part++) {
        sendNew(world, "stalled", count / 10);
        await sleep(300);
      }
      await sleep(13_000);
      world.database.line.setFrozen(false);
    },
  },
} satisfies Record<string, Trouble>;

export type TroubleName = keyof typeof troubles;
