import { changeMessage } from "../../message/create-message.ts";
import type { Fingerprint } from "../../message/fingerprint.ts";
import { scopeIn, secondIdOf } from "../../message/id-scope.ts";
import { identityDigest } from "../../message/identity.ts";
import { isRejected } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import { findDecided } from "../../store/replay/find-decisions.ts";
import { findRecords } from "../../store/replay/find-records.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** Whether an event of another scope may have the id of this one. See `IdScope`. */
export const hasSecondId = ({ message, id, pending, position }: Item): boolean =>
  (secondIdOf(message) ?? id) !== id && pending === undefined && position === undefined;

/** Gives an item and its message another id. Returns `false` if that id cannot be stored. */
export function changeId({ name, inFlight }: LaneContext, item: Item, id: string): boolean {
  const message = changeMessage(item.message, { id });
  if (isRejected(message)) return false;
  const digest = identityDigest(name.consumer, message);
  if (digest !== item.digest) inFlight.keepPlace(item);
  Object.assign(item, { message, id, digest });
  return true;
}

/**
 * Call it when the id of an item has turned out to be taken. `taken`: an event of another scope has that id, so the item has its second id
 * now, and must be tried again. `repaired`: it is a duplicate of a repaired entry. `kept`: nothing has changed. Rejects if the store does.
 */
export async function takeSecondId(context: LaneContext, item: Item): Promise<"taken" | "repaired" | "kept"> {
  const { store, name } = context;
  if (!hasSecondId(item) || context.role !== "own") return "kept";
  const { message, digest, tenant, producer } = item;
  const id = secondIdOf(message)!;
  const isOwn = (payload: Fingerprint): boolean => hasPayload(message, payload);
  const digests = [digest, identityDigest(name.consumer, { tenant, producer, id })];
  const [first, second] = await findRecords(store, digests);
  if (second === undefined) {
    if (first === undefined || first.payloads.some(isOwn)) return "kept";
    const scope = scopeIn(first.payloads[0]!.mode);
    if (scope === scopeIn(item.fingerprint.mode)) return "kept";
    // Release 0.6.0 has put such events into quarantine as conflicts. That entry decides, or its repair would apply the event again.
    const { open, repaired, discarded } = (await findDecided(store, [digest]))[0]!;
    if (repaired.some(isOwn)) return "repaired";
    if (open.some(isOwn) || discarded.some(isOwn)) return "kept";
    // Without a scope, the row may be this very event with another payload.
    if (scope === undefined) return "kept";
  }
  return changeId(context, item, id) ? "taken" : "kept";
}
