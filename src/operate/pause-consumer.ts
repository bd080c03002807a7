import type { StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { recordPartPause, type Pausable } from "../store/queue/part-pauses.ts";
import { recordPause } from "../store/queue/pauses.ts";
import { checkedDecider } from "./decider.ts";
import { refuseUnknown } from "./known-names.ts";
import { findPart } from "./pause-part.ts";

/** Throws `invalid-option` for a name that neither the store's own consumer nor any process has used. */
export async function checkConsumer(store: StoreCore, name: string): Promise<void> {
  if (store.routes?.[0]?.consumer !== name) await refuseUnknown(store, { kind: "consumer", name });
}

/** Pauses or resumes a consumer, a route or a destination. Resolves with false if it was in that state already. */
export async function setPause(
  store: StoreCore,
  { kind, what }: { readonly kind: "pause" | "resume"; readonly what: string | Pausable },
  decider: Decider,
): Promise<boolean> {
  const checked = checkedDecider(decider);
  if (typeof what === "object" && what !== null)
    return recordPartPause(store, { kind, part: await findPart(store, what) }, checked);
  await checkConsumer(store, what);
  return recordPause(store, { kind, consumer: what }, checked);
}
