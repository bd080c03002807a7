import { InboxError } from "../errors.ts";
import type { Answer } from "../inbox/calls/answers.ts";
import { rollsBack, statementsOf, type HandlerContext, type MessageHandler } from "../inbox/handler.ts";
import { isRedirect, Refused } from "../inbox/failure/failure.ts";
import { slipIn } from "../inbox/handlers/dropped-work.ts";
import { isNotTaken, notTakenResult } from "../inbox/handlers/ignoring.ts";
import { notesOf } from "../message/create-message.ts";
import { requestStateOf, showsWholeRequest } from "../inbox/stored-webhooks/request-state.ts";
import type { Message } from "../message/message.ts";
import type { KeptParts } from "../message/request-parts.ts";
import { isAnswer } from "../relay/answer.ts";
import { isThenable } from "../util/is-thenable.ts";
import type { Exchange, Keeping } from "../webhooks/exchange.ts";
import { withShownRequest } from "../webhooks/keep/shown-request.ts";
import { withRequest } from "../webhooks/read/served-request.ts";
import { isResponse } from "../webhooks/answer/stored-response.ts";

/** What a route adds to its handler. */
export interface Binding {
  /** Whether a message whose sender is not waiting any more came with a request. */
  readonly wasRequest: (message: Message) => boolean;
  /** The parts of a request that the route lists. */
  readonly listed: KeptParts;
  /** Whether a response with a status from 300 to 499 commits. That is the final answer to a request with an Idempotency-Key. */
  readonly commitsRefusal: boolean;
  /** Whether a redirect commits, because the route says so. */
  readonly commitsRedirect?: boolean | undefined;
  /** Whether a response is the result of a call, such as `process`. */
  readonly returnsResponse: boolean;
  /** Whether a waiting request is for this handler. */
  readonly isOwn?: ((exchange: Exchange) => boolean) | undefined;
  /** Says how to store the response to a message whose sender is not waiting, for its repeat. */
  readonly keepingOf?: ((message: Message) => Keeping | undefined) | undefined;
}

/**
 * Returns the one function that the inbox calls for a handler, however a message came. It gives the handler its request, and reads a
 * response that it returns. It returns a promise only if the handler does, or if there is a response to store.
 */
export function bindHandler<Data, Context extends HandlerContext>(
  handler: (message: Message<Data>, context: Context) => unknown,
  binding: Binding,
): MessageHandler<Data> {
  return (message, context) => {
    const before = notesOf(message);
    const state = requestStateOf(message);
    const noted = state?.exchange as Exchange | undefined;
    const exchange = noted !== undefined && binding.isOwn?.(noted) === true ? noted : undefined;
    // A wrapper may call `byType`, and then answer by itself.
    const read = (value: unknown): unknown => {
      const result = readResult(value, binding, exchange === undefined);
      const notes = notesOf(message);
      const isIgnored = notes !== before && notes?.ignored === true && notes.hasHandler !== true;
      return isIgnored && (value === undefined || isResponse(value)) ? notTakenResult() : result;
    };
    // Not a copy, which would make the context's signal.
    if (exchange !== undefined && showsWholeRequest(state!)) withRequest(context, exchange.request);
    else if (exchange !== undefined || binding.wasRequest(message))
      withShownRequest(context, { message, listed: binding.listed });
    const keeping = exchange === undefined ? binding.keepingOf?.(message) : exchange.keeping;
    if (keeping === undefined) return whenSettled(handler(message, context as Context), read);
    keeping.answer = undefined;
    const held = keeping.mark && context.tx.query(keeping.answers.hold(keeping.mark));
    const finish = (value: unknown): unknown => {
      const result = read(value);
      // Nothing will be committed.
      if (rollsBack(result)) return result;
      const answer = keeping.answerFor(isResponse(value) ? value : undefined);
      if (answer === undefined) return result;
      return keep(message, { context, keeping, answer, result });
    };
    return whenSettled(handler(message, context as Context), (value) =>
      whenSettled(held, () => finish(value)),
    );
  };
}

/** The same for a handler of several messages, which has no request. */
export const bindBatch =
  <Given extends readonly unknown[]>(handleBatch: (...given: Given) => unknown, binding: Binding) =>
  (...given: Given): unknown =>
    whenSettled(handleBatch(...given), (value) => readResult(value, binding, true));

/** Throws if the result is a destination's answer, or a response which says that the handler has failed. */
function readResult(
  value: unknown,
  { commitsRefusal, commitsRedirect, returnsResponse }: Binding,
  isOfCall: boolean,
): unknown {
  if (isAnswer(value))
    throw new InboxError(
      "invalid-handler",
      "A handler returned sent(), again() or refused(), which are for destinations. Use outbox.send(), retryIn() or quarantine().",
    );
  if (!isResponse(value)) return value;
  const { status } = value;
  if (status < 200 || status > 499) {
    const text = `A handler returned a response with status ${status}, so nothing is committed. Throw an error instead, so that the log shows the cause.`;
    throw new InboxError("handler-failed", text);
  }
  const commits = status < 300 || commitsRefusal || (commitsRedirect === true && isRedirect(status));
  if (!commits) throw new Refused(value);
  return returnsResponse && isOfCall ? value : undefined;
}

interface Kept {
  readonly context: HandlerContext;
  readonly keeping: Keeping;
  readonly answer: Promise<Answer | undefined>;
  readonly result: unknown;
}

async function keep(message: Message, { context, keeping, answer, result }: Kept): Promise<unknown> {
  keeping.answer = await answer;
  if (keeping.answer === undefined) return result;
  const statement = await keeping.answers.keep(message, keeping.answer);
  if (isNotTaken(result) && !keeping.isRequired) return notTakenResult(statement);
  const statements = statementsOf(result);
  if (statements !== undefined || slipIn(result) === undefined) return [...(statements ?? []), statement];
  // The inbox must see a result that it would refuse.
  await context.tx.query(statement);
  return result;
}

const whenSettled = (value: unknown, next: (value: unknown) => unknown): unknown =>
  isThenable(value) ? later(value, next) : next(value);

/** A native `await`, so that the inbox can see a handler waiting for a call with its own key. */
const later = async (value: PromiseLike<unknown>, next: (value: unknown) => unknown): Promise<unknown> =>
  next(await value);
