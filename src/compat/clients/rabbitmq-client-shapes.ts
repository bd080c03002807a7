// The parts of `rabbitmq-client` that are used.

/** @deprecated Use amqplib. */
export interface RabbitmqClientConnection {
  acquire(options?: { emitErrorsFromChannel?: boolean }): Promise<RabbitmqClientChannel>;
  close(): Promise<void>;
  on(name: "error", listener: (error: unknown) => void): unknown;
  on(name: "connection.blocked", listener: (reason: string) => void): unknown;
  off(name: "error", listener: (error: unknown) => void): unknown;
  off(name: "connection.blocked", listener: (reason: string) => void): unknown;
}

/** @deprecated Use amqplib. */
export interface RabbitmqClientChannel {
  queueDeclare(params: { queue: string; passive: boolean }): Promise<{ messageCount: number }>;
  basicQos(params: { prefetchCount: number }): Promise<void>;
  basicConsume(
    params: { queue: string; arguments?: { "x-priority"?: number } },
    listener: (message: RabbitmqClientMessage) => void,
  ): Promise<{ consumerTag: string }>;
  basicCancel(params: { consumerTag: string }): Promise<unknown>;
  basicAck(params: { deliveryTag: number; multiple: boolean }): void;
  basicNack(params: { deliveryTag: number; requeue: boolean }): void;
  close(): Promise<void>;
  on(name: "close", listener: () => void): unknown;
  on(name: "error", listener: (error: unknown) => void): unknown;
  on(name: "basic.cancel", listener: (consumerTag: string, error: unknown) => void): unknown;
}

/** @deprecated Use amqplib. */
export interface RabbitmqClientMessage {
  readonly deliveryTag: number;
  readonly redelivered: boolean;
  readonly exchange: string;
  readonly routingKey: string;
  readonly body: unknown;
}

/** @deprecated Use amqplib. */
export interface RabbitmqClientPublishConnection {
  acquire(options?: { emitErrorsFromChannel?: boolean }): Promise<RabbitmqClientConfirmChannel>;
  close(): Promise<void>;
  on(name: "error", listener: (error: unknown) => void): unknown;
  on(name: "connection.blocked", listener: (reason: string) => void): unknown;
  on(name: "connection.unblocked", listener: () => void): unknown;
  on(name: "connection", listener: () => void): unknown;
  off(name: "error", listener: (error: unknown) => void): unknown;
  off(name: "connection.blocked", listener: (reason: string) => void): unknown;
  off(name: "connection.unblocked", listener: () => void): unknown;
  off(name: "connection", listener: () => void): unknown;
}

/** @deprecated Use amqplib. */
export interface RabbitmqClientConfirmChannel {
  confirmSelect(): Promise<void>;
  basicPublish(params: object, body: Buffer): Promise<void>;
  close(): Promise<void>;
  on(name: "close", listener: () => void): unknown;
  on(name: "error", listener: (error: unknown) => void): unknown;
  on(name: "basic.return", listener: (message: RabbitmqClientReturn) => void): unknown;
}

/** @deprecated Use amqplib. */
export interface RabbitmqClientReturn {
  readonly exchange?: string;
  readonly routingKey?: string;
  readonly replyText?: string;
  readonly messageId?: string;
}
