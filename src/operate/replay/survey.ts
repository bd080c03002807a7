import { isRejected, type Message } from "../../message/message.ts";
import { InboxError } from "../../errors.ts";
import { decodingSource } from "../../inbox/run/decoding-source.ts";
import type { Delivery, Intake, Source } from "../../inbox/source.ts";
import { textForAll, withCause } from "../../observe/log.ts";

/** Gets what a source delivers. */
export interface SurveyVisitor {
  messages(messages: readonly Message[]): Promise<void>;
  /** How many deliveries could not be read as a message. */
  unreadable(count: number): void;
  warn(message: string): void;
}

const maxInHand = 2_000;

/**
 * Reads a source to its end and acknowledges everything, without handling it. The source must not store how far it is. Rejects with
 * `source-failed`, or with what the visitor throws.
 */
export async function survey(given: Source, consumer: string, visitor: SurveyVisitor): Promise<void> {
  const source = decodingSource(given);
  const { promise: finished, resolve: finish } = Promise.withResolvers<Error | void>();
  let looked: Promise<void> = Promise.resolve();
  let failed: unknown;

  async function look(deliveries: readonly Delivery[]): Promise<void> {
    if (failed !== undefined) return;
    try {
      const messages = deliveries.flatMap(({ received }) => (isRejected(received) ? [] : [received]));
      visitor.unreadable(deliveries.length - messages.length);
      if (messages.length > 0) await visitor.messages(messages);
      await source.settle(deliveries.map((delivery) => [delivery, { kind: "ack" }]));
    } catch (error) {
      failed = error ?? new Error("The visitor threw undefined.");
      finish();
    }
  }

  const intake: Intake = {
    facts: {
      ...{ consumer, lanes: 1, maxInHand, maxInHandBytes: 64 * 1024 * 1024 },
      ...{ handlerTimeoutMs: 30_000, extendEveryMs: 10_000 },
    },
    warn: (message, cause) => visitor.warn(withCause(message, cause, textForAll)),
    // One after another, even if the source does not wait.
    deliver: (deliveries) => (looked = looked.then(() => look(deliveries))),
    end: (error) => finish(error),
  };
  try {
    await source.start(intake);
    const error = await finished;
    await looked;
    if (failed !== undefined) throw failed;
    if (error !== undefined)
      throw new InboxError("source-failed", `${source.name} ended: ${error.message}`, { cause: error });
  } finally {
    await source.stop();
    await source.close();
  }
}
