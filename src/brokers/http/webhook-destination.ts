import { invalidOption } from "../../errors.ts";
import {
  again,
  freeingKey,
  gone,
  isAnswer,
  isRefused,
  refused,
  slowly,
  type Answer,
} from "../../relay/answer.ts";
import { repeatableAnyTime } from "../../relay/destination-rules.ts";
import type { Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { aFunction, checkOptions, required } from "../../util/options/option-rules.ts";
import { httpRules, sendOverHttp, type HttpDestinationOptions, type Preset } from "./destination.ts";
import type { LookupContext } from "./look-up.ts";
import { readStatus, retryAfterMs } from "./read-status.ts";
import type { HttpAnswer } from "./send-request.ts";

/** Where a customer receives its webhooks. */
export interface WebhookEndpoint {
  /** An http or https URL. */
  readonly url: string | URL;
  /** Signs each request: `whsec_…`. Give a list while the customer replaces one. */
  readonly secret: string | readonly string[];
  /**
   * An object with headers for this customer, such as its token. They are neither stored nor logged. They replace headers of the effect, but not those
   * of the option `headers`, nor signatures. Values are trimmed, and those that are not strings are left out.
   */
  readonly headers?: unknown;
}

type Found = WebhookEndpoint | null | undefined;

/** The options of `webhookDestination`. */
export interface WebhookDestinationOptions extends Omit<HttpDestinationOptions, "url" | "secret"> {
  /**
   * Looks up the endpoint of an effect, once for each attempt. Its second argument has `query`. If it returns nothing, the effect ends unsent, or goes to quarantine without a tenant or `recipientOf`.
   * If it throws, the effect is tried again. A `PermanentError`, or an invalid URL or secret, sends the effect to quarantine.
   *
   * @remarks
   * If it takes more than half of `timeoutMs`, the effect is tried again. After a 410, or if it returns nothing, the
   * history says `discarded`, and the event `effect-ended` says `expired`. `inbox history resend --renew` skips such an
   * effect.
   */
  readonly endpoint: (effect: Effect, context: LookupContext) => Found | PromiseLike<Found>;
  /** How long one attempt may take, in milliseconds. `endpoint` may use half of that. Default 20,000. */
  readonly timeoutMs?: HttpDestinationOptions["timeoutMs"];
  /**
   * When a failed webhook is sent again. By default, it is retried for three days, with no limit on attempts, and waits up to five minutes.
   * After 400, 413, 415 or 422, the wait grows with all failures of the effect to between 30 and 60 minutes, unless you state `maxDelayMs`.
   */
  readonly retry?: HttpDestinationOptions["retry"];
}

const threeDaysMs = 3 * 86_400_000;
const mostAttempts = 1_000_000;
/** These statuses refuse the webhook itself, so the next attempt will probably fail too. */
const aboutContent = new Set([400, 413, 415, 422]);
const noTenant =
  "The lookup found no endpoint, and the effect has no tenant. Request it again with tenant. If your webhooks need none, set recipientOf.";

/**
 * Sends webhooks to your customers, as Standard Webhooks recommends. Only 2xx is a success. 410 ends the effect, and every other response is
 * retried for three days. Give each effect its customer as `tenant`. Throws `invalid-option`.
 */
export function webhookDestination(options: WebhookDestinationOptions): Destination {
  if ("url" in Object(options) || "secret" in Object(options))
    throw invalidOption("webhookDestination takes the function endpoint, in place of url and secret.");
  checkOptions("webhookDestination: ", options, { ...httpRules, endpoint: required(aFunction) });
  const { endpoint, timeoutMs = 20_000, retry = {}, ...rest } = options;
  const { maxAttempts = mostAttempts, maxElapsedMs = threeDaysMs } = retry;
  const find = async (effect: Effect, context: LookupContext): ReturnType<Preset["find"]> => {
    const found = await endpoint(effect, context);
    if (!found && effect.tenant === "" && !options.recipientOf) return freeingKey(refused(noTenant));
    if (!found) return gone(new Error("The lookup found no endpoint."));
    return isAnswer(found) ? found : { url: found.url, secret: found.secret, headers: headersOf(found) };
  };
  // An async function that finds nothing makes each tenant a recipient.
  const url = (): Promise<string> => Promise.resolve("");
  return sendOverHttp(
    repeatableAnyTime({ ...rest, url, timeoutMs, retry: { ...retry, maxAttempts, maxElapsedMs } }),
    { find, read: readResponse },
  );
}

/** An endpoint is often a row of a table, whose column `headers` may hold anything. */
function headersOf({ headers }: WebhookEndpoint): Record<string, string> {
  const entries = typeof headers === "object" && !Array.isArray(headers) ? Object.entries(headers ?? {}) : [];
  return Object.fromEntries(
    entries.filter((entry): entry is [string, string] => typeof entry[1] === "string"),
  );
}

function readResponse(response: HttpAnswer, nowMs: number): Answer {
  const answer = readStatus(response, nowMs);
  if (!isRefused(answer)) return answer;
  const { status, headers } = response;
  if (status === 410) return gone(answer.error, status);
  const failure = again(answer.error, { status, afterMs: retryAfterMs(headers["retry-after"], nowMs) });
  return aboutContent.has(status) ? slowly(failure) : failure;
}
