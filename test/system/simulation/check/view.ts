import { consumer, type DestinationName } from "../protocol.ts";
import type { Setup } from "../setup.ts";
import type { Booking } from "../world/database.ts";
import type { Mood } from "../world/destinations.ts";
import type { Journal, Sent } from "../world/journal.ts";
import { openEntries, type Entry } from "../world/operator.ts";
import type { Pause, World } from "../world/world.ts";
import { owedEffects, type Owed } from "./effects.ts";

/** All that the checks look at. It is plain data, so a test can make it up. */
export interface View {
  readonly setup: Setup;
  readonly journal: Journal;
  readonly bookings: readonly Booking[];
  readonly entries: readonly Entry[];
  readonly owed: readonly Owed[];
  readonly paused: boolean;
  readonly pauses: readonly Pause[];
  readonly broken: boolean;
  readonly moods: Readonly<Record<DestinationName, Mood>>;
}

/** Reads the tables. `effects`: whether to ask for the outcomes of effects, too. */
export async function viewOf(world: World, effects = true): Promise<View> {
  const { setup, journal, paused, pauses, broken } = world;
  const bookings = await world.database.bookings();
  const owed = effects ? await owedEffects(world, bookings) : [];
  const entries = await openEntries(world);
  return { setup, journal, bookings, entries, owed, paused, pauses, broken, moods: world.destinations.moods };
}

/** The messages that are neither done nor wait for a decision. */
export function openMessages(view: View): Sent[] {
  const { setup, journal, entries } = view;
  const parks = setup.order !== "skip" && setup.protect !== "versions";
  const heldKeys = entries
    .filter(({ message, row }) => parks && message?.role === "original" && row.code !== "payload-conflict")
    // A webhook that fails holds up nothing.
    .filter(({ message }) => message!.way !== "http")
    .map(({ message }) => message!.body.key);
  return [...journal.sent.values()].filter(
    (sent) =>
      !heldKeys.includes(sent.body.key) &&
      (sent.acknowledgedAt === undefined ? sent.isDeclined !== true : !isDone(view, sent)),
  );
}

/** Whether a message is applied, needs nothing, is discarded, or is in quarantine. */
export function isDone({ setup, bookings, entries }: View, sent: Sent): boolean {
  const { body, role, decision, repairedAs } = sent;
  if (repairedAs !== undefined && !entries.some(({ message }) => message === sent))
    return bookings.some(({ id }) => id === body.event);
  if (decision?.kind === "discard" || entries.some(({ message }) => message === sent)) return true;
  // docs/advanced/ignored-copies.md: a copy that no handler takes is never a conflict.
  if (body.type === "viewed" && role !== "nameless") return true;
  if (role !== "original") return false;
  return bookings.some(
    ({ by, id, key, version }) =>
      by === consumer &&
      (id === body.id || (setup.protect === "versions" && key === body.key && version > body.version)),
  );
}
