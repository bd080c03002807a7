import { shellWord, showValue } from "../message/show-value.ts";
import type { Unrouted } from "../store/queue/unrouted.ts";
import { ifAny, type Part, type Problem } from "./check.ts";

/** The problem of messages that no running handler takes, if there are any. */
export const unroutedProblem = (unrouted: readonly Unrouted[]): Problem | undefined =>
  ifAny(unrouted.map(partOf), (list) => ({
    problem: `No running handler takes the waiting messages ${list}.`,
    why: "A message only goes to the handler of its own source. Later messages with the same key wait behind it.",
    fix: "If a route of your declared consumer has that name, start the consumer, or run that route's replay. If no route has it, add it to the formerNames of the route that these messages are for. Without a declared consumer, start the run of that source, call receiver.work() on its HTTP receiver, or call inbox.work(handler, { sources: [name] }) with the handler for these messages.",
    commands: [...new Set(unrouted.map(({ consumer }) => `inbox waiting --consumer ${shellWord(consumer)}`))],
  }));

const partOf = ({ consumer, source, messages }: Unrouted): Part => ({
  name: `${source === "" ? "without a source" : `from ${showValue(source, 256)}`} for ${showValue(consumer)}`,
  details: messages > 1_000 ? "over 1,000" : String(messages),
});
