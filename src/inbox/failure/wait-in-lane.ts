import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import { waitAfter } from "../../queue/wait-after.ts";
import { announce } from "../report/announce.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { leave } from "./blocked-keys.ts";
import { countFailure, noteHeld } from "./count-failure.ts";
import { causeOf, type Failure } from "./failure-policy.ts";
import type { Keeper } from "./keep-messages.ts";
import { quarantineItem } from "./quarantine-item.ts";

const lookMs = 250;

/**
 * With `order: "block"`, makes the lane wait before it tries a failed message again. Resolves with true when
 * it should be tried, and with false if it went to quarantine, or a stop or a pause gives it back.
 */
export async function waitInLane(
  { stopping, stash, givesBack = () => false }: Keeper,
  context: LaneContext,
  { item, failure }: { readonly item: Item; readonly failure: Failure },
): Promise<boolean> {
  const delayMs = await delayFor(context, item, failure);
  if (delayMs === undefined) return false;
  // The message has no outcome yet, but its lane stands still: log that.
  announce(context, item, { outcome: "failed", error: failure.error });
  await noteHeld(context, item, { ...failure, delayMs });
  const key = item.order;
  const canStash = item.pending === undefined && key !== undefined;
  await context.aside(async () => {
    await pause(delayMs, stopping, givesBack);
    // A stored message must not keep its slot from other routes, so the worker gives it back.
    if (!canStash && item.pending === undefined && !givesBack()) await context.pause.over(stopping);
  });
  if (!stopping.aborted && !givesBack() && !(canStash && context.pause.isOn)) return true;
  // Later messages of the lane must not run either. They join this one, and a stop or a pause gives all of them back.
  if (canStash) stash.add(item, key, 0);
  else leave(context, item);
  return false;
}

/** The wait in milliseconds. `undefined`: the message has used up its attempts and is in quarantine. */
async function delayFor(context: LaneContext, item: Item, failure: Failure): Promise<number | undefined> {
  const { error, counts, afterMs: askedMs } = failure;
  const deferrals = (item.deferrals = counts || askedMs !== undefined ? 0 : item.deferrals + 1);
  const before = { attempts: item.pending?.attempts ?? 0, elapsedMs: 0 };
  const count = counts ? await countFailure(context, item, failure) : before;
  const failed = { work: "in lane", cause: causeOf(failure), askedMs, deferrals } as const;
  const wait = waitAfter(context.settings.retry, { ...failed, ...count });
  if (wait !== "quarantine") return wait.delayMs;
  await quarantineItem(context, item, { code: "attempts-exhausted", error, attempts: count.attempts });
  return undefined;
}

async function pause(ms: number, stopping: AbortSignal, endsEarly: () => boolean): Promise<void> {
  const endsAt = performance.now() + ms;
  for (let leftMs = ms; leftMs > 0 && !stopping.aborted && !endsEarly(); leftMs = endsAt - performance.now())
    await sleep(Math.min(leftMs, lookMs), undefined, { signal: stopping }).catch(ignore);
}
