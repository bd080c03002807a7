/** What the source uses of a `JetStreamClient`: `jetstream(connection)` of `@nats-io/jetstream`. */
export interface NatsJetStream {
  readonly consumers: { get(stream: string, consumer: string): Promise<NatsConsumer> };
  /** `checkApi: false` does not ask first whether the server has JetStream. */
  jetstreamManager?(checkApi?: boolean): Promise<{
    readonly streams: { info(stream: string): Promise<StreamInfo> };
    readonly consumers: { add(stream: string, config: NewConsumer): Promise<unknown> };
  }>;
}

/** A consumer that begins at a sequence of the stream. */
export interface NewConsumer {
  readonly durable_name: string;
  readonly ack_policy: "explicit";
  readonly deliver_policy: "by_start_sequence";
  readonly opt_start_seq: number;
  readonly max_deliver: number;
  /** In nanoseconds. */
  readonly inactive_threshold: number;
  /** In nanoseconds. */
  readonly ack_wait?: number;
  readonly filter_subject?: string;
  readonly filter_subjects?: string[];
}

export interface StreamInfo {
  readonly config: StreamConfig;
  /** `first_seq`: the first message that it still has. */
  readonly state?: { readonly first_seq: number; readonly consumer_count?: number };
}

/** The settings of a stream that say how long it keeps messages. */
export interface StreamConfig {
  readonly retention?: string;
  readonly num_replicas?: number;
  /** In nanoseconds; 0 for forever. */
  readonly max_age?: number;
}

/** What the source uses of a pull consumer. */
export interface NatsConsumer {
  info(cached?: boolean): Promise<NatsConsumerInfo>;
  fetch(options: { max_messages: number; expires: number }): Promise<NatsPull>;
}

/** The messages of one pull, as they arrive. */
export interface NatsPull extends AsyncIterable<NatsMessage> {
  close(): Promise<unknown>;
}

export interface NatsConsumerInfo {
  readonly num_pending: number;
  readonly num_ack_pending: number;
  /** Everything up to this sequence of the stream is acknowledged. */
  readonly ack_floor: { readonly stream_seq: number; readonly consumer_seq?: number };
  readonly delivered: { readonly stream_seq: number };
  readonly config: {
    readonly ack_policy?: string;
    /** In nanoseconds. */
    readonly ack_wait?: number;
    /** In nanoseconds. */
    readonly backoff?: readonly number[];
    readonly max_deliver?: number;
    /** The most messages in a pull. */
    readonly max_batch?: number;
    /** The longest pull, in nanoseconds. */
    readonly max_expires?: number;
    /** After how long without a pull or an acknowledgement the server deletes the consumer, in nanoseconds. */
    readonly inactive_threshold?: number;
    readonly mem_storage?: boolean;
    readonly headers_only?: boolean;
    readonly deliver_policy?: string;
    readonly durable_name?: string;
    readonly deliver_subject?: string;
    readonly filter_subject?: string;
    readonly filter_subjects?: string[];
  };
}

/** What the source uses of a JetStream message. */
export interface NatsMessage {
  readonly subject: string;
  readonly data: Uint8Array;
  readonly redelivered: boolean;
  readonly headers?: Iterable<[string, string[]]> | undefined;
  /** When the stream received it, in nanoseconds since 1970. */
  readonly timestampNanos?: bigint;
  readonly info?: { readonly stream: string; readonly streamSequence: number };
  ackAck(options?: { timeout: number }): Promise<boolean>;
  nak(millis?: number): void;
  term(): void;
  working(): void;
}

/** What the destination uses of a `JetStreamClient`. */
export interface NatsPublishClient<Headers extends NatsHeaders> {
  publish(
    subject: string,
    payload: Uint8Array | undefined,
    options: {
      readonly headers: Headers;
      readonly msgID: string;
      readonly timeout: number;
      readonly expect?: { readonly streamName: string };
    },
  ): Promise<NatsPublished>;
  /** `checkApi: false` does not ask first whether the server has JetStream. */
  jetstreamManager?(
    checkApi?: boolean,
  ): Promise<{ readonly streams: { info(stream: string): Promise<StreamInfo> } }>;
}

/** What the destination uses of a `NatsConnection`. */
export interface NatsClosable {
  /** If true, the relay connects again. */
  isClosed(): boolean;
  /** Called when the relay ends. */
  close(): Promise<void>;
}

/** What the destination uses of `MsgHdrs`. */
export interface NatsHeaders {
  set(name: string, value: string): void;
}

/** What JetStream answers when a message was published. */
export interface NatsPublished {
  readonly stream: string;
  readonly seq: number;
  readonly duplicate?: boolean | undefined;
}

/**
 * Whether a message is in its stream, stored by this call or by an earlier one with the same `Nats-Msg-Id`. So `duplicate:
 * true` is a success. Do not publish the message again under another id.
 */
export const isPublished = ({ seq, duplicate }: NatsPublished): boolean => seq > 0 || duplicate === true;
