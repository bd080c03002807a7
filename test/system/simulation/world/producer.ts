import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom, type Random } from "../../../../examples/demo/random.ts";
import { weighted } from "../chance.ts";
import { cardNumber, dayMs, destinationNames, now, type Body, type Nature, type Wish } from "../protocol.ts";
import type { EarlyBody } from "../service/registry.ts";
import { isCall, type Setup, type Way } from "../setup.ts";
import type { Sent } from "./journal.ts";
import { keptRows } from "./kept-rows.ts";
import { forge, transmitAll } from "./senders.ts";
import type { World } from "./world.ts";

/** What the messages of one burst have in common. */
interface Burst {
  readonly way: Way;
  readonly keys: "few" | "many";
  readonly faults: boolean;
  readonly odd: number;
  readonly viewed: number;
  /** How likely its faults include a conflict. Default 0.6. */
  readonly conflict?: number;
  /** How long the handler of each takes. */
  readonly slowMs?: number;
}

/** Sends a burst of new messages, among them copies, conflicts and poison. Resolves with its description. */
export async function sendBurst(
  world: World,
  random: Random,
  given?: Partial<Burst> & { readonly count: number },
): Promise<string> {
  const burst: Burst = {
    way: random.pick(world.setup.ways),
    keys: given?.keys ?? weighted(random, { few: 3, many: 2 }),
    faults: random.chance(0.5),
    odd: random.pick([0, 0.1, 0.5]),
    viewed: world.setup.byType ? random.pick([0, 0.3, 0.5]) : 0,
    slowMs: world.setup.rough && random.chance(0.3) ? 30 : 0,
    ...given,
  };
  const count = given?.count ?? (random.chance(0.15) ? random.whole(30, 70) : random.whole(2, 12));
  const taken = burst.faults ? await holdersOfIds(world) : [];
  const messages: Sent[] = [];
  for (let i = 0; i < count; i++) {
    const message = record(world, burst.way, "original", newBody(world, random, burst));
    messages.push(message);
    // A copy that arrives beside a failing request must not be taken for its success.
    if (random.chance(isCall(burst.way) && message.body.nature !== "sound" ? 0.6 : 0.1))
      messages.push(message);
  }
  if (burst.faults) messages.push(...oddOnes(world, random, burst, taken), ...aheadOfSchema(world, burst));
  await transmitAll(world, messages);
  if (burst.way === "http" && world.setup.webhook !== "unsigned") void forge(world, messages[0]!);
  return `${messages[0]!.body.id} and ${messages.length - 1} more by ${burst.way}, ${burst.keys} keys`;
}

/** Fills the queue with more than its reader takes at once, and resolves when the work is under way. */
export async function sendBacklog(world: World, random: Random): Promise<string> {
  await world.ready();
  const burst = {
    count: world.setup.broker === "rabbitmq" ? 150 : 50,
    way: "orders",
    keys: "few",
    slowMs: 50,
    viewed: 0,
    faults: random.chance(0.3),
  } as const;
  const taken = (): number =>
    world.journal.originals().filter(({ acknowledgedAt }) => acknowledgedAt !== undefined).length;
  // Shared transactions grow with quick messages, and then run out of time.
  const quick = 40;
  const goal = taken() + quick + burst.count / 4;
  await sendBurst(world, random, { ...burst, count: quick, keys: "many", slowMs: 0, faults: false });
  const sent = await sendBurst(world, random, burst);
  for (let naps = 0; naps < 200 && taken() < goal && !world.paused && !world.broken; naps++) await sleep(50);
  return sent;
}

const sound = (way: Way): Burst => ({ way, keys: "many", faults: false, odd: 0, viewed: 0 });

/** Sends a sound message for each replica. By default they go to the queue `orders`. */
export function sendSound(world: World, random: Random, way: Way = "orders"): Promise<void> {
  const bodyOf = (): Body => ({ ...newBody(world, random, sound(way)), effects: [] });
  return transmitAll(
    world,
    world.fleet.members.map(() => record(world, way, "original", bodyOf())),
  );
}

/** Sends messages that have these parts in common, by default to the queue `orders`. Each has its own key. */
export async function sendAlike(
  world: World,
  random: Random,
  count: number,
  { way = "orders", ...parts }: Partial<Body> & { readonly way?: Way },
): Promise<Sent[]> {
  const messages = Array.from({ length: count }, () => prepare(world, random, way, parts));
  await transmitAll(world, messages);
  return messages;
}

/** Makes a sound message with these parts, and does not send it yet. */
export const prepare = (world: World, random: Random, way: Way, parts: Partial<Body>): Sent =>
  record(world, way, "original", { ...newBody(world, random, sound(way)), ...parts });

/** Makes another event with the id of a message, and does not send it yet. */
export function prepareConflict(world: World, { way, body }: Sent): Sent {
  const { size } = world.journal.sent;
  const event = `event${size}`;
  return record(world, way, "conflict", { ...body, amount: -size, event, key: event, effects: [] });
}

/** Sends sound messages to the queue `orders` that all have one new key. */
export function sendOfOneKey(world: World, random: Random, count: number): Promise<void> {
  const bodyOf = (): Body => newBody(world, random, sound("orders"));
  const { key, tenant } = bodyOf();
  return transmitAll(
    world,
    Array.from({ length: count }, () => record(world, "orders", "original", { ...bodyOf(), key, tenant })),
  );
}

/** In SQS the FIFO group is the key. With tenants, it differs from the key that the same body gets by another way. */
const sharesKeys = ({ sharedKeys, broker, tenants }: World["setup"]): boolean =>
  sharedKeys && (broker !== "sqs" || tenants.length === 0);

/** Sends a new message for each key that has one in flight. If ways share their keys, it may take another way. */
export async function sendFollowers(world: World, random: Random): Promise<Sent[]> {
  const { journal, setup } = world;
  const open = journal.originals().filter(({ acknowledgedAt }) => acknowledgedAt === undefined);
  const otherWay = random.pick(setup.ways.some(isCall) ? setup.ways.filter(isCall) : setup.ways);
  const followers = [...new Map(open.map((one) => [one.body.key, one])).values()]
    .slice(-24)
    .map(({ way, body }) => {
      const burst = sound(sharesKeys(setup) ? otherWay : way);
      return record(world, burst.way, "original", {
        ...newBody(world, random, burst),
        key: body.key,
        tenant: body.tenant,
      });
    });
  await transmitAll(world, followers);
  return followers;
}

/** Sends payloads again that were sent before, as a redrive of dead letters or a producer's replay does. */
export async function redrive(world: World, random: Random): Promise<string> {
  const copies = [...world.journal.sent.values()].filter(
    ({ role }) => random.chance(0.4) || (world.setup.rough && role === "conflict"),
  );
  await transmitAll(world, copies);
  return `${copies.length} copies`;
}

function newBody({ setup, journal, clock }: World, random: Random, burst: Burst): Body {
  const version = journal.sent.size + 1;
  const tenant = setup.tenants.length === 0 ? "" : random.pick(setup.tenants);
  const type = random.chance(burst.viewed) ? "viewed" : "paid";
  const key = burst.keys === "few" && type === "paid" ? `k${random.whole(1, 3)}` : `own${version}`;
  const time = new Date(clock.now()).toISOString();
  return {
    id: `m${version}`,
    tenant,
    key: `${sharesKeys(setup) ? "all" : burst.way}/${tenant}/${key}`,
    type,
    time: { none: undefined, zoned: time, zoneless: time.slice(0, -1) }[setup.times],
    version,
    amount: random.whole(1, 999),
    card: cardNumber,
    nature: weighted(random, naturesOf(setup, burst)),
    slowMs: burst.slowMs || undefined,
    effects: destinationNames
      .filter(() => random.chance(0.4))
      .map((destination) => ({ destination, odd: random.chance(burst.odd), ...timesOf(setup, random) })),
  };
}

function naturesOf({ rough, queue, keepsNothing }: Setup, { faults, way }: Burst): Record<Nature, number> {
  const [usual, rare] = [Number(faults), Number(faults && rough)];
  return {
    sound: 260 - 70 * rare,
    flaky: 25 * usual,
    poison: 14 * usual + 8 * rare,
    // Only runs and workers find a message that kills its process.
    deadly: isCall(way) || queue === "auto-delete" ? 0 : usual,
    fragile: 25 * rare,
    hesitant: 15 * rare,
    careless: 15 * rare,
    // Without a quarantine, its sender would repeat it for ever.
    stubborn: way === "http" && keepsNothing === true ? 0 : 7 * rare,
    premature: 0,
  };
}

/** A long delay ends when days pass, or never. */
function timesOf({ rough, days }: Setup, random: Random): Pick<Wish, "lifetimeMs" | "delayMs"> {
  const lifetimeMs = random.chance(0.1) ? 700 : undefined;
  if (!rough || lifetimeMs !== undefined || random.chance(0.85)) return { lifetimeMs };
  const delayMs = random.pick([undefined, 600, days ? dayMs / 2 : 600, 900 * dayMs]);
  return delayMs === undefined ? { lifetimeMs: 700 } : { lifetimeMs, delayMs };
}

/** The sound messages whose ids no other payload can take any more. */
async function holdersOfIds(world: World): Promise<Sent[]> {
  const taken = world.journal
    .originals()
    .filter(({ acknowledgedAt, body }) => acknowledgedAt !== undefined && body.nature === "sound")
    // A malformed message is acknowledged without taking its id.
    .filter(({ body }) => !("schemaAt" in body));
  // docs/advanced/many-schemas.md: a message takes its id only when it reaches its tenant's schema. A step may be killing the server.
  const kept = await keptRows(world).catch(() => undefined);
  return taken.filter(({ body }) => kept?.every(({ messageId }) => messageId !== body.id));
}

/** A payload without an id, and another payload under the id of a message in `taken`. */
function oddOnes(world: World, random: Random, burst: Burst, taken: readonly Sent[]): Sent[] {
  const { journal, setup } = world;
  const found: Sent[] = [];
  if (random.chance(0.3) && !["accept", "call"].includes(burst.way))
    found.push(
      record(world, burst.way, "nameless", {
        ...newBody(world, random, burst),
        key: `nameless${journal.sent.size}`,
      }),
    );
  if (random.chance(burst.conflict ?? 0.6) && taken.length > 0 && setup.protect === "ids") {
    const { way, body } = random.pick(taken);
    const event = `event${journal.sent.size}`;
    const other =
      setup.rough && body.type === "paid" && random.chance(0.7) ? { event, key: event, effects: [] } : {};
    found.push(record(world, way, "conflict", { ...body, amount: -journal.sent.size, ...other }));
  }
  return found;
}

/** A message that is malformed at first. Its copies may be older than the ids. */
function aheadOfSchema(world: World, { way }: Burst): Sent[] {
  const { setup, queues, journal } = world;
  const isRead = world.upgraded && queues[way] !== undefined;
  if (!isRead || setup.forgets) return [];
  const usual = newBody(world, seededRandom(journal.sent.size), sound(way));
  const body: EarlyBody = { ...usual, schemaAt: now() + 1_500 };
  return [record(world, way, "original", body)];
}

function record({ journal }: World, way: Way, role: Sent["role"], body: Body): Sent {
  const text = JSON.stringify(role === "nameless" ? { ...body, id: undefined } : body);
  const sent = { text, body, way, role, sentAt: now(), deliveredTo: new Set<number>() };
  journal.sent.set(text, sent);
  journal.note(`${role} ${body.id} is ${body.nature}, with key ${body.key}`, body.id);
  return sent;
}
