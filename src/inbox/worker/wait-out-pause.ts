import { leave } from "../key-order.ts";
import type { Stash } from "./stash.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { notBegun } from "../run/acknowledgements.ts";
import { finish } from "../path/finish.ts";
import type { Lanes } from "./lanes.ts";
import type { QueueFeed } from "./queue-feed.ts";

/** The parts of a worker that hold messages when a pause begins. */
export interface PauseParts {
  readonly context: LaneContext;
  readonly stopping: AbortSignal;
  /** Whether messages of the source go back to it instead of waiting for the end of a pause. */
  readonly givesBack: () => boolean;
  readonly stash: Stash;
  readonly lanes: Lanes;
  readonly feed: QueueFeed;
}

export const isOfSource = ({ pending }: Item): boolean => pending === undefined;

export const isPaused = ({ context, givesBack }: PauseParts): boolean => context.pause.isOn || givesBack();

/** Resolves with true when the batch may begin, and with false if it was given back or the worker stops. */
export async function waitOutPause(parts: PauseParts, batch: Batch): Promise<boolean> {
  const { context, stopping, givesBack, stash, lanes, feed } = parts;
  while (isPaused(parts) && !stopping.aborted) {
    const isGivenBack = givesBack();
    const ofSource = isGivenBack ? [...batch.filter(isOfSource), ...stash.takeAll()] : [];
    // Messages that wait for the end of the pause may hold all lanes, so each lane gives back what waits for one.
    const unstarted = isGivenBack || feed.inHand > 0 ? lanes.takeUnstarted() : [];
    for (const item of [...ofSource, ...unstarted]) {
      if (isOfSource(item) && isGivenBack) finish(context, item, notBegun);
      else if (isOfSource(item) || !context.pause.isOn) lanes.submit(item);
      else {
        leave(context, item);
        feed.done(item);
      }
    }
    if (isOfSource(batch[0]!)) {
      if (isGivenBack) return false;
    } else if (context.pause.isOn) {
      // Stored messages go back to their queue, because other routes need their slots.
      for (const item of batch) leave(context, item);
      return false;
    }
    await context.pause.askSoon(stopping);
  }
  return !stopping.aborted;
}
