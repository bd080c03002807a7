import { causes } from "../../errors.ts";

/** A record to send. */
export interface OutgoingRecord {
  /** The topic's name. */
  readonly topic: string;
  /** The record's key, or `null` for none. */
  readonly key: Buffer | null;
  /** `null` is a tombstone. */
  readonly value: Buffer | null;
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** About how much room it takes in a request. */
  readonly bytes: number;
}

/** Why a record was not confirmed. */
export interface SendFailure {
  /** What the client reported. */
  readonly error: unknown;
  /**
   * - `too-large`: the record, or its batch, is too large.
   * - `invalid`: the broker will never accept it.
   * - `forbidden`: no right to write to the topic, or its name is invalid.
   * - `no-topic`: the topic does not exist.
   * - `not-sent`: it has not left this process.
   * - `behind`: not tried, because an earlier record with its key failed.
   * - `unclear`: the broker may have it.
   */
  readonly kind: "too-large" | "invalid" | "forbidden" | "no-topic" | "not-sent" | "behind" | "unclear";
  /** Whether another request may have stored the record: an earlier one, or one to another broker. `kind` describes only the one that failed. */
  readonly mayBeStored?: boolean | undefined;
}

/**
 * A producer, made by `confluentProducer(...)` or `kafkajsProducer(...)`. All replicas in sync confirm each record
 * (`acks=all`).
 */
export interface KafkaProducer {
  /** The name of the client library. */
  readonly name: string;
  /** Resolves when records can be sent. */
  connect(): Promise<void>;
  /** Sends records of one topic, in order within each partition. Answers by position; `undefined` means confirmed. Never rejects. */
  send(records: readonly OutgoingRecord[]): Promise<readonly (SendFailure | undefined)[]>;
  /** It can connect again later. */
  close(): Promise<void>;
}

/** By error codes of the protocol, of librdkafka (negative) and of the system, and by names of kafkajs. */
const kinds: ReadonlyMap<unknown, SendFailure["kind"]> = new Map<unknown, SendFailure["kind"]>([
  [10, "too-large"],
  [18, "too-large"],
  [87, "invalid"],
  [17, "forbidden"],
  [29, "forbidden"],
  [3, "no-topic"],
  [-188, "no-topic"],
  [-190, "no-topic"],
  [-184, "not-sent"],
  [-195, "not-sent"],
  ["ECONNREFUSED", "not-sent"],
  ["ENOTFOUND", "not-sent"],
  ["EAI_AGAIN", "not-sent"],
  ["EHOSTUNREACH", "not-sent"],
  ["KafkaJSMetadataNotLoaded", "not-sent"],
]);

/** Decides by a client's error, or by its causes, what became of the records. */
export function failureOf(error: unknown): SendFailure {
  for (const cause of causes(error)) {
    const { code, name } = Object(cause) as { code?: unknown; name?: unknown };
    const kind = kinds.get(code) ?? kinds.get(name);
    if (kind !== undefined) return { error, kind };
  }
  return { error, kind: "unclear" };
}
