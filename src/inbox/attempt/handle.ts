import { publish } from "../../observe/events.ts";
import type { LaneContext } from "../lane-context.ts";
import { Blame, blameOf } from "../failure/blame.ts";
import type { Claimed } from "../claim/claiming.ts";
import { createInterrupt } from "../handlers/interrupt.ts";
import { readPayloads } from "./read-payloads.ts";
import { runHandlers, type Stage } from "../handlers/run-handlers.ts";
import { workOf, type Work } from "./work.ts";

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
    const readable = await readPayloads(context, fresh);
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
