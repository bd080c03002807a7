import { markerOf, type Letter } from "./journal.ts";
import { isAnswered, send } from "./traffic.ts";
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

/** Erases all customers, when nothing waits any more. */
export async function eraseAll(world: World): Promise<void> {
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
