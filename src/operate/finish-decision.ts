import type { StoreCore } from "../store/connection.ts";
import { carryOut } from "../store/quarantine/decide.ts";
import { findDecision, type Decision } from "../store/quarantine/decision.ts";
import type { DecideManyOptions } from "./admin-types.ts";

/** Carries out a recorded decision about many entries, until it is finished or the signal aborts. */
export async function finishDecision(
  store: StoreCore,
  id: string,
  { onProgress, signal }: DecideManyOptions,
): Promise<Decision> {
  for (let finished = false; !finished && signal?.aborted !== true;) {
    finished = await carryOut(store, id);
    onProgress?.(await findDecision(store, id));
  }
  return findDecision(store, id);
}
