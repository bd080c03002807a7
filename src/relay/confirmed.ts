import { ignore } from "../errors.ts";
import { isError } from "../util/is-error.ts";
import { isThenable } from "../util/is-thenable.ts";
import { again, doubtful, freeingKey, isAnswer, isSent, unproven, type Answer } from "./answer.ts";
import { answerOfError } from "./failure.ts";

/** A program may mean one of these as "it was done before", so the effect is not sent again. */
const mayMeanDone: readonly number[] = [404, 409, 410];

const onPurpose = "If that status means success, return sent() without the response.";

const reportedFailure =
  "The function returned sent(result), but the result reports an error. Throw that error. If it means success, return sent() without the result.";

/** Looks into the result of `sent(result)`. Waits for a call that is still running, and does not take a failed response or a reported error for success. */
export async function confirmed(answer: Answer): Promise<Answer> {
  if (!isSent(answer)) return answer;
  let { result } = answer;
  try {
    if (Array.isArray(result) && result.some(isThenable)) result = await Promise.all(result);
    else if (isThenable(result)) result = await result;
  } catch (error) {
    return answerOfError(error);
  }
  if (isAnswer(result)) return confirmed(result);
  const failed = [result].flat().find((one) => failedStatusOf(one) !== undefined);
  if (failed === undefined && [result].flat().some(reportsFailure))
    return freeingKey(doubtful(reportedFailure));
  if (failed === undefined) return result === answer.result ? answer : { ...answer, result };
  if (failed instanceof Response) void failed.body?.cancel().catch(ignore);
  const status = failedStatusOf(failed)!;
  const text = `The function returned sent(response), but the response has the status ${status}. ${onPurpose}`;
  if (mayMeanDone.includes(status)) return freeingKey({ ...doubtful(text), status });
  return unproven(again(new Error(text), { status }));
}

/**
 * Whether a client has reported a failure without throwing: `{ data: null, error }` of Resend and Supabase, `{ data: null, errors }` of GraphQL,
 * `{ success: false, errors }` of Braintree, `{ error, response }` of openapi-fetch, or an entry of `Promise.allSettled`. An error beside data is a partial result.
 */
function reportsFailure(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const { data, error, errors, reason, ok, success, status, response } = value as Record<string, unknown>;
  if (isError(value) || failedStatusOf(response) !== undefined) return true;
  if (status === "rejected" && isError(reason)) return true;
  if (!(error || (Array.isArray(errors) ? errors.length > 0 : errors))) return false;
  return "data" in value
    ? (data ?? null) === null
    : ok === false || success === false || Object.keys(value).length === 1;
}

/** The status of a failed response of `fetch`, of `node:http`, or of a client such as axios, got or undici. */
function failedStatusOf(value: unknown): number | undefined {
  if (typeof value !== "object" || value === null || !("headers" in value)) return undefined;
  const { status, statusCode } = value as { readonly status?: unknown; readonly statusCode?: unknown };
  const code = Number([status, statusCode].find(Number.isInteger));
  return code >= 400 && code <= 599 ? code : undefined;
}
