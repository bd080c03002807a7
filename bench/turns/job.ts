// What the benchmark and its measured processes tell each other.

/** One way to do a workload. */
export interface Side {
  readonly name: string;
  /** A file of bench/sides. */
  readonly program:
    | `${"backlog" | "kafka" | "webhook"}-${"by-hand" | "inbox"}`
    | "webhook-pg-boss"
    | "orm-inbox"
    | "stored-inbox";
  /** Takes the inbox from this commit, not from the checkout. */
  readonly commit?: string;
  /** Reads the account before it writes. Otherwise the handler is one update. */
  readonly reads?: boolean;
  /** Gives the destination a history. */
  readonly effectHistory?: boolean;
  /** Names the statements, so that PostgreSQL plans them once. */
  readonly named?: boolean;
  /** Returns the update, and lets messages share transactions. */
  readonly shared?: boolean;
  /** The ORM of `orm-inbox`. Only sides with the same ORM are compared. */
  readonly orm?: "Drizzle" | "Prisma";
  /** Uses a joined client in place of the handler's `db`. */
  readonly joined?: boolean;
  readonly history?: boolean;
  /** The route's option, for `stored-inbox`. */
  readonly keyless?: "parallel";
  readonly protect?: "ids" | "versions" | "offsets" | "idempotent";
}

export interface Topics {
  readonly brokers: string[];
  readonly incoming: string;
  readonly outgoing: string;
}

/** The argument of a measured process. */
export interface Job extends Side {
  readonly databaseUrl: string;
  /** The URL of the bundled inbox. */
  readonly library: string;
  /** The URL of the generated client, if the side uses Prisma. */
  readonly prismaClient?: string | undefined;
  readonly topics: Topics | undefined;
}

/** The messages of one turn. */
export interface Turn {
  /** The account of each message, which is also its key. */
  readonly accounts: readonly number[];
  /** If set, the messages arrive one by one at this rate, and each is timed. */
  readonly perSecond?: number | undefined;
}

/** What a process has used since its start. */
export interface Usage {
  readonly nodeUs: number;
  readonly statements: number;
  readonly rollbacks: number;
}

/** A process answers "usage" with a `Usage`, and a turn with its latencies in milliseconds. */
export type Request = Turn | "usage";
