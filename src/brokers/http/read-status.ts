import { again, refused, sent, type Answer } from "../../relay/answer.ts";
import type { HttpAnswer } from "./send-request.ts";

const longestPauseMs = 86_400_000;
/** Conflict, locked, timeout, too early: the same request may succeed later. */
const later = new Set([408, 409, 421, 423, 425]);
/** The credentials in the options are wrong. That is not the fault of an effect. */
const credentials = new Set([401, 403, 407]);

/** Decides by the HTTP status what becomes of an effect. `nowMs` is needed for a `Retry-After` with a date. */
export function readStatus({ status, headers, body }: HttpAnswer, nowMs: number): Answer {
  if (status >= 200 && status < 300) return sent(body === "" ? undefined : body, status);
  const error = new Error(`HTTP ${status}${body === "" ? "" : `: ${body.slice(0, 500)}`}`);
  const afterMs = retryAfterMs(headers["retry-after"], nowMs);
  if (status === 429 || status === 503)
    return again(error, { status, fault: "destination", pauseMs: afterMs });
  const how = afterMs === undefined ? { status } : { status, afterMs };
  if (credentials.has(status)) return again(error, { ...how, fault: "destination" });
  if (status === 502 || status === 504)
    return again(error, { ...how, fault: "destination", ambiguous: true });
  if (status < 400 || status >= 500 || later.has(status)) return again(error, how);
  return refused(error, status);
}

/** Reads `Retry-After`, which is a number of seconds or a date. */
function retryAfterMs(value: string | string[] | undefined, nowMs: number): number | undefined {
  if (typeof value !== "string") return undefined;
  const ms = /^\s*\d+\s*$/.test(value) ? Number(value) * 1_000 : Date.parse(value) - nowMs;
  return Number.isNaN(ms) ? undefined : Math.min(Math.max(ms, 0), longestPauseMs);
}
