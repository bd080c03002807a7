import { causes, InboxError, type ErrorCode } from "../../errors.ts";
import type { Cause } from "../../queue/wait-after.ts";

/** What an attempt failed with. */
export interface Failure {
  readonly error: Error;
  readonly code: ErrorCode;
  /** Whether it uses up an attempt. */
  readonly counts: boolean;
  /** Whether it is known not to be an outage, so that the breaker must not spare it. */
  readonly isProvenOwn?: boolean;
  /** How often only this message has got 429, if that has used no attempt yet. */
  readonly loneRateLimits?: number;
  /** Whether it has kept timing out, or getting 429, for all of `maxElapsedMs`. */
  readonly isOutOfTime?: boolean;
  /** Whether trying again cannot help. */
  readonly permanent: boolean;
  /** The wait that the handler asked for with `retryIn`, in milliseconds. */
  readonly afterMs: number | undefined;
}

/** The failure of a handler that has answered with a status from 300 to 499. Its caller may take any 2xx for a yes. */
export class Refused extends InboxError {}

/** Whether a handler has returned or thrown such a response. */
export function isRefusal(error: Error | undefined): boolean {
  const [, cause] = causes(error);
  return error instanceof Refused || (cause instanceof Response && cause.status > 299 && cause.status < 500);
}

/** Says why an attempt has failed, for `waitAfter`. */
export function causeOf({ code, counts }: { readonly code: string; readonly counts: boolean }): Cause {
  if (counts) return "own";
  return code === "handler-deferred" ? "asked" : code === "consumer-failing" ? "broken" : "outside";
}
