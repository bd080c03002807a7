import type { Item } from "../item.ts";
import type { Stash } from "./stash.ts";

/** What a worker keeps failed messages with. Without one, a failed message goes back to its caller. */
export interface Keeper {
  /** Aborted when the worker begins to stop. */
  readonly stopping: AbortSignal;
  /** Messages of a source that wait in memory, in order, while their key is blocked. */
  readonly stash: Stash;
  /** Called when a message in the waiting queue will be due in so many milliseconds. */
  readonly soon: (delayMs: number) => void;
  /** Called when a failed message has been stored for a retry. */
  readonly onStored?: (item: Item, error: Error) => void;
  /** Whether the worker ends when its messages are done. It then does not wait for a broken handler to be mended. */
  readonly isEnding?: () => boolean;
  /** Whether the worker belongs to the run of a source. */
  readonly isRun?: boolean;
  /** Whether the worker belongs to a scheduled call. */
  readonly isScheduled?: boolean;
  /** Whether the source is paused. It resumes only when the lanes have given back its messages, so no lane may wait. */
  readonly givesBack?: () => boolean;
}
