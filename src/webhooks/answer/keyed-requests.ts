import { hash } from "node:crypto";
import { hasCode } from "../../errors.ts";
import type { Answer, RequestMark } from "../../inbox/calls/answers.ts";
import { Refused } from "../../inbox/failure/failure.ts";
import { requestStateOf, type PassedOn } from "../../inbox/stored-webhooks/request-state.ts";
import type { Message } from "../../message/message.ts";
import { countTurnedAway } from "../count-requests.ts";
import type { VerifiedRequest } from "../http-options.ts";
import { processKeeping } from "./keep-answer.ts";
import { outcomeResponse } from "./outcome-response.ts";
import { problemResponse } from "./problem.ts";
import { refusalResponse, refusedWith } from "./refusal-response.ts";
import { anyRequest, emptyAnswer, responseOf } from "./stored-response.ts";

/**
 * Answers requests with an Idempotency-Key.
 *
 * A duplicate gets the first response, with `Idempotent-Replayed: true`. No request is stored for later. A conflict, an invalid
 * body or a permanent error gives 422, and a request whose first delivery is still running gets 409. A failed handler gives 500.
 * A pause or `retryIn` gives 503. A duplicate whose response is missing gets 410.
 */
export class KeyedRequests {
  /** The requests that this process is handling, by identity. */
  readonly #running = new Map<string, RequestMark>();

  async answer(message: Message, verified: VerifiedRequest): Promise<Response> {
    const { request, options } = verified;
    const { pathname, search } = new URL(request.url);
    const requestLine = `${request.method} ${pathname}${search}`;
    const mark = options.engine.answers.markOf(message, requestLine);
    const other = this.#running.get(mark.digest);
    if (other !== undefined) return other.body === mark.body ? inUse() : reused();
    this.#running.set(mark.digest, mark);
    try {
      return await answerFirst(message, verified, { requestLine, mark });
    } finally {
      this.#running.delete(mark.digest);
    }
  }
}

async function answerFirst(
  message: Message,
  verified: VerifiedRequest,
  { requestLine, mark }: { readonly requestLine: string; readonly mark: RequestMark },
): Promise<Response> {
  // Any part of the URL may be a credential.
  const hashed = hash("sha256", requestLine);
  const { answers } = verified.options.engine;
  let former: PassedOn | undefined;
  async function fallback(): Promise<Answer> {
    const passedOn = requestStateOf(message)?.passedOn?.get(answers.formerConsumer ?? "");
    if (passedOn === undefined || passedOn.outcome === "applied") return emptyAnswer(hashed);
    // The handler has done nothing, because the consumer's former name knows the key. So a 204 must not be stored.
    former = passedOn;
    throw new Refused(
      passedOn.outcome === "conflict" ? reused() : refusedWith(409),
      "The consumer's former name has had this Idempotency-Key, so nothing is committed.",
    );
  }
  function replay(stored: Answer | undefined): Response {
    if (stored === undefined) return responseGone();
    // The same body for another URL or method is another operation. Earlier releases have stored the line itself.
    if (![hashed, requestLine, anyRequest].includes(stored.request)) return reused();
    return responseOf(stored, { "idempotent-replayed": "true" });
  }
  const { processed, answer } = await processKeeping(message, verified, {
    requestLine: hashed,
    mark,
    fallback,
  });
  if (former?.outcome === "duplicate") return replay(await former.findAnswer());
  await countTurnedAway(verified.options.engine, [message], [processed]);
  if (answer !== undefined) return responseOf(answer);
  if (hasCode(processed.error, "payload-conflict")) return reused();
  // Another process is handling the key. If its request is different, this one will never succeed.
  if (processed.outcome === "busy") return (await answers.isOtherRunning(mark)) ? reused() : inUse();
  const refusal = await refusalResponse([message], [processed], verified);
  if (refusal !== undefined) return refusal;
  return processed.outcome === "duplicate" ? replay(await answers.find(message)) : outcomeResponse(processed);
}

/** A handler's 4xx commits too, so a known key alone does not show that its request has succeeded. */
const responseGone = (): Response =>
  problemResponse({
    status: 410,
    code: "response-gone",
    title: "The request with this key has been handled, but its response is not available.",
    detail: "It may have succeeded. Look up its outcome before you send it with a new key.",
  });

const reused = (): Response =>
  problemResponse({
    status: 422,
    code: "idempotency-key-reused",
    title: "The Idempotency-Key was used for another request.",
    detail: "Use a new key for each operation, and the same key only to repeat the same request.",
  });

const inUse = (): Response =>
  problemResponse({
    status: 409,
    code: "idempotency-key-in-use",
    title: "The first request with this key is still running.",
    retryAfterMs: 1_000,
  });
