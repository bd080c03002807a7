import { invalidOption } from "../errors.ts";
import { showList, showValue } from "../message/show-value.ts";
import type { StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { knownConsumers, recordPause } from "../store/queue/pauses.ts";
import { checkedDecider } from "./decider.ts";

/** Throws `invalid-option` for a name that no process has used, because a typing error would pause nothing. */
export async function checkConsumer(store: StoreCore, consumer: string): Promise<void> {
  const known = await knownConsumers(store);
  if (known.includes(consumer)) return;
  const others = known.length === 0 ? "" : ` There are: ${showList(known.map((name) => showValue(name)))}.`;
  throw invalidOption(`No consumer ${showValue(consumer)} has used this inbox.${others}`);
}

/** Pauses or resumes a consumer. Resolves with false if it was in that state already. */
export async function pauseConsumer(
  store: StoreCore,
  request: { readonly kind: "pause" | "resume"; readonly consumer: string },
  decider: Decider,
): Promise<boolean> {
  const checked = checkedDecider(decider);
  await checkConsumer(store, request.consumer);
  return recordPause(store, request, checked);
}
