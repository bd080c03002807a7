import { causes, InboxError, type ErrorCode } from "../../errors.ts";
import type { Cause } from "../../queue/wait-after.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../outcome.ts";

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

/** An answer that makes the caller, or the broker, deliver the message again. */
export interface TryLater extends Processed<never> {
  readonly settle: "retry";
  readonly retryAfterMs: number;
  readonly error: Error;
}

/** Decides what happens to messages that cannot be handled now: `answerCaller` or `keepMessages`. */
export interface FailurePolicy {
  /** Whether the inbox keeps failed messages and tries them again itself. */
  readonly keepsMessages: boolean;
  /** Returns the items that may run now. The others wait behind an earlier message with the same key. */
  ready(batch: Batch): Batch;
  /** For an item that could not run because of something else. `answer` is what a caller gets. */
  postpone(context: LaneContext, item: Item, answer: TryLater): void;
  /**
   * For an item that failed and may be tried again. Resolves with true if its lane must try it again before
   * it continues.
   */
  failed(context: LaneContext, item: Item, failure: Failure): Promise<boolean>;
}
