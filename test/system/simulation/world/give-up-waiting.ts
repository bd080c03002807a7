import type { Random } from "../../../../examples/demo/random.ts";
import { consumer } from "../protocol.ts";
import { decider } from "./operator.ts";
import { sendAlike } from "./producer.ts";
import type { World } from "./world.ts";

/** Sends messages to a broken handler, and gives up on all that have failed while the workers retry them. The caller breaks the handler. */
export async function giveUpWaiting(world: World, random: Random): Promise<string> {
  const { journal, database } = world;
  const sent = await sendAlike(world, random, 8, { type: "paid" });
  await world.eventually("healthy keys go on", async () => {
    // With `order: "block"`, a failed message runs again without being stored. It keeps its lane, so earlier ones may have all lanes.
    const unacknowledged = [...journal.sent.values()].filter(
      ({ acknowledgedAt }) => acknowledgedAt === undefined,
    );
    const watched = world.setup.order === "block" ? [...sent, ...unacknowledged] : sent;
    if (watched.some(({ body }) => (journal.failed.get(body.id) ?? 0) > 2)) return undefined;
    for (const schema of database.schemas)
      if ((await world.admin(schema).giveUp({ consumer }, decider, { dryRun: true })).matched > 0)
        return undefined;
    return { detail: "no failed message waits" };
  });
  let quarantined = 0;
  for (const schema of database.schemas) {
    const admin = world.admin(schema);
    const entries = () => admin.listQuarantine({ consumer, code: "attempts-exhausted", limit: 1_000 });
    const earlier = new Set((await entries()).map(({ id }) => id));
    quarantined += (await admin.giveUp({ consumer }, decider, { atMost: 10_000 })).quarantined;
    for (const { id, messageId } of await entries()) if (!earlier.has(id)) journal.givenUpOn.add(messageId!);
  }
  return `${quarantined} messages`;
}
