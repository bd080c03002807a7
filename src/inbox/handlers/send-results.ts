import { resultJson } from "../claim/kept-results.ts";
import type { Item } from "../item.ts";
import { Blame } from "../attempt/blame.ts";
import type { Ran, Stage } from "./run-handlers.ts";

/** Stores what the handlers of a transaction returned. Throws a `Blame` for a result that cannot be stored. */
export async function sendResults(
  { tx }: Pick<Stage, "tx">,
  { ran, results }: Pick<Ran, "ran" | "results">,
): Promise<void> {
  const kept = ran.flatMap((item, i) =>
    results[i] === undefined ? [] : [{ digest: item.digest, json: jsonOf(item, results[i]) }],
  );
  if (kept.length > 0) await tx.keepResults(kept);
}

function jsonOf(item: Item, result: unknown): Uint8Array {
  try {
    return resultJson(result);
  } catch (error) {
    throw new Blame(error, item);
  }
}
