/**
 * The state of a stored webhook among those of its route and key. The SQL function `webhook_state` reads it, and `columnsOf` writes it.
 *
 * - `untried`: its handler has not failed for it. All later webhooks wait.
 * - `held`: the same, but an earlier request of its key is still in its handler.
 * - `untried-copy`: its delivery has failed, and its sender may repeat it. A worker tries it before any later stored webhook.
 * - `blocking`: it has failed in what looks like an outage or a broken release. Later webhooks wait.
 * - `failing`: its failure has used an attempt. Only later webhooks that have failed too wait.
 * - `overtaken`: it has failed again after a webhook of another type worked. Failures of its type now block only that type.
 * - `isolated`: it has failed again after a webhook of its own type worked. After two of these, failures of that type block nothing.
 * - `unordered`: it has asked for a delay, lacks its encryption key, or is too slow for a scheduled call. Nothing waits for it.
 *
 * During its first retries, all later webhooks wait for one that is `blocking` or `failing`. See `placeKeeper`.
 */
export type WebhookState = "untried" | "held" | "untried-copy" | FailedState;

/** The states that a failure can lead to. */
export type FailedState = "blocking" | "failing" | "overtaken" | "isolated" | "unordered";

/** A stored webhook, as far as the order of its key depends on it. */
export interface StoredWebhook {
  readonly position: bigint;
  /** `""` if it has none. */
  readonly type: string;
  readonly state: WebhookState;
  /** The time until its next attempt. 0: it is due. */
  readonly dueInMs: number;
  /** Whether its sender got an error, and so may repeat it. */
  readonly isCopy: boolean;
  /** How often it has failed. */
  readonly failures: number;
  /** The time since the first of those failures. */
  readonly failingMs: number;
}

/** The columns of `waiting` that hold the state. */
export interface StateColumns {
  readonly code: string;
  readonly deferrals: number;
  readonly overtakenAs?: FailedState;
}

/** The failure that has led to a state. */
export interface StoredFailure {
  readonly code: string;
  /** Whether it uses an attempt. */
  readonly counts: boolean;
  /** The failures in a row that have used no attempt, before this one. */
  readonly deferrals: number;
}

/** Returns the columns that store a state. `webhook_state` tells it from all three. */
export function columnsOf(state: FailedState, { code, counts, deferrals }: StoredFailure): StateColumns {
  const isSpared = code === "consumer-failing";
  if (code === "handler-deferred") return { code, deferrals: 0 };
  if (state === "blocking") return { code, deferrals: isSpared ? 0 : deferrals + 1 };
  if (state === "failing") return { code: isSpared ? "handler-failed" : code, deferrals: 0 };
  if (counts) return { code, deferrals: 0, overtakenAs: state };
  return { code: "webhook-failing", deferrals: deferrals + 1, overtakenAs: state };
}
