import { errorToLog, errorToStore } from "../../message/error-text.ts";
import { isStoreAway } from "../../store/outage.ts";
import { recordAttempt, recordAwaited, type AttemptCount } from "../../store/queue/attempts.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Failure } from "./failure-policy.ts";

/** Only the ledger can tell later that such a message has been applied. */
const isAwaited = ({ failures, settings }: LaneContext): boolean =>
  !failures.keepsMessages && settings.protect.kind === "ids";

/** Records a failed attempt that counts. Resolves with how many there are now. */
export const countFailure = (
  context: LaneContext,
  item: Item,
  { code, error }: Failure,
): Promise<AttemptCount> =>
  recordAttempt(context.store, context.name, {
    ...item,
    code,
    error: errorToStore(error),
    isAwaited: isAwaited(context),
  });

/** Records a failed attempt that does not count, so that people see that the message waits for its sender. Never rejects. */
export async function noteUncounted(
  context: LaneContext,
  item: Item,
  { code, error }: Failure,
): Promise<void> {
  if (!isAwaited(context) || code === "handler-deferred" || isStoreAway(error)) return;
  try {
    await recordAwaited(context.store, context.name, { ...item, code, error: errorToStore(error) });
  } catch (cause) {
    context.settings.log.repeated(
      "warn",
      "uncounted",
      `A failure could not be recorded: ${errorToLog(cause)}`,
    );
  }
}
