import { identityDigest } from "../../message/identity.ts";
import { isRejected, type Received } from "../../message/message.ts";
import type { Outcome, Processed } from "../../message/outcome.ts";
import { InvalidPayload } from "../../message/schema.ts";
import { causes, codeOf } from "../../errors.ts";
import { problemResponse } from "./problem.ts";

// Temporary errors that are not the fault of the message or the handler.
const passing = [
  "store-unavailable",
  "connection-lost",
  "commit-unknown",
  "interrupted",
  "handler-deferred",
  "consumer-paused",
  "identity-changed",
];

// A message with one of these would be in quarantine, unless its route stores nothing.
const lasting = [
  "handler-rejected",
  "invalid-payload",
  "malformed",
  "payload-conflict",
  "late",
  "wrong-mode",
];

const done: readonly Outcome[] = ["applied", "duplicate", "superseded"];

/** Whether a message is applied, or needs no work. */
export const isDone = ({ outcome }: Processed): boolean => done.includes(outcome);

/**
 * Returns the response for an outcome if there is no stored response. 204: the message is applied. 202: it is in quarantine.
 * With both, the sender stops, and `settledStatus` replaces both. 500 or 503: the sender must repeat it.
 */
export function outcomeResponse(
  { outcome, settle, retryAfterMs, error }: Processed,
  settledStatus?: number,
): Response {
  if (settle === "ack") {
    return new Response(null, { status: settledStatus ?? (done.includes(outcome) ? 204 : 202) });
  }
  if (outcome === "busy" || passing.includes(codeOf(error))) {
    const title = "The message cannot be handled now.";
    return problemResponse({ status: 503, code: "try-again", title, retryAfterMs: retryAfterMs ?? 1_000 });
  }
  const title = "The message could not be handled.";
  if (lasting.includes(codeOf(error))) {
    const issues = [...causes(error)].find((cause) => cause instanceof InvalidPayload)?.issues;
    return problemResponse({ status: 422, code: codeOf(error), title, issues });
  }
  return problemResponse({ status: 500, code: "handler-failed", title, retryAfterMs: retryAfterMs ?? 1_000 });
}

/** Returns one response for several messages: 503 if any of them must be sent again, and 422 if no repeat would help. */
export function combinedResponse(
  messages: readonly Received[],
  all: readonly Processed[],
  settledStatus: number | undefined,
): Response {
  const again = all.filter(({ settle }) => settle === "retry");
  if (again.length === 0) {
    const kept = all.find((one) => !isDone(one));
    return outcomeResponse(kept ?? all[0]!, settledStatus);
  }
  const isRefused = ({ settle, error }: Processed): boolean =>
    settle === "retry" && lasting.includes(codeOf(error));
  const ids = messages.map((one) => (isRejected(one) ? one : identityDigest("", one)));
  const refused = new Set(ids.filter((_, at) => isRefused(all[at]!)));
  // The second copy of a refused message is `busy` at every repeat.
  if (all.every(({ settle }, at) => settle === "ack" || refused.has(ids[at]!)))
    return outcomeResponse(again.find(isRefused)!);
  const retryAfterMs = Math.max(...again.map((one) => one.retryAfterMs ?? 0));
  const title = "Not every message of the request could be handled.";
  return problemResponse({ status: 503, code: "try-again", title, retryAfterMs });
}
