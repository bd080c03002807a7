// The operator gives up on letters that keep failing. They are retried from quarantine when the doctor says so.
import { sendAll } from "./traffic.ts";
import type { World } from "./world.ts";

/** Sends a letter that keeps failing, and a later one with its key. */
export const sendHopeless = (world: World): Promise<void> =>
  sendAll(world, [world.journal.write("hopeless", "h", "stubborn"), world.journal.write("h2", "h")]);

/** Gives up on that letter, in the schema that has the messages. */
export function giveUp(world: World): Promise<void> {
  const inSchema = world.has("many-schemas") ? ["--schema", world.schemas.at(-1)!] : [];
  const filter = ["--text", "hopeless", ...inSchema];
  return world.operator.untilDone(
    "waiting",
    ...filter,
    "--give-up",
    "--at-most",
    "1",
    "--why",
    "it never works",
  );
}

/** Checks that the command has quarantined the letter. */
export async function checkGivenUp(world: World): Promise<void> {
  const decisions = await world.operator.inEachSchema((admin) => admin.decisions());
  const isDone = decisions.some(({ kind, subject }) => kind === "give-up" && subject["quarantined"] === 1);
  // With other entries, the letter may not be stored, or may not have failed yet.
  const isPlain =
    world.has("stripe", "source") && world.journal.spans.length === 1 && world.fleet.worker === "service";
  if (isPlain && !isDone) world.oracle.fail("each entry happens", "give-up");
}
