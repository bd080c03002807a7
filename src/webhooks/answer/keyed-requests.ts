import { hash } from "node:crypto";
import type { Answer, RequestMark } from "../../inbox/calls/answers.ts";
import type { Message } from "../../message/message.ts";
import { countTurnedAway } from "../count-requests.ts";
import type { VerifiedRequest } from "../http-options.ts";
import { processKeeping } from "./keep-answer.ts";
import { outcomeResponse } from "./outcome-response.ts";
import { problemResponse } from "./problem.ts";
import { refusalResponse } from "./refusal-response.ts";
import { emptyAnswer, responseOf } from "./stored-response.ts";

/**
 * Answers requests with an Idempotency-Key.
 *
 * A duplicate gets the first response, with `Idempotent-Replayed: true`. Unlike a webhook, a request that cannot be read
 * gets 400, a conflict 422, and a request whose first delivery is still running 409. A failed handler gives 500. A pause,
 * `retryIn` or too long a wait gives 503.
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
  const fallback = async (): Promise<Answer> => emptyAnswer(hashed);
  const { processed, answer } = await processKeeping(message, verified, {
    requestLine: hashed,
    mark,
    fallback,
  });
  await countTurnedAway(verified.options.engine, [message], [processed]);
  if (answer !== undefined) return responseOf(answer);
  const { answers } = verified.options.engine;
  switch (processed.outcome) {
    case "conflict":
      return reused();
    // Another process is handling the key. If its request is different, this one will never succeed.
    case "busy":
      return (await answers.isOtherRunning(mark)) ? reused() : inUse();
    case "duplicate":
    case "stored": {
      const stored = await answers.find(message);
      if (stored === undefined) return outcomeResponse(processed);
      // The same body for another URL or method is another operation. Earlier releases have stored the line itself.
      if (stored.request !== hashed && stored.request !== requestLine) return reused();
      return responseOf(stored, { "idempotent-replayed": "true" });
    }
    case "applied":
    case "superseded":
    case "failed":
    case "late":
    case "rejected":
      return (await refusalResponse([message], [processed], verified)) ?? outcomeResponse(processed);
  }
}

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
