import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { claimingFor, type Claimed, type Claiming } from "./claiming.ts";

/** Finds out which messages are new, by a claim that is rolled back. Resolves with `undefined` if that fails. */
export async function peekAtClaims(
  context: LaneContext,
  batch: Batch,
  claiming: Claiming = claimingFor(context, batch),
): Promise<Claimed | undefined> {
  const { store, name, settings } = context;
  let tx: LaneTransaction | undefined;
  try {
    tx = await store.begin(name, settings.transaction);
    return await claiming.claim(context, tx, batch);
  } catch {
    return undefined;
  } finally {
    await tx?.rollback();
  }
}
