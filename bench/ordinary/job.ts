// What the benchmark and its measured processes tell each other.

/** The argument of a measured process. */
export interface Job {
  readonly name: string;
  readonly databaseUrl: string;
  /** The URL of the bundled inbox. Without it, the process runs pg-boss. */
  readonly library: string | undefined;
  readonly way: "webhook" | "stored";
}

/** The request to a process, which then makes its own payments. */
export interface Traffic {
  /** When each payment comes, in milliseconds after the request. */
  readonly times: readonly number[];
}

/** The answer of a process, once the last receipt is sent. */
export interface Played {
  /** The CPU time of the process. */
  readonly nodeUs: number;
  /** For each payment, the milliseconds from its arrival to its receipt. */
  readonly delays: readonly number[];
}
