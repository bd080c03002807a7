// What must happen sooner or later.
import { consumer, destinationNames, type DestinationName } from "../protocol.ts";
import type { Booking } from "../world/database.ts";
import { post } from "../world/fleet.ts";
import { effectName, type Sent } from "../world/journal.ts";
import { openEntries, type Entry } from "../world/operator.ts";
import type { Missing, World } from "../world/world.ts";
import { owedEffects } from "./effects.ts";

/** Waits until all is done that no lasting fault holds up, and until the doctor reports what waits for a person. */
export async function settle(world: World): Promise<void> {
  await world.eventually("healthy keys go on", () => missingMessage(world));
  await world.eventually("healthy destinations go on", () => missingEffect(world));
  await world.eventually("what is stuck is reported", async () => {
    const stuck = (await openEntries(world)).length > 0 ? ["quarantine-open"] : [];
    if (world.paused) stuck.push("consumer-paused");
    const reported = stuck.length === 0 ? [] : await findings(world);
    const code = stuck.find((one) => !reported.some((finding) => finding.code === one));
    return code === undefined ? undefined : { detail: `the doctor does not find ${code}` };
  });
}

/** Finds anything that still waits, and anything that the doctor or a health check reports. */
export async function leftOver(world: World): Promise<Missing> {
  for (const schema of world.database.schemas) {
    for (const queue of [{ consumer }, ...destinationNames.map((destination) => ({ destination }))]) {
      const [row] = await world.admin(schema).listWaiting(queue);
      if (row !== undefined)
        return {
          id: row.messageId,
          detail: `${row.messageId} still waits for ${row.consumer ?? row.destination}`,
        };
    }
  }
  // The simulation's server does not wait for the disk.
  const [finding] = (await findings(world)).filter(({ code }) => code !== "commits-lost");
  if (finding !== undefined)
    return { detail: `the doctor finds ${finding.code}: ${finding.problem.replaceAll(/\d+/g, "N")}` };
  const answers = await Promise.all(world.fleet.members.map((member) => post(member, "/health")));
  return answers.every((answer) => answer === "") ? undefined : { detail: `health: ${answers.join("; ")}` };
}

async function findings(world: World): Promise<{ readonly code: string; readonly problem: string }[]> {
  const { doctor } = world.release.product.core;
  return (await Promise.all(world.database.schemas.map((schema) => doctor(world.store(schema))))).flat();
}

async function missingMessage(world: World): Promise<Missing> {
  if (world.paused || world.broken) return undefined;
  const bookings = (await world.database.bookings()).filter(({ by }) => by === consumer);
  const entries = await openEntries(world);
  const open = [...world.journal.sent.values()].filter(
    (sent) => !isAccountedFor(world, sent, bookings, entries),
  );
  if (open.length === 0) return undefined;
  const { body, role, acknowledgedAt } = open[0]!;
  const place = acknowledgedAt === undefined ? "is not acknowledged" : await placeOf(world, body.id);
  return { id: body.id, detail: `${role} ${body.id} ${place}; ${open.length} are open` };
}

function isAccountedFor(
  { setup }: World,
  sent: Sent,
  bookings: readonly Booking[],
  entries: readonly Entry[],
): boolean {
  const { body, role, decision, acknowledgedAt } = sent;
  const holdsKey = ({ message, row }: Entry): boolean =>
    message?.role === "original" && message.body.key === body.key && row.code !== "payload-conflict";
  if (setup.order !== "skip" && setup.protect !== "versions" && entries.some(holdsKey)) return true;
  if (acknowledgedAt === undefined) return false;
  if (decision?.kind === "discard" || entries.some(({ message }) => message === sent)) return true;
  if (role !== "original") return false;
  if (body.type === "viewed") return true;
  return bookings.some(
    ({ id, key, version }) =>
      id === body.id || (setup.protect === "versions" && key === body.key && version > body.version),
  );
}

async function placeOf(world: World, messageId: string): Promise<string> {
  for (const schema of world.database.schemas) {
    const [row] = await world.admin(schema).listWaiting({ consumer, messageId });
    if (row !== undefined)
      return `is stored with the source ${row.source}${row.state === "behind" ? ", behind another" : ""}`;
  }
  return "is acknowledged, and neither applied, waiting nor in quarantine";
}

async function missingEffect(world: World): Promise<Missing> {
  const { journal, destinations } = world;
  const owed = await owedEffects(world, await world.database.bookings());
  const entries = await openEntries(world);
  const arrived = new Set(
    journal.calls.filter(({ status }) => status === 200).map(({ effect }) => effectName(effect)),
  );
  const line = (destination: DestinationName, key: string | undefined): string => `${destination} ${key}`;
  const held = new Set(
    entries.flatMap(({ effect, row }) => (effect === undefined ? [] : line(effect.destination, row.key))),
  );
  for (const { effect, key } of owed) {
    const isRefused = effect.odd && typeof destinations.moods[effect.destination] === "number";
    if (isRefused) held.add(line(effect.destination, key));
  }
  const open = owed.filter(({ effect, key, outcome }) => {
    const mood = destinations.moods[effect.destination];
    if ((typeof mood === "string" && mood !== "well") || held.has(line(effect.destination, key)))
      return false;
    if (outcome !== undefined) return outcome === "waiting" || outcome === "unknown";
    return (
      !arrived.has(effectName(effect)) &&
      !journal.discardedEffects.has(effectName(effect)) &&
      effect.lifetimeMs === undefined
    );
  });
  if (open.length === 0) return undefined;
  const { effect, outcome } = open[0]!;
  return {
    id: effect.of,
    detail: `${effectName(effect)} is ${outcome ?? "not sent"}; ${open.length} are open`,
  };
}
