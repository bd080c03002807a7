import { showValue } from "../../util/show-value.ts";
import { keyGaps, type KeyExplanation, type KeyLine } from "../../operate/explain-key.ts";
import { historyDenied } from "../../operate/show-history.ts";
import { exitCodes } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { sayLeft } from "./left.ts";
import { printRows, queueName, withRoute, withTenant, type Value } from "./table.ts";
import { resendTexts } from "../../operate/explain.ts";

/** Prints the list of `inbox explain --key`, and sets the exit code. */
export function printKey(
  io: Io,
  { lines, hasMore, isHistoryDenied }: KeyExplanation,
  { key, json }: { readonly key: string; readonly json: true | undefined },
): void {
  const none = `Nothing is stored with the key ${showValue(key, 200)}.`;
  printRows(io, lines, { json, none, cells: withRoute(lines, withTenant(lines, cells)) });
  if (hasMore) io.say("There may be older ones. Raise --limit, or add --tenant or --consumer.");
  if (isHistoryDenied) sayLeft(io, [historyDenied]);
  else io.say(keyGaps);
  if (lines.some(({ entry }) => entry !== undefined)) io.end(exitCodes.foundSomething);
  // A key is usually in only one of many schemas.
  else if (lines.length === 0 && io.manySchemas === undefined) io.end(exitCodes.failed);
}

const cells = (line: KeyLine): Record<string, Value> => ({
  time: line.at,
  state: [
    line.state,
    line.resend && resendTexts[line.resend],
    line.pauses && "paused",
    line.entry && `entry ${line.entry}`,
  ]
    .filter(Boolean)
    .join(", "),
  queue: queueName(line),
  producer: line.producer,
  type: line.type,
  "effect of": line.requestedBy === "transaction" ? `transaction of ${line.messageId}` : line.messageId,
  id: line.id,
});
