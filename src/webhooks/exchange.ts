import type { Answer, Answers, RequestMark } from "../inbox/calls/answers.ts";
import type { DeclaredRoute } from "../inbox/routing/declared-route.ts";
import { ensureRequestState } from "../inbox/stored-webhooks/request-state.ts";
import type { Received } from "../message/message.ts";
import type { AnyRequest } from "./read/served-request.ts";

/** A request that waits for the outcome of its messages. */
export interface Exchange {
  /** The route that it is for. A handler may pass its message on to another route. */
  readonly route: DeclaredRoute;
  readonly request: AnyRequest;
  /** Set if the request gets a stored response. */
  readonly keeping?: Keeping | undefined;
}

/** How a response is stored in the transaction that applies the message. So if the process dies, a retry finds either both or neither. */
export interface Keeping {
  readonly answers: Answers;
  /** Shows other processes that this request is running. */
  readonly mark: RequestMark | undefined;
  /** Returns what to store, given the handler's response, if it has one. */
  readonly answerFor: (response: Response | undefined) => Promise<Answer | undefined> | undefined;
  /** Whether each request needs its stored response, also if no handler takes it. */
  readonly isRequired: boolean;
  /** What the last try has stored. */
  answer?: Answer | undefined;
}

/** Tells the bound handler of these messages about their request. */
export function noteExchange(messages: readonly Received[], exchange: Exchange): void {
  for (const message of messages) ensureRequestState(message).exchange = exchange;
}
