import { ignore, InboxError } from "../../errors.ts";
import type { Delivery, Intake, Settlement } from "../../inbox/source.ts";
import { within } from "../../util/within.ts";
import { GroupOrder } from "../group-order.ts";
import { MessagesInHand, type HeldMessage } from "../messages-in-hand.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";
import { Receiver } from "../receiver.ts";
import { failureText, isWrongSetup } from "./grpc-status.ts";
import { Leases } from "./leases.ts";
import { pubsubDelivery } from "./pubsub-format.ts";
import { millisecondsIn, pull, type Pulled, type Subscriber, type Subscription } from "./subscription-api.ts";

export interface SessionParts {
  readonly subscriber: Subscriber;
  /** `undefined`: this account may not read the subscription's settings. */
  readonly subscription: Subscription | undefined;
  /** The subscription's name without its project. */
  readonly channel: string;
  readonly tenant: string | undefined;
  readonly items: ItemReader;
  readonly intake: Intake;
}

// The default, and the shortest that Pub/Sub allows.
const usualDeadlineSeconds = 10;
// Messages that are on their way to a cancelled pull wait for their deadline. A pull that has messages is answered in this time.
const cancelAfterMs = 1_000;
// A change of permissions takes a while to reach all servers.
const wrongSetupMs = 60_000;
// How long after its deadline a message usually takes to come again.
const redeliveryMs = 60_000;

/** Pulls messages from one subscription until the source is closed. */
export class PubsubSession {
  readonly #parts: SessionParts;
  readonly #inHand = new MessagesInHand<HeldMessage>();
  readonly #keys = new GroupOrder<HeldMessage>();
  readonly #leases: Leases;
  readonly #receiver: Receiver<Pulled>;
  readonly #deadlineMs: number;
  readonly #startedAt = performance.now();
  readonly #extendTimer: NodeJS.Timeout;
  #cancelling = new AbortController();
  #hasPulled = false;
  /** The average size of the latest messages. It starts high, so that the first pull is small. */
  #usualBytes: number;
  #stopped: Promise<void> | undefined;

  constructor(parts: SessionParts) {
    const { subscriber, subscription, intake } = parts;
    this.#parts = parts;
    this.#deadlineMs = (subscription?.ackDeadlineSeconds || usualDeadlineSeconds) * 1_000;
    this.#usualBytes = intake.facts.maxInHandBytes / 10;
    this.#leases = new Leases(subscriber, this.#deadlineMs, intake.warn);
    this.#receiver = new Receiver({
      maxMessages: 1_000,
      stopGraceMs: cancelAfterMs,
      receive: (count) => pull(subscriber, count, this.#cancelling.signal),
      take: (messages) => this.#take(messages),
      room: () => this.#room(),
      failed: (error, times, forMs) => this.#pullFailed(error, times, forMs),
      now: () => performance.now(),
    });
    // The run calls `extend` too rarely for a deadline of 10 seconds.
    this.#extendTimer = setInterval(() => void this.extend(), this.#deadlineMs / 6);
  }

  /** How many messages were pulled and are not settled. */
  get count(): number {
    return this.#inHand.count;
  }

  /** Starts pulling, at first and after a pause. */
  resume(): void {
    this.#receiver.fill();
  }

  extend(): Promise<void> {
    return this.#leases.extend(this.#inHand.all());
  }

  async settle(settlements: readonly (readonly [Delivery, Settlement])[]): Promise<void> {
    const done: HeldMessage[] = [];
    const returnAfterMs = new Map<HeldMessage, number>();
    const next: Delivery[] = [];
    for (const [delivery, settlement] of settlements) {
      const message = this.#inHand.settle(delivery, settlement);
      if (message === undefined) continue;
      const { ending } = message;
      const afterMs = ending.kind === "retry" ? ending.afterMs : 0;
      if (ending.kind === "ack") done.push(message);
      else returnAfterMs.set(message, afterMs);
      if (ending.kind === "ack" && this.#stopped === undefined) {
        next.push(...(this.#keys.done(message)?.deliveries ?? []));
        continue;
      }
      // The later messages of a key go back only now, so that no other process gets them before this one.
      for (const later of this.#keys.failed(message)) {
        this.#inHand.remove(later);
        returnAfterMs.set(later, afterMs);
      }
    }
    if (next.length > 0) void this.#parts.intake.deliver(next);
    this.#receiver.fill();
    const byDelay = [...Map.groupBy(returnAfterMs.keys(), (message) => returnAfterMs.get(message)!)];
    await Promise.all([
      this.#leases.acknowledge(done),
      ...byDelay.map(([afterMs, list]) => this.#leases.giveBack(list, afterMs)),
    ]);
  }

  /** Ends the current pulls. The run has no room during a pause, so no new pull begins. */
  async pause(): Promise<void> {
    const answered = this.#receiver.answered();
    await within(answered, cancelAfterMs);
    this.#cancelling.abort();
    this.#cancelling = new AbortController();
    await answered;
  }

  stop(): Promise<void> {
    return (this.#stopped ??= Promise.all([this.#receiver.stop(), this.pause()]).then(ignore));
  }

  async close(): Promise<void> {
    await this.stop();
    clearInterval(this.#extendTimer);
    await this.#leases.sent();
  }

  #room(): number {
    const { facts, room } = this.#parts.intake;
    const bySize = Math.ceil((facts.maxInHandBytes - this.#inHand.bytes) / this.#usualBytes);
    return Math.min(facts.maxInHand - this.#inHand.count, bySize, room?.() ?? Infinity);
  }

  /** Hands pulled messages to the inbox, one of each ordering key at a time. Resolves when it has room for more. */
  async #take(pulled: readonly Pulled[]): Promise<void> {
    this.#hasPulled = true;
    if (pulled.length === 0) return;
    const messages = pulled.map((one) => this.#read(one));
    this.#usualBytes = messages.reduce((sum, { bytes }) => sum + bytes, 1) / messages.length;
    const deliveries: Delivery[] = [];
    const late: HeldMessage[] = [];
    const empty: HeldMessage[] = [];
    for (const message of messages) {
      const known = this.#inHand.find(message.messageId);
      if (known !== undefined) Object.assign(known, { handle: message.handle, visibleAt: message.visibleAt });
      else if (this.#stopped !== undefined) late.push(message);
      else if (message.open === 0) empty.push(message);
      else {
        this.#inHand.add(message);
        if (this.#keys.enter(message)) deliveries.push(...message.deliveries);
      }
    }
    void this.#leases.acknowledge(empty);
    if (late.length > 0) await this.#leases.giveBack(late, 0);
    if (deliveries.length > 0) await this.#parts.intake.deliver(deliveries);
  }

  #read({ ackId, message, deliveryAttempt }: Pulled): HeldMessage {
    const { subscription, channel, tenant, items, intake } = this.#parts;
    const { messageId, data, attributes, orderingKey, publishTime } = message!;
    const body = typeof data === "string" ? Buffer.from(data, "base64") : (data ?? new Uint8Array());
    const received = items.read(
      pubsubDelivery({ messageId, body, attributes, orderingKey }, { channel, tenant }),
    );
    const brokerTime = millisecondsIn(publishTime);
    const redelivered = deliveryAttempt ? deliveryAttempt > 1 : this.#hasJustStarted();
    const uncounted = !deliveryAttempt;
    const partition = subscription?.enableMessageOrdering ? channel : undefined;
    if (orderingKey && subscription !== undefined && !subscription.enableMessageOrdering)
      intake.warn(unordered);
    return {
      messageId: messageId!,
      handle: ackId!,
      group: orderingKey || undefined,
      bytes: body.length,
      deliveries: received.map((one) => ({ received: one, redelivered, uncounted, brokerTime, partition })),
      visibleAt: performance.now() + this.#deadlineMs,
      open: received.length,
      ending: { kind: "ack" },
    };
  }

  /** Pub/Sub counts deliveries only with a dead-letter policy. The messages of the previous process usually come again in this time. */
  #hasJustStarted(): boolean {
    return performance.now() - this.#startedAt < this.#deadlineMs + redeliveryMs;
  }

  #pullFailed(error: unknown, times: number, forMs: number): void {
    const { subscriber, intake } = this.#parts;
    const text = `Cannot pull from ${subscriber.name}: ${failureText(error, "pubsub.subscriptions.consume")}.`;
    if (isWrongSetup(error) && (!this.#hasPulled || forMs >= wrongSetupMs))
      intake.end(new InboxError("source-failed", text, { cause: error }));
    else if (times > 1) intake.warn(`${text} The source keeps trying.`, error);
  }
}

const unordered =
  "Messages have ordering keys, but the subscription does not deliver them in order. If their order matters, create a " +
  "subscription with --enable-message-ordering.";
