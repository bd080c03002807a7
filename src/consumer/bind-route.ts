import { bindBatch, bindHandler, type Binding } from "./bind-handler.ts";
import { withShownHeaders } from "../webhooks/keep/shown-request.ts";
import { mayHaveBeenRequest } from "../inbox/stored-webhooks/webhook-rules.ts";
import type { Handler } from "../inbox/handler.ts";
import { storedName } from "../inbox/routing/source-names.ts";
import { copiesWithin } from "../message/copy-name.ts";
import { notesOf } from "../message/create-message.ts";
import { refusingNotKept } from "../message/credential-headers.ts";
import type { Format } from "../message/formats/format.ts";
import { toFormat } from "../message/formats/formats.ts";
import { judgeBy, modesOf, type ModeJudge } from "../message/formats/modes.ts";
import type { Message } from "../message/message.ts";
import { senderIn } from "../message/senders/sender.ts";
import { requestIn } from "../message/stored-webhook.ts";
import type { Log } from "../observe/log.ts";
import type { AnyRoute } from "./check-definition.ts";
import { messageView, throughView } from "./json-values.ts";

/** What a route's receiver knows about the requests of its messages. */
export type Receiving = Pick<Binding, "isOwn" | "keepingOf">;

/** What a route's definition means, without a database. */
export interface ReadRoute {
  readonly definition: AnyRoute;
  /** See `namesOf`. */
  readonly names: readonly string[];
  readonly format: Format | undefined;
  /** Whether its stored messages are webhooks. Requests with AS4 or an Idempotency-Key are not. */
  readonly storesWebhooks: boolean;
  /** Binds the route's handler, or one that stands in for it in a replay. Only the first has requests that wait for it. See `bindHandler`. */
  readonly bind: (handler: Handler, receiving?: Receiving) => Handler;
  /** The route's `ignore`, which gets a message as the handler does, and then `judgeMode`. */
  readonly ignore: ModeJudge | undefined;
  /** Set if its vendor sends test events to live endpoints. */
  readonly judgeMode: ModeJudge | undefined;
}

/** Returns the names that the waiting messages of a route carry. New messages get the first. */
export function namesOf(name: string, { formerNames = [], webhook }: AnyRoute): readonly string[] {
  const names = [...new Set([...formerNames, name].map(storedName))];
  // A receiver's source cannot be empty.
  return webhook === undefined ? names : names.toSorted((a, b) => Number(a === "") - Number(b === ""));
}

/** Reads the definition of a route. `keepResults` is that of its consumer. */
export function routeOf(
  name: string,
  definition: AnyRoute,
  { keepResults, log }: { readonly keepResults: boolean | undefined; readonly log: Log },
): ReadRoute {
  const { webhook, ignore, format: choice } = definition;
  const names = namesOf(name, definition);
  const chosen = choice === undefined || choice === "idempotency-key" ? undefined : toFormat(choice);
  const format = chosen && choice === senderIn(webhook)?.format ? copiesWithin(names[0]!, chosen) : chosen;
  const isWebhook = webhook !== undefined && format !== undefined && format.name !== "as4";
  const isOwn = (source: string | undefined): boolean => source === undefined || names.includes(source);

  /** A handler may have passed on the message of another route, with its header and its notes. */
  function wasRequest(message: Message): boolean {
    if (mayHaveBeenRequest(message) && isOwn(notesOf(message)?.taken?.source)) return true;
    const stored = requestIn(message);
    return stored !== undefined && isOwn(stored.source);
  }

  const view = messageView(name, definition.decodeJsonValues, log);
  const shown = (message: Message): Message =>
    refusingNotKept(webhook === undefined ? view(message) : withShownHeaders(view(message), webhook));

  // A format that replaces the sender's still gets that sender's events.
  const modes = modesOf([senderIn(webhook)?.format, format]);
  const judgeMode = modes && judgeBy(modes);

  function ignores(message: Message): ReturnType<ModeJudge> {
    const answer = ignore !== undefined && ignore(shown(message));
    return answer === false && judgeMode !== undefined ? judgeMode(message) : answer;
  }

  function bind(given: Handler, receiving?: Receiving): Handler {
    const binding: Binding = {
      wasRequest: (message) => webhook !== undefined && wasRequest(message),
      listed: webhook ?? {},
      isOwn: receiving?.isOwn,
      keepingOf: receiving?.keepingOf,
      commitsRefusal: choice === "idempotency-key",
      commitsRedirect: webhook?.redirectsCommit,
      returnsResponse: (definition.keepResults ?? keepResults) !== true,
    };
    const handler = throughView(given, shown);
    return typeof handler === "function"
      ? bindHandler(handler, binding)
      : { handleBatch: bindBatch(handler.handleBatch.bind(handler), binding) };
  }

  return {
    definition,
    names,
    format,
    storesWebhooks: isWebhook,
    bind,
    ignore: (ignore ?? judgeMode) && ignores,
    judgeMode,
  };
}
