import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { isDone, type Known } from "../claim/known.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { settle } from "../settle.ts";
import { leave } from "./blocked-keys.ts";

/**
 * Takes those of the messages out of the waiting queue that need no work any more, and settles them. If that
 * fails, they stay there and are taken again. Never rejects.
 */
export async function leaveQueue(context: LaneContext, known: readonly Known[]): Promise<void> {
  const done = known.filter(({ item, as }) => item.pending !== undefined && isDone(as));
  if (done.length === 0) return;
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
    for (const { item, as } of held)
      settle(context, item, { outcome: as as "duplicate" | "superseded", settle: "ack" });
    for (const { item } of done) if (gone.has(item.digest)) leave(context, item);
  } catch (error) {
    await tx?.rollback(error);
    for (const { item } of done) leave(context, item);
  }
}

const itemsOf = (known: readonly Known[]): readonly Item[] => known.map(({ item }) => item);
