// A correction books each letter of the history once more, under its own name.
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { HandlerTx, Message } from "transactional-inbox";
import { readThenWrite } from "../lists/handlers.ts";
import { moduleFor, spawnCommand, worldFor } from "./commands.ts";
import { letterIn } from "./journal.ts";
import type { Release } from "./service.ts";
import { worlds, type Job, type World } from "./world.ts";

/** A correction that the operator has begun. */
export interface Correction {
  readonly name: string;
  /** The ids that were booked at its start, and are not due for the cleanup. */
  readonly ids: readonly string[];
  readonly beganAt: number;
  /** Its command, for today's release. */
  words(): readonly string[];
  hasBegun?: boolean;
}

/**
 * The handler of a correction. It takes its time while the events go on, and fails for one letter until the cause is mended.
 * In a process of its own, it is killed at its third letter, when it has had time to report its progress.
 */
export function correctionFor(job: Job, release: Release, name: string) {
  const world = worldFor(job, release);
  let runs = 0;
  return async (message: Message, { tx }: { tx: HandlerTx }): Promise<void> => {
    const letter = letterIn(message);
    const at = world.journal.note(`${name} runs for ${letter.id}`);
    if (!worlds.has(job.id) && ++runs === 3)
      await sleep(3_000).then(() => process.kill(process.pid, "SIGKILL"));
    if (name === "fix" && letter.id === "b1" && !world.isMended)
      throw new Error(`The account of ${letter.marker} is closed.`);
    return readThenWrite({ letter, at, by: name }, tx, async () => {
      const correction = world.operator.corrections.find((one) => one.name === name);
      if (name !== "fix" || correction === undefined || correction.hasBegun || letter.key !== "a") return;
      correction.hasBegun = true;
      await sleep(2_000);
    });
  };
}

async function begin(world: World, name: string): Promise<Correction> {
  const ids = (await world.database.bookings())
    .filter(({ by, id }) => by === "live" && !id.startsWith("old"))
    .map(({ id }) => id);
  const since = new Date(Date.now() - 60 * 86_400_000).toISOString();
  const words = () => [
    ...["replay", "run", moduleFor(world, "correctionFor", name), "--history", "--compensate", name],
    ...["--at-most", "999", "--why", "one cent was missing"],
    // The cleanup deletes the letters of 70 days ago.
    ...(world.has("cleanup") ? ["--since", since] : []),
    // An erased letter cannot be corrected.
    ...(world.has("erasure", "erasure-by-handler") ? ["--allow-doubts"] : []),
    // The rename gives the former consumer a second route.
    ...(world.has("rename-consumer", "own-routes", "settle", "ticks", "timers")
      ? ["--route", world.release.route]
      : []),
  ];
  world.operator.corrections.push({ name, ids, words, beganAt: world.journal.note(`${name} begins`) });
  return world.operator.corrections.at(-1)!;
}

/** Starts a correction, and resolves while its handler is between reading and writing. */
export async function correct(world: World): Promise<void> {
  const correction = await begin(world, "fix");
  let hasEnded = false;
  world.operator.inBackground(
    world.operator.run(...correction.words()).then(({ code }) => {
      hasEnded = true;
      if (code !== 0 && code !== 3) world.operator.later(correction.words);
    }),
  );
  while (!correction.hasBegun && !hasEnded) await sleep(20);
}

/** Starts a correction whose process is killed halfway. Its operator does not notice. */
export async function killCorrection(world: World): Promise<void> {
  const { words } = await begin(world, "killed");
  const child = spawnCommand(world, [...words(), "--rate", "10"]);
  await once(child, "close");
  if (child.signalCode !== "SIGKILL") throw new Error(`The correction has ended with ${child.exitCode}.`);
}
