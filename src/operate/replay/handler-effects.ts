import { ignore, InboxError } from "../../errors.ts";
import type { BatchHandler, HandlerContext, MessageHandler } from "../../inbox/handler.ts";
import type { HandlerOutbox } from "../../inbox/handlers/handler-outbox.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Identity, Message } from "../../message/message.ts";
import { showValue } from "../../message/show-value.ts";
import { derivedEffectId } from "../../outbox/effect-id.ts";
import type { ReplayTarget } from "./policy.ts";

/** What a handler gets in a replay. */
export interface ReplayContext extends HandlerContext {
  /**
   * An id for the work that is done for a message, as 32 hex digits. It is the same each time, and differs from that of the original
   * consumer. In a correction it follows from the original consumer, the migration and the message.
   */
  operationId(message: Identity): string;
}

/** Handles one message in a replay. A handler of the inbox works as well. */
export type ReplayMessageHandler<Data = unknown> = (
  message: Message<Data>,
  context: ReplayContext,
) => unknown;

/** Handles all new messages of a transaction at once in a replay. */
export interface ReplayBatchHandler<Data = unknown> {
  readonly handleBatch: (messages: readonly Message<Data>[], context: ReplayContext) => unknown;
}

export type ReplayHandler = ReplayMessageHandler | ReplayBatchHandler;

/** Gets what happens to effects that the handler requests. */
export interface EffectsWatch {
  dropped(): void;
  /** Called once, for the first one. */
  refused(error: InboxError): void;
}

/**
 * The handler with an outbox that does what the policy says. After a refused effect every call fails, even if the handler catches the
 * error. So no message is committed without its effects.
 */
export function handlerUnder(
  target: ReplayTarget,
  handler: ReplayHandler,
  watch: EffectsWatch,
): MessageHandler | BatchHandler {
  const operationId = (message: Identity): string => identityDigest(target.consumer, message);
  let refused: InboxError | undefined;

  /** `digest`: of the single message that is handled. */
  function outboxFor(digest: string | undefined): HandlerOutbox {
    let unnamed = 0;
    return {
      send(effect) {
        const id = effect.id ?? (digest === undefined ? undefined : derivedEffectId(digest, unnamed++));
        if (id === undefined)
          throw new InboxError("invalid-effect", "A batch handler must give each effect an id.");
        if (target.effects === "drop") {
          watch.dropped();
          return id;
        }
        if (refused === undefined) {
          refused = new InboxError(
            "effect-refused",
            `The handler requested the effect ${showValue(id)} for ${showValue(effect.destination)}, but a ${target.kind} ` +
              "sends no effects. Remove it from the handler, or drop effects.",
          );
          watch.refused(refused);
        }
        throw refused;
      },
    };
  }

  async function run(
    context: HandlerContext,
    digest: string | undefined,
    call: (context: ReplayContext) => unknown,
  ): Promise<unknown> {
    if (target.effects === "send") return call({ ...context, operationId });
    if (refused !== undefined) throw refused;
    let answer: unknown;
    try {
      // A replay that sends no effects must not repeat those of callbacks either.
      answer = await call({ ...context, outbox: outboxFor(digest), afterCommit: ignore, operationId });
    } catch (error) {
      throw refused ?? error;
    }
    if (refused !== undefined) throw refused;
    return answer;
  }

  if (typeof handler === "function") {
    return (message, context) => run(context, operationId(message), (given) => handler(message, given));
  }
  return {
    handleBatch: (messages, context) =>
      run(context, undefined, (given) => handler.handleBatch(messages, given)),
  };
}
