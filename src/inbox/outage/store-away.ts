import { causes, InboxError } from "../../errors.ts";
import { ping } from "../../store/ping.ts";
import type { Store } from "../../store/store.ts";
import { isStoreAway } from "../failure/classify-error.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { failUncounted } from "../failure/not-at-fault.ts";

/**
 * For a batch that met a database that is away, so no message is at fault. Waits for it if it may, and tries
 * the same again.
 */
export async function storeAway(
  context: LaneContext,
  batch: Batch,
  error: unknown,
): Promise<readonly Batch[]> {
  await context.witness?.close();
  if (context.signal?.aborted === true) {
    // The stop closes connections itself, so this says nothing about the database.
    failUncounted(
      context,
      batch,
      new InboxError("interrupted", "The process is stopping.", { cause: error }),
    );
    return [];
  }
  if (await context.waitForStore(error)) return [batch];
  failUncounted(context, batch, error);
  return [];
}

/**
 * Whether an error means that the inbox's own database is away. It may come from another database that the
 * handler uses: then the inbox's database answers, and the lanes continue with other messages.
 */
export async function isOwnStoreAway(context: LaneContext, error: unknown): Promise<boolean> {
  if (!isStoreAway(error)) return false;
  for (const link of causes(error)) if (link instanceof InboxError) return true;
  if (!(await storeAnswers(context.store))) return true;
  await context.afterOutage();
  return false;
}

export const storeAnswers = (store: Store): Promise<boolean> =>
  ping(store).then(
    () => true,
    () => false,
  );
