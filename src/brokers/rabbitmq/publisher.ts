import { isDeepStrictEqual } from "node:util";
import { ignore } from "../../errors.ts";
import { again, refused, sent, unproven, type Answer } from "../../relay/answer.ts";
import { overLimit } from "../../relay/fit-trace.ts";
import type { AmqplibConfirmChannel, AmqplibReturn } from "./amqplib.ts";
import type { OpenChannel, RabbitmqConnection } from "./connection.ts";
import { headerFrameBytes, type OutgoingMessage } from "./outgoing-message.ts";

/** A published message without an answer. */
interface InFlight {
  readonly message: OutgoingMessage;
  readonly answer: (answer: Answer) => void;
  /** Why the broker returned it. */
  returned: string | undefined;
}

interface PublishChannel extends OpenChannel<AmqplibConfirmChannel> {
  /** In the order of publishing. */
  readonly inFlight: Set<InFlight>;
}

/** What the effect determines. It is at fault if the broker does not know or allow that. */
export interface EffectChooses {
  readonly exchange: boolean;
  /** The way to a queue: the exchange or the routing key. */
  readonly route: boolean;
}

const blockedPauseMs = 1_000;

/** Publishes on one channel, and on a new one after a loss. */
export class Publisher {
  readonly #connection: RabbitmqConnection;
  readonly #effectChooses: EffectChooses;
  #open: Promise<PublishChannel> | undefined;

  constructor(connection: RabbitmqConnection, effectChooses: EffectChooses) {
    this.#connection = connection;
    this.#effectChooses = effectChooses;
  }

  /** Resolves when the broker has answered, the channel is lost, or none can be opened in time. Never rejects. */
  async publish(message: OutgoingMessage): Promise<Answer> {
    let open: PublishChannel;
    try {
      open = await (this.#open ??= this.#openChannel());
    } catch (error) {
      return again(error, { fault: "destination" });
    }
    const { blocked } = this.#connection;
    if (blocked !== undefined) {
      const error = new Error(`The broker currently accepts no messages: ${blocked}.`);
      return again(error, { fault: "destination", pauseMs: blockedPauseMs });
    }
    const { channel, inFlight } = open;
    const [bytes, frameMax] = [headerFrameBytes(message), frameMaxOf(channel)];
    if (bytes > frameMax)
      return overLimit(
        new Error(`The headers take ${bytes} bytes, and the connection's frameMax is ${frameMax}.`),
      );
    const { exchange, routingKey, body, ...properties } = message;
    const options = { ...properties, persistent: true };
    return new Promise((resolve) => {
      const entry: InFlight = { message, answer: resolve, returned: undefined };
      inFlight.add(entry);
      try {
        channel.publish(exchange, routingKey, body, options, (error) => {
          const isNack = error instanceof Error && error.message === "message nacked";
          // When the channel closes, amqplib fails every message in flight. `#answerLost` has answered them.
          if ((error && !isNack) || !inFlight.delete(entry)) return;
          if (entry.returned !== undefined) resolve(this.#unroutable(entry.returned, "route"));
          else if (!isNack) resolve(sent());
          else resolve(nacked());
        });
      } catch (error) {
        // amqplib refused it before anything was sent.
        if (inFlight.delete(entry)) resolve(again(error));
      }
    });
  }

  /** Closes the connection. `publish` opens a new one. */
  async close(): Promise<void> {
    const last = this.#open;
    this.#open = undefined;
    await last?.then(({ close }) => close()).catch(ignore);
    await this.#connection.close();
  }

  #openChannel(): Promise<PublishChannel> {
    const inFlight = new Set<InFlight>();
    let isLost = false;
    const forget = (): void => {
      if (this.#open === opening) this.#open = undefined;
    };
    const opening = this.#connection
      .open(
        (connection) => connection.createConfirmChannel(),
        (reason) => {
          isLost = true;
          forget();
          this.#answerLost(inFlight, reason);
        },
      )
      .then((opened) => {
        if (isLost) throw new Error("The channel was lost as soon as it was open.");
        opened.channel.on("return", (message) => markReturned(inFlight, message));
        return { ...opened, inFlight };
      });
    opening.catch(forget);
    return opening;
  }

  /** Answers the messages of a lost channel. Only the one that caused the loss has a known result, if the broker says which. */
  #answerLost(inFlight: Set<InFlight>, reason: Error): void {
    const text = reason.message;
    const tooLarge = /message size (\d+)/i.exec(text)?.[1];
    const exchange = /(?:no|access to) exchange '([^']*)'/.exec(text)?.[1];
    const unknown = again(reason, { fault: "destination", ambiguous: true });
    for (const { message, answer } of inFlight) {
      if (tooLarge !== undefined && message.body.byteLength === Number(tooLarge)) answer(refused(reason));
      else if (exchange !== undefined && message.exchange === exchange)
        answer(this.#unroutable(text, "exchange"));
      else answer(unknown);
    }
    inFlight.clear();
  }

  #unroutable(reason: string, missing: keyof EffectChooses): Answer {
    const error = new Error(reason);
    return this.#effectChooses[missing] ? refused(error) : again(error, { fault: "destination" });
  }
}

/** A larger frame would end the channel, and fail all messages in flight. */
const frameMaxOf = (channel: object): number =>
  (channel as { connection?: { frameMax?: number } }).connection?.frameMax ?? Infinity;

/** One full queue is enough for this answer. The other queues of the exchange have the message then. */
const nacked = (): Answer =>
  unproven(again(new Error("The broker could not store the message."), { fault: "destination" }));

/**
 * Finds the message that the broker returned. Equal ones come back in the order of publishing. A plain message has no id, so its
 * content must tell. In doubt, all that may be meant count as returned, because a message that wrongly counts as sent is lost.
 */
function markReturned(inFlight: ReadonlySet<InFlight>, { fields, properties, content }: AmqplibReturn): void {
  const { exchange = "", routingKey = "", replyText = "" } = fields as Record<string, string>;
  const { messageId, correlationId, headers } = properties as Partial<OutgoingMessage>;
  const meant = [...inFlight].filter(
    ({ returned, message }) =>
      returned === undefined &&
      isSameId(message.messageId, messageId) &&
      message.exchange === exchange &&
      message.routingKey === routingKey,
  );
  const equal = meant.find(({ message }) =>
    isDeepStrictEqual(
      [message.body, message.headers, message.correlationId],
      [content, { ...headers }, correlationId],
    ),
  );
  for (const entry of equal ? [equal] : meant) {
    const target = `exchange ${JSON.stringify(exchange)}, routing key ${JSON.stringify(routingKey)}`;
    const advice =
      exchange === "" ? "" : " Bind a queue, or set mandatory: false if this event may have no subscriber.";
    entry.returned = `The broker could not route it to a queue: ${replyText} (${target}).${advice}`;
  }
}

/** A lone surrogate comes back as U+FFFD. */
const isSameId = (sent = "", returned = ""): boolean => Buffer.from(sent).toString() === returned;
