import type { Identity } from "../../message/message.ts";

/** A checked effect that a transaction requested. */
export interface AskedEffect extends Identity {
  readonly destination: string;
  readonly key: string | undefined;
  readonly type: string | undefined;
  readonly time: Date | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: Uint8Array | string | null;
  /**
   * What its destination's schema said of the body when it was requested: see `acceptanceOf`. It is stored where a message has its origin,
   * because every release keeps that through a retry or a repair, and passes it to no destination.
   */
  readonly origin?: string | undefined;
  /** How long to wait before sending it, in milliseconds by the database's clock. */
  readonly delayMs: number | undefined;
  /** Whether later effects with its key may pass it during that wait. */
  readonly mayBePassed?: boolean | undefined;
  /** Whether it has its key only from the message that requests it. */
  readonly inheritsKey?: boolean | undefined;
  /** After how many milliseconds it is too late to send it. */
  readonly lifetimeMs: number | undefined;
}

/** A requested effect, as it is stored. */
export interface NewEffect extends AskedEffect {
  /** 32 hex digits over destination, tenant, producer and id. */
  readonly digest: string;
  readonly payload: Uint8Array | null;
  /** The first 16 bytes of the SHA-256 of the payload, in hex digits; `""` for none. */
  readonly fingerprint: string;
  /** Whether storing it fails, as for a conflict, if its id was cancelled or discarded, or has expired. */
  readonly failsIfEndedUnsent?: boolean | undefined;
}

/** An effect's delay as the SQL functions take it: with a minus sign if it may be passed. */
export const signedDelay = ({ delayMs, mayBePassed }: AskedEffect): number | undefined =>
  delayMs !== undefined && mayBePassed === true ? -delayMs : delayMs;
