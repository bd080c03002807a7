import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { settleDoubtful } from "../failure/quarantine-doubtful.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { claimingFor, type Claimed, type Claiming } from "./claiming.ts";
import { answerKnown } from "./known.ts";

/**
 * Answers the messages that were applied before, and returns the new ones without running them: the claim is
 * rolled back. Returns all if that fails. Never rejects.
 */
export async function settleKnown(
  context: LaneContext,
  batch: Batch,
  claiming: Claiming = claimingFor(context, batch),
): Promise<Batch> {
  const { store, name, settings } = context;
  let tx: LaneTransaction | undefined;
  let claimed: Claimed;
  try {
    tx = await store.begin(name, settings.transaction);
    claimed = await claiming.claim(context, tx, batch);
  } catch {
    return batch;
  } finally {
    await tx?.rollback();
  }
  answerKnown(context, claimed.known);
  const open = new Set([...claimed.open, ...(await settleDoubtful(context, claimed.doubtful))]);
  return batch.filter((item) => open.has(item));
}
