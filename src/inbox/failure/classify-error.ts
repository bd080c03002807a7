import { causes, codeOf, InboxError, isPermanent, readable, unlessThrown } from "../../errors.ts";
import { errorToStore } from "../../message/error-text.ts";
import { DeliverAgainError } from "../../message/outcome.ts";
import { isRateLimited } from "../../queue/rate-limited.ts";
import { isOutOfDate } from "../../store/drivers/pending.ts";
import { isOutage } from "../../store/outage.ts";
import type { InboxSettings } from "../options.ts";
import { Refused } from "./failure.ts";

export { hasWaitedInVain } from "../../store/drivers/pool-busy.ts";
export { isStoreAway } from "../../store/outage.ts";

/**
 * Whether trying again can help. `permanent`: never. `conflict`: at once, because another transaction was in
 * the way. `environment`: later, and no attempt is used up. `failure`: later, and it uses up an attempt.
 */
export type ErrorClass = "permanent" | "conflict" | "environment" | "failure";

/** Your own rule. Return `undefined` to leave an error to the built-in rules. */
export type ErrorClassifier = (error: unknown) => ErrorClass | undefined;

/** PostgreSQL's error codes (appendix A of its manual). */
const conflicts = new Set([
  ...["40001", "40P01", "55P03"],
  // A prepared statement was deallocated. The driver prepares it again.
  "26000",
]);
/** Besides outages: the server ended a transaction that took too long, or a schema is missing. */
const environments = new Set(["25P03", "25P04", "3F000"]);
const networkCodes = new Set([
  ...["ECONNREFUSED", "ECONNRESET", "ECONNABORTED", "EPIPE", "ETIMEDOUT", "ENOTFOUND", "EAI_AGAIN"],
  ...["EHOSTUNREACH", "ENETUNREACH", "ENETDOWN"],
  // fetch
  ...["UND_ERR_CONNECT_TIMEOUT", "UND_ERR_HEADERS_TIMEOUT", "UND_ERR_BODY_TIMEOUT", "UND_ERR_SOCKET"],
  // postgres.js
  ...["CONNECTION_CLOSED", "CONNECTION_ENDED", "CONNECTION_DESTROYED", "CONNECT_TIMEOUT"],
]);

/** The inbox's own codes for failures that no message causes, while the database is there. */
const ownEnvironments = new Set([
  "interrupted",
  "lease-lost",
  "payload-key-missing",
  "provider-missing",
  "handler-missing",
]);

/** An error's class, or `timeout` for a request that got no answer in time. That may be an outage, or the fault of its message. `rate-limit`: see `kindOfFailure`. */
export type ErrorKind = ErrorClass | "timeout" | "rate-limit";

/** Returns the class of an error by itself. A timeout counts as `environment`, until `judgeTimeout` knows better. */
export function classifyError(error: unknown, classifier?: ErrorClassifier): ErrorClass {
  const kind = kindOfError(error, classifier);
  return kind === "timeout" || kind === "rate-limit" ? "environment" : kind;
}

/** Returns the kind of a handler's error. A call that a service answers with 429 is an outage, unless the program has stated `maxAttempts`. */
export function kindOfFailure(
  error: unknown,
  settings: Pick<InboxSettings, "classifyError" | "retry">,
): ErrorKind {
  const isLimited = !settings.retry.hasStatedAttempts && !(error instanceof Refused) && isRateLimited(error);
  return kindOfError(error, settings.classifyError, isLimited ? "rate-limit" : "failure");
}

/** Looks through the error's causes, because an ORM wraps the driver's error. The outermost known one decides. */
export function kindOfError(
  error: unknown,
  classifier?: ErrorClassifier,
  otherwise: ErrorKind = "failure",
): ErrorKind {
  const own = classifier && ask(classifier, error);
  if (own !== undefined) return own;
  for (const link of causes(error)) {
    if (isPermanent(link)) return "permanent";
    // A handler has passed a message on. Its own message uses an attempt only if that one has, so not during a pause or an outage.
    if (link instanceof DeliverAgainError)
      return link.results.some((one) => one.settle !== "ack" && one.attempts) ? "failure" : "environment";
    const code = codeOf(link);
    if (link instanceof InboxError) {
      if (code === "busy") return "conflict";
      if (isOutage(link) || ownEnvironments.has(code)) return "environment";
      if (!link.retryable) return "permanent";
      continue;
    }
    if (conflicts.has(code) || isStalePlan(link, code)) return "conflict";
    if (isOutage(link) || environments.has(code) || networkCodes.has(code)) return "environment";
    if (isUnansweredRequest(link)) return isNetworkFailure(link) ? "environment" : "timeout";
  }
  return otherwise;
}

/** The fields by which HTTP clients report a timeout without a network code. */
interface ClientError {
  readonly name?: unknown;
  readonly message?: unknown;
  readonly type?: unknown;
  readonly detail?: unknown;
  readonly error?: ClientError;
  readonly config?: { readonly signal?: { readonly reason?: unknown } };
}

const isSignalTimeout = (reason: unknown): boolean =>
  reason instanceof DOMException && reason.name === "TimeoutError";

/** In older versions of Stripe's SDK, `type` is the name of the class, which a minifier changes. */
const isStripeConnectionError = (error: ClientError): boolean =>
  error.type === "StripeConnectionError" || ("rawType" in error && error.detail !== undefined);

/** The name `TimeoutError` is not enough, because libraries also use it for work that one message makes slow. */
function isUnansweredRequest(link: unknown): boolean {
  try {
    const error = link as ClientError;
    // The errors of ky have `request`, and those of AWS have `$metadata`.
    if (error.name === "TimeoutError")
      return isSignalTimeout(link) || "request" in error || "$metadata" in error;
    // gaxios, in Google's clients, wraps the error of node-fetch or fetch. node-fetch reports every signal as a plain abort.
    if (error.config !== undefined && error.error instanceof Error)
      return error.error.name === "AbortError"
        ? isSignalTimeout(error.config.signal?.reason)
        : isUnansweredRequest(error.error);
    // axios
    if (["ERR_CANCELED", "TimeoutError"].includes(codeOf(link)))
      return isSignalTimeout(error.config?.signal?.reason);
    // OpenAI's SDK sets no name, and a minifier renames its class.
    if (error.constructor.name === "APIConnectionTimeoutError") return true;
    if (error.message === "Request timed out." && "status" in error && "headers" in error)
      return error.status === undefined;
    // node-fetch 2
    if (error.name === "FetchError") return error.type === "request-timeout" || error.type === "body-timeout";
    return (
      isStripeConnectionError(error) &&
      [...causes(error.detail)].some((cause) => networkCodes.has(codeOf(cause)))
    );
  } catch {
    // A getter has thrown.
    return false;
  }
}

/** Whether a request failed for a reason that the network has named, such as a refused connection. */
function isNetworkFailure(link: unknown): boolean {
  const hasCause = (error: unknown, except = ""): boolean =>
    [...causes(error)].map(codeOf).some((code) => code !== except && networkCodes.has(code));
  // Stripe's SDK gives its own timeout this code.
  const error = link as ClientError;
  return hasCause(link) || (isStripeConnectionError(error) && hasCause(error.detail, "ETIMEDOUT"));
}

const errorClasses: readonly ErrorClass[] = ["permanent", "conflict", "environment", "failure"];

/** A rule that throws, or returns anything but a class, such as `false` or a promise, leaves the error to the built-in rules. */
function ask(classifier: ErrorClassifier, error: unknown): ErrorClass | undefined {
  const answer = unlessThrown(() => classifier(error));
  return errorClasses.find((one) => one === answer);
}

/** A table has changed under a prepared statement, and the driver prepares it again. */
const isStalePlan = (link: unknown, code: string): boolean => code === "0A000" && isOutOfDate(link);

/** Makes an `Error` of a thrown value. Returns it unchanged if it is one. */
export function asError(value: unknown): Error {
  const thrown = readable(value);
  return thrown instanceof Error ? thrown : new Error(errorToStore(thrown), { cause: thrown });
}
