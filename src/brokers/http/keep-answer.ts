import type { Answer, RequestMark } from "../../inbox/calls/answers.ts";
import { isQuarantine, isRetryIn, statementsOf, type MessageHandler } from "../../inbox/handler.ts";
import { slipIn } from "../../inbox/handlers/dropped-work.ts";
import type { Processed } from "../../inbox/outcome.ts";
import type { ReceiverCallOptions } from "../../inbox/routing/known-handlers.ts";
import type { Message } from "../../message/message.ts";
import type { RequestHandler, VerifiedRequest } from "./http-options.ts";
import { isResponse, storedResponse } from "./stored-response.ts";

/** How to process a message, and what to store as its response. */
export interface Keeping<Data> {
  /** Default: the handler of the options. */
  readonly handler?: RequestHandler<Data>;
  /** The options of the call. Default: only the receiver's source. */
  readonly call?: ReceiverCallOptions;
  /** The method and target, if only the same ones may get the stored response. */
  readonly requestLine?: string;
  /** Shows other processes that this request is running. */
  readonly mark?: RequestMark;
  /** Returns the response to store if the handler returns none. Default: nothing is stored then. */
  readonly fallback?: () => Promise<Answer>;
}

/** The outcome of a message, and the stored response if this call applied the message. */
export interface Answered {
  readonly processed: Processed;
  readonly answer: Answer | undefined;
}

/**
 * Processes one message, and stores the response in the transaction that applies it. So if the process dies, a retry finds
 * either both or neither.
 */
export async function processKeeping<Data>(
  message: Message,
  { request, options, settings }: VerifiedRequest<Data>,
  {
    handler = options.handler,
    requestLine = "",
    mark,
    fallback,
    call = { source: settings.source },
  }: Keeping<Data> = {},
): Promise<Answered> {
  const { inbox } = options;
  const { answers } = inbox;
  let answer: Answer | undefined;
  const keeping: MessageHandler<Data> = async (given, context) => {
    const { tx } = context;
    const held = mark && tx.query(answers.hold(mark));
    const value = await handler(given, { ...context, request });
    await held;
    const statements = statementsOf(value);
    if (isResponse(value)) {
      answer = await storedResponse(value, requestLine, settings.maxAnswerBytes);
    } else {
      // Nothing will be committed.
      if (isRetryIn(value) || isQuarantine(value)) return value;
      answer = await fallback?.();
    }
    if (answer === undefined) return value;
    const keep = await answers.keep(message, answer);
    if (statements !== undefined) return [...statements, keep];
    await tx.query(keep);
    // The inbox must see a result that it would refuse.
    return slipIn(value) === undefined ? undefined : value;
  };
  const processed = await inbox.process(message, keeping, call);
  return { processed, answer: processed.outcome === "applied" ? answer : undefined };
}
