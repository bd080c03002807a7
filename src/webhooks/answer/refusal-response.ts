import { ignore } from "../../errors.ts";
import { requestStateOf } from "../../inbox/stored-webhooks/request-state.ts";
import { isRejected, type Received } from "../../message/message.ts";
import type { Processed } from "../../message/outcome.ts";
import type { VerifiedRequest } from "../http-options.ts";
import { ignoredResponse, isSkipped } from "./ignored-response.ts";
import { isDone } from "./outcome-response.ts";
import { problemResponse } from "./problem.ts";
import { responseOf, storedResponse } from "./stored-response.ts";

/**
 * Returns the response to a request whose sender must not get a 2xx, although its messages may be stored or in quarantine. That is so if
 * a handler has refused one, now or at an earlier delivery, or has tried to read a part of the request that only a delivery has. It is
 * also so if the caller acts on the answer, and one was acknowledged without being applied. Otherwise `undefined`.
 */
export async function refusalResponse(
  messages: readonly Received[],
  outcomes: readonly Processed[],
  verified: VerifiedRequest,
): Promise<Response | undefined> {
  let first: Response | undefined;
  for (const [i, one] of messages.entries()) {
    if (isDone(outcomes[i]!)) continue;
    const response = await refusalOf(one, outcomes[i]!, verified);
    first ??= response;
  }
  if (first !== undefined || !outcomes.every(isDone)) return first;
  const hasSkipped = messages.some((one, i) => isSkipped(one, outcomes[i]!, verified.settings));
  return hasSkipped ? ignoredResponse(verified) : undefined;
}

async function refusalOf(
  one: Received,
  { settle, waitsFor }: Processed,
  { settings, options: { engine } }: VerifiedRequest,
): Promise<Response | undefined> {
  if (isRejected(one)) return undefined;
  const isQuestion = settings.isQuestion(one.type);
  // Not for Pub/Sub, which is a broker. It would repeat a push until it expires, and hold back the later messages of its key.
  const remembers = settings.keeps && !isQuestion;
  const state = requestStateOf(one);
  if (state?.refusal !== undefined) {
    const { response } = state.refusal;
    if (remembers) await engine.answers.noteRefusal(one, response.status).catch(ignore);
    if (response.status === 500) return refusedWith(500);
    // A body that is too large, or has been read, does not change the answer.
    return storedResponse(response, "", settings.maxAnswerBytes).then(responseOf, () =>
      refusedWith(response.status),
    );
  }
  if (remembers && state?.webhook?.asked.needsSender === true)
    await engine.answers.noteRefusal(one, 500).catch(ignore);
  if (settle === "retry") return undefined;
  // An earlier release, or your own code, has stored it.
  if (isQuestion) return refusedWith(409);
  if (waitsFor === "worker" && !engine.answers.storesRepeats) return undefined;
  const places = remembers ? await engine.answers.findStored(one) : [];
  const status = places.find(({ refusedWith }) => refusedWith !== undefined)?.refusedWith;
  return status === undefined ? undefined : refusedWith(status);
}

/** The response to a message that has not been applied. */
export const refusedWith = (status: number): Response =>
  status === 304
    ? new Response(null, { status })
    : problemResponse({ status, code: "not-applied", title: "The message has not been applied." });
