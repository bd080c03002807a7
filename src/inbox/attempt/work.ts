import type { Batch, Item } from "../item.ts";
import type { Claimed } from "../claim/claiming.ts";
import type { Readable, Unreadable } from "./read-payloads.ts";
import type { Ran } from "../handlers/run-handlers.ts";

/** What a transaction did with the messages that it claimed. */
export interface Work extends Ran {
  /** Messages to store behind their blocked key. */
  readonly behind: Batch;
  /** `ran` and `behind` together, in order. */
  readonly done: Batch;
  /** Messages whose payloads do not fit the consumer's schema. */
  readonly unreadable: readonly Unreadable[];
  /** Messages to try in the next transaction. */
  readonly left: Batch;
}

/**
 * Sorts out what became of the claimed messages. Nothing is stored behind a message that is left, so order is
 * kept.
 */
export function workOf({ open, behind }: Claimed, { unreadable }: Readable, ran: Ran): Work {
  // Written out, because a spread took 3% of a message's processor time.
  const { results, statements, callbacks, startedAt, workMs } = ran;
  if (ran.ran.length === open.length)
    return {
      ran: ran.ran,
      results,
      statements,
      callbacks,
      startedAt,
      workMs,
      behind: [],
      done: open,
      unreadable,
      left: [],
    };
  const handled = new Set(ran.ran);
  const refused = new Set(unreadable.map(({ item }) => item));
  const stored: Item[] = [];
  const done: Item[] = [];
  const left: Item[] = [];
  let complete = true;
  for (const item of open) {
    if (handled.has(item)) done.push(item);
    else if (refused.has(item)) complete = false;
    else if (complete && behind.has(item)) {
      stored.push(item);
      done.push(item);
    } else {
      complete = false;
      left.push(item);
    }
  }
  return { ...ran, behind: stored, done, unreadable, left };
}
