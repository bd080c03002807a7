import { ignore } from "../errors.ts";
import { parseEffectJson } from "../message/large-integers.ts";
import { property } from "../message/property.ts";
import { isError } from "../util/is-error.ts";
import { isThenable } from "../util/is-thenable.ts";
import { again, doubtful, freeingKey, isAnswer, isSent, unproven, type Answer } from "./answer.ts";
import { readBody, statusOf } from "./client-response.ts";
import { answerOfError, type ErrorReading } from "./failure.ts";
import { hidesRefusedEntries, type Answered } from "./refused-entries.ts";

/** A program may mean one of these as "it was done before", so the effect is not sent again. */
const mayMeanDone: readonly number[] = [404, 409, 410];

const describesError: readonly string[] = [
  "error",
  "errors",
  "error_description",
  "message",
  "code",
  "status",
  "statusCode",
  "requestId",
  "extensions",
];
const onPurpose = "If that status means success, return sent() without the response.";

const reportedFailure =
  "The function returned sent(result), but the result reports an error. Throw that error. If it means success, return sent() without the result.";

/** The call that has returned an answer. */
export interface Confirming extends ErrorReading {
  /** From `bodyDeadline`. */
  readonly bodyUntil: number;
}

/**
 * Looks into the result of `sent(result)`. Waits for a call that is still running, and does not take a failed response or a reported error for success.
 */
export async function confirmed(
  answer: Answer,
  call: Confirming,
  answered: Answered = { sent: 1, unsent: 0 },
): Promise<Answer> {
  if (!isSent(answer) || answer.result === undefined) return answer;
  let result: unknown = answer.result;
  try {
    if (Array.isArray(result) && result.some(isThenable)) result = await Promise.all(result);
    else if (isThenable(result)) result = await result;
  } catch (error) {
    return answerOfError(error, call);
  }
  if (isAnswer(result)) return confirmed(result, call, answered);
  const isFulfilled = (one: unknown): boolean => property(one, "status") === "fulfilled";
  const parts = [result].flat().map((one) => (isFulfilled(one) ? property(one, "value") : one));
  const failed = parts.find((one) => failedStatusOf(one) !== undefined);
  if (failed === undefined) {
    const responses = parts.filter((one): one is object => statusOf(one) !== undefined);
    const failedBodies = await Promise.all(
      responses.map(async (one) => bodyReportsFailure(statusOf(one)!, await readBody(one, call.bodyUntil))),
    );
    if (parts.some(reportsFailure) || failedBodies.includes(true) || hidesRefusedEntries(parts, answered))
      return freeingKey(doubtful(reportedFailure));
    return result === answer.result ? answer : { ...answer, result };
  }
  if (failed instanceof Response) void failed.body?.cancel().catch(ignore);
  const status = failedStatusOf(failed)!;
  const text = `The function returned sent(response), but the response has the status ${status}. ${onPurpose}`;
  if (mayMeanDone.includes(status)) return freeingKey({ ...doubtful(text), status });
  return unproven(again(new Error(text), { status }));
}

/** Whether the body of a 2xx reports a failure. It is parsed, or it is a text that may be JSON. */
export const bodyReportsFailure = (status: number, body: unknown): boolean =>
  status < 300 &&
  [typeof body === "string" && /^\s*[[{]/.test(body) ? parseEffectJson(body.trim()) : body]
    .flat()
    .some((part) => reportsFailure(part) && !(status === 201 && isRecord(part)));

/** What a request has created may have any field, such as `success`. */
const isRecord = (value: unknown): boolean => Boolean(property(value, "id")) && !property(value, "jsonrpc");

/** Whether a client has reported a failure without throwing: its result says that it has failed, or has an error and no data. */
function reportsFailure(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const { data, error, errors, reason, success, status, response } = value as Record<string, unknown>;
  if (isError(value) || (status === "rejected" && isError(reason))) return true;
  if (success === false || property(value, "ok") === false || failedStatusOf(response)) return true;
  if ([value, data].some(hasUserErrors)) return true;
  if ("jsonrpc" in value && hasAny(error)) return true;
  if (success === true || property(value, "ok") === true || ![error, errors].some(isReported)) return false;
  if ("data" in value) return !Array.isArray(data) && !hasAny(data);
  return Object.keys(value).every((name) => describesError.includes(name));
}

/** Some APIs always send an error: an empty one, or one whose code says that all is well. */
const isReported = (error: unknown): boolean =>
  isError(error) ||
  (Boolean(error) && hasAny(error) && !/^(?:0|ok|success)$/i.test(String(property(error, "code"))));

/** A GraphQL mutation, such as Shopify's, says in `userErrors` why it has changed nothing. */
const hasUserErrors = (data: unknown): boolean =>
  typeof data === "object" &&
  !ArrayBuffer.isView(data) &&
  Object.values(data ?? {}).some((mutation) => hasAny(property(mutation, "userErrors")));

/** Whether a value is more than null, or than a list or an object with only nulls. */
const hasAny = (value: unknown): boolean =>
  Object.values(typeof value === "object" ? (value ?? {}) : [value]).some((part) => (part ?? null) !== null);

/** The status of a failed response. */
function failedStatusOf(value: unknown): number | undefined {
  const code = statusOf(value) ?? 0;
  return code >= 400 && code <= 599 ? code : undefined;
}
