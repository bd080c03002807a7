import { randomUUID } from "node:crypto";
import { InboxError } from "../../errors.ts";
import type { Delivery, Intake, Settlement } from "../../inbox/source.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";
import { GroupOrder } from "../group-order.ts";
import { MessagesInHand } from "../messages-in-hand.ts";
import { readRaw, sentTimestamp, wasReceivedBefore, type RawMessage } from "./raw-message.ts";
import { Receiver } from "../receiver.ts";
import { errorAdvice, errorName, isMissingQueue, isNetwork } from "./sdk-error.ts";
import { Settler, type VisibilityChange } from "./settler.ts";
import { waitSeconds, type SqsApi } from "./sqs-api.ts";
import type { SqsSettings } from "./sqs-options.ts";
import { createExtender, retrySeconds, type MessageInHand } from "./visibility.ts";

export interface SessionParts {
  readonly settings: SqsSettings;
  readonly api: SqsApi;
  readonly items: ItemReader;
  readonly intake: Intake;
  /** How long SQS keeps a received message invisible, in milliseconds. */
  readonly visibilityTimeoutMs: number;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

// A new queue may take a minute to be visible everywhere.
const missingQueueMs = 60_000;

/** Takes messages from one queue until the source is closed. */
export class SqsSession {
  readonly #parts: SessionParts;
  readonly #inHand = new MessagesInHand<MessageInHand>();
  readonly #groups = new GroupOrder<MessageInHand>();
  readonly #settler: Settler;
  readonly #receiver: Receiver<RawMessage>;
  /** Keeps the messages in hand invisible to other consumers. */
  readonly extend: () => Promise<void>;
  /**
   * The attempt ids of receives whose answers were lost, for FIFO queues. Asking with them again brings back the messages;
   * without, their groups would wait until the visibility timeout is over.
   */
  readonly #lostAttempts: string[] = [];
  #extendTimer: NodeJS.Timeout | undefined;
  #stopped: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    const { api, intake, settings, visibilityTimeoutMs: timeoutMs, now } = parts;
    const { warn } = intake;
    this.#settler = new Settler({ api, fifo: settings.fifo, warn });
    this.#receiver = new Receiver({
      maxMessages: 10,
      // Messages that SQS sends to an aborted request are invisible until their visibility timeout is over.
      stopGraceMs: waitSeconds * 1_000 + 2_000,
      receive: (count, signal) => this.#receive(count, signal),
      take: (messages) => this.#take(messages),
      room: () => this.#room(),
      failed: (error, times, forMs) => this.#receiveFailed(errorName(error), times, forMs),
      now,
    });
    this.extend = createExtender({
      api,
      inHand: () => this.#inHand.all(),
      timeoutMs,
      now,
      warn,
      giveBack: (message) => this.#giveBack(message),
    });
  }

  get count(): number {
    return this.#inHand.count;
  }

  start(): void {
    const { visibilityTimeoutMs, intake } = this.#parts;
    // The inbox calls `extend` regularly, but too rarely for a short timeout. A third leaves time for a second attempt.
    const everyMs = visibilityTimeoutMs / 3;
    if (intake.facts.extendEveryMs > everyMs) {
      this.#extendTimer = setInterval(() => void this.extend(), everyMs);
    }
    this.#receiver.fill();
  }

  async settle(settlements: readonly (readonly [Delivery, Settlement])[]): Promise<void> {
    const done: MessageInHand[] = [];
    const returned: VisibilityChange[] = [];
    const next: Delivery[] = [];
    for (const [delivery, settlement] of settlements) {
      const message = this.#inHand.settle(delivery, settlement);
      if (message === undefined) continue;
      if (message.ending.kind === "ack") {
        done.push(message);
        next.push(...(this.#groups.done(message)?.deliveries ?? []));
      } else {
        const afterMs = message.ending.kind === "retry" ? message.ending.afterMs : 0;
        const seconds = retrySeconds(afterMs, message.receivedAt, this.#parts.now());
        returned.push(...this.#returnGroup(message, seconds));
      }
    }
    if (next.length > 0) void this.#parts.intake.deliver(next);
    this.#receiver.fill();
    await Promise.all([this.#settler.delete(done), this.#settler.change(returned)]);
  }

  /** The run has no room during a pause, so no new request begins. */
  pause(): Promise<void> {
    return this.#receiver.answered();
  }

  resume(): void {
    this.#receiver.fill();
  }

  /** Stops receiving, and returns messages that no handler has started with. */
  stop(): Promise<void> {
    return (this.#stopped ??= this.#stopReceiving());
  }

  close(): Promise<void> {
    return (this.#closed ??= this.stop().then(() => {
      clearInterval(this.#extendTimer);
      return this.#settler.close();
    }));
  }

  async #receive(count: number, signal: AbortSignal): Promise<readonly RawMessage[]> {
    const { api, settings, visibilityTimeoutMs } = this.#parts;
    const { fifo } = settings;
    const attemptId = fifo ? (this.#lostAttempts.shift() ?? randomUUID()) : undefined;
    try {
      return await api.receive({
        count,
        visibilitySeconds: visibilityTimeoutMs / 1_000,
        systemAttributes: [
          "ApproximateReceiveCount",
          "SentTimestamp",
          "AWSTraceHeader",
          ...(fifo ? ["MessageGroupId"] : []),
        ],
        attemptId,
        signal,
      });
    } catch (error) {
      if (attemptId !== undefined && isNetwork(errorName(error))) this.#lostAttempts.push(attemptId);
      throw error;
    }
  }

  #room(): number {
    const { facts, room } = this.#parts.intake;
    if (this.#inHand.bytes >= facts.maxInHandBytes) return 0;
    return Math.min(facts.maxInHand - this.#inHand.count, room?.() ?? Infinity);
  }

  /** Hands received messages to the inbox. Resolves when it has room for more. */
  async #take(messages: readonly RawMessage[]): Promise<void> {
    const { now, visibilityTimeoutMs, intake } = this.#parts;
    const receivedAt = now();
    const visibleAt = receivedAt + visibilityTimeoutMs;
    const deliveries: Delivery[] = [];
    const late: VisibilityChange[] = [];
    for (const raw of messages) {
      const { MessageId: messageId, ReceiptHandle: handle } = raw;
      if (messageId === undefined || handle === undefined) continue;
      const known = this.#inHand.find(messageId);
      if (this.#settler.isDeleting(messageId)) {
        // It is done, but the delete has not arrived. Only the newest handle is sure to delete it.
        void this.#settler.delete([{ messageId, handle }]);
      } else if (known !== undefined) {
        Object.assign(known, { handle, receivedAt, visibleAt, lost: false });
      } else if (this.#stopped !== undefined) {
        late.push({ messageId, handle, seconds: 0 });
      } else {
        deliveries.push(...this.#hold(raw, { messageId, handle, receivedAt, visibleAt }));
      }
    }
    if (late.length > 0) await this.#settler.change(late.reverse());
    if (deliveries.length > 0) await intake.deliver(deliveries);
  }

  /** Takes a message in hand. Returns its deliveries, or none while an earlier message of its group is being handled. */
  #hold(
    raw: RawMessage,
    receipt: Pick<MessageInHand, "messageId" | "handle" | "receivedAt" | "visibleAt">,
  ): readonly Delivery[] {
    const { settings, items, intake } = this.#parts;
    const received = readRaw(raw, { ...settings, items });
    if (received.length === 0) {
      void this.#settler.delete([receipt]);
      return [];
    }
    if (settings.fifo && raw.Attributes === undefined) intake.warn(oldClient);
    const redelivered = wasReceivedBefore(raw);
    const brokerTime = sentTimestamp(raw);
    const message: MessageInHand = {
      ...receipt,
      group: settings.fifo ? raw.Attributes?.["MessageGroupId"] : undefined,
      bytes: Buffer.byteLength(raw.Body ?? ""),
      deliveries: received.map((one) => ({ received: one, redelivered, brokerTime })),
      open: received.length,
      ending: { kind: "ack" },
      lost: false,
    };
    this.#inHand.add(message);
    return this.#groups.enter(message) ? message.deliveries : [];
  }

  /**
   * Returns a message to the queue, after those that wait behind it in its group, the last one first. While one message of a
   * group is invisible, SQS delivers none of the group, so they come again in order.
   */
  #returnGroup(message: MessageInHand, seconds: number): readonly VisibilityChange[] {
    const changes = this.#returnWaiting(this.#groups.failed(message));
    const { messageId, handle } = message;
    return message.lost ? changes : [...changes, { messageId, handle, seconds }];
  }

  /** Forgets messages that no handler has started with. */
  #returnWaiting(messages: readonly MessageInHand[]): readonly VisibilityChange[] {
    for (const message of messages) this.#inHand.remove(message);
    return messages
      .filter(({ lost }) => !lost)
      .map(({ messageId, handle }) => ({ messageId, handle, seconds: 0 }))
      .reverse();
  }

  /** SQS would soon deliver this message to another consumer in any case. Returning its group first keeps the order. */
  #giveBack(message: MessageInHand): void {
    this.#parts.intake.warn(
      "a message was in flight for almost 12 hours, the longest time that SQS allows; other consumers get it now",
    );
    void this.#settler.change(this.#returnGroup(message, 0));
    message.lost = true;
  }

  #receiveFailed(name: string, times: number, forMs: number): void {
    const { intake } = this.#parts;
    if (isMissingQueue(name) && forMs >= missingQueueMs) {
      intake.end(new InboxError("source-failed", `The queue is gone. ${errorAdvice(name)}.`));
    } else if (times > 1) {
      intake.warn(`messages cannot be received (${errorAdvice(name)}); retrying`);
    }
  }

  async #stopReceiving(): Promise<void> {
    const waiting = this.#returnWaiting(this.#groups.takeWaiting());
    await Promise.all([this.#receiver.stop(), this.#settler.change(waiting)]);
  }
}

const oldClient =
  "SQS sent a message without its system attributes, so the order of a FIFO queue is not kept. Old clients do not ask for them. " +
  "Use @aws-sdk/client-sqs 3.700 or later.";
