import type { Answer, RequestMark } from "../../inbox/calls/answers.ts";
import type { Processed } from "../../message/outcome.ts";
import type { CallLimits } from "../../inbox/calls/begin-limit.ts";
import { notesOf } from "../../message/create-message.ts";
import type { Message } from "../../message/message.ts";
import { noteExchange, type Keeping } from "../exchange.ts";
import type { VerifiedRequest } from "../http-options.ts";
import { storedResponse } from "./stored-response.ts";

/** How to process a message, and what to store as its response. */
export interface KeepOptions {
  /** Until when the message may begin. */
  readonly call?: CallLimits | undefined;
  /** The method and target, if only the same ones may get the stored response. */
  readonly requestLine?: string;
  /** Shows other processes that this request is running. */
  readonly mark?: RequestMark;
  /** Returns the response to store if the handler returns none. Default: nothing is stored then. */
  readonly fallback?: () => Promise<Answer>;
  /** Whether the fallback is stored only for a message that a handler takes. */
  readonly isOptional?: boolean;
  /** Whether the fallback is stored even if the handler returns a response. */
  readonly ignoresResponse?: boolean;
}

/** The outcome of a message, and the stored response if this call applied the message. */
export interface Answered {
  readonly processed: Processed;
  readonly answer: Answer | undefined;
}

/** Processes one message, and stores the response in the transaction that applies it. */
export async function processKeeping(
  message: Message,
  { request, options: { engine }, settings }: VerifiedRequest,
  { requestLine = "", mark, fallback, isOptional, ignoresResponse, call }: KeepOptions = {},
): Promise<Answered> {
  const keeping: Keeping = {
    answers: engine.answers,
    mark,
    isRequired: fallback !== undefined && isOptional !== true,
    answerFor: (response) =>
      response === undefined || ignoresResponse === true
        ? fallback?.()
        : storedResponse(response, requestLine, settings.maxAnswerBytes),
  };
  noteExchange([message], { route: engine.route, request, keeping });
  const processed = await engine.process(message, call);
  // The second copy that no handler takes counts as a duplicate, although its response is not stored.
  const isOwn =
    processed.outcome === "applied" ||
    (processed.outcome === "duplicate" && notesOf(message)?.ignored === true && !keeping.isRequired);
  return { processed, answer: isOwn ? keeping.answer : undefined };
}
