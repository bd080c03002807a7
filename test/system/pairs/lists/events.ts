// The second list: what happens to the service. A case has two events. They begin in this order, and end in the reverse order.
import { setTimeout as sleep } from "node:timers/promises";
import { correct, killCorrection } from "../world/corrections.ts";
import { erase, eraseAll } from "../world/erasures.ts";
import { consumerName, consumerOf, destination } from "../world/service.ts";
import { burst, prepareBurst, send } from "../world/traffic.ts";
import type { World } from "../world/world.ts";
import type { Event } from "./entry.ts";

/** A pause reaches all processes within two seconds. */
const pauseMs = 2_500;
/** Long enough for a schema to count as silent. */
const lockMs = 12_000;

function pause(finding: string, part: (world: World) => readonly string[]): Event {
  return {
    async begin(world) {
      await world.operator.must("pause", ...part(world), "--why", "a trial");
      await world.operator.expectFinding("a pause", [finding]);
      await sleep(pauseMs);
    },
    end: (world) => world.operator.must("resume", ...part(world), "--why", "it is over"),
  };
}

const lock = (tables: (world: World) => Promise<readonly string[]>): Event => ({
  begin: async (world) => world.database.lock(await tables(world)),
  meanwhile: () => sleep(lockMs),
  end: (world) => world.database.unlock(),
});

/** A correction needs applied letters, and `accept` only stores them. */
async function needWorker(world: World): Promise<void> {
  if (!world.has("accept") || world.fleet.worker !== "nothing") return;
  const consumer = consumerOf(world).with({ url: world.database.url });
  await consumer.runDue({ timeLimitMs: 60_000, everyMs: 1_000 }).finally(() => consumer.close());
}

export const events = {
  nothing: {},
  "pause-consumer": pause("consumer-paused", () => [consumerName]),
  "pause-route": pause("part-paused", ({ release }) => ["--route", release.route]),
  "pause-destination": { ...pause("part-paused", () => ["--destination", destination]), needs: ["effects"] },
  rename: { end: (world) => world.fleet.deploy({ route: "purchases" }) },
  "broken-release": {
    begin: (world) => world.fleet.deploy({ isBroken: true }),
    async end(world) {
      await world.fleet.stop();
      await world.operator.noteWhatFailedAlone();
      await world.fleet.deploy({ isBroken: false });
    },
  },
  "history-apply": {
    needs: ["history"],
    begin: (world) => world.fleet.deploy({ takesRefunds: true }),
    command: (world) => world.operator.untilDone("history", "apply", "--at-most", "9", "--why", "refunds"),
  },
  "failing-destination": {
    needs: ["effects"],
    begin: async (world) => Object.assign(world, { isDestinationDown: true, failuresDue: 2 }),
    meanwhile: () => sleep(3_000),
    end: async (world) => (world.isDestinationDown = false),
  },
  burst: { prepare: prepareBurst, meanwhile: burst },
  erasure: { command: erase, finally: eraseAll },
  "erasure-by-handler": {
    meanwhile: (world) => send(world, world.journal.write("erase", "e", "erases", "jane")),
  },
  cleanup: {
    prepare: ({ operator }) =>
      operator.must("retention", "set", "30d", "--consumer", consumerName, "--why", "to rotate"),
    async command({ operator }) {
      await operator.untilDone("retention", "clean", "--rotate");
      await operator.untilDone("retention", "clean");
    },
  },
  "killed-correction": { needs: ["history"], prepare: needWorker, begin: killCorrection },
  correction: { needs: ["history"], prepare: needWorker, begin: correct },
  stop: {
    async meanwhile({ journal, fleet, operator }) {
      const hasBegun = () => journal.runs.some(({ letter }) => letter.trait === "large");
      for (let round = 0; round < 100 && !hasBegun(); round++) await sleep(10);
      operator.inBackground(fleet.stop());
    },
    end: (world) => world.fleet.deploy({}),
  },
  "locked-table": lock(async () => ["public.booking"]),
  "locked-schema": { ...lock((world) => world.database.tablesOf(world.schemas.at(-1)!)), isOutage: true },
  "read-only-database": {
    isOutage: true,
    begin: (world) => world.database.setReadOnly(true),
    end: (world) => world.database.setReadOnly(false),
  },
  "silent-database": {
    isOutage: true,
    begin: async (world) => world.database.line.setSilent(true),
    meanwhile: (world, traffic) => traffic.then(() => world.oracle.awaitRefusals()),
    end: async (world) => world.database.line.setSilent(false),
  },
} satisfies Record<string, Event>;

export type EventName = keyof typeof events;
