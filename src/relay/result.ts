import { ignore } from "../errors.ts";
import { showValue } from "../message/show-value.ts";
import type { Log } from "../observe/log.ts";
import { again, doubtful, isAnswer, sent, unproven, type Answer } from "./answer.ts";

/**
 * What a destination's function returns in a declared consumer: `sent(…)`, `again(…)` or `refused(…)`. A client's own result does not fit,
 * because it may report a failure. Nor does `void`, because the function may then have ignored that result.
 */
export type DeclaredResult = Answer | Promise<Answer>;

const whatToReturn =
  "Throw if the call failed. Otherwise return sent(), or return sent(result) to keep the result.";

/** Reads the result of a function in a declared relay. The error never quotes the value, which may hold a secret. */
export function declaredAnswer(value: unknown): Answer {
  if (isAnswer(value)) return value;
  if (value instanceof Response) void value.body?.cancel().catch(ignore);
  return doubtful(`The function returned ${kindOfValue(value)}, which is not an answer. ${whatToReturn}`);
}

/** Reads the result of a bare function that was given to `createRelay`. Most values mean that the effect was sent. */
export function inferredAnswer(value: unknown, destination: string, log: Log): Answer {
  if (value === undefined) return sent();
  if (isAnswer(value)) return value;
  log.warnOnce(
    `The function of the destination ${showValue(destination)} returns a value that is not an answer. The effect counts as sent unless the value plainly reports a failure. ${whatToReturn}`,
  );
  // `fetch` resolves for an error status too.
  if (value instanceof Response) {
    if (value.status < 400) return sent(value);
    void value.body?.cancel().catch(ignore);
    return unproven(again(new Error(`HTTP ${value.status}`), { status: value.status }));
  }
  const failure = reportedFailure(value);
  if (failure === undefined) return sent(value);
  // The program may mean the value as its final result. So the effect is not sent again, and later effects do not wait for it.
  return doubtful(`The function returned ${failure}. ${whatToReturn}`, { result: value, goesOn: true });
}

/** Says how a value reports a failure, if it plainly does. This list is frozen: a declared relay needs no list. */
function reportedFailure(value: unknown): string | undefined {
  if (value instanceof Error) return "an Error";
  if (typeof value !== "object" || value === null) return undefined;
  const { ok, success, status, statusCode, error, data, id } = value as Readonly<Record<string, unknown>>;
  if (ok === true || success === true) return undefined;
  if ([status, statusCode].some(isErrorStatus)) return "a result with an HTTP error status";
  if (ok === false || success === false) return "a result that says it did not succeed";
  return error && (data ?? id ?? null) === null ? "a result with an error and no data" : undefined;
}

const isErrorStatus = (status: unknown): boolean =>
  Number.isInteger(status) && Number(status) >= 400 && Number(status) <= 599;

function kindOfValue(value: unknown): string {
  if (value === undefined) return "nothing";
  if (value === null) return "null";
  if (value instanceof Response) return `a Response with the status ${value.status}`;
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}
