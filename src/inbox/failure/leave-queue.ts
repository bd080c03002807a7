import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { claimFromQueue } from "../claim/claim-from-queue.ts";
import { isDone, type Known } from "../claim/known.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Ending } from "../path/steps.ts";

/**
 * Takes those of the messages out of the waiting queue that need no work any more, and resolves with their endings. If that
 * fails, they stay there and are taken again. Never rejects.
 */
export async function leaveQueue(context: LaneContext, known: readonly Known[]): Promise<readonly Ending[]> {
  const done = known.filter(({ item, as }) => item.pending !== undefined && isDone(as));
  if (done.length === 0) return [];
  const { store, name, settings } = context;
  let tx: LaneTransaction | undefined;
  try {
    tx = await store.begin(name, settings.transaction);
    const open = new Set((await claimFromQueue.claim(context, tx, itemsOf(done))).open);
    const held = done.filter(({ item }) => open.has(item));
    const superseded = held.filter(({ as }) => as === "superseded");
    const applied = held.filter(({ as }) => as !== "superseded");
    if (superseded.length > 0) await tx.finish(itemsOf(superseded), "superseded");
    if (applied.length > 0) await tx.finish(itemsOf(applied));
    await tx.commit();
    return done.map(({ item, as }) =>
      open.has(item)
        ? { item, processed: { outcome: as as "duplicate" | "superseded", settle: "ack" } }
        : { item, staysIn: "queue" },
    );
  } catch (error) {
    await tx?.rollback(error);
    return done.map(({ item }) => ({ item, staysIn: "queue" }));
  }
}

const itemsOf = (known: readonly Known[]): readonly Item[] => known.map(({ item }) => item);
