// The rules of the options that a consumer and its routes pass on to a run or a worker.
import { aFlag, anyOf, aWholeNumber, mustBe, type OptionRules } from "../../util/options/option-rules.ts";
import type { RunOptions } from "./run.ts";

const dayMs = 86_400_000;

/** `NaN` would switch off a limit or an alarm. */
const aLimit = mustBe("a number that is not negative", (value) => typeof value === "number" && value >= 0);

/** The options of a consumer's workers. */
export const workerRules: OptionRules<
  Pick<RunOptions, "stopTimeoutMs" | "workerLeaseMs" | "stalledAfterMs" | "listen">
> = {
  stopTimeoutMs: aWholeNumber(0, dayMs),
  workerLeaseMs: aWholeNumber(100, dayMs),
  stalledAfterMs: aLimit,
  listen: aFlag,
};

/** The options of a route with a source. */
export const sourceRules: OptionRules<Pick<RunOptions, "mode" | "maxInHand" | "maxInHandBytes" | "kept">> = {
  mode: anyOf("inline", "store-first"),
  maxInHand: aLimit,
  maxInHandBytes: aLimit,
  kept: mustBe(
    "a function, such as async () => kafkaFacts(topic, config)",
    (value) => typeof value === "function",
  ),
};
