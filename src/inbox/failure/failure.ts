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

  constructor(response: Response) {
    super(
      "handler-failed",
      `The handler has answered with the status ${response.status}, so nothing is committed.`,
    );
    // Not enumerable, so that no logger prints it.
    this.response = response;
    Object.defineProperty(this, "response", { enumerable: false });
  }
}

/** Whether a handler has returned or thrown such a response. */
export const isRefusal = (error: unknown): error is Refused => error instanceof Refused;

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
