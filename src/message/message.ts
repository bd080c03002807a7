import type { Fingerprint, FingerprintMode } from "./fingerprint.ts";
import type { Origin } from "./origin.ts";

/** What makes a message unique for a consumer. Every copy of the message has the same identity. */
export interface Identity {
  /** `""` if you have no tenants. Take it from the connection or the topic, never from an unverified payload. */
  readonly tenant: string;
  /** Who produced it. */
  readonly producer: string;
  /** The id that its producer gave it. */
  readonly id: string;
}

/** A message as you pass it to the inbox. */
export interface MessageInput {
  /** Default `""`. At most 256 bytes. */
  readonly tenant?: string | undefined;
  /** The application that chose the id, 1 to 512 bytes. Not a topic, queue or path. */
  readonly producer: string;
  /** The id that the producer chose and repeats in every copy, 1 to 1,024 bytes. See docs/identity.md. */
  readonly id: string;
  /** Bytes, or a string, which is stored as UTF-8. `null` for a message without a payload. */
  readonly payload: Uint8Array | string | null;
  /** Messages with the same key are handled in order. */
  readonly key?: string | undefined;
  /** The kind of message, for your handlers and for filters on the command line. */
  readonly type?: string | undefined;
  /** When the producer says it happened. */
  readonly time?: Date | undefined;
  /** The headers that came with the message. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The record that brought it. */
  readonly origin?: Origin | undefined;
}

/** A checked message. `Data` is what the consumer's schema makes of the payload. */
export interface Message<Data = unknown> extends Identity {
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** When its producer sent it, if that is known. */
  readonly time: Date | undefined;
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The record that brought it, or `undefined` if no source did. It stays the same while the message waits. */
  readonly origin: Origin | undefined;
  /** The payload as it came, or `null` if there is none. */
  readonly bytes: Uint8Array | null;
  /** The payload as text, or `null` if there is none. Throws `malformed` if it is not UTF-8. */
  text(): string | null;
  /** The payload parsed as JSON, or `null` if there is none. An integer beyond 2^53 is a string of its digits. Throws `malformed`. Parsed only once. */
  json(): unknown;
  /** What the consumer's schema made of the payload, or `undefined` without a schema. */
  readonly data: Data;
  /** The payload's fingerprint. Computed only once for each mode. */
  fingerprint(mode: FingerprintMode): Fingerprint;
}

/** A delivery that cannot become a message. It keeps everything that came, for quarantine. */
export interface RejectedMessage {
  /** Why it cannot be processed. */
  readonly rejected: {
    readonly code: RejectionCode;
    readonly text: string;
    /** Set if the format's `keyFrom` has failed. */
    readonly isOfKeyFrom?: true | undefined;
  };
  /** The parts of the identity that could be read. Unchecked: they may hold anything. */
  readonly identity: { readonly tenant?: unknown; readonly producer?: unknown; readonly id?: unknown };
  /** The key that orders it among others, if it has one. */
  readonly key: string | undefined;
  /** Its type, if it has one. */
  readonly type: string | undefined;
  /** Its headers, by name. */
  readonly headers: Readonly<Record<string, string>>;
  /** The body, or `null` for none. */
  readonly bytes: Uint8Array | null;
  /** The broker's record that brought it. */
  readonly origin?: Origin | undefined;
}

/** Why a delivery cannot become a message. */
export type RejectionCode =
  | "no-identity"
  | "invalid-identity"
  | "identity-too-long"
  | "malformed"
  | "too-large"
  | "unsafe-xml"
  | "payload-conflict";

/** What a source delivers: a message, or a delivery that cannot become one. */
export type Received = Message | RejectedMessage;

/** Whether a delivery could not become a message. It then goes to quarantine. */
export const isRejected = (received: Received): received is RejectedMessage => "rejected" in received;
