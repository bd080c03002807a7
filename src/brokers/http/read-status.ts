import { again, doubtful, freeingKey, refused, sent, unproven, type Answer } from "../../relay/answer.ts";
import type { HttpAnswer } from "./send-request.ts";

const longestPauseMs = 86_400_000;
/** Redirected, timeout, misdirected, locked, too early: nothing was done, and the same request may succeed later. */
const turnedAway = new Set([307, 308, 408, 421, 423, 425]);
/** The credentials in the options are wrong. That is not the fault of an effect. */
const credentials = new Set([401, 403, 407]);

/** Decides by the HTTP status what becomes of an effect. `nowMs` is needed for a `Retry-After` with a date. */
export function readStatus({ status, headers, body }: HttpAnswer, nowMs: number): Answer {
  if (status >= 200 && status < 300) return sent(body === "" ? undefined : body, status);
  const error = new Error(`HTTP ${status}${body === "" ? "" : `: ${body.slice(0, 500)}`}`);
  const afterMs = retryAfterMs(headers["retry-after"], nowMs);
  if (status === 429 || status === 503) {
    const busy = again(error, { status, fault: "destination", pauseMs: afterMs });
    // Proxies answer 503 also when the server broke off a request that it had begun. They do not name a time.
    return status === 503 && headers["retry-after"] === undefined ? unproven(busy) : busy;
  }
  const how = afterMs === undefined ? { status } : { status, afterMs };
  if (credentials.has(status)) return again(error, { ...how, fault: "destination" });
  if (status === 502 || status === 504)
    return again(error, { ...how, fault: "destination", ambiguous: true });
  if (turnedAway.has(status)) return again(error, how);
  // After 303 or 500 the work may be done, and 409 may mean that an earlier attempt is still running.
  if (status < 400 || status >= 500 || status === 409) return unproven(again(error, how));
  return refused(error, status);
}

/** For a 2xx whose body reports a failure. That may also mean "done before", so the effect is not sent again. */
export function readFailedBody({ status, body }: HttpAnswer): Answer {
  const text = `The response reports an error. If it means success, return sent() from judge. HTTP ${status}: ${body.slice(0, 500)}`;
  return freeingKey({ ...doubtful(text), status });
}

/** Reads `Retry-After`, which is a number of seconds or a date. `undefined` if it asks for no wait, so that the usual delays apply. */
export function retryAfterMs(value: string | string[] | undefined, nowMs: number): number | undefined {
  if (typeof value !== "string") return undefined;
  // The form of asctime names no zone, and means GMT.
  const date = value.replace(/:\d\d \d{4}$/, "$& GMT");
  // Date.parse reads numbers such as "1.5" and "-1" as dates.
  const ms = Number.isNaN(Number(value)) ? Date.parse(date) - nowMs : Math.ceil(Number(value) * 1_000);
  return ms > 0 ? Math.min(ms, longestPauseMs) : undefined;
}
