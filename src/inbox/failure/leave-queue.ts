import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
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
    const gone = await tx.hold(
      done.flatMap(({ item: { digest, pending } }) =>
        pending === undefined ? [] : [{ digest, lease: pending.grant, position: pending.position }],
      ),
    );
    const held = done.filter(({ item }) => !gone.has(item.digest));
    const superseded = held.filter(({ as }) => as === "superseded");
    const applied = held.filter(({ as }) => as !== "superseded");
    if (superseded.length > 0) await tx.finish(itemsOf(superseded), "superseded");
    if (applied.length > 0) await tx.finish(itemsOf(applied));
    await tx.commit();
    return done.map(({ item, as }) =>
      gone.has(item.digest)
        ? { item, staysIn: "queue" }
        : { item, processed: { outcome: as as "duplicate" | "superseded", settle: "ack" } },
    );
  } catch (error) {
    await tx?.rollback(error);
    return done.map(({ item }) => ({ item, staysIn: "queue" }));
  }
}

const itemsOf = (known: readonly Known[]): readonly Item[] => known.map(({ item }) => item);
