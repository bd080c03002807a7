/** An effect or a stored message. Times are in milliseconds from the start of the scenario. */
export interface Job {
  readonly id: string;
  /** When the application stores it. Jobs with the same time share a transaction. */
  readonly atMs: number;
  readonly tenant: string;
  readonly key: string | undefined;
  /** How long its call or handler takes. */
  readonly callMs: number;
  /** Only for a message. */
  readonly route?: string;
  /** How many of its first calls fail. */
  readonly failures?: number;
  /** Whether its first call lasts until it is aborted. */
  readonly hangs?: boolean;
  readonly delayMs?: number;
  readonly lifetimeMs?: number;
  readonly cancelAtMs?: number;
}

/** What happens to the first replica. `cut`: it cannot reach the database. */
export interface Trouble {
  readonly kind: "cut" | "restart";
  readonly atMs: number;
  readonly forMs: number;
}

/** What a story decides. */
export interface Plot {
  /** In the order in which they are stored. */
  readonly jobs: readonly Job[];
  /** The relay's `concurrency`, or the worker's `lanes`. */
  readonly calls: number;
  /** `tenant`: as with `webhookDestination`. `custom`: a `recipientOf` of the application, which gives two tenants one recipient. */
  readonly recipients?: "tenant" | "custom" | undefined;
  readonly maxBatch?: number;
  readonly rateLimit?: { readonly max?: number; readonly maxPerTenant?: number } | undefined;
  /** How many transactions a replica may begin in a second besides those for its calls, if fewer than usual. */
  readonly idlePerSecond?: number;
  /** The routes of each replica. Default: all have `orders`. */
  readonly routes?: readonly (readonly string[])[];
}

/** How the jobs arrive as webhooks. The route stores those that fail, wait for `storeAfterMs`, or come during its pause. */
export interface Webhooks {
  readonly storeAfterMs: number;
  /** For how long from the start an operator has paused the route. */
  readonly pausedForMs: number | undefined;
}

/** All that a seed decides. */
export interface Scenario extends Plot {
  readonly seed: number;
  readonly story: string;
  readonly part: "relay" | "worker";
  /** The consumer's name, which is also the producer of its effects. */
  readonly consumer: string;
  readonly replicas: number;
  /** When the replicas start, if not before the scenario. */
  readonly startAtMs?: number | undefined;
  readonly trouble: Trouble | undefined;
  /** Whether the replicas call `runDue` in place of `start`. */
  readonly isScheduled: boolean;
  /** Whether the replicas hear of single jobs from their commits: a handler requests each effect, and a replica accepts each message. */
  readonly hearsCommits: boolean;
  readonly webhooks?: Webhooks | undefined;
  /** The option of the worker's routes. */
  readonly keyless?: "parallel" | undefined;
  /** A second consumer in the same schema. It uses the same destination name, tenants, keys and ids, but has its own receiver. */
  readonly neighbor?: Scenario | undefined;
  /** Whether the neighbor starts before this consumer, and so gets the first slots. */
  readonly isNeighborFirst?: boolean;
}

/** The slot of each key that a story may use. */
export type Slots = ReadonlyMap<string, number>;

/** How long a call or handler may take. */
export const timeoutMs = 6_000;
export const retry = { delayMs: 300, maxDelayMs: 1_000 };
export const schedule = { timeLimitMs: 8_000, everyMs: 8_500 };

/** The name that `recipientOf` gives, if the scenario has recipients. */
export function recipientOf({ recipients }: Plot, tenant: string): string | undefined {
  if (recipients === undefined) return undefined;
  return recipients === "tenant" ? tenant : `host-${Math.floor(Number(tenant.slice(1)) / 2)}`;
}

export const routesOf = ({ routes }: Plot, replica: number): readonly string[] =>
  routes?.[replica] ?? ["orders"];
