import type { Claim } from "../ledger/claim.ts";

/** A message with its body, on its way into the queue. Everything but the identity is hostile. */
export interface StoredMessage extends Claim {
  /** Decides which handler takes it. Default: no source. */
  readonly source?: string | undefined;
  /** See `StoredOrigin`. */
  readonly topic?: string | undefined;
  /** See `Body`. */
  readonly isForHandler?: boolean | undefined;
  readonly key: string | undefined;
  readonly type: string | undefined;
  readonly time: Date | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly payload: Uint8Array | null;
}

/** The right to process what is in a slot of a queue, for some time. Every write about it carries the lease. */
export interface Lease {
  /** 0 to 63, or higher for the further producers at a destination. */
  readonly slot: number;
  /** A number, as text: it may pass 2^53. A later lease on the same slot has a higher one. */
  readonly token: string;
}

/** A waiting message in the hands of a worker: where it is, and the lease that proves it. */
export interface InHand {
  readonly lease: Lease;
  /** Its place in the order of arrival: a number, as text. */
  readonly position: string;
}
