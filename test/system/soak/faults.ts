import type { Random } from "../../../examples/demo/random.ts";
import { postgres } from "../../../src/index.ts";
import { rotate } from "../../../src/retention.ts";
import type { Services } from "./services.ts";
import { upgrade, type Stage } from "./stage.ts";
import type { Timetable } from "./timetable.ts";

/** How often each happens in a run, and the shortest time between two, in milliseconds. */
const times = {
  broker: [240, 10_000],
  database: [60, 15_000],
  failover: [24, 20_000],
  rotation: [12, 20_000],
  upgrade: [8, 20_000],
} as const;

/** What was done to the services, the broker and the database so far. */
export interface Disturbances {
  /** Kills of services by their role, of the broker and of the database, and failovers. */
  readonly kills: Record<string, number>;
  rotations: number;
  upgrades: number;
}

export interface DisturbOptions {
  readonly stage: Stage;
  readonly services: Services;
  readonly timetable: Timetable;
  readonly random: Random;
  /** About how many there are to be. */
  readonly kills: number;
  /** Counts them. */
  readonly done: Disturbances;
}

/** Kills services, the broker and the database until the run ends. Also rotates ids and upgrades the schema. */
export async function disturb({
  stage,
  services,
  timetable,
  random,
  kills,
  done,
}: DisturbOptions): Promise<void> {
  const { broker, pool, replicas } = stage;
  const { totalMs, every } = timetable;
  const killed = (what: string): void => void (done.kills[what] = (done.kills[what] ?? 0) + 1);
  const pause = (what: keyof typeof times): number => Math.max(totalMs / times[what][0], times[what][1]);
  const others = totalMs / pause("broker") + totalMs / pause("database") + totalMs / pause("failover");
  // A few more than asked for: sometimes no service is at work.
  const servicePause = totalMs / Math.max(1, 1.05 * kills - others);

  // A database that is being copied cannot be killed, so these wait for each other.
  let database: Promise<unknown> = Promise.resolve();
  const withDatabase = (what: keyof typeof times, work: () => Promise<unknown>): Promise<void> =>
    every(pause(what), () => (database = database.catch(() => undefined).then(work)));

  await Promise.all([
    every(servicePause, async () => {
      const role = services.killOne(random);
      if (role !== undefined) killed(role);
    }),
    every(pause("broker"), async () => {
      await broker.kill();
      killed("broker");
      await broker.start();
    }),
    withDatabase("database", async () => {
      await replicas.killPrimary();
      killed("database");
    }),
    withDatabase("failover", async () => {
      await replicas.failOver();
      killed("failover");
      await replicas.addStandby();
    }),
    withDatabase("rotation", async () => {
      if ((await rotate(postgres(pool))).ended === "rotated") done.rotations++;
    }),
    withDatabase("upgrade", async () => {
      await upgrade(pool, done.upgrades + 1);
      done.upgrades++;
    }),
  ]);
}
