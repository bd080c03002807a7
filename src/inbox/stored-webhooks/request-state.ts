import { addNotes, notesOf } from "../../message/create-message.ts";
import { isRejected, type Message, type Received } from "../../message/message.ts";
import type { Arrival } from "../../message/stored-webhook.ts";
import type { Unapplied } from "../../store/queue/unapplied.ts";
import type { Answer } from "../../store/ledger/responses.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Failure, Refused } from "../failure/failure.ts";
import type { OpenRequest } from "./open-request.ts";

/** Keeps the messages of one call from overtaking stored webhooks with their keys. */
export interface WebhookLine {
  /** The `BeginSignal` of that call. A handler may pass its message on in another call, which is not in line. */
  readonly signal: object;
  /** Called if one is stored. It must fire the signal. */
  readonly giveWay: () => void;
  /** Set for a request with one webhook, which is stored if it fails. */
  readonly request: OpenRequest | undefined;
}

/** What another consumer has said when a handler gave it its message, as the recipe for a rename does. */
export interface PassedOn {
  readonly outcome: Processed["outcome"];
  /** Finds the response that this consumer has stored. It takes a connection, so call it after the handler's transaction. */
  readonly findAnswer: () => Promise<Answer | undefined>;
}

/**
 * All that a receiver and the inbox tell each other about a message that came by HTTP. The message carries it through `process` and
 * `accept`, and the inbox reads it as `Item.request`.
 */
export class RequestState {
  // The receiver sets these before `process`.
  arrival: Arrival | undefined;
  /** The same for a webhook, but not set for AS4 or a request with an Idempotency-Key. */
  webhook: Arrival | undefined;
  /** The `Exchange` for its bound handler. The inbox does not read it. */
  exchange: object | undefined;
  line: WebhookLine | undefined;
  /** The same for all messages of a request that has several. */
  listId: string | undefined;
  /** Whether it is stored if its handler fails. A stop may end its stalled statement for that. */
  isInHand = false;
  /** Whether its caller acts on the answer, so that it must be applied now or never. */
  isQuestion = false;
  /** Whether this delivery has stored it, before its handler. See `storeFirst`. */
  isStoredFirst = false;

  // The receiver sets these before `accept`.
  unapplied: Unapplied | undefined;
  /** Whether its route gets more than it can apply. */
  isInPeak = false;

  // The inbox sets these.
  /** How its handler has failed. */
  failedWith: Pick<Failure, "code" | "counts"> | undefined;
  /** Its handler's refusal. The outcome may lack that error, as when an earlier delivery is in quarantine. */
  refusal: Refused | undefined;
  /** Whether it is a question that no handler has taken. */
  isIgnored = false;
  /** How the last try to store it has ended. */
  storing: Processed | undefined;

  /** Set by `processInTransaction`, under the name of its consumer. */
  passedOn: Map<string, PassedOn> | undefined;
}

/** Returns the state of a message that came by HTTP. */
export const requestStateOf = (one: Received): RequestState | undefined =>
  isRejected(one) ? undefined : (notesOf(one)?.requestState as RequestState | undefined);

/** The same, but adds a state if the message has none. A rejected message does not keep it. */
export function ensureRequestState(one: Received): RequestState {
  let requestState = requestStateOf(one);
  if (requestState === undefined) {
    requestState = new RequestState();
    addNotes(one, { requestState });
  }
  return requestState;
}

/** Whether a message is a webhook that has come straight from its receiver. */
export const isWebhook = (one: Received): one is Message => requestStateOf(one)?.webhook !== undefined;

/** Whether a handler gets the whole request of its message, because no worker will retry that. */
export const showsWholeRequest = ({ webhook, isQuestion }: RequestState): boolean =>
  webhook === undefined || isQuestion;
