import { recordAtHome } from "../../store/many-schemas/home.ts";
import { inTime, longestAnswerMs } from "../../store/many-schemas/in-time.ts";
import type { SchemaStores } from "../../store/many-schemas/schema-stores.ts";
import { within } from "../../util/within.ts";
import type { LaneContext } from "../lane-context.ts";

const againMs = 60_000;

/**
 * Returns a function to call before the inbox is used. It writes what replays must know into the schema `inbox`, and never rejects. Tenants
 * work without that schema, so callers only wait for the first try.
 */
export function homeRecorder(
  { home, pattern }: SchemaStores,
  { name, settings: { formerConsumer, log } }: LaneContext,
): () => Promise<unknown> {
  let first: Promise<unknown> | undefined;
  let dueAt = -Infinity;

  async function record(): Promise<void> {
    dueAt = Infinity;
    try {
      await recordAtHome({ home: inTime(home), pattern }, name.consumer, formerConsumer);
    } catch (error) {
      dueAt = performance.now() + againMs;
      const text = `The consumer is not recorded in the schema "inbox" yet, which replays of its tenants need`;
      log.failed("home", text, error);
    }
  }

  return () => {
    if (first !== undefined && performance.now() >= dueAt) void record();
    return (first ??= within(record(), longestAnswerMs));
  };
}
