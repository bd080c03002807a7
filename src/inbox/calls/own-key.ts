import { setImmediate as nextTurn } from "node:timers/promises";
import type { Log } from "../../observe/log.ts";
import { showsAwaits } from "../../util/awaited.ts";
import { within } from "../../util/within.ts";
import { KeyTurn, shortWaitMs } from "../attempt/key-turn.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { NestedCall } from "./nested-call.ts";

const unseenWait =
  "A handler or callback has passed on a message with its own key and has not ended since. The inbox cannot see it awaiting that call, " +
  "but runs the message now, so the two may overlap. Await the call with a native await, or use accept or the outbox.";

interface Held {
  readonly context: LaneContext;
  readonly item: Item;
  readonly start: () => void;
  readonly since: number;
}

/** The messages that each turn holds back, in order. */
const heldBy = new WeakMap<KeyTurn, Set<Held>>();

/** The turns that have lent their key without being seen to wait. They pay for that wait once. */
const unseen = new WeakSet<KeyTurn>();

/**
 * Holds a message back while a handler or callback that led to it has its key. If that one awaits the message, it would wait for itself,
 * so it lends its key.
 *
 * A handler or an `afterCommit` callback may call `process` for another message, the inner message. If a handler makes the call:
 * - With the handler's key and a direct `await`, the inner message runs at once, under the handler's lock. It does not see the handler's
 *   changes, and may change rows that the handler has already read.
 * - With that key and a wrapper, it runs after two seconds, with a warning. The handler loses those seconds once for each message.
 * - With that key and no `await`, it starts after the handler has ended.
 * - With another key that is locked, it gets `busy` after one or two seconds. To end a possible deadlock, the handler runs again.
 * - With the key of another message in the shared transaction, it gets `busy` at once. The messages then run in separate transactions.
 * - With any other key, a handler in a shared transaction that waits for over a second runs again alone. The inner message may need a row
 *   that another message of that transaction has locked.
 * A handler that runs again for these reasons uses no attempt. But if the inner message changes a row that the handler has already changed,
 * the two wait for each other until `handlerTimeoutMs`, and the attempt fails. For `handleBatch`, that applies to every row of its batch.
 *
 * If a callback makes the call:
 * - With the callback's key and a direct `await`, the inner message runs after the key's other callbacks.
 * - With that key and a wrapper or `.then`, it runs when all callbacks have ended, or after 100 ms if the caller is still running.
 * - If two callbacks await messages with each other's keys, one of the two runs after a second, with a warning.
 *
 * A wrapper is RxJS, or `new Promise` as in p-retry, p-map, p-limit, p-timeout and opossum. A direct `await` counts as a wrapper too if
 * other code waits for the same promise, if it is compiled for ES2016 or older, or if there are no async stack traces, as with Bun or
 * zone.js.
 */
export function whenKeyIsDue(context: LaneContext, item: Item, start: () => void): void {
  const holder = KeyTurn.holderOf(context, item);
  if (holder === undefined) return start();
  const one = { context, item, start, since: performance.now() };
  if (heldBy.get(holder)?.add(one) === undefined) void hold(holder, new Set([one]));
}

async function hold(holder: KeyTurn, held: Set<Held>): Promise<void> {
  heldBy.set(holder, held);
  const ended = new Promise<void>((resolve) => holder.onEnd(resolve));
  void ended.then(() => {
    // A caller further up may have the key too.
    for (const { context, item, start } of held) whenKeyIsDue(context, item, start);
    held.clear();
  });
  for (let pauseMs = 1; held.size > 0; pauseMs = Math.min(2 * pauseMs, 16)) {
    for (const { item } of held) for (const call of callsUpTo(holder, item)) call.look?.();
    await nextTurn();
    const borrowers: Held[] = [];
    for (const one of held) {
      const step = stepOf(holder, one);
      if (step !== "hold") held.delete(one);
      if (step === "queue") one.start();
      if (step === "lend") borrowers.push(one);
    }
    if (borrowers.length > 0)
      void holder
        .lend(borrowers.map(({ item }) => item))
        .then(() => borrowers.forEach(({ start }) => start()));
    if (held.size > 0) await within(ended, pauseMs);
  }
  heldBy.delete(holder);
}

function stepOf(holder: KeyTurn, { context: { settings }, item, since }: Held): "hold" | "lend" | "queue" {
  const calls = callsUpTo(holder, item);
  const heldMs = performance.now() - since;
  // A callback that does not wait may be about to fill a cache, and must not overwrite what the next message puts there.
  const hadTime = heldMs >= settings.limits.unseenCallbackMs;
  if (calls.every((call) => call.isAwaited || (hadTime && protectsNoTransaction(holder, call))))
    return "lend";
  // The holder is not waiting for it, but a handler between them may be, and that one must be able to give way.
  if (calls.some((call) => call.isDropped))
    return calls[0]!.isDropped || heldMs < shortWaitMs ? "hold" : "queue";
  if (heldMs >= Math.min(settings.limits.unseenAwaitMs, settings.handlerTimeoutMs / 2)) {
    settings.log.repeated("warn", "own key", unseenWait);
    unseen.add(holder);
  }
  return unseen.has(holder) ? "lend" : "hold";
}

/**
 * Whether a running callback of the holder has asked for the answer to this call, and no transaction is open behind it. Then no commit
 * depends on whether the callback waits, so it need not be seen waiting.
 */
const protectsNoTransaction = (holder: KeyTurn, { turn, callback, isDropped }: NestedCall): boolean =>
  turn === holder && callback?.isRunning === true && !isDropped && !holder.chain.some((one) => one.isSeated);

const noAsyncStacks =
  "This runtime shows no async stack traces, as with Bun, zone.js or code compiled below ES2017. If a handler awaits process with its own key, " +
  "that call waits two seconds. Make such calls in afterCommit, or use the outbox.";

/** Warns if no handler can be seen awaiting a call. */
export async function warnWithoutAsyncStacks(log: Log): Promise<void> {
  if (!(await showsAwaits())) log.warnOnce(noAsyncStacks);
}

/** The calls that lead from the holder to the message, the last one first. */
function callsUpTo(holder: KeyTurn, { caller }: Item): readonly NestedCall[] {
  const { chain } = caller!.turn;
  return [caller!, ...chain.slice(0, chain.indexOf(holder)).flatMap(({ batch }) => batch[0]!.caller ?? [])];
}
