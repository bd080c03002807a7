import type { Random } from "../../../../examples/demo/random.ts";
import { headersOf } from "../service/webhook.ts";
import { waysOfIgnoredCopies } from "../setup.ts";
import { isSuccess, post } from "./fleet.ts";
import type { Sent } from "./journal.ts";
import { prepare } from "./producer.ts";
import { transmitAll } from "./senders.ts";
import type { World } from "./world.ts";

/**
 * Sends new messages, each with a copy that no handler takes: before it, beside it or after it. The journal does not know these copies. So
 * a promise breaks if one of them keeps its message from being applied, is applied itself, or goes to quarantine.
 */
export async function sendIgnoredCopies(world: World, random: Random): Promise<string | undefined> {
  const { setup, fleet } = world;
  if (world.paused || world.broken) return undefined;
  await world.ready();
  let answered = 0;
  async function sendCopy({ body }: Sent): Promise<void> {
    const unwanted = random.chance(0.5) ? { shape: "next" } : { type: "viewed" };
    const text = JSON.stringify({ ...body, ...unwanted });
    const way = random.pick(waysOfIgnoredCopies(setup));
    if (isSuccess(await post(random.pick(fleet.members), `/${way}`, text, headersOf(body.id, text))))
      answered++;
  }
  for (let round = 0; round < 9; round++) {
    const message = prepare(world, random, random.pick(setup.ways), {});
    if (round % 3 === 0) await sendCopy(message);
    await Promise.all([transmitAll(world, [message]), round % 3 === 1 && sendCopy(message)]);
    if (round % 3 === 2) await sendCopy(message);
  }
  return answered === 0 ? undefined : `${answered} of 9`;
}
