import { InboxError } from "../../errors.ts";
import type { BatchHandler, HandlerContext, MessageHandler } from "../../inbox/handler.ts";
import { callAround, type Around } from "../../inbox/handlers/around.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Identity, Message } from "../../message/message.ts";
import { showValue } from "../../util/show-value.ts";
import { openGate, type EffectGate } from "../../store/effects/effect-gate.ts";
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
  /** Handles several messages in one transaction. */
  readonly handleBatch: (messages: readonly Message<Data>[], context: ReplayContext) => unknown;
}

export type ReplayHandler = ReplayMessageHandler | ReplayBatchHandler;

/** Gets what happens to effects that the handler requests. */
export interface EffectsWatch {
  dropped(): void;
  /** Called once, for the first one. */
  refused(error: InboxError): void;
}

/** The handler with the context of a replay. */
export function handlerUnder(target: ReplayTarget, handler: ReplayHandler): MessageHandler | BatchHandler {
  const operationId = (message: Identity): string => identityDigest(target.consumer, message);
  if (typeof handler === "function")
    return (message, context) => handler(message, { ...context, operationId });
  return { handleBatch: (messages, context) => handler.handleBatch(messages, { ...context, operationId }) };
}

/** What keeps a replay's effects from being stored. */
export interface EffectGuard {
  readonly gate: EffectGate;
  /** Marks the transaction for the gate. After a refused effect every call fails, even if the handler catches the error. */
  readonly around: Around;
  close(): void;
}

/** The guard of a replay that refuses or drops effects. `around`: the user's, which runs inside it. */
export function guardEffects(
  target: ReplayTarget,
  watch: EffectsWatch,
  around: Around | undefined,
): EffectGuard {
  let refused: InboxError | undefined;
  const gate: EffectGate = ({ id, destination }) => {
    if (target.effects === "drop") return watch.dropped();
    if (refused === undefined) {
      refused = new InboxError(
        "effect-refused",
        `The handler requested the effect ${showValue(id)} for ${showValue(destination)}, but a ${target.kind} ` +
          "sends no effects. Remove it from the handler, or drop effects.",
      );
      watch.refused(refused);
    }
    throw refused;
  };
  const open = openGate(gate);
  return {
    gate,
    async around(context, next) {
      if (refused !== undefined) throw refused;
      await open.mark(context.tx);
      let answer: unknown;
      try {
        answer = await (around === undefined ? next() : callAround(around, context, next));
      } catch (error) {
        throw refused ?? error;
      }
      if (refused !== undefined) throw refused;
      return answer;
    },
    close: () => open.close(),
  };
}
