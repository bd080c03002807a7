import type { ClaimTransaction } from "../../store/transaction/lane-transaction.ts";
import { claimById } from "./claim-by-id.ts";
import type { Claiming } from "./claiming.ts";
import { findParked } from "./parked.ts";

/**
 * For handlers whose repetition changes nothing: every message is new, and no row says that it is done. Only if a
 * key is blocked, the batch is claimed by id, because messages that wait need their ids in the ledger.
 */
export function claimNothing(): Claiming<ClaimTransaction> {
  let byId = false;
  return {
    async claim(context, tx, batch) {
      tx.claimNothing();
      const behind = await findParked(context, tx, batch);
      byId = behind.size > 0;
      if (!byId) return { open: batch, behind, known: [], doubtful: [] };
      await tx.forgetApplied(batch);
      return claimById.claim(context, tx, batch);
    },
    release: (tx, work) => (byId ? claimById.release(tx, work) : Promise.resolve()),
    finish: () => undefined,
  };
}
