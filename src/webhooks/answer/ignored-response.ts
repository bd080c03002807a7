// A caller that acts on the answer takes a 2xx for "done". So its route states what a request gets that no handler has applied.
import { requestStateOf } from "../../inbox/stored-webhooks/request-state.ts";
import type { Received } from "../../message/message.ts";
import type { Processed } from "../../message/outcome.ts";
import type { ReceiverSettings, VerifiedRequest } from "../http-options.ts";
import { problemResponse } from "./problem.ts";

/** Whether a message was ignored or superseded, and must not get the response of an applied one. */
export const isSkipped = (
  one: Received,
  { outcome, settle }: Processed,
  settings: ReceiverSettings,
): boolean =>
  settings.tellsIgnored &&
  settle === "ack" &&
  (outcome === "superseded" || requestStateOf(one)?.isIgnored === true);

/** Returns the response to such a request. The start cannot see every way to ignore one, so `ignoredStatus` may be missing. */
export function ignoredResponse({ settings, options: { engine } }: VerifiedRequest): Response {
  if (settings.ignoredStatus === undefined)
    engine.log.warnOnce(
      `The route ${engine.route.name} has ignored a request, and has answered 422, because its caller would take a 2xx for "done". ` +
        "To choose the answer, add ignoredStatus: 422 or ignoredStatus: 204 to its webhook.",
    );
  const { ignoredStatus: status = 422 } = settings;
  if (status < 300) return new Response(null, { status });
  return problemResponse({
    status,
    code: "ignored",
    title: "The request was ignored, or a newer one came first.",
  });
}
