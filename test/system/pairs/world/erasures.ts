import { markerOf, type Letter } from "./journal.ts";
import { consumerName } from "./service.ts";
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
  await world.operator.must(...wordsFor(markerOf()));
  world.oracle.erased.add(markerOf());
}

/** Erases the customer of a letter, as Shopify asks by webhook. The handler's last call counts. */
export async function eraseFromHandler(world: World, { marker }: Letter): Promise<void> {
  world.oracle.erased.delete(marker);
  const admin = await world.operator.admin(world.schemas.at(-1)!);
  const decider = { by: "the handler", why: "a request" };
  const { isComplete } = await admin.eraseMatching(consumerName, { text: marker }, decider, { atMost: 999 });
  world.journal.note(`the handler's erasure is ${isComplete ? "" : "not "}complete`);
  world.journal.fact("a handler's erasure is complete", String(isComplete));
  if (isComplete) world.oracle.erased.add(marker);
}
