import { errorToLog } from "../../message/error-text.ts";
import type { RefusalReason } from "../../message/refusal-reason.ts";
import { showValue } from "../../util/show-value.ts";
import type { LostTime } from "../../store/retention/report-use.ts";
import type { Stuck } from "../../store/stuck/stuck.ts";
import type { HealthNote } from "../../store/workers/heartbeat.ts";
import { within } from "../../util/within.ts";
import { failureText, inRoute } from "./announce.ts";
import { countOthers } from "./health-of-others.ts";
import type { CleanupHealth } from "../maintenance/cleanup.ts";
import type { LaneContext } from "../lane-context.ts";
import type { TransactionsHealth } from "../sharing/sharing.ts";

/** What `run` and `work` tell a health check. */
export interface Health {
  /** The route that it serves. */
  readonly route?: string | undefined;
  /**
   * `ok`: messages are processed, or there are none. `failing`: a handler fails for one message after another, or
   * at most one in ten of the consumer's last 100 messages was applied. While other processes apply messages, three new messages
   * must have failed in this one. `stalled`: messages wait, and none was
   * settled for `stalledAfterMs`. `store-away`: the database does not answer or refuses writes, or a table stays locked. `ended`: the run is over.
   */
  readonly status: "ok" | "failing" | "stalled" | "store-away" | "ended";
  /** Whether someone has paused the consumer. `status` stays `ok` then, so that nothing restarts the process. */
  readonly paused: boolean;
  /**
   * The consumer's messages that have been failing or overdue for a minute, in any process, as of 15 seconds ago at most. Missing if
   * there are none. It does not change `status`: a restart would not help.
   */
  readonly stuck?: readonly (Stuck & { readonly schema?: string })[] | undefined;
  /**
   * On Citus: why a crash could apply a message twice or lose it, and what to do, as of ten minutes ago at most. Missing if the tables are
   * placed safely. It does not change `status`.
   */
  readonly placement?: string | undefined;
  /**
   * Set while the route refuses all its requests: the most frequent reason, as of 15 seconds ago at most. A process that has refused none
   * does not look. It does not change `status`, because anyone can send a wrong request.
   */
  readonly refusing?: RefusalReason | undefined;
  /** While `failing`, the last error. If the run `ended` with an error, that one. */
  readonly lastError: string | undefined;
  /** Milliseconds since a message had its outcome, or since the start. */
  readonly idleMs: number;
  /**
   * With many schemas: those in which messages are not applied, and why, 100 at most. `status` speaks of all schemas together: it is
   * `failing` or `store-away` only if more than half of those that had messages are in trouble.
   */
  readonly schemas: Trouble["schemas"];
  /** Messages in hand, from the source and from the waiting queue. */
  readonly inHand: number;
  /**
   * When messages were applied that a failover may have lost, in milliseconds since 1970, until someone has dealt
   * with it. `inbox doctor` tells how.
   */
  readonly lost: LostTime | undefined;
  /** Whether old ids are deleted in time, and how many this process has deleted. */
  readonly cleanup: CleanupHealth;
  /** Whether each message has a transaction of its own, and why. With many schemas, it speaks of one of them. */
  readonly transactions?: TransactionsHealth | undefined;
}

/** What keeps messages from being applied. */
export interface Trouble extends Pick<Health, "transactions" | "stuck" | "placement"> {
  readonly status: "ok" | "failing" | "store-away";
  readonly lastError?: string | undefined;
  readonly schemas?: Readonly<Record<string, "failing" | "store-away">> | undefined;
}

export function troubleIn(context: LaneContext, isStoreAway: boolean): Trouble {
  if (isStoreAway) return { status: "store-away" };
  const locked = context.upkeep.locks.problem;
  if (locked !== undefined) return { status: "store-away", lastError: locked };
  const error = context.recent.failing(context.breakers.isAnyOpen);
  const found = { stuck: context.upkeep.stuck.found, placement: context.upkeep.placement.problem };
  return error === undefined
    ? { status: "ok", ...found }
    : { status: "failing", ...found, lastError: failureText(context, error) };
}

async function compareWithOthers(context: LaneContext): Promise<void> {
  if (await countOthers(context))
    context.settings.log.warn(
      `Consumer ${showValue(context.name.consumer)} is no longer failing: other processes apply messages.${inRoute(context)}`,
    );
}

/** A heartbeat must not be late. A slower answer counts for the next heartbeat. */
const othersWaitMs = 500;

/** What the process records with each heartbeat, so that `admin.consumers()` gives the same answer as `health()`. */
export async function healthNote(routes: readonly LaneContext[]): Promise<HealthNote | undefined> {
  // What succeeds is counted in other schemas.
  if (routes.some(({ role }) => role !== "own")) return undefined;
  const unsure = routes.filter(({ recent }) => recent.dependsOnOthers());
  if (unsure.length > 0) await within(Promise.all(unsure.map(compareWithOthers)), othersWaitMs);
  const failing = routes.filter(({ recent, breakers }) => recent.failing(breakers.isAnyOpen) !== undefined);
  const names = failing.map(({ settings }) => settings.route.name);
  return {
    failing: failing.length > 0,
    ...(names.length > 0 && { routes: names }),
    failures: routes.reduce((sum, { recent }) => sum + recent.failures(), 0),
  };
}

interface Facts extends Pick<Health, "idleMs" | "inHand"> {
  readonly over: boolean;
  readonly endedWith: unknown;
  readonly trouble: Trouble;
  /** Whether messages wait, in hand or at the broker. */
  readonly waits: boolean;
  readonly stalledAfterMs: number | undefined;
}

export function healthOf(context: LaneContext, facts: Facts): Health {
  const { idleMs, inHand, endedWith, trouble } = facts;
  const refusing = context.upkeep.refusals.reasonOf(context.settings.route.name);
  const health = (status: Health["status"], lastError?: string): Health => ({
    route: context.settings.route.name,
    status,
    paused: context.pause.isOn,
    ...(trouble.stuck?.length && !context.pause.isOn ? { stuck: trouble.stuck } : {}),
    ...(trouble.placement === undefined ? {} : { placement: trouble.placement }),
    ...(refusing && { refusing }),
    lastError,
    schemas: trouble.schemas,
    transactions: trouble.transactions,
    idleMs,
    inHand,
    lost: context.upkeep.failover.lost,
    cleanup: context.upkeep.cleanup.health(),
  });
  if (facts.over) return health("ended", endedWith === undefined ? undefined : errorToLog(endedWith));
  if (context.pause.isOn && trouble.status !== "store-away") return health("ok");
  if (trouble.status !== "ok") return health(trouble.status, trouble.lastError);
  const waits = facts.waits || context.recent.isHindered();
  return health(waits && idleMs >= (facts.stalledAfterMs ?? 60_000) ? "stalled" : "ok");
}
