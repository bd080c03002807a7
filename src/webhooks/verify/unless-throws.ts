import { invalidOption } from "../../errors.ts";
import { isError } from "../../util/is-error.ts";
import type { SignedRequest } from "../../message/senders/sender.ts";
import { isResponse } from "../answer/stored-response.ts";
import { dataOf, fieldsOf, refusesRequest } from "./verdict-fields.ts";
import { warnOfCheck, type ArrivedRequest } from "./verify.ts";

/** The results of a check that answers instead of throwing. */
type Answer =
  | false
  | null
  | string
  | number
  | Error
  | { readonly valid: boolean }
  | { readonly isValid: boolean }
  | { readonly verified: boolean }
  | { readonly ok: boolean };

type Refused =
  "This check answers instead of throwing. Give verify a function that returns true for a genuine request.";

/** `unknown` if a check with this result can only refuse by throwing. Otherwise a text, which the compiler shows. */
type OnlyThrows<Result> = unknown extends Result
  ? unknown
  : [Extract<Result, Answer>] extends [never]
    ? undefined extends Result
      ? [Result] extends [void]
        ? unknown
        : Refused
      : unknown
    : Refused;

/**
 * Makes a `verify` function of a check that throws for a wrong signature, and otherwise returns the event or nothing. If
 * the check throws any error, the request gets 401. A check that answers, with `false` or `{ valid: false }`, does not
 * compile and lets no such request in.
 *
 * @remarks
 * The request is accepted if the check returns the event, `true` or nothing. A verdict, such as `false`, `null`, a string
 * or `{ valid: false }`, gives 401. An event with a top-level field such as `ok: false` looks like a verdict too. If your
 * sender has such events, return nothing: `unlessThrows(async (request) => { await check(request); })`.
 */
export function unlessThrows<Result>(
  check: ((request: ArrivedRequest) => Result) & OnlyThrows<Awaited<Result>>,
): (request: SignedRequest) => Promise<boolean> {
  if (typeof check !== "function")
    throw invalidOption("unlessThrows takes a function that checks a request.");
  return async (signed) => {
    // The result has the narrower type so that a test can call it with only the headers and the body.
    const request = signed as ArrivedRequest;
    try {
      const result: unknown = await check(request);
      const parts: readonly unknown[] = Array.isArray(result) ? await Promise.all(result) : [result];
      if (!parts.some(isAnswer)) return true;
    } catch {
      return false;
    }
    warnOfCheck(
      request,
      "The check in unlessThrows returned an answer instead of throwing, so the request was refused. If the check answers, leave out unlessThrows, and give verify a function that returns true for a genuine request. If the result was an event, await the check and return nothing.",
    );
    return false;
  };
}

/** A verdict without data counts even if it says yes, so that the first genuine request shows the mistake. */
function isAnswer(result: unknown): boolean {
  if (result === undefined || result === true) return false;
  if (typeof result !== "object" || result === null || isError(result) || isResponse(result)) return true;
  const fields = fieldsOf(result);
  return fields.some(refusesRequest) || (fields.length > 0 && dataOf(fields).length === 0);
}
