// What the simulation and the processes of its service tell each other.
import type { RetryOptions } from "transactional-inbox";
import type { Setup, Way } from "./setup.ts";

export const consumer = "books";
export const producer = "shop";
export const routeName = (way: string): string => `by-${way}`;
export const destinationNames = ["mail", "bank"] as const;
export const maxAttempts = 3;
/** The default of the inbox. */
export const maxCrashes = 3;
/** docs/advanced/pending.md: a pause reaches all processes within two seconds. A busy machine gets two more. */
export const pauseReachMs = 4_000;
export const dayMs = 86_400_000;
/** Each payload has it. No log may, and with encryption no table. */
export const cardNumber = "4000-0566-5566-5556";
export const rateLimit = { max: 10, maxPerTenant: 8 };
export const hourMs = 3_600_000;
/** How long a webhook may wait for its handler, if the receiver stores those that wait. */
export const storeAfterMs = 600;
/** Each webhook has it in a header and in its URL. */
export const credential = "a-senders-credential";
/** A header of each webhook that only looks secret. */
export const pageHeader = "page-token";
/** The delivery limit of a queue with `allowsDrops`. */
export const deliveryLimit = 10_000;

export const timing = { workerLeaseMs: 2_000, stopTimeoutMs: 300 };

/** How messages and effects are tried again. With a schedule, a retry is left to a later call. */
export const retryOf = ({ maxElapsedMs, scheduled }: Setup): Omit<RetryOptions, "maxOutageMs"> => ({
  delayMs: scheduled ? 600 : 30,
  maxDelayMs: scheduled ? 600 : 300,
  maxAttempts,
  ...(maxElapsedMs === undefined ? {} : { maxElapsedMs }),
});

export type DestinationName = (typeof destinationNames)[number];

/**
 * In each process, `flaky` fails once, `fragile` fails twice at COMMIT, and `hesitant` asks once to come again. `stubborn` always fails.
 * `poison` is refused for good. `deadly` kills its process. The handler of `careless` uses its transaction after its end.
 * `premature` fails until the message that it `needs` is booked.
 */
export type Nature =
  "sound" | "flaky" | "fragile" | "hesitant" | "careless" | "premature" | "stubborn" | "poison" | "deadly";

/** The payload of a message. */
export interface Body {
  readonly id: string;
  readonly tenant: string;
  readonly key: string;
  /** The handler has nothing to do for `viewed`, if it is made with `byType`. */
  readonly type: "paid" | "viewed";
  readonly time: string | undefined;
  readonly version: number;
  readonly amount: number;
  readonly card: string;
  readonly nature: Nature;
  /** How long its handler takes. */
  readonly slowMs?: number | undefined;
  /** Its handler does not end before this time. */
  readonly slowUntil?: number | undefined;
  /** How long it asks to wait, if it is `hesitant`. Default 200. */
  readonly asksForMs?: number | undefined;
  /** The id of the message that it needs, if it is `premature`. */
  readonly needs?: string | undefined;
  /** Set if it is another event under the id of an earlier one. It is booked under this name. */
  readonly event?: string | undefined;
  readonly effects: readonly Wish[];
}

/** An effect that a message asks for. */
export interface Wish {
  readonly destination: DestinationName;
  /** A picky destination does not accept it. */
  readonly odd: boolean;
  readonly lifetimeMs: number | undefined;
  readonly delayMs?: number | undefined;
}

/** Whether an effect waits for longer than a history lasts. It has no key, because the key would wait too. */
export const isForLater = ({ delayMs = 0 }: Wish): boolean => delayMs > 60_000;

/** The payload of an effect. */
export interface EffectBody extends Wish {
  /** The id of the message. */
  readonly of: string;
  /** Who requested it: the consumer, a replay, or the application. */
  readonly by: string;
  /** Set if the application has replaced the first body. */
  readonly isReplacement?: true;
}

/** The points at which a process can kill itself. */
export const points = [
  "begun",
  "claimed",
  "handler",
  "handled",
  "commit-sent",
  "committed",
  "outcome",
  "settled",
  "relay-taken",
  "relay-sending",
  "relay-answered",
  "relay-settled",
] as const;

/** A worker has leased stored messages at the point `taken`. */
export type Point = (typeof points)[number] | "taken";

/** Asks a process to book a message with `processInTransaction`, in a transaction of its own. The answer is the outcome. */
export interface OwnTransaction {
  readonly way: Way;
  readonly payload: string;
  readonly commits: boolean;
}

/** What a process needs to start. */
export interface Start {
  readonly setup: Setup;
  readonly program: string;
  /** The version of the product in that program. */
  readonly version: string;
  readonly databaseUrl: string;
  readonly brokerUrl: string;
  readonly destinationUrl: string;
  /** The name of this run. Its schemas and queues begin with it. */
  readonly name: string;
  readonly process: number;
  readonly socket: string;
  readonly queues: Readonly<Record<string, string>>;
  readonly broken: boolean;
  /** The expression of its schedules, if its setup has `later`. */
  readonly cron: string;
}

/** Tells a process to kill itself at a point, or the process `victim`. */
export interface Trap {
  readonly point: Point;
  readonly victim: number | undefined;
  /** If set, the process freezes instead, unless it comes to the point after this time. */
  readonly freezesUntil?: number;
  /** Whether the clocks of the process stand still while it is frozen. */
  readonly stopsClocks?: boolean;
}

/** With `fillsPool`, the application's queries take all connections, and wait for the advisory lock with this name. */
export type Command = { readonly broken: boolean } | { readonly fillsPool: string } | Trap;

/** What a process reports. Times come from `now`. */
export type Report =
  | { readonly kind: "ready"; readonly sources: Readonly<Record<string, string>> }
  | { readonly kind: "delivered"; readonly text: string; readonly at: number }
  | {
      readonly kind: "acknowledged";
      readonly text: string;
      readonly at: number;
      readonly deliveredAt: number;
    }
  | {
      readonly kind: "failed";
      readonly id: string;
      readonly way: Way;
      readonly broken: boolean;
      readonly at: number;
    }
  | { readonly kind: "due"; readonly from: number; readonly to: number; readonly inMs: number | undefined }
  | { readonly kind: "scheduled call" }
  | { readonly kind: "began"; readonly id: string; readonly at: number }
  | { readonly kind: "unreadable"; readonly id: string }
  | { readonly kind: "called"; readonly destination: string; readonly tenant: string; readonly at: number }
  | {
      readonly kind: "told to wait";
      readonly destination: string;
      readonly at: number;
      readonly forMs: number;
    }
  | { readonly kind: "trapped" }
  | { readonly kind: "dying"; readonly id: string }
  | { readonly kind: "stalled"; readonly from: number; readonly to: number }
  | { readonly kind: "log"; readonly text: string };

/** Milliseconds on a clock that all processes of this machine share. */
export const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

/** The schema of a tenant's inbox and business table. */
export const schemaOf = (name: string, tenant: string): string =>
  tenant === "" ? name : `${name}_${tenant}`;

/** Whether a name is the consumer's, or one under which the default schema keeps the messages of a tenant's schema, such as `books@tenant_7`. */
export const isOurs = (name: string | undefined): boolean => name?.split("@")[0] === consumer;

/** The FIFO group of a key in SQS. It is the same for all tenants, so only the source keeps their messages in order. */
export const groupOf = (key: string): string => key.replace(/\/\w*\//, "//");

/** The topics that stand for a queue in Kafka. */
export const topicsOf = (queue: string, { topics }: Setup): string[] =>
  [queue, `${queue}-b`].slice(0, topics);
