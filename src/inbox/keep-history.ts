import { secondIdHeader, secondIdOf } from "../message/id-scope.ts";
import { credentialHeaders } from "../message/stored-webhook.ts";
import { historyStatement, type HistoryOutcome } from "../store/history/keep.ts";
import type { StoredMessage } from "../store/queue/stored-message.ts";
import type { Statement } from "../store/statement.ts";
import { storedMessage } from "./failure/put-off.ts";
import { idDigestOf, type Batch, type Item } from "./item.ts";
import type { LaneContext } from "./lane-context.ts";

/** The statement that adds messages to the history of their route. Send it in their transaction. `undefined`: there is nothing to keep. */
export function historyOf(
  { store, name, settings: { route }, isStandIn }: LaneContext,
  outcome: HistoryOutcome,
  batch: Batch,
): Promise<Statement> | undefined {
  if (route?.historyMs === undefined || batch.length === 0) return undefined;
  // A stand-in only hands its messages to the schema that applies them.
  if (isStandIn === true && outcome === "applied") return undefined;
  const messages = batch.map(outcome === "ignored" ? keptIgnored : kept);
  return historyStatement(store, { ...name, source: route.storesAs, outcome, messages });
}

function keptIgnored(item: Item): StoredMessage {
  const [message, secondId] = [kept(item), secondIdOf(item.message)];
  return secondId ? { ...message, headers: { ...message.headers, [secondIdHeader]: secondId } } : message;
}

const isCredential = (name: string): boolean => credentialHeaders.includes(name.toLowerCase());

/** A receiver has dropped the secret headers of a webhook already. A broker's message may still have some. */
function kept(item: Item): StoredMessage {
  const message = { ...storedMessage(item), digest: idDigestOf(item) };
  if (!Object.keys(message.headers).some(isCredential)) return message;
  const headers = Object.entries(message.headers).filter(([name]) => !isCredential(name));
  return { ...message, headers: Object.fromEntries(headers) };
}
