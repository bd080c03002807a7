import { invalidOption } from "../errors.ts";
import { showList, showValue } from "../util/show-value.ts";
import type { StoreCore } from "../store/connection.ts";
import type { Decider } from "../store/quarantine/decision.ts";
import { recordPartPause, type Pausable } from "../store/queue/part-pauses.ts";
import { knownConsumers, recordPause } from "../store/queue/pauses.ts";
import { checkedDecider } from "./decider.ts";
import { findPart } from "./pause-part.ts";
import { findSchemas } from "../store/many-schemas/find-schemas.ts";

/** Throws `invalid-option` for a name that no process has used, because a typing error would pause nothing. */
export async function checkConsumer(store: StoreCore, consumer: string): Promise<void> {
  const known = await knownConsumers(store);
  if (known.includes(consumer) || (await usesOtherSchema(store, consumer))) return;
  const others = known.length === 0 ? "" : ` There are: ${showList(known.map((name) => showValue(name)))}.`;
  throw invalidOption(`No consumer ${showValue(consumer)} has used this inbox.${others}`);
}

/** With many schemas, calls such as `process` leave no trace in the schema `inbox`, whose pause holds for all. */
async function usesOtherSchema(store: StoreCore, consumer: string): Promise<boolean> {
  if (store.schema !== "inbox") return false;
  for (const schema of await findSchemas(store.driver)) {
    // This role may not read the schemas of other applications.
    const known = await knownConsumers({ ...store, schema }).catch((): readonly string[] => []);
    if (known.includes(consumer)) return true;
  }
  return false;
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
