import type { Pool } from "pg";
import type { Receipt } from "./booking.ts";

/** A queue of RabbitMQ. */
export interface Queue {
  readonly url: string;
  readonly name: string;
}

/** What a replica is told. */
export interface Plan {
  readonly side: "inbox" | "with history" | "earlier" | "by hand";
  readonly transactions: "own" | "shared";
  readonly url: string;
  /** Added to each round trip to the database. */
  readonly delayMs: number;
  /** Without a queue, the service takes webhooks. */
  readonly queue: Queue | undefined;
}

/** Starts one side. Resolves with its port, if it takes webhooks. */
export type Start = (parts: {
  readonly pool: Pool;
  readonly transactions: Plan["transactions"];
  readonly history: string | undefined;
  readonly queue: Queue | undefined;
  /** Stands for the mail provider, and answers at once. */
  readonly send: (receipt: Receipt) => void;
}) => Promise<number | undefined>;

export const webhookPath = "/webhooks/payments";
