import { isDeepStrictEqual } from "node:util";
import type { Random } from "../../../../examples/demo/random.ts";
import { heldLines, lineOf, type Owed } from "../check/effects.ts";
import { groupBy } from "../check/group-by.ts";
import { viewOf } from "../check/view.ts";
import { destinationNames, now, schemaOf } from "../protocol.ts";
import { relayForWeb } from "./application.ts";
import { effectName, type Call } from "./journal.ts";
import { killProcess } from "./kills.ts";
import { decider, openEntries } from "./operator.ts";
import { sendBurst } from "./producer.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

const promise = "a resend sends the same again, in each key's order";

/** The operator resends all that a destination has confirmed. New traffic or a kill follows at once. */
export async function resend(world: World, random: Random): Promise<string | undefined> {
  const { journal, setup } = world;
  const destination = random.pick(destinationNames);
  world.destinations.become(destination, "well");
  await settle(world);
  const owed = (await viewOf(world)).owed.filter(({ effect }) => effect.destination === destination);
  const sent = owed.filter(({ outcome }) => outcome === "sent");
  if (sent.length === 0) return undefined;

  const began = now();
  const callsOf = ({ effect }: Owed): Call[] =>
    journal.calls.filter((call) => call.status === 200 && effectName(call.effect) === effectName(effect));
  const ofCorrections = owed.filter((one) => one.outcome === undefined && callsOf(one).length > 0);
  for (const name of [...sent, ...ofCorrections].map(({ effect }) => effectName(effect)))
    if (!journal.resentAt.has(name)) journal.resentAt.set(name, began);
  let queued = 0;
  for (const schema of new Set(sent.map(({ name }) => schemaOf(world.name, name!.tenant ?? "")))) {
    queued += (await world.admin(schema).resend({ destination }, decider, { atMost: 100_000 })).queued;
    await relayForWeb(world, destination, schema);
  }
  const kills = setup.queue !== "auto-delete" && random.chance(0.5);
  const next = await (kills ? killProcess(world, random) : sendBurst(world, random));

  const copyOf = (one: Owed): Call | undefined => callsOf(one).find(({ at }) => at > began);
  // An effect with a lifetime may expire before or during its resend.
  const lasting = sent.filter(({ effect }) => effect.lifetimeMs === undefined);
  await world.eventually(promise, async () => {
    const held = heldLines(await openEntries(world));
    const missing = lasting.find((one) => !copyOf(one) && !held.has(lineOf(one.effect, one.key)))?.effect;
    return missing && { id: missing.of, detail: `${effectName(missing)} has not come again` };
  });
  for (const line of groupBy(lasting.filter(copyOf), ({ effect, key }) => key ?? effectName(effect)))
    for (const [index, one] of line.entries()) {
      const { effect, at } = copyOf(one)!;
      const isSame = isDeepStrictEqual(effect, callsOf(one)[0]!.effect);
      const isInOrder = index === 0 || copyOf(line[index - 1]!)!.at <= at;
      journal.expect(promise, isSame, `${effectName(effect)} has changed`, effect.of);
      journal.expect(promise, isInOrder, `${effectName(effect)} came too early`, effect.of);
    }
  return `${queued} effects to ${destination}; ${next ?? "nothing follows"}`;
}
