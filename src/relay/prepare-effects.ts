import { isDerivedEffectId } from "../outbox/effect-id.ts";
import type { StoreCore } from "../store/connection.ts";
import { withDeadlines, type TakenEffect } from "../store/effects/deadlines.ts";
import { reserveIds } from "../store/effects/shared-ids.ts";
import type { TakenMessage } from "../store/queue/take.ts";
import type { DestinationSettings } from "./destination-settings.ts";

/** Finds out what must be known before effects are sent: until when they may be, and under which key. */
export async function prepareEffects(
  store: StoreCore,
  { name, destination }: DestinationSettings,
  effects: readonly TakenMessage[],
): Promise<readonly TakenEffect[]> {
  if (effects.length === 0) return [];
  const [timed, shared] = await Promise.all([
    withDeadlines(store, effects),
    reserveIds(store, name, destination.sendsIdAsKey === true ? effects.filter(mayShareId) : []),
  ]);
  return timed.map((taken) => (shared.has(taken.position) ? { ...taken, sharesId: true } : taken));
}

/** An effect of a tenant is sent under its digest anyway, and an id that follows from a message names its consumer. */
const mayShareId = ({ tenant, id }: TakenMessage): boolean => tenant === "" && !isDerivedEffectId(id);
