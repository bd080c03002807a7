// What passes between the steps of a message that was not simply applied: a setback, its facts, a verdict, and an ending.
import type { ErrorCode, InboxError } from "../../errors.ts";
import type { RejectedMessage } from "../../message/message.ts";
import type { RetryPolicies } from "../../queue/retry.ts";
import type { AttemptCount } from "../../store/queue/attempts.ts";
import type { FailedAttempt } from "../attempt/attempt-progress.ts";
import type { Doubt } from "../claim/known.ts";
import type { ErrorKind } from "../failure/classify-error.ts";
import type { Failure } from "../failure/failure.ts";
import type { Hindrance } from "../failure/hindrances.ts";
import type { Batch, Item } from "../item.ts";
import type { Processed } from "../../message/outcome.ts";

/** Each step is about some messages. Where it says "the message", there is only one. */
interface About {
  readonly batch: Batch;
}

/** What has gone wrong. `examine` finds out its facts. */
export type Setback =
  | FailedAttempt
  | (About &
      (
        | /** The message has failed alone, and was rolled back. `error` may be the handler's `retryIn` or `quarantine`. */
          { readonly at: "alone" | "judging"; readonly error: unknown; readonly errorKind: ErrorKind }
          /** The message must not run until someone has decided about it. */
        | { readonly at: "doubt"; readonly doubt: Doubt }
      ));

/** Where a failed message waits for its next attempt. `caller`: with whoever has delivered it. `lane`: in memory, with `order: "block"`. */
export type WaitsIn = "caller" | "lane" | "queue";

/** All that `decide` needs to know. `atFault`: the message that has caused the error, if that is known. */
export type Facts = About &
  (
    | /** Nothing is wrong with the messages, and they need not wait. */
      { readonly trouble: "none" }
      /** These webhooks must let earlier ones of their key go first. */
    | { readonly trouble: "out-of-order"; readonly items: Batch }
    | { readonly trouble: "outage"; readonly error: unknown; readonly isStopping: boolean }
    | {
        readonly trouble: "connection-lost";
        readonly error: unknown;
        readonly atFault: Item | undefined;
        /** Whether the database answers on another connection. */
        readonly answers: boolean;
        /** Whether the server has said that it stops. */
        readonly wasAnnounced: boolean;
        readonly keepsMessages: boolean;
        readonly isStopping: boolean;
      }
    | { readonly trouble: "hindrance"; readonly hindrance: Hindrance; readonly error: unknown }
    /** One of several messages has failed, or has met another transaction. */
    | { readonly trouble: "one-of-many"; readonly error: unknown; readonly atFault: Item | undefined }
    /** The message has met other transactions so many times. */
    | { readonly trouble: "conflict"; readonly error: unknown; readonly times: number; readonly most: number }
    /** The handler has returned `ignored(…)`. */
    | { readonly trouble: "ignored"; readonly reason: string }
    /** The message has failed, and its protection has not claimed its id. `ifNew` follows unless another message has that id. */
    | { readonly trouble: "unclaimed"; readonly ifNew: Setback }
    /** The handler has returned `quarantine(…)`. */
    | { readonly trouble: "rejected"; readonly reason: string; readonly attemptsBefore: number }
    | {
        readonly trouble: "failure";
        readonly failure: Failure;
        readonly waitsIn: WaitsIn;
        /** Whether it has kept failing for all of `maxElapsedMs`. */
        readonly isOver: boolean;
      }
    /** The attempt of a failed message that does not go to the waiting queue has been recorded. */
    | {
        readonly trouble: "counted";
        readonly failure: Failure;
        readonly waitsIn: Counting["waitsIn"];
        readonly count: AttemptCount;
        /** How many of those attempts a worker has made, at the copy of a webhook. */
        readonly workerAttempts: number;
        /** The failures in a row that have used no attempt. */
        readonly deferrals: number;
        readonly retry: RetryPolicies;
      }
    /** The waiting queue has not taken the message, because it has no attempts left. */
    | { readonly trouble: "exhausted"; readonly error: Error; readonly attempts: number }
    | {
        readonly trouble: "doubt";
        readonly code: ErrorCode;
        readonly error: InboxError;
        /** Set if the conflict is one of many in this delivery. */
        readonly whole?: RejectedMessage | undefined;
        /** Set if the message only repeats the body of a repair. */
        readonly knownAs?: "duplicate" | "stored" | undefined;
      }
    /** `accept` has failed. */
    | {
        readonly trouble: "not-stored";
        readonly error: unknown;
        readonly isAway: boolean;
        readonly isConflict: boolean;
      }
    /** The SQL of the step `redo` has failed. */
    | {
        readonly trouble: "not-recorded";
        readonly error: unknown;
        readonly isAway: boolean;
        readonly redo: Step;
      }
  );

/** Records a failed attempt. Facts that are `counted` follow. `rejected` and `over`: the message has no next attempt. */
export interface Counting extends About {
  readonly verdict: "count";
  readonly failure: Failure;
  readonly waitsIn: "caller" | "lane" | "rejected" | "over";
}

export interface Quarantining extends About {
  readonly verdict: "quarantine";
  readonly code: ErrorCode;
  readonly error: unknown;
  readonly attempts: number;
}

/** What `record` must do. */
export type Verdict =
  | Counting
  | Quarantining
  | (About &
      (
        | /** The message has its outcome, and nothing is left to write. */
          { readonly verdict: "done"; readonly processed: Processed }
          /** Tries these parts next, in order. With an `error`, listeners hear of the rollback. */
        | {
            readonly verdict: "again" | "split";
            readonly parts: readonly Batch[];
            readonly error?: unknown;
            readonly delayMs?: number;
          }
        /** Moves the message to the waiting queue, or schedules its next attempt there. */
        | { readonly verdict: "store"; readonly failure: Failure }
        /** Makes the lane wait, and tries the message again. */
        | { readonly verdict: "hold"; readonly failure: Failure; readonly delayMs: number }
        /** Returns the messages to where they came from. No attempt is used. */
        | { readonly verdict: "give-back"; readonly hindrance: Hindrance; readonly error?: unknown }
        | { readonly verdict: "give-way"; readonly items: Batch }
        /** Gives the messages back unless the database returns. */
        | { readonly verdict: "wait-for-store"; readonly error: unknown; readonly ifBack: Onward }
        /** Tries the message again as one that no handler takes. */
        | { readonly verdict: "ignore"; readonly reason: string }
        | { readonly verdict: "claim-id"; readonly ifNew: Setback }
        /** Gives the message its second id, if an event of another scope has its first. */
        | { readonly verdict: "second-id"; readonly ifTaken: Onward; readonly ifKept: Step }
        /** Puts the whole delivery into quarantine, once for all of its messages. */
        | { readonly verdict: "quarantine-whole"; readonly whole: RejectedMessage }
      ));

export type Step = Setback | Facts | Verdict;

/** How it goes on: with another step, or else with the batches that the lane tries `next`. */
export interface Onward {
  readonly step?: Step | undefined;
  readonly next?: readonly Batch[];
}

/** The result of `record`. */
export interface Recorded extends Onward {
  readonly endings?: readonly Ending[];
}

/** What `finish` does with a message. */
export type Ending = { readonly item: Item } & (
  | {
      readonly processed: Processed;
      /** Nothing has failed, so it is neither logged nor counted. */
      readonly isQuiet?: boolean;
      /** A write that must have ended first, because the caller may end its pool as soon as it has the answer. */
      readonly after?: Promise<unknown> | undefined;
    }
  /** It has no outcome, and stays in the waiting queue. */
  | { readonly staysIn: "queue" }
  /** It returns to its lane after `delayMs`, and later messages with this key wait behind it. */
  | { readonly staysIn: "memory"; readonly key: string; readonly delayMs: number }
);
