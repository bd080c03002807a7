import { appliedElsewhereHeader } from "../message/applied-elsewhere.ts";
import { notesOf } from "../message/create-message.ts";
import { secondIdHeader, secondIdOf } from "../message/id-scope.ts";
import { credentialHeaders, looksSecret, notKept } from "../message/credential-headers.ts";
import { hasRouteKey } from "../message/keyless.ts";
import { forgetAsked, noRequest, requestHeader } from "../message/stored-webhook.ts";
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
  const messages = batch.map((item) => (outcome === "ignored" ? keptIgnored : kept)(item, route.notSecret));
  return historyStatement(store, { ...name, source: route.storesAs, outcome, messages });
}

function keptIgnored(item: Item, notSecret: readonly string[] | undefined): StoredMessage {
  const [message, secondId] = [kept(item, notSecret), secondIdOf(item.message)];
  const marks = {
    ...(secondId && { [secondIdHeader]: secondId }),
    ...(notesOf(item.message)?.wasAppliedElsewhere === true && { [appliedElsewhereHeader]: "true" }),
  };
  return { ...message, headers: { ...message.headers, ...marks } };
}

function kept(item: Item, notSecret: readonly string[] | undefined): StoredMessage {
  if (item.request?.webhook !== undefined) forgetAsked(item.request.webhook);
  const message = storedMessage(item);
  const headers = { ...message.headers };
  const wasRequest = (headers[requestHeader] ?? noRequest) !== noRequest;
  // A receiver has left only the named headers of a request.
  const isSecret = (name: string): boolean =>
    !notSecret?.includes(name) && (wasRequest ? credentialHeaders.includes(name) : looksSecret(name));
  for (const name of Object.keys(headers)) if (isSecret(name.toLowerCase())) headers[name] = notKept;
  const key = hasRouteKey(message) ? undefined : message.key;
  return { ...message, key, digest: idDigestOf(item), isForHandler: undefined, headers };
}
