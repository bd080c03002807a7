import { showValue } from "../../util/show-value.ts";
import { recordUncounted, thinBusy } from "../../store/queue/attempts.ts";
import { findKeyHolder, KeyHeld } from "../../store/transaction/key-locks.ts";
import { within } from "../../util/within.ts";
import { allLocksOf } from "../attempt/key-turn.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { canBeAwaited } from "./count-failure.ts";
import { RunningElsewhereError } from "./hindrances.ts";

/** A shorter wait is not worth a row. */
const firstNoteMs = 3_000;
/** After a few kills, messages wait until the leases have run out. That is no failed attempt, unless it lasts much longer. */
const afterLeaseMs = 30_000;
const noteEveryMs = 15_000;
/** How long a record shows the message as waiting. Its process may die, or another one may apply it. */
const lastsMs = 45_000;
/** How long a caller waits for the record. A silent database may be the reason why its message is busy. */
const recordMs = 3_000;
const mostRemembered = 10_000;

/** For each inbox, when the next record of each busy message is due. The oldest entry comes first. */
const dueOf = new WeakMap<object, Map<string, number>>();

/** Whether a record is due now. The first is due after `firstMs`. */
function isDue({ name }: LaneContext, id: string, firstMs: number): boolean {
  const due = dueOf.getOrInsertComputed(name, () => new Map());
  const now = performance.now();
  for (const [old, at] of due) {
    if (due.size < mostRemembered && now < at + 2 * lastsMs) break;
    due.delete(old);
  }
  const at = due.get(id) ?? now + firstMs;
  if (at <= now) due.delete(id);
  due.set(id, at <= now ? now + noteEveryMs : at);
  return at <= now;
}

/**
 * Records now and then that other transactions keep a message from running, so that it shows as stuck after a minute. Uses no attempt.
 * `isAnswered`: its caller gets `busy`, and must deliver it again. Returns a promise only if it writes. Never rejects.
 */
export function noteBusy(
  context: LaneContext,
  item: Item,
  error: Error,
  isAnswered = false,
): Promise<unknown> | undefined {
  // A handler that gives way may never repeat its call.
  const isAwaited = isAnswered && canBeAwaited(context, item) && item.caller === undefined;
  const due = isAwaited
    ? isDue(context, `sender ${item.digest}`, 0)
    : isDue(context, item.digest, error instanceof RunningElsewhereError ? afterLeaseMs : firstNoteMs);
  return due ? within(record(context, item, { error, isAwaited }), recordMs) : undefined;
}

async function record(
  context: LaneContext,
  item: Item,
  { error, isAwaited }: { readonly error: Error; readonly isAwaited: boolean },
): Promise<void> {
  const { store, name, settings } = context;
  try {
    // A transaction that holds a claim for long holds the key too. A caller's busy copy is recorded at once, when the claim may be new.
    const isKeyHeld = error instanceof KeyHeld || (!isAwaited && item.message.key !== undefined);
    const holder = isKeyHeld ? await describeHolder(context, item) : "";
    const attempt = { ...item, code: "busy", error: error.message + holder };
    if (holder !== "")
      settings.log.repeated("warn", "key held", `Message ${showValue(item.id)} is waiting. ${attempt.error}`);
    await recordUncounted(store, name, { ...attempt, withinMs: isAwaited ? undefined : lastsMs });
    await thinBusy(store, name.consumer, item.digest);
  } catch (cause) {
    settings.log.failed("busy", "A busy message could not be recorded", cause);
  }
}

async function describeHolder(context: LaneContext, item: Item): Promise<string> {
  const holder = await findKeyHolder(context.store, allLocksOf(context, item));
  if (holder === undefined) return "";
  const { pid, application, state, seconds } = holder;
  const facts = [
    application && `application ${showValue(application)}`,
    state,
    seconds && `its transaction began ${seconds} s ago`,
  ].filter(Boolean);
  const more = facts.length > 0 ? ` (${facts.join(", ")})` : "";
  return ` The session with pid ${pid} holds the key${more}. If its process is frozen or gone, end it with pg_terminate_backend(${pid}).`;
}
