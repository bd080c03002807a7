// What the benchmark and its replicas tell each other.

/** How work reaches a replica. With `accept`, the replica stores the messages itself. */
export type Way = "kafka" | "rabbitmq" | "webhooks" | "relay" | "pg-boss" | "accept";

/** A message, an effect or a job. */
export interface Event {
  /** Counts from 1, in the order in which events are offered. */
  readonly n: number;
  readonly key: string;
  /** Whether it calls the service that can hang. */
  readonly isRisky: boolean;
  readonly tenant?: string;
}

/** What the handler or the destination does. The benchmark changes it while a replica runs. */
export interface Behavior {
  readonly waitMs: number;
  /** The processor time that each call uses. */
  readonly computeMs: number;
  /** With `hangs`, only the risky events fail. With `error` and `refused`, all events fail at once. */
  readonly fault: "none" | "error" | "refused" | "hangs";
  /** The tenants whose own service refuses connections. */
  readonly tenantsDown?: readonly string[];
}

/** The options of the measured service that differ between rows. */
export interface Tuning {
  readonly retry?: { readonly delayMs?: number; readonly maxDelayMs?: number };
  readonly transactions?: "own" | "shared";
  /** Whether the destination takes batches. */
  readonly batches?: boolean;
  /** Whether webhooks name their tenant in a header. */
  readonly hasTenants?: boolean;
  /** Whether the replica waits for the request `start`. */
  readonly startsLater?: boolean;
}

/** The argument of a replica. */
export interface Job extends Tuning {
  readonly name: string;
  readonly way: Way;
  readonly replica: number;
  readonly databaseUrl: string;
  /** The URL of the bundled inbox. */
  readonly library: string;
  /** The broker's addresses, and the topic or queue. */
  readonly source: { readonly addresses: string[]; readonly name: string } | undefined;
}

/** A replica answers each request with the number of calls that have failed so far. */
export type Request =
  | { readonly kind: "behave"; readonly behavior: Behavior }
  | { readonly kind: "store"; readonly events: readonly Event[] }
  | { readonly kind: "start" | "stop" | "count" | "retry-now" };

export const instant: Behavior = { waitMs: 0, computeMs: 0, fault: "none" };
export const usual: Behavior = { ...instant, waitMs: 100 };

/** How long a call to the service that hangs takes to time out. */
export const timeoutMs = 1_500;

export const poolSize = 10;

/** How many calls a replica can make at a time, by the defaults. pg-boss gets as many workers as a route has lanes. */
export const lanesOf = (way: Way): number =>
  way === "relay" ? 16 : way === "webhooks" ? poolSize : poolSize - 1;

export const typeOf = ({ isRisky }: Event): string => (isRisky ? "customer.changed" : "order.paid");

/** Returns the time in milliseconds, by a clock that all processes share. */
export const now = (): number => Number(process.hrtime.bigint()) / 1e6;
