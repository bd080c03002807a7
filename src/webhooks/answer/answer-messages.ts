import { randomUUID } from "node:crypto";
import type { Answer } from "../../inbox/calls/answers.ts";
import { isRedirect } from "../../inbox/failure/failure.ts";
import { ensureRequestState, requestStateOf } from "../../inbox/stored-webhooks/request-state.ts";
import { isRejected, type Message, type Received, type RejectedMessage } from "../../message/message.ts";
import { senderIn } from "../../message/senders/sender.ts";
import { noteExchange } from "../exchange.ts";
import type { ReceiverSettings, VerifiedRequest } from "../http-options.ts";
import { ignoredResponse, isSkipped } from "./ignored-response.ts";
import { processKeeping, type KeepOptions } from "./keep-answer.ts";
import { combinedResponse, isDone, outcomeResponse } from "./outcome-response.ts";
import { Refusal } from "./problem.ts";
import { refusalResponse } from "./refusal-response.ts";
import { emptyAnswer, responseOf } from "./stored-response.ts";
import { answerAs4 } from "./answer-as4.ts";
import { ServedRequest } from "../read/served-request.ts";

/** Our own server only reads a response, so the applied messages of a route can share one. */
const sharedResponses = new WeakMap<ReceiverSettings, Response>();

/** Processes the messages of a request, and returns one response for all of them. Throws or rejects with a `Refusal`. */
export function answerMessages(
  messages: readonly Received[],
  verified: VerifiedRequest,
): Response | Promise<Response> {
  const { settings } = verified;
  const [first] = messages;
  if (first === undefined)
    return settings.tellsIgnored
      ? ignoredResponse(verified)
      : new Response(null, { status: settings.settledStatus ?? 204 });
  refuseUnreadable(messages, settings);
  if (messages.length > 1) return answerBatch(messages, verified);
  if (isRejected(first)) return answerRejected(first, verified);
  return settings.format?.name === "as4" ? answerAs4(first, verified) : answerOne(first, verified);
}

async function answerRejected(one: RejectedMessage, verified: VerifiedRequest): Promise<Response> {
  const { options, settings, settle } = verified;
  const [processed] = await settle([one], async (call) => [await options.engine.process(one, call)]);
  // It is in quarantine, but its sender may be able to send less at once.
  if (one.rejected.code === "too-large" && processed!.settle !== "retry") {
    const title = "The request contains too many messages, or they are too large.";
    throw new Refusal({ status: 413, code: "too-large", title, detail: one.rejected.text });
  }
  return outcomeResponse(processed!, settings.settledStatus);
}

function refuseUnreadable(messages: readonly Received[], { format, isQuestion }: ReceiverSettings): void {
  const unreadable = messages.find(isRejected);
  if (unreadable === undefined) return;
  const { code } = unreadable.rejected;
  if (messages.length === 1 && code === "too-large" && !isQuestion(unreadable.type)) return;
  if (format?.name === "as4" || isQuestion(unreadable.type)) {
    throw new Refusal({ status: 400, code, title: "The request contains no readable message." });
  }
}

async function answerOne(message: Message, verified: VerifiedRequest): Promise<Response> {
  const { settle, settings, options } = verified;
  let stored: Answer | undefined;
  const proof = proofOf(message, verified);
  const [processed] = await settle([message], async (call) => {
    const answered = await processKeeping(message, verified, { ...proof, call });
    stored = answered.answer;
    return [answered.processed];
  });
  if (!isDone(processed!)) {
    const refusal = await refusalResponse([message], [processed!], verified);
    return refusal ?? outcomeResponse(processed!, settings.settledStatus);
  }
  if (proof !== undefined && requestStateOf(message)?.isIgnored !== true) {
    stored ??= await options.engine.answers.find(message);
    if (stored?.request !== proof.requestLine) return ignoredResponse(verified);
  } else if (isSkipped(message, processed!, settings)) {
    // A function around `byType` may have answered by itself.
    if (stored === undefined || settings.ignoredStatus !== undefined) return ignoredResponse(verified);
  } else if (processed!.outcome === "duplicate") stored ??= await options.engine.answers.find(message);
  if (stored !== undefined) return responseOf(forSender(stored, verified));
  const respond = (): Response => outcomeResponse(processed!, settings.settledStatus);
  const isShared = processed!.outcome === "applied" && verified.request instanceof ServedRequest;
  return isShared ? sharedResponses.getOrInsertComputed(settings, respond) : respond();
}

/**
 * To `versions()`, any message with the applied version is a duplicate, although its body may never have been applied. If its caller must
 * not get a 2xx then, each response is stored with a hash of its request.
 */
function proofOf(
  message: Message,
  { settings, options: { engine } }: VerifiedRequest,
): KeepOptions | undefined {
  if (!engine.answers.goesByVersion || (settings.ignoredStatus ?? 0) < 400) return undefined;
  const requestLine = engine.answers.markOf(message, "").body;
  const fallback = async () => ({ ...emptyAnswer(requestLine), status: settings.settledStatus ?? 204 });
  return { requestLine, fallback, isOptional: true };
}

/** A sender repeats a webhook until it gets the status that it counts as delivered. */
function forSender(stored: Answer, { options, settings }: VerifiedRequest): Answer {
  if (senderIn(options) === undefined || (options.redirectsCommit && isRedirect(stored.status)))
    return stored;
  const { settledStatus, source } = settings;
  if (stored.status > 299) {
    options.engine.log.warnOnce(
      `A webhook of ${source} has come again, whose handler had answered ${stored.status} before the route had a sender. Its changes were committed then, and may be half done. It is acknowledged now.`,
    );
    return { ...emptyAnswer(stored.request), status: settledStatus ?? 204 };
  }
  // 204 would drop the handler's body.
  const fits = settledStatus !== undefined && (settledStatus !== 204 || stored.body.byteLength === 0);
  return fits ? { ...stored, status: settledStatus } : stored;
}

async function answerBatch(messages: readonly Received[], verified: VerifiedRequest): Promise<Response> {
  const { request, settings, settle, options } = verified;
  noteExchange(messages, { route: options.engine.route, request });
  const listId = randomUUID();
  for (const one of messages) ensureRequestState(one).listId = listId;
  const processed = await settle(messages, (call) => options.engine.processBatch(messages, call));
  return (
    (await refusalResponse(messages, processed, verified)) ??
    combinedResponse(messages, processed, settings.settledStatus)
  );
}
