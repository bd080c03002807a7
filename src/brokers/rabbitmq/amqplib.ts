/** Connects to the broker: `() => amqplib.connect(url)`. It is called again after the connection was lost. */
export type RabbitmqClient = () => Promise<AmqplibConnection>;

/** What the inbox uses of an amqplib connection. */
export interface AmqplibConnection {
  createChannel(): Promise<AmqplibChannel>;
  createConfirmChannel(): Promise<AmqplibConfirmChannel>;
  close(): Promise<void>;
  on(name: "error", listener: (error: Error) => void): unknown;
  on(name: "close", listener: (error?: Error) => void): unknown;
  on(name: "blocked", listener: (reason: string) => void): unknown;
  on(name: "unblocked", listener: () => void): unknown;
}

/** What both kinds of channels have in common. */
export interface AmqplibClosable {
  close(): Promise<void>;
  on(name: "error", listener: (error: Error) => void): unknown;
  on(name: "close", listener: () => void): unknown;
}

/** What the source uses of an amqplib `Channel`. */
export interface AmqplibChannel extends AmqplibClosable {
  checkQueue(queue: string): Promise<{ messageCount: number }>;
  assertQueue(queue: string, options: { arguments: Record<string, unknown> }): Promise<unknown>;
  prefetch(count: number): Promise<unknown>;
  consume(
    queue: string,
    listener: (message: AmqplibMessage | null) => void,
    options?: { arguments: Record<string, unknown>; consumerTag?: string },
  ): Promise<{ consumerTag: string }>;
  cancel(consumerTag: string): Promise<unknown>;
  ack(message: never, allUpTo?: boolean): void;
  nack(message: never, allUpTo?: boolean, requeue?: boolean): void;
}

/** A message that the broker delivered. */
export interface AmqplibMessage {
  readonly fields: {
    readonly deliveryTag: number;
    readonly redelivered: boolean;
    readonly exchange: string;
    readonly routingKey: string;
  };
  readonly properties: object;
  readonly content: Uint8Array;
}

/** What the destination uses of an amqplib `ConfirmChannel`. */
export interface AmqplibConfirmChannel extends AmqplibClosable {
  publish(
    exchange: string,
    routingKey: string,
    content: Buffer,
    options: object,
    confirmed: (error: unknown) => void,
  ): boolean;
  on(name: "return", listener: (message: AmqplibReturn) => void): unknown;
  on(name: "error", listener: (error: Error) => void): unknown;
  on(name: "close", listener: () => void): unknown;
}

/** A published message that the broker returned, because it could route it to no queue. */
export interface AmqplibReturn {
  readonly content?: unknown;
  readonly fields: object;
  readonly properties: object;
}
