// What the benchmark and its measured processes tell each other.

/** The argument of a measured process. */
export interface Job {
  readonly name: string;
  readonly databaseUrl: string;
  /** The URL of the bundled inbox. Without it, the process runs pg-boss. */
  readonly library: string | undefined;
  readonly way: "worker" | "relay";
}

/** A message, an effect or a job. */
export interface Task {
  readonly key: string;
  /** How long its handler or its call waits. */
  readonly waitMs: number;
  readonly isOrder: boolean;
}

/** The request to a process. It stores the orders once each key of `ahead` has begun, and answers with `Waits`. */
export interface Scenario {
  readonly ahead: readonly Task[];
  readonly orders: readonly Task[];
}

/** The milliseconds from the commit of the orders until each order was done, in ascending order. */
export type Waits = readonly number[];
