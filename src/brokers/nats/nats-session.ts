import { ignore, InboxError } from "../../errors.ts";
import type { Delivery, Intake, KnownLogs, SettledNote, Settlement } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { RawDelivery } from "../../message/formats/format.ts";
import { Wake } from "../../util/wake.ts";
import { within } from "../../util/within.ts";
import { readKey } from "../message-key.ts";
import { pauseAfterFailure } from "../pause-after-failure.ts";
import type { ItemReader } from "../../message/formats/read-items.ts";
import type { NatsConsumer, NatsMessage } from "./jetstream.ts";
import type { NatsSettings } from "./nats-options.ts";
import { pull, pullMs } from "./pull.ts";
import { openSecondReading, stateOfReading, type LostRange } from "./second-reading.ts";
import { UnbegunMessages } from "./unbegun-messages.ts";

/** A message that is not settled. */
interface MessageInHand {
  readonly message: NatsMessage;
  /** How many inbox messages in it are not settled. */
  open: number;
  /** The longest retry delay of its inbox messages; `undefined` if none of them must come again. */
  againMs: number | undefined;
  quarantined: boolean;
}

export interface SessionParts {
  readonly settings: NatsSettings;
  readonly consumer: NatsConsumer;
  readonly items: ItemReader;
  readonly intake: Intake;
  /** How long the consumer may be missing before the source fails, in milliseconds. */
  readonly missingConsumerMs: number;
  /** Acknowledged messages are deleted, so they cannot be read again. */
  readonly isQueue: boolean;
}

const firstBatch = 64;
const mostInPull = 256;
const confirmTimeoutMs = 5_000;
// The share of the inbox's memory limit that one pull may fill.
const pullShare = 4;

/** Pulls messages from one consumer until the source is closed. */
export class NatsSession {
  readonly #parts: SessionParts;
  readonly #byDelivery = new Map<Delivery, MessageInHand>();
  readonly #inHand = new Set<MessageInHand>();
  readonly #stopping = new AbortController();
  #consumer: NatsConsumer | undefined;
  #pulling: Promise<void> = Promise.resolve();
  readonly #freed = new Wake();
  readonly #openPulls = new Set<Promise<unknown>>();
  readonly #unbegun = new UnbegunMessages();
  #isPaused = false;
  readonly #log: string;
  /** The history of the database server. `undefined`: ask it before the next pull. */
  #history: string | undefined;
  /** Everything up to here was acknowledged before this process began. */
  #begin: number | undefined;
  #lost: LostRange | undefined;
  /** Delivers what is in `#lost`. */
  #second: NatsConsumer | undefined;
  /** The size of recent large messages, in bytes. */
  #largeBytes = 0;
  #unconfirmed = 0;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    this.#consumer = parts.consumer;
    const { stream, consumer } = parts.settings;
    this.#log = `nats:${stream}/${consumer}`;
  }

  start(): void {
    this.#pulling = this.#pullUntilStopped();
  }

  async settle(settlements: readonly (readonly [Delivery, Settlement])[]): Promise<void> {
    const acks: NatsMessage[] = [];
    for (const [delivery, settlement] of settlements) {
      const inHand = this.#byDelivery.get(delivery);
      if (inHand === undefined) continue;
      this.#byDelivery.delete(delivery);
      if (settlement.kind === "ack") inHand.quarantined ||= settlement.quarantined === true;
      else {
        const afterMs = settlement.kind === "retry" ? settlement.afterMs : 0;
        inHand.againMs = Math.max(inHand.againMs ?? 0, afterMs);
      }
      inHand.open--;
      if (inHand.open > 0) continue;
      this.#inHand.delete(inHand);
      const { message, againMs, quarantined } = inHand;
      if (againMs === 0 && (this.#isPaused || this.#stopping.signal.aborted)) this.#unbegun.add(message);
      else if (againMs !== undefined) message.nak(againMs);
      else if (quarantined) message.term();
      else acks.push(message);
    }
    this.#freed.wake();
    await this.#confirm(acks);
  }

  async pause(): Promise<void> {
    this.#isPaused = true;
    await Promise.allSettled(this.#openPulls);
  }

  resume(): void {
    this.#isPaused = false;
    this.#freed.wake();
  }

  /** Tells the server that the messages in hand are still being worked on. */
  extend(): void {
    for (const { message } of this.#inHand) message.working();
    for (const message of this.#unbegun.all) message.working();
  }

  async lag(): Promise<number | undefined> {
    const info = await this.#consumer?.info();
    return info && info.num_pending + info.num_ack_pending;
  }

  /** The consumer's own position, because all of its processes share it. */
  async settledRecords(): Promise<readonly SettledNote[]> {
    const history = this.#history;
    if (history === undefined || this.#consumer === undefined || this.#parts.isQueue) return [];
    if (this.#lost !== undefined) {
      if (this.#second === undefined) this.#warnOfLost(this.#lost);
      return [];
    }
    const { ack_floor: floor } = await this.#consumer.info();
    return [{ log: this.#log, offset: BigInt(floor.stream_seq), digest: "", history }];
  }

  /** See `Source.readAgain`. */
  readAgain(history: string | undefined): readonly Delivery[] {
    if (this.#parts.isQueue || this.#history === undefined || this.#history === history) return [];
    this.#history = undefined;
    return [...this.#byDelivery.keys()];
  }

  progress(): { readonly unsettled: number; readonly unconfirmed: number } {
    return { unsettled: this.#inHand.size + this.#unbegun.all.length, unconfirmed: this.#unconfirmed };
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#freed.wake();
    await this.#pulling;
  }

  async close(): Promise<void> {
    await this.stop();
    // If the connection is closed, they come again after ack_wait.
    await within(this.#giveBackUnbegun().catch(ignore), confirmTimeoutMs, { ref: false });
    // When the server answers this, it has processed everything that was sent before.
    const answered = this.#consumer?.info().catch(() => undefined);
    if (answered !== undefined) await within(answered, confirmTimeoutMs, { ref: false });
  }

  async #pullUntilStopped(): Promise<void> {
    const { settings, intake, missingConsumerMs } = this.#parts;
    const { signal } = this.#stopping;
    let failures = 0;
    let missingSince: number | undefined;
    while (!signal.aborted) {
      try {
        this.#consumer ??= await settings.jetstream.consumers.get(settings.stream, settings.consumer);
        if (this.#history === undefined) await this.#findLost(this.#consumer);
        if (this.#isPaused) await this.#waitInPause(this.#consumer);
        else if (this.#unbegun.all.length > 0)
          await intake.deliver(this.#unbegun.take().flatMap((message) => this.#take(message)));
        else if (this.#pullSize() < 1) await this.#freed.wait(pullMs);
        else if (this.#second === undefined) await this.#pull(this.#consumer);
        else await this.#pullAgain(this.#second, this.#consumer);
        failures = 0;
        missingSince = undefined;
      } catch (error) {
        if (signal.aborted) return;
        const text = errorToLog(error);
        if (isClosedConnection(error)) {
          return this.#fail(
            `The connection was closed: ${text}. Set maxReconnectAttempts: -1 in its options.`,
            error,
          );
        }
        const isMissing = /not found|deleted|no responders/i.test(text);
        missingSince = isMissing ? (missingSince ?? performance.now()) : undefined;
        if (missingSince !== undefined && performance.now() - missingSince >= missingConsumerMs) {
          return this.#fail(`The consumer is gone and did not come back: ${text}`, error);
        }
        intake.warn(`Messages cannot be pulled: ${text}. Retrying.`, error);
        this.#consumer = undefined;
        // The second consumer may be gone. It is made again.
        if (this.#second !== undefined) this.#history = undefined;
        await pauseAfterFailure(++failures, signal);
      }
    }
  }

  /**
   * Asks the database server what it knows. If another one has taken over, messages that were acknowledged since the last note
   * are read again, before new ones.
   */
  async #findLost(consumer: NatsConsumer): Promise<void> {
    const { settings, intake, isQueue } = this.#parts;
    const { history = "", notes } = (isQueue ? undefined : await this.#askDatabase(consumer)) ?? {};
    const note = notes?.get(this.#log);
    // Once more, because others may have gone on before the database answered.
    const { ack_floor: floor, delivered } = await consumer.info();
    if (notes !== undefined && note === undefined && floor.stream_seq > 0 && floor.consumer_seq !== 0) {
      intake.warn(
        `The database knows nothing of what ${this.#log} has acknowledged up to sequence ${floor.stream_seq}. This is expected if the consumer ` +
          "has only now begun to use the inbox. If an older backup was restored, those messages are missing: see docs/operations/failover.md.",
      );
    }
    const isFirst = this.#begin === undefined;
    this.#begin ??= floor.stream_seq;
    const settled = Number(note?.offset ?? this.#begin);
    // A stream that ends before the note is another one: it was created again.
    const from = settled > delivered.stream_seq ? 1 : settled + 1;
    const lost = { from, to: delivered.stream_seq, history };
    const behind = note !== undefined && note.history !== history;
    this.#lost = this.#second = undefined;
    if ((behind || !isFirst) && from <= lost.to) {
      this.#lost = lost;
      intake.warn(
        `Another database server has taken over, or a backup was restored, or the server was restarted. ${this.#log} is read again from sequence ${from} to ${lost.to}, because the last commits may be missing.`,
      );
      try {
        this.#second = await openSecondReading(settings, consumer, lost, intake.warn);
      } catch (error) {
        if (isClosedConnection(error) || !isRefusal(error)) throw error;
        this.#warnOfLost(lost, error);
      }
    }
    this.#history = history;
  }

  async #askDatabase(consumer: NatsConsumer): Promise<KnownLogs | undefined> {
    const { ack_floor: floor } = await consumer.info();
    const begins = new Map([[this.#log, BigInt(floor.stream_seq) + 1n]]);
    return this.#parts.intake.knownLogs?.([this.#log], begins);
  }

  /** New messages wait until all that may be lost was delivered, but not for what another process may have in hand. */
  async #pullAgain(second: NatsConsumer, durable: NatsConsumer): Promise<void> {
    const state = await stateOfReading(second, this.#lost!.to);
    if (state === "done") this.#lost = this.#second = undefined;
    else await Promise.all([this.#pull(second), ...(state === "delivered" ? [this.#pull(durable)] : [])]);
  }

  #warnOfLost({ from, to }: LostRange, error?: unknown): void {
    const why = error === undefined ? "" : ` (${errorToLog(error)})`;
    this.#parts.intake.warn(
      `The database may lack messages ${from} to ${to} of ${this.#parts.settings.stream}, and they cannot be read again${why}. ` +
        `Allow this user to create consumers of the stream, and restart.`,
      error,
    );
  }

  #fail(text: string, cause: unknown): void {
    this.#parts.intake.end(new InboxError("source-failed", text, { cause }));
  }

  /** Hands over the messages of one pull as they arrive. Resolves when the inbox has room for another pull. */
  async #pull(consumer: NatsConsumer): Promise<void> {
    // From the client's cache. If the limit is lowered, a pull fails, and the consumer is looked up again.
    const { max_batch: limit = 0 } = (await consumer.info(true)).config;
    const size = Math.min(this.#pullSize(), limit > 0 ? limit : Infinity);
    if (size < 1) return;
    let room: Promise<void> = Promise.resolve();
    const open = pull(consumer, size, (message) => {
      if (this.#stopping.signal.aborted) this.#unbegun.add(message);
      else room = this.#parts.intake.deliver(this.#take(message));
    });
    this.#openPulls.add(open);
    await open.finally(() => this.#openPulls.delete(open));
    await room;
  }

  /**
   * Gives back what the pause has left, once all handlers have ended. But the server deletes a consumer with an `inactive_threshold`
   * that nobody uses. For such a consumer, this keeps at least one message and reports progress on it.
   */
  async #waitInPause(consumer: NatsConsumer): Promise<void> {
    const thresholdMs = ((await consumer.info(true)).config.inactive_threshold ?? 0) / 1e6;
    if (thresholdMs === 0) {
      if (this.#inHand.size === 0) await this.#giveBackUnbegun();
      if (this.#isPaused) await this.#freed.wait(pullMs);
      return;
    }
    const [inHand] = this.#inHand;
    const held = this.#unbegun.all[0] ?? inHand?.message;
    if (held === undefined) return pull(consumer, 1, (message) => this.#unbegun.add(message));
    held.working();
    await this.#freed.wait(Math.min(pullMs, thresholdMs / 3));
  }

  async #giveBackUnbegun(): Promise<void> {
    // If this fails, only the order suffers.
    if (this.#consumer !== undefined) await this.#unbegun.addReturned(this.#consumer).catch(ignore);
    this.#unbegun.giveBack();
  }

  #pullSize(): number {
    const { facts, room } = this.#parts.intake;
    const { maxInHand, maxInHandBytes } = facts;
    const fitting =
      this.#largeBytes === 0 ? firstBatch : Math.floor(maxInHandBytes / pullShare / this.#largeBytes);
    return Math.min(mostInPull, room?.() ?? maxInHand, Math.max(1, fitting));
  }

  #take(message: NatsMessage): readonly Delivery[] {
    const { redelivered, timestampNanos, data } = message;
    this.#largeBytes = Math.max(this.#largeBytes * 0.9, data.byteLength);
    const brokerTime = timestampNanos === undefined ? undefined : Number(timestampNanos / 1_000_000n);
    const received = this.#parts.items.read(this.#rawDelivery(message));
    if (received.length === 0) {
      void this.#confirm([message]);
      return [];
    }
    const inHand: MessageInHand = {
      message,
      open: received.length,
      againMs: undefined,
      quarantined: false,
    };
    this.#inHand.add(inHand);
    const deliveries = received.map((one): Delivery => ({ received: one, redelivered, brokerTime }));
    for (const delivery of deliveries) this.#byDelivery.set(delivery, inHand);
    return deliveries;
  }

  #rawDelivery(message: NatsMessage): RawDelivery {
    const { settings, intake } = this.#parts;
    const { subject, data } = message;
    const headers = message.headers && [...message.headers];
    const key = readKey(settings.key, { message, part: subject, headers }, intake.warn);
    const { stream = subject, streamSequence } = message.info ?? {};
    const origin =
      streamSequence === undefined
        ? undefined
        : { source: stream, position: String(streamSequence), topic: subject };
    return { body: data, headers, channel: subject, tenant: settings.tenant, key, origin };
  }

  /** Acknowledges messages, and waits until the server confirms it. */
  async #confirm(messages: readonly NatsMessage[]): Promise<void> {
    const options = { timeout: confirmTimeoutMs };
    const answers = await Promise.allSettled(messages.map(async (message) => message.ackAck(options)));
    const failed = answers.filter((answer) => answer.status === "rejected");
    if (failed[0] === undefined) return;
    this.#unconfirmed += failed.length;
    this.#parts.intake.warn(
      `The server did not confirm acknowledgements (${errorToLog(failed[0].reason)}). Their messages may come again, as duplicates.`,
      failed[0].reason,
    );
  }
}

/** Whether the server, or the client, will not do it, however often it is asked. */
const isRefusal = (error: unknown): boolean => {
  if (!(error instanceof Error)) return false;
  const { status } = error as { status?: unknown };
  // With a status of 500 or more, the server has a problem itself.
  if (error.name === "JetStreamApiError") return typeof status === "number" && status < 500;
  return /permission|no jetstreamManager/i.test(`${error.name} ${error.message}`);
};

const isClosedConnection = (error: unknown): boolean =>
  (error instanceof Error && error.name === "ClosedConnectionError") ||
  /closed connection|connection closed/i.test(errorToLog(error));
