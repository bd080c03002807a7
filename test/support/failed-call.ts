import { codeOf } from "../../src/errors.ts";
import type { DeliverAgainError, Processed } from "../../src/message/outcome.ts";

/** For `route.processBatch(…).catch(resultsOf)`: returns the results of a call whose messages are not all safe. Throws any other error. */
export function resultsOf(error: unknown): readonly Processed[] {
  if (codeOf(error) !== "deliver-again") throw error;
  return (error as DeliverAgainError).results;
}

/** The same for `process` and `accept`. */
export const resultOf = (error: unknown): Processed => resultsOf(error)[0]!;
