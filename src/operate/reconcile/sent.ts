import type { Fingerprint } from "../../message/fingerprint.ts";

/** A message that was sent, as its producer says. */
export interface SentMessage {
  /** The tenant, or `""` for none. */
  readonly tenant: string;
  /** Who produced it. */
  readonly producer: string;
  /** The id that its producer gave it. */
  readonly id: string;
  /** If the list knows the payload, it is compared, too. */
  readonly fingerprint: Fingerprint | undefined;
  /** The payload, if the list has it. It is compared where the consumer has stored another kind of fingerprint. */
  readonly payload?: Uint8Array | string | undefined;
  /** When it was sent, by the producer's clock, in milliseconds since 1970. `undefined`: not known. */
  readonly time: number | undefined;
}

/** A time span, open on a side that is `undefined`. `since` is part of it, `until` is not. */
export interface TimeRange {
  /** The start of the time span, if it has one. */
  readonly since: Date | undefined;
  /** The end of the time span, if it has one. */
  readonly until: Date | undefined;
}

/** A list of what was sent: `sentFile`, `sentQuery`, `sentInbox`, or your own if it can be read several times. */
export interface SentSource {
  /** The name in errors and reports. */
  readonly name: string;
  /** Opens one state of the list. */
  open(): Promise<SentReading>;
}

/** One state of a list. It can be read several times, and is the same each time. */
export interface SentReading {
  /** Reads all messages in batches. A list with times can leave out messages outside the range. Throws `sent-refused` if a line cannot be a message. */
  read(range: TimeRange): AsyncIterable<readonly SentMessage[]>;
  /** Frees what the reading holds. You can call it twice. */
  close(): Promise<void>;
}

/** What applies to messages of a list that do not say it themselves. */
export interface SentDefaults {
  /** The producer of messages without one. */
  readonly producer?: string | undefined;
  /** The tenant of messages without one. Default `""`. */
  readonly tenant?: string | undefined;
}
