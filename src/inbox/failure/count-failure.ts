import { ignore } from "../../errors.ts";
import { isStoreAway } from "../../store/outage.ts";
import {
  forgetAwaited,
  forgetHeld,
  recordAttempt,
  recordUncounted,
  type AttemptCount,
} from "../../store/queue/attempts.ts";
import { ignoring } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { isAnsweredNo, storesNothing } from "../stored-webhooks/webhook-rules.ts";
import type { Failure } from "./failure.ts";
import { storedError } from "./stored-error.ts";

/** Only the ledger can tell later that a message has been applied. Nothing is lost if a copy that no handler takes does not come again. */
export const canBeAwaited = (context: LaneContext, item: Item): boolean =>
  context.settings.protect.kind === "ids" && ignoring(context, item) !== true;

const isAwaited = (context: LaneContext, item: Item, error: Error): boolean =>
  context.keeper === undefined && canBeAwaited(context, item) && !isAnsweredNo(item, error);

/** Records a failed attempt that counts. Resolves with how many there are now. */
export const countFailure = (
  context: LaneContext,
  item: Item,
  { code, error, permanent }: Failure,
): Promise<AttemptCount> =>
  recordAttempt(context.store, context.name, {
    ...item,
    code,
    error: storedError(context.store, error),
    isAwaited: isAwaited(context, item, error) && !(permanent && storesNothing(item)),
  });

/** Records a failed attempt that does not count, so that people see that the message waits for its sender. Never rejects. */
export async function noteUncounted(
  context: LaneContext,
  item: Item,
  { code, error }: Failure,
): Promise<void> {
  if (!isAwaited(context, item, error) || code === "handler-deferred" || isStoreAway(error)) return;
  const attempt = { ...item, code, error: storedError(context.store, error) };
  await recordUncounted(context.store, context.name, attempt).catch(warnIn(context));
}

/** After a final answer, the sender does not come again, so its earlier failures must not be reported. Never rejects. */
export const awaitNoLonger = (context: LaneContext, { digest }: Item): Promise<void> =>
  forgetAwaited(context.store, context.name.consumer, digest).catch(warnIn(context));

const held = new WeakSet<Item>();

/** Records that a failed message waits `delayMs` in its lane, so that people see it until it has an outcome. Never rejects. */
export async function noteHeld(
  context: LaneContext,
  item: Item,
  { code, error, delayMs }: Failure & { readonly delayMs: number },
): Promise<void> {
  if (code === "handler-deferred" || isStoreAway(error)) return;
  const { store, name, settings } = context;
  if (!held.has(item)) {
    held.add(item);
    const { onSettled } = item;
    // Only `ids()` leaves a trace of the success. If this is not deleted, it ends by its time.
    item.onSettled = (processed) => {
      forgetHeld(store, name.consumer, item.digest).catch(ignore);
      onSettled(processed, item);
    };
  }
  const withinMs = delayMs + settings.handlerTimeoutMs;
  const attempt = { ...item, code, error: storedError(store, error), withinMs };
  await recordUncounted(store, name, attempt).catch(warnIn(context));
}

const warnIn =
  ({ settings }: LaneContext) =>
  (cause: unknown): void =>
    settings.log.failed("uncounted", "A failure could not be recorded", cause);
