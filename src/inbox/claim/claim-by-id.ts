import { ignore } from "../../errors.ts";
import type { ClaimTransaction } from "../../store/transaction/lane-transaction.ts";
import { storedMessage } from "../stored-message.ts";
import { withResults } from "./kept-results.ts";
import type { Claiming } from "./claiming.ts";
import { judge } from "./known.ts";
import { findParked, nothing } from "./parked.ts";

/**
 * The usual way: inserts the messages' ids into the ledger. An id that is there already is known. The
 * inserted rows are the mark that the messages are done, so nothing is left to finish.
 */
export const claimById: Claiming<ClaimTransaction> = {
  async claim(context, tx, batch) {
    const claiming = tx.claim(batch);
    // A key can stay parked for days. Meanwhile, workers send this question with the claim, and save a round trip.
    const asked =
      context.lastClaim.keysParked && context.keeper !== undefined
        ? findParked(context, tx, batch)
        : undefined;
    asked?.catch(ignore);
    const { notNew, keysParked } = await claiming;
    context.lastClaim.keysParked = keysParked;
    if (notNew.length === 0 && !keysParked && asked === undefined)
      return { open: batch, behind: nothing, known: [], doubtful: [] };
    const { fresh, known, doubtful } = judge(batch, notNew);
    const parked = await (asked ?? findParked(context, tx, keysParked ? fresh : []));
    return {
      open: fresh,
      behind: parked.size === 0 ? parked : new Set(fresh.filter((item) => parked.has(item))),
      known: await withResults(context, tx, known),
      doubtful,
    };
  },
  async release(tx, { behind, left, unreadable }) {
    if (behind.length > 0) await tx.storeBehind(behind.map(storedMessage));
    const unclaimed = [...left, ...unreadable.map(({ item }) => item)];
    if (unclaimed.length > 0) await tx.unclaim(unclaimed);
  },
  finish: () => undefined,
};
