import { secondIdHeader, secondIdOf } from "../message/id-scope.ts";
import { withoutCredentials } from "../message/credential-headers.ts";
import { historyStatement, type HistoryOutcome } from "../store/history/keep.ts";
import type { StoredMessage } from "../store/queue/stored-message.ts";
import type { Statement } from "../store/statement.ts";
import { storedMessage } from "./stored-message.ts";
import { idDigestOf, type Batch, type Item } from "./item.ts";
import type { LaneContext } from "./lane-context.ts";

/** The statement that adds messages to the history of their route. Send it in their transaction. `undefined`: there is nothing to keep. */
export function historyOf(
  { store, name, settings: { route }, role }: LaneContext,
  outcome: HistoryOutcome,
  batch: Batch,
): Promise<Statement> | undefined {
  if (route.historyMs === undefined || batch.length === 0) return undefined;
  // A stand-in only hands its messages to the schema that applies them.
  if (role !== "own" && outcome === "applied") return undefined;
  const messages = batch.map(outcome === "ignored" ? keptIgnored : kept);
  return historyStatement(store, { ...name, source: route.storesAs, outcome, messages });
}

function keptIgnored(item: Item): StoredMessage {
  const [message, secondId] = [kept(item), secondIdOf(item.message)];
  return secondId ? { ...message, headers: { ...message.headers, [secondIdHeader]: secondId } } : message;
}

function kept(item: Item): StoredMessage {
  const message = storedMessage(item);
  return {
    ...message,
    digest: idDigestOf(item),
    isForHandler: undefined,
    headers: withoutCredentials(message.headers),
  };
}
