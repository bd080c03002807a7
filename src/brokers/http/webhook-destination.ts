import { invalidOption } from "../../errors.ts";
import { again, gone, isRefused, type Answer } from "../../relay/answer.ts";
import type { Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { sendOverHttp, type HttpDestinationOptions } from "./destination.ts";
import { readStatus, retryAfterMs } from "./read-status.ts";
import type { HttpAnswer } from "./send-request.ts";

/** Where a customer receives its webhooks. */
export interface WebhookEndpoint {
  /** An http or https URL. */
  readonly url: string | URL;
  /** Signs each request: `whsec_…`. Give a list while the customer replaces one. */
  readonly secret: string | readonly string[];
}

type Found = WebhookEndpoint | null | undefined;

/** The options of `webhookDestination`. `timeoutMs` is 20,000 by default, and `retry` lasts three days, with no limit on attempts. */
export interface WebhookDestinationOptions extends Omit<HttpDestinationOptions, "url" | "secret"> {
  /** Looks up the endpoint of an effect, once for each attempt. If it returns nothing, the effect ends unsent. If it throws, the effect is tried again. */
  readonly endpoint: (effect: Effect) => Found | PromiseLike<Found>;
}

const threeDaysMs = 3 * 86_400_000;
const mostAttempts = 1_000_000;

/**
 * Sends webhooks to your customers, as Standard Webhooks recommends. Only 2xx is a success. 410 ends the effect, and every other response is
 * retried for three days. Give each effect its customer as `tenant`. Throws `invalid-option`.
 */
export function webhookDestination(options: WebhookDestinationOptions): Destination {
  const { endpoint, timeoutMs = 20_000, retry = {}, ...rest } = options;
  if (typeof endpoint !== "function" || "url" in rest || "secret" in rest)
    throw invalidOption("webhookDestination takes the function endpoint, in place of url and secret.");
  const { maxAttempts = mostAttempts, maxElapsedMs = threeDaysMs } = retry;
  const find = async (effect: Effect): Promise<WebhookEndpoint | Answer> =>
    (await endpoint(effect)) ?? gone(new Error("The lookup found no endpoint."));
  // An async function that finds nothing makes each tenant a recipient.
  const url = (): Promise<string> => Promise.resolve("");
  return sendOverHttp(
    { ...rest, url, timeoutMs, retry: { ...retry, maxAttempts, maxElapsedMs } },
    { find, read: readResponse },
  );
}

function readResponse(response: HttpAnswer, nowMs: number): Answer {
  const answer = readStatus(response, nowMs);
  if (!isRefused(answer)) return answer;
  const { status, headers } = response;
  if (status === 410) return gone(answer.error, status);
  return again(answer.error, { status, afterMs: retryAfterMs(headers["retry-after"], nowMs) });
}
