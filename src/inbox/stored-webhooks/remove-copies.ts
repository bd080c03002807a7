import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { isDone, type Known } from "../claim/known.ts";
import type { LaneContext } from "../lane-context.ts";

/**
 * Removes the copies of repeated webhooks that need no work, because their version or a newer one was applied meanwhile.
 * Such a copy would be reported as failing until it is due. If this fails, a worker removes it then. Never rejects.
 */
export async function removeCopies(
  { store, name, settings }: LaneContext,
  known: readonly Known[],
): Promise<void> {
  const done = known.flatMap(({ item: { copy }, as }) =>
    copy !== undefined && isDone(as) ? [{ ...copy, as }] : [],
  );
  if (done.length === 0) return;
  let tx: LaneTransaction | undefined;
  try {
    tx = await store.begin(name, settings.transaction);
    const held = await tx.holdCopies(done);
    for (const copy of done)
      if (held.get(copy.digest)?.position === copy.position)
        await tx.finish([copy], copy.as === "superseded" ? "superseded" : "applied");
    await tx.commit();
  } catch (error) {
    await tx?.rollback(error);
    settings.log.failed("outdated copy", "An outdated copy of a webhook stays until it is due", error);
  }
}
