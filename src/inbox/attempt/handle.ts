import { publish } from "../../observe/events.ts";
import type { LaneContext } from "../lane-context.ts";
import { Blame, blameOf } from "../failure/blame.ts";
import type { Claimed } from "../claim/claiming.ts";
import { createInterrupt } from "../handlers/interrupt.ts";
import { readPayloads, type Readable, type Unreadable } from "./read-payloads.ts";
import { runHandlers, type Stage, type Ran } from "../handlers/run-handlers.ts";
import type { Batch, Item } from "../item.ts";

/**
 * Reads the payloads of the new messages and runs their handlers. Throws a `Blame` if the work cannot be
 * committed.
 */
export async function handle(
  context: LaneContext,
  { tx, way }: Pick<Stage, "tx" | "way">,
  claimed: Claimed,
): Promise<Work> {
  const { open, behind, later } = claimed;
  const interrupt = createInterrupt(context, tx, open);
  try {
    const aside = behind.size > 0 || (later !== undefined && later.size > 0);
    const fresh = aside ? open.filter((item) => !behind.has(item) && later?.has(item) !== true) : open;
    const reading = readPayloads(context, fresh, way);
    const readable = reading instanceof Promise ? await reading : reading;
    const work = workOf(claimed, readable, await runHandlers(context, { tx, interrupt, way }, readable));
    publish("handled", { consumer: context.name.consumer, size: work.ran.length, ms: work.workMs });
    return work;
  } catch (error) {
    const { item, failure } = blameOf(error);
    // An ORM does not tell that the connection of its transaction is lost.
    if (tx.db !== undefined) await tx.healthy(true);
    // A lost connection makes handlers fail in any way.
    throw new Blame(interrupt.lost() ?? failure, item);
  } finally {
    interrupt.close();
  }
}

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
