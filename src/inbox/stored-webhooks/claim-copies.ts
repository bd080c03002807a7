import { ignore } from "../../errors.ts";
import { hasPayload } from "../../message/same-payload.ts";
import type { HeldCopy } from "../../store/queue/webhook-copies.ts";
import type { ClaimTransaction, LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { claimById } from "../claim/claim-by-id.ts";
import type { Claimed, Claiming } from "../claim/claiming.ts";
import { needsOwnPlace, placesOf } from "./own-place.ts";
import { findParked } from "../claim/parked.ts";

/**
 * Lets a message take the place of the copy that its failed delivery has left in the waiting queue. The transaction locks the copy, and
 * removes it with its commit. So the repeat and a worker never both apply it, and the copy stays if the repeat fails too.
 *
 * `asksAlways`: `from` does not read the ledger, so it cannot tell that there may be a copy. The question then travels in its first statement.
 */
export function withCopies(from: Claiming<ClaimTransaction>, asksAlways: boolean): Claiming {
  return {
    async claim(context, tx, batch) {
      for (const item of batch) item.copy = undefined;
      const asked = asksAlways
        ? tx.holdCopies(batch.flatMap(placesOf).map((digest) => ({ digest })))
        : undefined;
      asked?.catch(ignore);
      const claimed = await from.claim(context, tx, batch);
      if (asked === undefined && claimed.known.length === 0) return claimed;
      const stored = claimed.known.flatMap(({ item, as }) => (as === "stored" ? [item] : []));
      if (asked === undefined && stored.length === 0) return claimed;
      const copies = await (asked ?? tx.holdCopies(stored));
      return copies.size === 0 ? claimed : take(context, tx, { batch, claimed, stored, copies });
    },
    // The id of a copy stays in the ledger.
    release: (tx, { behind, left, unreadable }) =>
      from.release(tx, {
        behind,
        left: left.filter((item) => !hasCopy(item)),
        unreadable: unreadable.filter(({ item }) => !hasCopy(item)),
      }),
    finish: (tx, { ran }) =>
      ran.some(hasCopy) ? tx.finish(ran.flatMap(({ copy }) => copy ?? [])) : undefined,
  };
}

/** `claimById`, which also lets a repeated webhook take the place of its copy. */
export const claimByIdOrCopy: Claiming = withCopies(claimById, false);

const hasCopy = ({ copy }: Item): boolean => copy !== undefined;

interface Found {
  readonly batch: Batch;
  readonly claimed: Claimed;
  readonly stored: Batch;
  readonly copies: ReadonlyMap<string, HeldCopy>;
}

/** Gives each copy to its message. If an earlier message blocks the key, the copy goes on waiting. */
async function take(
  context: LaneContext,
  tx: LaneTransaction,
  { batch, claimed, stored, copies }: Found,
): Promise<Claimed> {
  const copyOf = (item: Item): HeldCopy | undefined => {
    const { fingerprint, message } = item;
    const isOwn = ({ fingerprint: kept, source }: HeldCopy): boolean =>
      (kept.digest === fingerprint.digest || hasPayload(message, kept)) &&
      (!needsOwnPlace(context, item) || context.settings.route.names.includes(source));
    return placesOf(item)
      .flatMap((digest) => copies.get(digest) ?? [])
      .find(isOwn);
  };
  const parked = await findParked(context, tx, context.lastClaim.keysParked ? stored : []);
  for (const item of [...stored, ...claimed.open]) if (!parked.has(item)) item.copy = copyOf(item);
  const open = new Set(claimed.open);
  return {
    ...claimed,
    open: batch.filter((item) => open.has(item) || hasCopy(item)),
    known: claimed.known.filter(({ item }) => !hasCopy(item)),
  };
}
