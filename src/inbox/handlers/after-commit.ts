import { InboxError } from "../../errors.ts";
import { errorHider } from "../../message/hide-in-errors.ts";
import { showValue } from "../../util/show-value.ts";
import { inTurn, outsideHandlers } from "../../orm/handler-scope.ts";
import { markWaiter } from "../../util/awaited.ts";
import type { KeyTurn } from "../attempt/key-turn.ts";
import { CallbackScope } from "../calls/nested-call.ts";
import { keyOf, type Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Lane } from "../worker/lanes.ts";
import { asCaller } from "./as-caller.ts";
import { waitForHandler } from "./wait-for-handler.ts";

/** A function that a handler gave to `afterCommit`. It is forgotten with the work of a transaction that does not commit. */
export interface CommitCallback {
  readonly call: () => unknown;
  /** `undefined` for a batch handler. */
  readonly item: Item | undefined;
}

/** Checks a call of `afterCommit`, and returns its function. `settled`: whether the handler has ended. */
export function checkCallback(call: () => unknown, settled: boolean): () => unknown {
  if (settled) throw new InboxError("transaction-sealed", "Call afterCommit before the handler ends.");
  if (typeof call !== "function")
    throw new InboxError("invalid-handler", "afterCommit takes a function: afterCommit(() => notify()).");
  return call;
}

/**
 * Calls the callbacks of a transaction, one after another. Call it only after the server has confirmed the commit. Once
 * they have taken `handlerTimeoutMs` together, or the process must stop, the rest are started without waiting. Never rejects.
 */
export async function runAfterCommit(
  context: LaneContext,
  callbacks: readonly CommitCallback[],
  { turn, lane }: { readonly turn: KeyTurn | undefined; readonly lane: Lane | undefined },
): Promise<void> {
  // A replay that stores no effects must not repeat those of callbacks either.
  if (context.settings.outbox.gate !== undefined) return;
  const run = (): Promise<boolean> =>
    waitForHandler(context, (over) =>
      turn !== undefined && turn.batch.length > 1 && callbacks[0]!.item !== undefined
        ? runByKey(context, callbacks, { turn, over })
        : runInOrder(context, callbacks, { turn, over }),
    );
  // Without a turn, a call from a callback looks like any other call, and would wait for this lane.
  const leavesLane = turn === undefined && context.keeper === undefined;
  if (!(await (leavesLane && lane !== undefined ? lane.aside(run, () => true) : run()))) return;
  const { settings, name } = context;
  const text = `The afterCommit callbacks of consumer ${showValue(name.consumer)} took longer than ${settings.handlerTimeoutMs} ms. The inbox no longer waits for them.`;
  settings.log.repeated("warn", "slow afterCommit", text);
}

/**
 * Ends a shared turn key by key, as own transactions would end. A callback that calls the inbox may need a later key, so the callbacks of
 * the other keys do not wait for it.
 */
async function runByKey(
  context: LaneContext,
  callbacks: readonly CommitCallback[],
  { turn, over }: { readonly turn: KeyTurn; readonly over: Promise<void> },
): Promise<void> {
  const byKey = Map.groupBy(callbacks, ({ item }) => keyOf(item!) ?? item!);
  const lists = [...byKey.values()];
  const parts = turn.divide(
    context,
    lists.map((list) => list[0]!.item!),
  );
  const running: Promise<void>[] = [];
  for (const [at, part] of parts.entries())
    await new Promise<void>((goOn) => {
      part.onCall = goOn;
      running.push(runInOrder(context, lists[at]!, { turn: part, over }).then(() => (part.end(), goOn())));
    });
  await Promise.all(running);
}

/** Resolves when all callbacks have ended, also those that were skipped because they wait for a call that needs the turn's key. */
async function runInOrder(
  context: LaneContext,
  callbacks: readonly CommitCallback[],
  { turn, over }: { readonly turn: KeyTurn | undefined; readonly over: Promise<void> },
): Promise<void> {
  const skipped: Promise<void>[] = [];
  const afterLast: (() => void)[] = [];
  for (const callback of callbacks)
    await new Promise<void>((goOn) => {
      const scope = turn && new CallbackScope(turn);
      const running = asCaller(callback.item, () => inTurn(scope, () => runOne(context, callback)));
      void running.then(() => {
        if (scope !== undefined) scope.isRunning = false;
        goOn();
      });
      void over.then(goOn);
      if (turn === undefined) return;
      turn.skipCallback = () => {
        skipped.push(running);
        goOn();
        return new Promise((resolve) => afterLast.push(resolve));
      };
    });
  if (turn !== undefined) turn.skipCallback = undefined;
  for (const resolve of afterLast) resolve();
  if (skipped.length > 0) await Promise.race([Promise.all(skipped), over]);
}

async function runOne({ settings, name, store }: LaneContext, { call, item }: CommitCallback): Promise<void> {
  try {
    // A lazy query is sent by its `then`, which must not count as a call of a handler either.
    await outsideHandlers(() => Promise.resolve(call()));
  } catch (thrown) {
    const { error } = errorHider(item ? [item.message] : [], store.hidden)({ error: thrown });
    const subject = item === undefined ? "a batch" : `message ${showValue(item.id)}`;
    const text = `Consumer ${showValue(name.consumer)} applied ${subject}, but its afterCommit callback failed and is not called again`;
    settings.log.failed("afterCommit", text, error, "error");
  }
}
markWaiter(runOne);
