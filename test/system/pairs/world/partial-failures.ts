// Failures that hit only some types. Each has keys of its own, so the usual traffic does not call its stored letters.
import { setTimeout as sleep } from "node:timers/promises";
import type { Letter, Run } from "./journal.ts";
import { sendAll } from "./traffic.ts";
import type { World } from "./world.ts";

/** So long that the next letter of the key is stored before the call has failed. */
const timeoutMs = 6_000;

/** Calls the outside service, if the letter's type needs it. While it is down, one kind of call times out, and the other is refused at once. */
export async function callService({ isServiceDown }: World, run: Run): Promise<void> {
  const { type } = run.letter;
  if (!isServiceDown || (type !== "shipped" && type !== "viewed")) return;
  run.end = "unavailable";
  if (type === "shipped") await sleep(timeoutMs);
  const code = type === "shipped" ? "UND_ERR_HEADERS_TIMEOUT" : "ECONNREFUSED";
  throw new TypeError("fetch failed", { cause: Object.assign(new Error(code), { code }) });
}

/** Ends the outage, and waits for the calls that still hang. A new letter comes at once for the key whose letters have timed out. */
export async function restoreService(world: World): Promise<void> {
  world.isServiceDown = false;
  const { journal } = world;
  const next = journal.letters.some(({ key }) => key === "o") ? journal.writeSeries("o", ["shipped"]) : [];
  await Promise.all([sendAll(world, next), sleep(timeoutMs)]);
}

const times = (length: number, ...types: Letter["type"][]): Letter["type"][] =>
  Array.from({ length }, () => types).flat();

/** One key has letters that fail at once and letters that work, in turns. Then the letters of another key time out. */
export async function sendToDownService(world: World): Promise<void> {
  const { journal, oracle } = world;
  const mixed = journal.writeSeries("m", times(4, "viewed", "paid"));
  for (const letter of mixed) await Promise.all([sendAll(world, [letter]), sleep(700)]);
  await oracle.awaitGoodLetters(mixed);
  await sendAll(world, journal.writeSeries("o", times(3, "shipped")));
  // The worker has time to try several of them.
  await sleep(3 * timeoutMs);
}

/** So many letters fail that the handler counts as broken. Then one works, and more fail. */
export async function sendToBrokenType(world: World): Promise<void> {
  const letters = world.journal.writeSeries("u", [...times(7, "updated"), "paid", ...times(2, "updated")]);
  await sendAll(world, letters);
  await world.oracle.awaitGoodLetters(letters);
}
