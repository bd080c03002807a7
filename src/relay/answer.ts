import { ignore } from "../errors.ts";
import { aWholeNumber } from "../util/options/option-rules.ts";
import { refuseUnknownNames } from "../util/options/unknown-names.ts";

// The same for every copy of this package in a process, so that their answers are recognized.
const mark: unique symbol = Symbol.for("transactional-inbox.destination-answer") as never;

/** The destination confirmed the effect. */
export interface Sent {
  readonly [mark]: "sent";
  /** What it answered: a text, or anything that JSON can hold. Up to 4 KiB of it are kept with the attempt. */
  readonly result?: unknown;
  /** The status of the answer, if it has one. */
  readonly status?: number | undefined;
}

/** The effect is sent again, under the same id. */
export interface Again {
  readonly [mark]: "again";
  /** Why it was not sent. */
  readonly error: unknown;
  /** Whether the effect may have arrived: after a timeout, or if the connection was reset. */
  readonly ambiguous: boolean;
  /** Whose fault it is. Faults of the destination do not count towards the effect's limit. */
  readonly fault: "effect" | "destination";
  /** The destination asked for a pause of this many milliseconds, at most 7 days. It applies to everything that goes there. */
  readonly pauseMs?: number | undefined;
  /** This effect waits at least this many milliseconds, at most 7 days. Other keys go on. */
  readonly afterMs?: number | undefined;
  /** The status with which the destination answered. */
  readonly status?: number | undefined;
}

/** The destination will never accept the effect as it is. */
export interface Refused {
  readonly [mark]: "refused";
  /** Why it was not sent. */
  readonly error: unknown;
  /** The status with which the destination answered. */
  readonly status?: number | undefined;
}

/** An answer of this kind, for a type that infers the kind. */
export type AnswerOfKind<Kind> = { readonly [mark]: Kind };

/** What a destination answers for one effect. */
export type Answer = Sent | Again | Refused;

const checkPause = aWholeNumber(0, 7 * 86_400_000);
const checkStatus = aWholeNumber(0, 999_999);

/** Throws `invalid-option` for a number that cannot be stored. Inside `deliver` this is a failed attempt. */
function checkNumbers<Kind extends Answer>(answer: Kind): Kind {
  const { status, pauseMs = 0, afterMs = 0 } = answer as Partial<Again>;
  checkStatus(status ?? 0, "status");
  checkPause(Math.max(0, Math.round(pauseMs)), "pauseMs");
  checkPause(Math.max(0, Math.round(afterMs)), "afterMs");
  // A time that has passed asks for no wait, so the usual delays apply.
  return {
    ...answer,
    ...(pauseMs < 0 && { pauseMs: undefined }),
    ...(afterMs < 0 && { afterMs: undefined }),
  };
}

/**
 * The destination confirmed the effect. If `result` is a promise, the relay waits for it. The failures in docs/reference/failed-results.md are not confirmations.
 *
 * @remarks
 * A rejected promise is a failed attempt. After a response with an error status, the effect is sent again. With 404, 409
 * or 410 it goes to quarantine instead, because your function may have meant "done before". So does a result such as
 * `{ data: null, error }` or `{ success: false, errors }`, and a response with such a body. If that is a success for you, return `sent()` without it.
 *
 * The relay reads the body of a `Response` if its content type is JSON, it has at most 16 KiB, and you have not read it. Of a response
 * that includes its request, as that of axios does, only the body is stored.
 */
export function sent(result?: unknown, status?: number): Sent {
  // It may reject before the relay gets this answer.
  for (const part of [result].flat()) if (part instanceof Promise) part.catch(ignore);
  return checkNumbers({ [mark]: "sent", result, status });
}

const blamesEffect = Symbol.for("transactional-inbox.stated-fault");

/** Whether the answer says itself that the effect is at fault, which is also the default. */
export const statesOwnFault = (answer: Again): boolean => blamesEffect in answer;

/**
 * Send the effect again later. By default the effect is at fault, and certainly did not arrive. To report an outage,
 * pass `{ fault: "destination", ambiguous: true }`. An unknown option throws, and that attempt then may have arrived.
 */
export function again(error: unknown, how: Partial<Omit<Again, typeof mark | "error">> = {}): Again {
  refuseUnknownNames("again: ", how ?? {}, { ambiguous: 1, fault: 1, pauseMs: 1, afterMs: 1, status: 1 });
  return checkNumbers({
    [mark]: "again",
    error,
    ambiguous: false,
    fault: "effect",
    ...(how?.fault === "effect" && { [blamesEffect]: true }),
    ...how,
  });
}

const inDoubt = Symbol("the result is not an answer");
const saidFailed = Symbol("the destination reported a failure");

/** A failure that does not prove that nothing was done. Its code stays `destination-failed`, by which operators filter. */
export const unproven = (failure: Again): Again =>
  Object.assign({ [saidFailed]: true }, failure, { ambiguous: true });

const isSlowMark = Symbol.for("transactional-inbox.slow-retry");

/** A failure that will probably repeat. Its wait grows to an hour, unless the destination states `retry.maxDelayMs`. */
export const slowly = (failure: Again): Again => Object.assign({ [isSlowMark]: true }, failure);

export const isSlow = (failure: Again): boolean => isSlowMark in failure;

/** The code under which a failure is listed. */
export const codeOfFailure = (failure: Again): string =>
  failure.ambiguous && !(saidFailed in failure) ? "destination-unclear" : "destination-failed";

/** The destination will never accept the effect. It goes to quarantine. */
export const refused = (error: unknown, status?: number): Refused =>
  checkNumbers({ [mark]: "refused", error, status });

/** An attempt that may have arrived, and that must not be repeated until someone decides. */
export interface Doubtful extends Refused {
  readonly [inDoubt]: true;
}

/** The function's result does not say whether the effect was sent. The effect goes to quarantine. */
export const doubtful = (why: string): Doubtful => ({
  ...refused(`The effect may have arrived. ${why}`),
  [inDoubt]: true,
});

/** The same failure, but of an effect that may have arrived. */
export function withDoubt(answer: Answer): Answer {
  if (isRefused(answer)) return Object.assign({ [inDoubt]: true }, answer);
  return isAgain(answer) && !answer.ambiguous ? unproven(answer) : answer;
}

/** The effect goes to quarantine, and later effects with its key go on, whatever `afterRefusal` says. */
export const freeingKey = (refusal: Refused): Refused => Object.assign({ goesOn: true }, refusal);

const isGoneMark = Symbol.for("transactional-inbox.endpoint-gone");

/** The effect's endpoint no longer exists. The effect ends unsent, and needs no decision. */
export const gone = (error: unknown, status?: number): Refused =>
  Object.assign({ [isGoneMark]: true }, refused(error, status));

export const isGone = (answer: Answer): boolean => isGoneMark in answer;

export const isDoubtful = (answer: Answer): answer is Doubtful => inDoubt in answer;

export const kindOf = (answer: Answer): "sent" | "again" | "refused" => answer[mark];

export const isAnswer = (value: unknown): value is Answer =>
  typeof value === "object" && value !== null && mark in value;

export const isSent = (answer: Answer): answer is Sent => answer[mark] === "sent";
export const isAgain = (answer: Answer): answer is Again => answer[mark] === "again";
export const isRefused = (answer: Answer): answer is Refused => answer[mark] === "refused";
