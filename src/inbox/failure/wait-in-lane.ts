import { setTimeout as sleep } from "node:timers/promises";
import { ignore } from "../../errors.ts";
import { announce } from "../report/announce.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Recorded } from "../path/steps.ts";
import { noteHeld } from "./count-failure.ts";
import type { Failure } from "./failure.ts";

const lookMs = 250;

/** With `order: "block"`, makes the lane wait before it tries a failed message again. A stop or a pause gives the message back. */
export async function waitInLane(
  context: LaneContext,
  item: Item,
  { failure, delayMs }: { readonly failure: Failure; readonly delayMs: number },
): Promise<Recorded> {
  const { stopping, givesBack = () => false } = context.keeper!;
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
  if (!stopping.aborted && !givesBack() && !(canStash && context.pause.isOn)) return { next: [[item]] };
  // Later messages of the lane must not run either. They join this one, and a stop or a pause gives all of them back.
  return { endings: [canStash ? { item, staysIn: "memory", key, delayMs: 0 } : { item, staysIn: "queue" }] };
}

async function pause(ms: number, stopping: AbortSignal, endsEarly: () => boolean): Promise<void> {
  const endsAt = performance.now() + ms;
  for (let leftMs = ms; leftMs > 0 && !stopping.aborted && !endsEarly(); leftMs = endsAt - performance.now())
    await sleep(Math.min(leftMs, lookMs), undefined, { signal: stopping }).catch(ignore);
}
