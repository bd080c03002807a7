import { InboxError, invalidOption } from "../../errors.ts";
import { addsHeaders, lostCredential } from "../../message/credential-headers.ts";
import { ownHidden, type Hidden } from "../../message/hidden.ts";
import { again, isAnswer, isRefused, isSent, refused, withDoubt, type Answer } from "../../relay/answer.ts";
import { bodyDeadline } from "../../relay/client-response.ts";
import { bodyReportsFailure } from "../../relay/confirmed.ts";
import { defaultTimeoutMs } from "../../relay/destination-settings.ts";
import type { DeliveryOptions, Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { answerOfError } from "../../relay/failure.ts";
import { asOverLimit, sendFitting, traceLength } from "../../relay/fit-trace.ts";
import { resultBytes, withBody } from "../../relay/kept-result.ts";
import { withShortPause } from "../../relay/recipients.ts";
import { lookUp, lookupFailed, queryFor, recipientByUrl, type LookupContext } from "./look-up.ts";
import { PrivateAddressError } from "./private-address.ts";
import { readFailedBody, readStatus } from "./read-status.ts";
import { keyReader, requestHeaders, signatureHeaders } from "./request-headers.ts";
import {
  cutAnswers,
  httpClient,
  RequestError,
  type HttpAnswer,
  type HttpClientOptions,
  type OutgoingRequest,
} from "./send-request.ts";
import { withoutEcho } from "./without-echo.ts";
import { tuned } from "../../util/tuning.ts";
import { destinationRules } from "../../relay/destination-rules.ts";
import { sendsKeyAs } from "../../message/key-forms.ts";
import {
  aFlag,
  aFunction,
  anything,
  aText,
  checkOptions,
  type OptionRules,
} from "../../util/options/option-rules.ts";

/**
 * A failed attempt is `ambiguous`, except after 307, 308, 401, 403, 407, 408, 421, 423, 425, 429, and 503 with
 * `Retry-After`. The relay follows 307 and 308 up to three times, but never to another scheme, host or port, and judges
 * the last response.
 *
 * @remarks
 * The payload is the body, and the CloudEvent's attributes are `ce-…` headers. `ce-id` has the effect's own id, even if
 * `Idempotency-Key` has its digest. The history and the console also find an effect by that key or by its `webhook-id`.
 * `User-Agent` is `transactional-inbox`, unless `headers` sets another.
 *
 * With other statuses than 429 and 503, `Retry-After` delays only this effect, by at most a day. These rules also hold
 * if `url` is a function, so one 404 holds up a customer's key until someone decides. `webhookDestination` has rules for
 * customers.
 */
export interface HttpDestinationOptions extends DeliveryOptions {
  /**
   * Where to send requests. If a function chooses the URL of each effect, every recipient is paused on its own, gets a sixteenth
   * of the requests at a time (`concurrency`, then 64 by default), and must answer within 10 seconds (`timeoutMs`). See also
   * `allowPrivateAddresses`. The function may be async, and its second argument has `query`. If it throws, the effect is tried again.
   */
  readonly url:
    string | URL | ((effect: Effect, context: LookupContext) => string | URL | PromiseLike<string | URL>);
  /**
   * Names who gets an effect, for pauses and the log. Set it if customers share a host and are not tenants. Default: the host and
   * the tenant if `url` is a function, or only the tenant if that function is async.
   *
   * @remarks
   * A fixed `url` is one recipient. With `endpoint` or an async `url`, all effects without a tenant share one recipient,
   * and the process warns with the code `INBOX_ONE_RECIPIENT`.
   *
   * All hanging recipients together use at most half of the calls. If a recipient with a large backlog goes down, the
   * others can be delayed for a moment. The relay obeys `Retry-After` for up to a day, or for five minutes if the effect
   * has neither a tenant nor this option. With `httpDestination`, attempts stop counting only after five different
   * effects have failed, so a quiet recipient's effect can use up its 20 attempts.
   *
   * After a minute, `inbox doctor`, `inbox status` and the console say that the recipient is down, and its effects count
   * as stuck. They name its tenant, or else one of its effects. The host and this function's result may hold a secret,
   * so they are logged but not stored.
   */
  readonly recipientOf?: ((effect: Effect) => string) | undefined;
  /** The method of each request. Default POST. */
  readonly method?: string | undefined;
  /** Headers of every request. They replace headers of the effect, and their values are trimmed. A function is called for each request. If it throws, the effect has not arrived. */
  readonly headers?:
    | Readonly<Record<string, string>>
    | ((effect: Effect) => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>)
    | undefined;
  /**
   * Leaves out the CloudEvents headers and the default `User-Agent`, without which some firewalls refuse a request. The payload, its content type,
   * your own headers, `Idempotency-Key` and signatures stay. Headers of the effect are your own, even `ce-id` or `traceparent`. Default false.
   */
  readonly plain?: boolean | undefined;
  /** Signs requests as Standard Webhooks with this secret, `whsec_…`. Give a list while you replace one. A function is called for each attempt, may be async, and gets `query` as `url` does. Default: not signed. */
  readonly secret?:
    | string
    | readonly string[]
    | ((
        effect: Effect,
        context: LookupContext,
      ) => string | readonly string[] | PromiseLike<string | readonly string[]>)
    | undefined;
  /**
   * Whether URLs that a function returns may lead to private addresses: this machine, a private network, or
   * the services of a cloud provider. A fixed `url` may always do that. Default false.
   */
  readonly allowPrivateAddresses?: boolean | undefined;
  /**
   * For a private authority or a client certificate: `ca`, `cert`, `key`, `passphrase` and `pfx`, as for `https.request`. Default:
   * the authorities that Node trusts.
   */
  readonly tls?: HttpClientOptions["tls"];
  /**
   * Interprets a response. If it returns `undefined`, the built-in rules apply. To accept a 404, a 410 or a body that reports an error, return `sent()`.
   *
   * @remarks
   * Without it, a 2xx counts as sent whatever its body says if that has over 16 KiB, or is still open at the timeout.
   * Secrets of the request are masked in what it returns or throws. With a `resultRoute`, any throw after a 2xx means that the effect may have arrived.
   */
  readonly judge?: ((answer: HttpAnswer, effect: Effect) => Answer | undefined) | undefined;
}

/** Where an attempt goes, and the keys that sign it. */
interface Target {
  readonly url: URL;
  readonly keys: readonly Buffer[];
  readonly headers?: Readonly<Record<string, string>> | undefined;
}

type Call = Pick<OutgoingRequest, "signal" | "bodyUntil" | "bodyBytes" | "redactHeaders">;

/** What a preset does in its own way. It follows no redirect. */
export interface Preset {
  /** Replaces `url` and `secret`. With an answer, no request is made. */
  readonly find: (
    effect: Effect,
    context: LookupContext,
  ) => Promise<
    { url: string | URL; secret: string | readonly string[]; headers: Target["headers"] } | Answer
  >;
  readonly read: typeof readStatus;
}

const maxRedirects = 3;
const otherOrigin =
  "The server redirects to another origin, which is not followed. If you trust it, change url.";
/** Without a tenant or `recipientOf`, a recipient may stand for many customers. */
const longestSharedPauseMs = 300_000;

/** The rules that `webhookDestination` shares. Headers and TLS options hold secrets, so no error shows their values. */
export const httpRules: OptionRules<Omit<HttpDestinationOptions, "url" | "secret">> = {
  ...destinationRules,
  recipientOf: aFunction,
  method: aText,
  headers: anything,
  plain: aFlag,
  allowPrivateAddresses: aFlag,
  tls(value, field) {
    if (typeof value !== "object") throw invalidOption(`${field} must be an object, such as { ca }.`);
    const rules = { ca: anything, cert: anything, key: anything, passphrase: anything, pfx: anything };
    checkOptions(`${field}.`, value!, rules);
  },
  judge: aFunction,
};

/**
 * Sends each effect with one HTTP request. The effect's id is in the headers `Idempotency-Key`, `ce-id` (unless `plain`) and, if requests are
 * signed, `webhook-id`. A status of 2xx confirms it, unless its JSON body reports a failure. Throws `invalid-option`.
 */
export function httpDestination(options: HttpDestinationOptions): Destination {
  checkOptions("httpDestination: ", options, { ...httpRules, url: anything, secret: anything });
  return sendOverHttp(options);
}

/** Makes an `httpDestination`, or a preset of it, from checked options. */
export function sendOverHttp(options: HttpDestinationOptions, preset?: Preset): Destination {
  const {
    url,
    method = "POST",
    headers = {},
    plain = false,
    secret = [],
    judge,
    tls,
    allowPrivateAddresses = false,
  } = options;
  const { now } = tuned(options, { now: Date.now });
  const keyOf = keyReader();
  const fixedKeys = typeof secret === "function" ? [] : [secret].flat().map((one) => keyOf(one));
  const fixedUrl = typeof url === "function" ? undefined : readUrl(url);
  const fixedTarget =
    fixedUrl && typeof secret !== "function" ? { url: fixedUrl, keys: fixedKeys } : undefined;
  const timeoutMs = options.timeoutMs ?? (fixedUrl ? undefined : 10_000);
  const callMs = timeoutMs ?? defaultTimeoutMs;
  // A lookup that hangs must end before the call does, or the effect would count as one that may have arrived.
  const lookup = { withinMs: Math.ceil(callMs / 2), option: preset ? "endpoint" : "url or secret" };
  const connections = options.concurrency ?? (fixedUrl ? 16 : 64);
  const client = httpClient({ connections, hasManyHosts: fixedUrl === undefined, tls });
  const isSigned = preset !== undefined || typeof secret === "function" || fixedKeys.length > 0;
  let hasOwnKey = false;

  async function targetOf(effect: Effect, context: LookupContext): Promise<Target | Answer> {
    const read = (one: string): Buffer => keyOf(one, effect.tenant);
    const found = await preset?.find(effect, context);
    if (found !== undefined)
      return isAnswer(found)
        ? found
        : { url: readUrl(found.url), keys: readKeys(found.secret, read), headers: found.headers };
    return {
      url: typeof url === "function" ? readUrl(await url(effect, context)) : fixedUrl!,
      keys: typeof secret === "function" ? readKeys(await secret(effect, context), read) : fixedKeys,
    };
  }

  async function requestOf(effect: Effect, target: Target, call: Call): Promise<OutgoingRequest> {
    const own = typeof headers === "function" ? await headers(effect) : headers;
    // `Object.entries` throws if the function found nothing, so that no request lacks its credentials.
    const added = { ...target.headers, ...Object.fromEntries(Object.entries(own)) };
    hasOwnKey ||= Object.keys(added).some((name) => name.toLowerCase() === "idempotency-key");
    const signature = target.keys.length === 0 ? {} : signatureHeaders(effect, target.keys, now());
    const request: OutgoingRequest = {
      url: target.url,
      method,
      headers: { ...requestHeaders(effect, added, plain), ...signature },
      body: effect.payload,
      ...call,
      publicOnly: fixedUrl === undefined && !allowPrivateAddresses,
    };
    const lost = lostCredential(request);
    if (lost !== undefined) throw lost;
    return request;
  }

  async function send(request: OutgoingRequest): Promise<HttpAnswer> {
    for (let redirects = 0; ; redirects++) {
      const answer = await client.send(request);
      const next =
        redirects < maxRedirects && preset === undefined ? redirectOf(answer, request.url) : undefined;
      if (next === undefined) return answer;
      if (next.origin !== request.url.origin) return { ...answer, body: otherOrigin };
      request = { ...request, url: next };
    }
  }

  async function attempt(effect: Effect, target: Target, call: Call): Promise<Answer> {
    let request: OutgoingRequest;
    try {
      request = await requestOf(effect, target, call);
    } catch (error) {
      return lookupFailed(error);
    }
    try {
      const answer = await send(request);
      const ofError = { request, body: answer.body, ids: [effect.id, effect.key ?? ""], isResult: false };
      let judged: Answer | undefined;
      try {
        judged = judge?.(answer, effect);
      } catch (error) {
        const thrown = withoutEcho({ error }, ofError).error;
        // Only a destination with a `resultRoute` has `bodyBytes`.
        if (call.bodyBytes === undefined) throw thrown;
        const failure = answerOfError(thrown, { ofLastRequest: true });
        return answer.status < 300 ? withDoubt(failure) : failure;
      }
      const hasFailedBody = preset === undefined && bodyReportsFailure(answer.status, answer.body);
      const read = preset?.read ?? (hasFailedBody ? readFailedBody : readStatus);
      const echo = {
        ...ofError,
        isResult: isAnswer(judged) ? isSent(judged) : answer.status < 300 && !hasFailedBody,
      };
      const verdict = isAnswer(judged)
        ? withoutEcho(judged, echo)
        : (judged ?? read(withoutEcho(answer, echo), now()));
      if (call.bodyBytes !== undefined && judged === undefined && isSent(verdict))
        return withBody(verdict, { isWhole: !cutAnswers.has(answer) });
      // A preset retries what would otherwise be refused.
      if (isRefused(judged ?? readStatus(answer, now())) && mayBeAboutHeaders(answer, effect))
        return asOverLimit(verdict);
      const isShared = fixedUrl === undefined && effect.tenant === "" && options.recipientOf === undefined;
      return isShared ? withShortPause(verdict, longestSharedPauseMs) : verdict;
    } catch (error) {
      if (error instanceof PrivateAddressError || error instanceof InboxError) return refused(error);
      if (error instanceof URIError)
        return again(new Error("The URL's user or password has a % that is not encoded."));
      if (!(error instanceof RequestError)) throw error;
      return again(error, { fault: "destination", ambiguous: error.reached });
    }
  }

  return {
    ...options,
    sendsIdAsKey: true,
    ...sendsKeyAs(() => (isSigned ? (hasOwnKey ? "signed" : "http signed") : hasOwnKey ? "none" : "http")),
    ...{ [addsHeaders]: true },
    concurrency: connections,
    timeoutMs,
    recipientOf: options.recipientOf ?? (typeof url === "function" ? recipientByUrl(url) : undefined),
    async deliver(effect, context: { signal: AbortSignal; [ownHidden]?: Hidden; [resultBytes]?: number }) {
      const { signal, [ownHidden]: hidden, [resultBytes]: bodyBytes } = context;
      // A judge needs the whole body.
      const bodyUntil = judge ? Infinity : bodyDeadline(callMs);
      const target =
        fixedTarget ?? (await lookUp((given) => targetOf(effect, given), queryFor(effect, context), lookup));
      return isAnswer(target)
        ? target
        : sendFitting(effect, (fitted) =>
            attempt(fitted, target, { signal, bodyUntil, bodyBytes, ...hidden }),
          );
    },
    close: async () => client.close(),
  };
}

/** Some servers answer 400 or 413 in place of 431. Their limit is usually 8 KiB, so a short trace is not the cause. */
const mayBeAboutHeaders = ({ status }: HttpAnswer, effect: Effect): boolean =>
  status === 431 || ((status === 400 || status === 413) && traceLength(effect) > 4_096);

/** Returns where a redirect leads, if it keeps method and body. */
function redirectOf({ status, headers: { location } }: HttpAnswer, from: URL): URL | undefined {
  if ((status !== 307 && status !== 308) || typeof location !== "string") return undefined;
  return URL.parse(location, from.href) ?? undefined;
}

/** A lookup that finds no secret must not lead to a request without a signature. */
function readKeys(
  found: string | readonly string[] | undefined,
  read: (secret: string) => Buffer,
): readonly Buffer[] {
  const keys = [found ?? []].flat().map(read);
  if (keys.length === 0)
    throw invalidOption("The function for secret must return at least one secret. No request was made.");
  return keys;
}

function readUrl(given: string | URL): URL {
  const url = URL.canParse(String(given)) ? new URL(given) : undefined;
  if (url !== undefined && (url.protocol === "http:" || url.protocol === "https:")) return url;
  // The error does not show the URL, which may contain a password.
  throw invalidOption("url must be an http or https URL.");
}
