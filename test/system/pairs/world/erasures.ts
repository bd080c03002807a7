import { setTimeout as sleep } from "node:timers/promises";
import { pauseMs } from "../lists/entry.ts";
import { accepting, processing } from "../lists/ways.ts";
import { markerOf, type Letter } from "./journal.ts";
import { deliver, isAnswered, send } from "./traffic.ts";
import { moduleFor } from "./commands.ts";
import type { World } from "./world.ts";

const wordsFor = (marker: string) => ["erase", "--text", marker, "--at-most", "999", "--why", "a request"];

/** Erases one customer while the events go on. */
export async function erase(world: World): Promise<void> {
  const marker = markerOf("jane");
  const { code } = await world.operator.run(...wordsFor(marker));
  // The handler's letter may arrive after the erasure.
  if (code === 0 && !world.has("erasure-by-handler")) world.oracle.erased.add(marker);
}

/** Without ids, two customers' letters may have one id. The first is applied and erased while the second waits. */
async function eraseBesideTwin(world: World): Promise<void> {
  const { journal, operator, release, fleet, way, oracle } = world;
  const first = journal.write("twin", "t1", "extra", "joan");
  await deliver(world, first, processing(way.producer));
  await operator.must("pause", release.name, "--why", "a trial");
  await sleep(pauseMs);
  await deliver(world, journal.write("twin", "t2", "extra"), accepting(way.producer));
  const waits = async (): Promise<boolean> => (await operator.waiting()).some(({ key }) => key === "t2");
  if (!(await waits())) oracle.fail("each entry happens", "no letter waits beside the erasure");
  await operator.must(...wordsFor(first.marker), "--discard");
  if (!(await waits())) oracle.fail("nothing is lost", "an erasure has discarded another customer's letter");
  await operator.must("resume", release.name, "--why", "it is over");
  await fleet.drain();
}

/** Erases all customers, when nothing waits any more. */
export async function eraseAll(world: World): Promise<void> {
  if (world.has("history") && !world.has("ids", "effects")) await eraseBesideTwin(world);
  if (world.has("history") && (await world.oracle.tablesWith(markerOf())).length === 0)
    world.oracle.fail(
      "each entry happens",
      "the oracle cannot read the history, so it would miss what an erasure leaves",
    );
  await world.operator.must(
    ...wordsFor(markerOf()),
    "--module",
    moduleFor(world, "consumerFor", world.release.name),
  );
  world.oracle.erased.add(markerOf());
}

/** Sends the letter that asks for an erasure, unless it has been taken. */
export async function askForErasure(world: World): Promise<void> {
  const { journal } = world;
  const letter =
    journal.letters.find(({ id }) => id === "erase") ?? journal.write("erase", "e", "erases", "jane");
  if (!isAnswered(world, letter)) await send(world, letter);
}

/** Erases the customer of a letter, as Shopify asks by webhook. The handler's last call counts. */
export async function eraseFromHandler(world: World, { marker }: Letter): Promise<void> {
  world.oracle.erased.delete(marker);
  const admin = await world.operator.admin(world.schemas.at(-1)!);
  const decider = { by: "the handler", why: "a request" };
  const { isComplete } = await admin.eraseMatching(world.release.name, { text: marker }, decider, {
    atMost: 999,
  });
  world.journal.note(`the handler's erasure is ${isComplete ? "" : "not "}complete`);
  world.journal.fact("a handler's erasure is complete", String(isComplete));
  if (isComplete) world.oracle.erased.add(marker);
}
