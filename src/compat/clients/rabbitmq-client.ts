import { EventEmitter } from "node:events";
import { isUint8Array } from "node:util/types";
import type {
  AmqplibChannel,
  AmqplibClosable,
  AmqplibConfirmChannel,
  AmqplibConnection,
  AmqplibMessage,
} from "../../brokers/rabbitmq/amqplib.ts";
import { codeOf, ignore, InboxError } from "../../errors.ts";
import type {
  RabbitmqClientChannel,
  RabbitmqClientConfirmChannel,
  RabbitmqClientMessage,
  RabbitmqClientPublishConnection,
} from "./rabbitmq-client-shapes.ts";

type Channel = RabbitmqClientChannel & RabbitmqClientConfirmChannel;

/** Makes a connection of `rabbitmq-client`, which reconnects by itself, look like one of amqplib. Closes it only if it is `own`. */
export function likeAmqplib(connection: RabbitmqClientPublishConnection, own: boolean): AmqplibConnection {
  const events = new EventEmitter();
  let lastError: unknown;
  const failed = (error: unknown): void => void (lastError = error);
  const blocked = (reason: string): void => void events.emit("blocked", reason);
  const unblocked = (): void => void events.emit("unblocked");
  connection.on("error", failed);
  connection.on("connection.blocked", blocked);
  connection.on("connection.unblocked", unblocked);
  connection.on("connection", unblocked);

  async function open(): Promise<OpenChannel> {
    lastError = undefined;
    const channel = await connection.acquire({ emitErrorsFromChannel: true });
    return new OpenChannel(channel as Channel, () => lastError);
  }

  return Object.assign(events, {
    createChannel: async () => consuming(await open()),
    createConfirmChannel: async () => publishing(await open()),
    async close() {
      connection.off("error", failed);
      connection.off("connection.blocked", blocked);
      connection.off("connection.unblocked", unblocked);
      connection.off("connection", unblocked);
      if (own) await connection.close();
    },
  });
}

/** Reports why a channel was closed, and then that it was. */
class OpenChannel extends EventEmitter implements AmqplibClosable {
  readonly inner: Channel;
  reason: unknown;

  constructor(inner: Channel, connectionError: () => unknown) {
    super();
    this.inner = inner;
    this.on("error", ignore);
    inner.on("error", (error) => (this.reason ??= error));
    // The client reports the error of a connection after its channels have closed.
    inner.on("close", () =>
      setImmediate(() => {
        const reason = this.reason ?? connectionError();
        if (reason !== undefined) this.emit("error", reason);
        this.emit("close");
      }),
    );
  }

  close(): Promise<void> {
    return this.inner.close();
  }

  fail(reason: unknown): void {
    this.reason ??= reason;
    this.close().catch(ignore);
  }
}

function consuming(open: OpenChannel): AmqplibChannel {
  const { inner } = open;
  keepBodies(inner);
  let cancelled: () => void = ignore;
  inner.on("basic.cancel", () => cancelled());
  const methods: Omit<AmqplibChannel, keyof AmqplibClosable> = {
    checkQueue: (queue) => inner.queueDeclare({ queue, passive: true }).catch(withCode),
    prefetch: (prefetchCount) => inner.basicQos({ prefetchCount }),
    consume(queue, listener, options) {
      cancelled = () => listener(null);
      const receive = (message: RabbitmqClientMessage): void => {
        const properties = (message as { readonly [kept]?: object })[kept];
        if (!isUint8Array(message.body) || properties === undefined) return open.fail(unknownClient());
        listener({ fields: message, properties, content: message.body });
      };
      // This client sends a long integer only for a bigint.
      const credit = options?.arguments["x-credit"] && { "x-credit": { credit: 0n, drain: false } };
      const given = { ...options, arguments: { ...options?.arguments, ...(credit as object) } };
      return inner.basicConsume({ queue, ...given }, receive).catch(withCode);
    },
    cancel: (consumerTag) => inner.basicCancel({ consumerTag }),
    ack: ({ fields: { deliveryTag } }: AmqplibMessage, multiple = false) =>
      inner.basicAck({ deliveryTag, multiple }),
    nack({ fields: { deliveryTag } }: AmqplibMessage, multiple = false, requeue = true) {
      const request = { deliveryTag, multiple, requeue };
      inner.basicNack(request);
    },
  };
  return Object.assign(open, methods);
}

async function publishing(open: OpenChannel): Promise<AmqplibConfirmChannel> {
  const { inner } = open;
  if ("_onHeader" in inner) keepBodies(inner);
  inner.on("basic.return", (message) => {
    const { [kept]: properties = message, body } = message as { [kept]?: object; body?: unknown };
    open.emit("return", { fields: message, properties, content: body });
  });
  await inner.confirmSelect();
  const publish: AmqplibConfirmChannel["publish"] = (...[exchange, routingKey, body, options, confirmed]) => {
    inner.basicPublish({ exchange, routingKey, ...options, durable: true }, body).then(
      // The client reports a return one turn later than the confirmation that follows it.
      () => setImmediate(confirmed, null),
      (error: unknown) => {
        if (codeOf(error) === "NACK") confirmed(new Error("message nacked"));
        // The first unconfirmed message gets the broker's reason for closing the channel.
        else if (codeOf(error) !== "CH_CLOSE") open.fail(error);
      },
    );
    return true;
  };
  const frameMax = (inner as { _state?: { maxFrameSize?: number } })._state?.maxFrameSize;
  return Object.assign(open, { publish, connection: { frameMax } });
}

/** amqplib has the broker's code in the text of its errors. */
function withCode(cause: Error): never {
  throw new Error(`${codeOf(cause)}: ${cause.message}`, { cause });
}

const kept: unique symbol = Symbol("properties");

/**
 * The client parses JSON and text bodies, and has no option to return the bytes. Large numbers would be rounded. It leaves a
 * body alone if it does not see the content type.
 */
function keepBodies(channel: object): void {
  const internal = channel as { _onHeader?: (frame: { fields: object }) => void };
  const original = internal._onHeader;
  if (typeof original !== "function") throw unknownClient();
  internal._onHeader = function (frame) {
    frame.fields = { [kept]: frame.fields };
    original.call(this, frame);
  };
}

const unknownClient = (): InboxError =>
  new InboxError(
    "source-failed",
    "This version of rabbitmq-client does not return the bytes of a body. Use version 5, or amqplib.",
  );
