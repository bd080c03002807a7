import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { destinationNames, now, type Body } from "../protocol.ts";
import { weighted, type Way } from "../setup.ts";
import { post } from "./fleet.ts";
import type { Sent } from "./journal.ts";
import type { World } from "./world.ts";

/** What the messages of one burst have in common. */
interface Burst {
  readonly way: Way;
  readonly keys: "few" | "many";
  readonly faults: boolean;
  readonly odd: number;
  readonly viewed: number;
}

/** Sends a burst of new messages, among them copies, conflicts and poison. Resolves with its description. */
export async function sendBurst(
  world: World,
  random: Random,
  given?: Pick<Burst, "keys"> & { readonly count: number },
): Promise<string> {
  const burst: Burst = {
    way: random.pick(world.setup.ways),
    keys: given?.keys ?? weighted(random, { few: 3, many: 2 }),
    faults: random.chance(0.5),
    odd: random.pick([0, 0.1, 0.5]),
    viewed: world.setup.byType ? random.pick([0, 0.3, 0.5]) : 0,
  };
  const count = given?.count ?? (random.chance(0.15) ? random.whole(30, 70) : random.whole(2, 12));
  const messages: Sent[] = [];
  for (let i = 0; i < count; i++) {
    const message = record(world, burst.way, "original", newBody(world, random, burst));
    messages.push(message);
    if (random.chance(0.1)) messages.push(message);
  }
  if (burst.faults) messages.push(...oddOnes(world, random, burst));
  await transmitAll(world, messages);
  return `${messages[0]!.body.id} and ${messages.length - 1} more by ${burst.way}, ${burst.keys} keys`;
}

/** Sends one sound message to the queue `orders`. */
export function sendOne(world: World, random: Random): Promise<void> {
  const burst: Burst = { way: "orders", keys: "many", faults: false, odd: 0, viewed: 0 };
  return transmitAll(world, [record(world, burst.way, "original", newBody(world, random, burst))]);
}

/** Sends payloads again that were sent before, as a redrive of dead letters or a producer's replay does. */
export async function redrive(world: World, random: Random): Promise<string> {
  const copies = [...world.journal.sent.values()].filter(() => random.chance(0.4));
  await transmitAll(world, copies);
  return `${copies.length} copies`;
}

function newBody({ setup, journal }: World, random: Random, burst: Burst): Body {
  const version = journal.sent.size + 1;
  const tenant = setup.tenants.length === 0 ? "" : random.pick(setup.tenants);
  const type = random.chance(burst.viewed) ? "viewed" : "paid";
  const key = burst.keys === "few" && type === "paid" ? `k${random.whole(1, 3)}` : `own${version}`;
  const time = new Date().toISOString();
  const natures = { sound: 260, flaky: 25, poison: 14, deadly: 1 };
  return {
    id: `m${version}`,
    tenant,
    key: `${setup.sharedKeys ? "all" : burst.way}/${tenant}/${key}`,
    type,
    time: { none: undefined, zoned: time, zoneless: time.slice(0, -1) }[setup.times],
    version,
    amount: random.whole(1, 999),
    // Only runs and workers find a message that kills its process.
    nature: weighted(
      random,
      burst.faults
        ? { ...natures, deadly: burst.way === "http" ? 0 : 1 }
        : { ...natures, flaky: 0, poison: 0, deadly: 0 },
    ),
    effects: destinationNames
      .filter(() => random.chance(0.4))
      .map((destination) => ({
        destination,
        odd: random.chance(burst.odd),
        lifetimeMs: random.chance(0.1) ? 700 : undefined,
      })),
  };
}

/** A payload without an id, and another payload under an id that the inbox has taken. */
function oddOnes(world: World, random: Random, burst: Burst): Sent[] {
  const { journal, setup } = world;
  const found: Sent[] = [];
  if (random.chance(0.3) && burst.way !== "accept")
    found.push(
      record(world, burst.way, "nameless", {
        ...newBody(world, random, burst),
        key: `nameless${journal.sent.size}`,
      }),
    );
  const taken = journal
    .originals()
    .filter(({ acknowledgedAt, body }) => acknowledgedAt !== undefined && body.nature === "sound");
  if (random.chance(0.6) && taken.length > 0 && setup.protect === "ids") {
    const { way, body } = random.pick(taken);
    found.push(record(world, way, "conflict", { ...body, amount: -journal.sent.size }));
  }
  return found;
}

function record({ journal }: World, way: Way, role: Sent["role"], body: Body): Sent {
  const text = JSON.stringify(role === "nameless" ? { ...body, id: undefined } : body);
  const sent = { text, body, way, role };
  journal.sent.set(text, sent);
  journal.note(`${role} ${body.id} is ${body.nature}, with key ${body.key}`, body.id);
  return sent;
}

async function transmitAll(world: World, messages: readonly Sent[]): Promise<void> {
  const { broker, queues } = world;
  const published: Promise<unknown>[] = [];
  for (const [index, message] of messages.entries()) {
    const { way, text, role } = message;
    if (way === "http" || way === "accept") void callUntilTaken(world, message, index);
    else published.push(broker.publish(queues[way]!, text));
    if (way === "orders" && role === "original" && world.setup.archive)
      published.push(broker.publish(queues["archive"]!, text));
  }
  await Promise.all(published);
}

/** Sends again until it gets 2xx, as the sender of a webhook does. */
async function callUntilTaken(world: World, { way, text }: Sent, turn: number): Promise<void> {
  const { fleet, journal } = world;
  for (let waitMs = 50; !world.closed; waitMs = Math.min(800, 2 * waitMs)) {
    const member = fleet.members[turn++ % fleet.members.length]!;
    if (member.ready) {
      const at = now();
      journal.delivered(text, at, `process ${member.start.process}`);
      if ((await post(member, `/${way}`, text)) !== undefined) return journal.acknowledged(text, now(), at);
    }
    await sleep(waitMs);
    // During a lasting fault, a few more calls show all that hundreds would.
    for (let naps = 0; waitMs >= 400 && naps < 20 && (world.broken || world.paused); naps++) await sleep(250);
  }
}
