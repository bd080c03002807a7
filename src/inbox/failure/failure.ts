import { InboxError, type ErrorCode } from "../../errors.ts";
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
  /** Whether it has kept timing out, or getting 429, for all of `maxElapsedMs`, or is a webhook whose three days are over. */
  readonly isOutOfTime?: boolean;
  /** Whether it could not go to quarantine with its dead letter. It waits for that without a limit. */
  readonly awaitsLetter?: boolean;
  /** Whether trying again cannot help. */
  readonly permanent: boolean;
  /** The wait that the handler asked for with `retryIn`, in milliseconds. */
  readonly afterMs: number | undefined;
}

/** The failure of a handler that has answered with a status from 300 to 499. Its caller may take any 2xx for a yes. */
export class Refused extends InboxError {
  readonly response: Response;

  constructor(
    response: Response,
    text = `The handler has answered with the status ${response.status}, so nothing is committed.`,
  ) {
    super("handler-failed", text);
    // Not enumerable, so that no logger prints it.
    this.response = response;
    Object.defineProperty(this, "response", { enumerable: false });
  }
}

/** Whether a handler has returned or thrown such a response. */
export const isRefusal = (error: unknown): error is Refused => error instanceof Refused;

/** Returns the refusal that a handler has returned or thrown, if any. A response with a URL is that of a service which the handler has called. */
export function refusalIn(thrown: unknown): Refused | undefined {
  if (isRefusal(thrown)) return thrown;
  const refuses =
    thrown instanceof Response && thrown.url === "" && thrown.status > 299 && thrown.status < 500;
  return refuses ? new Refused(thrown) : undefined;
}

/** Whether a status sends the caller on to another page. */
export const isRedirect = (status: number): boolean => status > 299 && status < 400 && status !== 304;

/** Takes the place of a redirect whose handler has written. A browser would go on to a page that reports work which was rolled back. */
export const undoneRedirect = (): Refused =>
  new Refused(
    new Response(null, { status: 500 }),
    "The handler has written and then answered with a redirect, so nothing is committed, and the caller gets 500. " +
      "If the redirect means success, return it, and add redirectsCommit: true to the route's webhook. Otherwise redirect before the first write.",
  );

/** The database answers, but has refused an entry in quarantine together with its dead letter. */
export class LetterRefused extends Error {
  constructor(cause: unknown) {
    super("The message cannot go to quarantine until the database stores its dead letter", { cause });
  }
}

/** Says why an attempt has failed, for `waitAfter`. */
export function causeOf({ code, counts }: { readonly code: string; readonly counts: boolean }): Cause {
  if (counts) return "own";
  return code === "handler-deferred" ? "asked" : code === "consumer-failing" ? "broken" : "outside";
}
