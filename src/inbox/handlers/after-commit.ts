import { InboxError } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import { showValue } from "../../message/show-value.ts";
import { outsideHandlers } from "../../orm/handler-scope.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { waitForHandler } from "./wait-for-handler.ts";

/** A function that a handler gave to `afterCommit`. It is forgotten with the work of a transaction that does not commit. */
export interface CommitCallback {
  readonly call: () => unknown;
  /** `undefined` for a batch handler. */
  readonly item: Item | undefined;
}

/** Checks a call of `afterCommit`. `settled`: whether the handler has ended. */
export function commitCallback(
  call: () => unknown,
  item: Item | undefined,
  settled: boolean,
): CommitCallback {
  if (settled) throw new InboxError("transaction-sealed", "Call afterCommit before the handler ends.");
  if (typeof call !== "function")
    throw new InboxError("invalid-handler", "afterCommit takes a function: afterCommit(() => notify()).");
  return { call, item };
}

/**
 * Calls the callbacks of a transaction, one after another. Call it only after the server has confirmed the commit. Once they
 * have taken `handlerTimeoutMs` together, or the process must stop, the rest are started without waiting. Never rejects.
 */
export async function runAfterCommit(
  context: LaneContext,
  callbacks: readonly CommitCallback[],
): Promise<void> {
  // A replay that stores no effects must not repeat those of callbacks either.
  if (context.settings.outbox.gate !== undefined) return;
  const timedOut = await waitForHandler(context, async (over) => {
    for (const callback of callbacks) await Promise.race([runOne(context, callback), over]);
  });
  if (!timedOut) return;
  const { settings, name } = context;
  const text = `The afterCommit callbacks of consumer ${showValue(name.consumer)} took longer than ${settings.handlerTimeoutMs} ms. The inbox no longer waits for them.`;
  settings.log.repeated("warn", "slow afterCommit", text);
}

async function runOne({ settings, name }: LaneContext, { call, item }: CommitCallback): Promise<void> {
  try {
    await outsideHandlers(call);
  } catch (error) {
    const subject = item === undefined ? "a batch" : `message ${showValue(item.id)}`;
    const text = `Consumer ${showValue(name.consumer)} applied ${subject}, but its afterCommit callback failed and is not called again: ${errorToLog(error)}`;
    settings.log.repeated("error", "afterCommit", text);
  }
}
