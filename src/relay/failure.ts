import { causes, codeOf, isPermanent, readable } from "../errors.ts";
import { again, isAnswer, refused, unproven, type Answer } from "./answer.ts";

/** The effect certainly did not arrive: no connection was made. */
const neverArrived = new Set([
  "ECONNREFUSED",
  "ENOTFOUND",
  "EAI_AGAIN",
  "EHOSTUNREACH",
  "ENETUNREACH",
  "EHOSTDOWN",
  "EADDRNOTAVAIL",
  "UND_ERR_CONNECT_TIMEOUT",
  "CERT_HAS_EXPIRED",
  "DEPTH_ZERO_SELF_SIGNED_CERT",
  "SELF_SIGNED_CERT_IN_CHAIN",
  "UNABLE_TO_VERIFY_LEAF_SIGNATURE",
  "ERR_TLS_CERT_ALTNAME_INVALID",
  "UNABLE_TO_GET_ISSUER_CERT_LOCALLY",
  "ERR_SSL_WRONG_VERSION_NUMBER",
  "provider-missing",
]);

/** The effect may have arrived, but the answer did not. */
const unclear = new Set([
  "ECONNRESET",
  "EPIPE",
  "ETIMEDOUT",
  "ESOCKETTIMEDOUT",
  "ECONNABORTED",
  "UND_ERR_SOCKET",
  "UND_ERR_HEADERS_TIMEOUT",
  "UND_ERR_BODY_TIMEOUT",
  "UND_ERR_ABORTED",
  "ABORT_ERR",
]);

/** How to read an error. */
export interface ErrorReading {
  /**
   * Whether a failed connection shows only that the last request of the call has not arrived. A client may have made the same request
   * once already, and a function may have made another one. Set it for a `resultRoute`, which returns money on "not arrived".
   */
  readonly ofLastRequest?: boolean | undefined;
}

/**
 * What an error of a destination means. A PermanentError refuses the effect. Errors of the network are the destination's fault, and
 * ambiguous if the effect may have arrived. Any other error is the fault of the effect, and ambiguous too: a provider's client
 * throws for a 500, and a function may throw after its request has succeeded.
 */
export function answerOfError(error: unknown, { ofLastRequest = false }: ErrorReading = {}): Answer {
  const thrown = readable(error);
  if (isAnswer(thrown)) return thrown;
  if (isPermanent(thrown)) return refused(thrown);
  for (const link of causes(thrown)) {
    const code = codeOf(link);
    // The cause of a route's failed call says nothing about the requests that the destination has made before.
    if (code === "deliver-again") break;
    if (neverArrived.has(code)) {
      const failure = again(thrown, { fault: "destination" });
      return ofLastRequest && code !== "provider-missing" ? unproven(failure) : failure;
    }
    const name = link instanceof Error ? link.name : "";
    if (unclear.has(code) || name === "AbortError" || name === "TimeoutError")
      return again(thrown, { fault: "destination", ambiguous: true });
  }
  return unproven(again(thrown));
}

const ownTimeouts = new WeakSet<object>();

/** The error for a call that has taken longer than its destination's `timeoutMs`. */
export function noAnswerIn(timeoutMs: number): Error {
  const error = new Error(`The destination did not answer in ${timeoutMs} ms.`);
  ownTimeouts.add(error);
  return error;
}

/** Whether a call has failed because its time was over. */
export const isTimeout = (error: unknown): boolean =>
  ownTimeouts.has(error as object) ||
  [...causes(error)].some((link) =>
    /TIMED?OUT/i.test(`${codeOf(link)} ${link instanceof Error ? link.name : ""}`),
  );
