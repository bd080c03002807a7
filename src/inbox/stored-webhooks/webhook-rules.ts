// Once a receiver has answered 2xx, the inbox owes a webhook what its sender would have done: days of retries, and no wait for later webhooks.
import { codeOf } from "../../errors.ts";
import { notesOf } from "../../message/create-message.ts";
import type { Message } from "../../message/message.ts";
import { headersToStore, noRequest, requestHeader, storedRequestOf } from "../../message/stored-webhook.ts";
import { isRefusal } from "../failure/failure.ts";
import type { Item } from "../item.ts";
import type { InboxSettings } from "../options.ts";

/** Whether a message is a webhook that a receiver has stored. */
export function isStoredWebhook({ message, source, isAmongWebhooks }: Item): boolean {
  const request = storedRequestOf(message);
  if (request?.source === source) return true;
  // Release 0.4.0 did not record whether Pub/Sub had pushed a message in order.
  if (message.origin !== undefined) return false;
  // Earlier releases stored some webhooks without their request.
  return (
    (isAmongWebhooks && mayHaveBeenRequest(message)) || (request !== undefined && source.startsWith("http:"))
  );
}

/** Whether a message belongs to a route that stores the webhooks for which it has no time. */
export const mayBeStored = ({ line, isAmongWebhooks }: Item): boolean =>
  line !== undefined || isAmongWebhooks;

/**
 * Whether a request may neither wait nor go to quarantine. With AS4, that holds only for a refusal. A handler may pass
 * its message on to another route, which stores it as usual.
 */
export const storesNothing = ({ request, source }: Item, error?: unknown): boolean =>
  request?.arrival?.source === source &&
  (request.isQuestion || (request.webhook === undefined && isRefusal(error)));

const callersMistakes = ["invalid-payload", "malformed", "payload-conflict"];

/** Whether a caller that has asked gets a no, from the handler or for its own mistake. That is an answer, and not a sign of trouble. */
export const isAnsweredNo = (item: Item, error: Error): boolean =>
  storesNothing(item, error) &&
  (isRefusal(error) ? error.response.status < 500 : callersMistakes.includes(codeOf(error)));

/** Whether a message comes from the waiting queue, and nothing says that it reached its route without a request. */
export const mayHaveBeenRequest = (message: Message): boolean =>
  notesOf(message)?.taken !== undefined && message.headers[requestHeader] !== noRequest;

/** The headers to store with a message. They tell a worker whether it was a webhook. */
export function headersOf({ message, source, request, isAmongWebhooks }: Item): Message["headers"] {
  const headers =
    request?.webhook?.source === source
      ? headersToStore(message, request.webhook, { isCopy: request.unapplied?.isCopy })
      : message.headers;
  const isNew = isAmongWebhooks && notesOf(message)?.taken === undefined;
  return isNew ? { [requestHeader]: noRequest, ...headers } : headers;
}

/** Whether later messages with the key pass this one while it is in quarantine. */
export const isPassedInQuarantine = (item: Item): boolean =>
  isStoredWebhook(item) && storedRequestOf(item.message)?.sentInOrder !== true;

/** Whether a webhook is on its way from `home` to its tenant's schema. One that was sent in order parks its key, like a broker's message. */
export function isMovedWebhook({ message, source, pending }: Item): boolean {
  if (pending !== undefined || notesOf(message)?.taken === undefined) return false;
  const request = storedRequestOf(message);
  return request?.source === source && !request.sentInOrder;
}

/** Whether later messages with the key pass this one if it fails. A webhook may be waiting for one of them. */
export function isPassedAfterFailure({ retry }: InboxSettings, item: Item): boolean {
  if (!isStoredWebhook(item)) return false;
  const { sentInOrder, keepsOrder } = storedRequestOf(item.message) ?? {};
  const hasAttemptsLeft = (item.pending?.attempts ?? 0) + 1 < retry.counted.maxAttempts;
  return !(sentInOrder === true || (keepsOrder === true && hasAttemptsLeft));
}

/** See `Prober`. Stored webhooks resume within `retry.maxDelayMs`, also after an outage. */
export const longestDeferralMs = ({ retry, storesWebhooks }: InboxSettings): number =>
  (storesWebhooks ? retry.counted : retry.uncounted).maxDelayMs;
