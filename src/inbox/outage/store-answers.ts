import { causes, hasCode, InboxError } from "../../errors.ts";
import { ping } from "../../store/ping.ts";
import type { Store } from "../../store/store.ts";
import { isStoreAway } from "../failure/classify-error.ts";
import type { LaneContext } from "../lane-context.ts";

/**
 * Whether an error means that the inbox's own database is away. It may come from another database that the
 * handler uses: then the inbox's database answers, and the lanes continue with other messages.
 */
export async function isOwnStoreAway(context: LaneContext, error: unknown): Promise<boolean> {
  if (!isStoreAway(error)) return false;
  // A full disk may first show in a handler's table.
  void context.outage.suspect();
  // A call that the handler has made uses another connection.
  if (!hasCode(error, "deliver-again") && causes(error).some((link) => link instanceof InboxError))
    return true;
  if (!(await storeAnswers(context.store))) return true;
  await context.afterOutage();
  return false;
}

export const storeAnswers = (store: Store): Promise<boolean> =>
  ping(store).then(
    () => true,
    () => false,
  );
