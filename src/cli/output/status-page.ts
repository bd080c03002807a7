import { showBytes } from "../../util/show-value.ts";
import type { Forecast } from "../../doctor/growth.ts";
import { obstacleLines, retentionTables } from "./retention-status-output.ts";
import type { RetentionStatus } from "../../operate/retention/retention-status.ts";
import { obstacleOf } from "../../store/retention/overdue.ts";
import { isSamePart, partName, type Pausable, type PausedPart } from "../../store/queue/part-pauses.ts";
import type { QueueStatus } from "../../store/queue/queue-status.ts";
import type { StorageSize } from "../../store/storage-size.ts";
import type { RecentActivity } from "../../store/tally.ts";
import { age, cell, queueName, plainTable, type Value } from "./table.ts";
import { lifetimeAdvice, stuckChecks } from "../../doctor/stuck-checks.ts";
import type { Stuck } from "../../store/stuck/stuck.ts";
import type { ConsumerState } from "../../store/consumer-states.ts";
import { mayBeOlder, type RouteStatus } from "../../store/queue/route-status.ts";
import { refusalsOf } from "../../store/queue/route-traffic.ts";
import { routeChecks } from "../../doctor/route-checks.ts";
import { failsOnlyInPart } from "../../store/queue/failing-routes.ts";
import { stateText } from "../../operate/schedules.ts";
import type { ScheduleStatus } from "../../store/schedules/schedule-status.ts";

/** All that `inbox status` shows. */
export interface Status {
  readonly queues: readonly QueueStatus[];
  readonly consumers: readonly ConsumerState[];
  readonly routes: readonly RouteStatus[];
  readonly schedules: readonly ScheduleStatus[];
  readonly pausedParts: readonly PausedPart[];
  readonly stuck: readonly Stuck[];
  readonly activity: readonly RecentActivity[];
  readonly retention: RetentionStatus;
  readonly storage: readonly StorageSize[];
  readonly forecast: Forecast | undefined;
}

/** The numbers, with an empty line between the tables. Empty if the inbox was never used. */
export function pageOf(status: Status): string {
  const { queues, consumers, routes, pausedParts, activity, retention, storage } = status;
  const pausedState = (part: Pausable): { readonly state?: string } =>
    pausedParts.some((one) => isSamePart(one, part)) ? { state: "paused until resumed" } : {};
  const nowOf = (row: Pick<QueueLine, "consumer">): ConsumerState | undefined =>
    consumers.find(({ consumer }) => consumer === row.consumer);
  // A receiver has no worker, and mostly nothing that waits.
  const others = consumers
    .filter(({ consumer, state }) => state !== "stopped" && !queues.some((row) => row.consumer === consumer))
    .map(({ consumer }): QueueLine => ({ consumer, destination: undefined }));
  const tables = [
    plainTable([...others, ...queues], (row) => ({
      ...queueCells(row, nowOf(row), routes),
      ...pausedState(row),
    })),
    plainTable(routes, routeCells),
    plainTable(routes, (row) => ({ ...trafficCells(row, nowOf(row)), ...pausedState(row) })),
    plainTable(status.schedules, scheduleCells),
    plainTable(activity, activityCells),
    ...retentionTables(retention, consumers),
  ].filter((table) => table !== "");
  return tables.length === 0 ? "" : [...tables, plainTable([storage], diskCells)].join("\n\n");
}

/** What needs someone's attention, a line each. */
export function notesOf(status: Status): readonly string[] {
  const { queues, consumers, routes, pausedParts, stuck, retention, forecast } = status;
  return [
    ...consumers.flatMap(heldUpLines),
    ...pausedParts.map(pausedLine),
    ...Object.values(routeChecks).flatMap((check) => check({ traffic: routes })?.problem ?? []),
    ...(queues.length === 0 && consumers.every(({ state }) => state === "stopped")
      ? ["Nothing waits, and no process is running."]
      : []),
    ...Object.values(stuckChecks).flatMap((check) => check({ stuck, consumers })?.problem ?? []),
    ...(stuck.some(({ recipients }) => recipients !== undefined) ? [lifetimeAdvice] : []),
    ...retention.sources.flatMap(({ consumer, lost }) =>
      lost === undefined
        ? []
        : [`A failover may have lost messages of ${cell(consumer)}. "inbox doctor" says what to do.`],
    ),
    ...obstacleLines({
      ...retention,
      windows: retention.windows.filter((row) => obstacleOf(row) !== "window not over"),
    }),
    ...(forecast === undefined ? [] : [growthLine(forecast)]),
  ];
}

/** Whether a consumer is paused or failing. */
export const isHeldUp = (now: ConsumerState): boolean => heldUpLines(now).length > 0;

function heldUpLines({ consumer, state, pause, failingRoutes }: ConsumerState): readonly string[] {
  const routes = failingRoutes?.map((route) => `the route ${cell(route)} of ${cell(consumer)}`);
  const failing = state === "failing" ? (routes ?? [cell(consumer)]) : [];
  const lines = [
    pause && pausedLine(pause),
    ...failing.map((name) => `The handler of ${name} keeps failing. "inbox doctor" says what to do.`),
  ];
  return lines.filter((line) => line !== undefined);
}

const pausedLine = (pause: PausedPart): string =>
  `${cell(pause.by)} paused ${partName(pause, cell)} ${age(pause.pausedMs)} ago: ${cell(pause.why, 200)}`;

const growthLine = ({ bytesPerDay, finalBytes }: Forecast): string =>
  `The ledger grows by ${showBytes(bytesPerDay)} a day${finalBytes === Infinity ? "" : `, to ${showBytes(finalBytes)}`}.`;

type QueueLine = Pick<QueueStatus, "consumer" | "destination"> & Partial<QueueStatus>;

const queueCells = (row: QueueLine, now: ConsumerState | undefined, routes: readonly RouteStatus[]) => ({
  queue: queueName(row),
  state: consumerStateOf(row, now, routes),
  ready: row.ready ?? 0,
  scheduled: row.scheduled ?? 0,
  behind: row.behind ?? 0,
  oldest: age(row.oldestMs),
  quarantine: (row.quarantined ?? 0) === 0 ? 0 : `${row.quarantined}, ${age(row.oldestQuarantinedMs)}`,
  "last applied":
    now?.lastAppliedMs === undefined
      ? undefined
      : `${age(now.lastAppliedMs)} ago${now.lastWereIgnored ? " (ignored)" : ""}`,
  "last sent": row.lastSentMs === undefined ? undefined : `${age(row.lastSentMs)} ago`,
  "last error": row.error,
});

function consumerStateOf(
  row: QueueLine,
  now: ConsumerState | undefined,
  routes: readonly RouteStatus[],
): string {
  if (now === undefined || now.state === "running") return stateOf(row);
  if (!failsOnlyInPart(now, routes)) return now.state;
  return row.workers || row.calledEveryMs ? stateOf(row) : "receiving";
}

function stateOf({ workers = 0, paused = 0, pausedForMs, calledEveryMs, rateLimited }: QueueLine): string {
  if (workers === 0) {
    const state = calledEveryMs === undefined ? "stopped" : `called every ${age(calledEveryMs)}`;
    return pausedForMs === undefined ? state : `${state}, backing off, ${age(pausedForMs)} left`;
  }
  if (paused === 0)
    return `${workers === 1 ? "running" : `${workers} running`}${rateLimited ? ", rate limited" : ""}`;
  return `${paused < workers ? `${paused} of ${workers} ` : ""}backing off, ${age(pausedForMs)} left`;
}

function routeCells(row: RouteStatus): Readonly<Record<string, Value>> {
  const counted = (state: RouteStatus["atLeast"][number]): number | string =>
    row.atLeast.includes(state) ? `${row[state]}+` : row[state];
  return {
    route: row.route,
    consumer: row.consumer,
    ready: counted("ready"),
    scheduled: counted("scheduled"),
    behind: counted("behind"),
    oldest: age(row.oldestMs) + (mayBeOlder(row) ? "+" : ""),
    quarantine: counted("quarantined"),
  };
}

function trafficCells(row: RouteStatus, now: ConsumerState | undefined): Readonly<Record<string, Value>> {
  const reasons = Object.entries(row.refused).map(([reason, count]) => `${count} ${reason}`);
  const states = [now?.failingRoutes?.includes(row.route) && "failing", row.refusing && "refusing"];
  return {
    "last 24 hours": row.route,
    consumer: row.consumer,
    state: states.filter(Boolean).join(", ") || undefined,
    "last taken": row.lastTakenMs === undefined ? undefined : `${age(row.lastTakenMs)} ago`,
    taken: row.taken,
    ignored: row.ignored,
    refused: refusalsOf(row),
    reasons: reasons.join(", ") || undefined,
  };
}

const scheduleCells = (row: ScheduleStatus): Readonly<Record<string, Value>> => ({
  schedule: row.route,
  consumer: row.consumer,
  cron: `${row.cron} ${row.timeZone}`,
  state: stateText(row),
  "last tick": row.lastTick?.at,
  outcome: row.lastTick && stateText(row.lastTick),
  "next tick": row.nextAt,
});

/** The rate without the ignored messages, rounded. */
function appliedPerSecond({ perSecond, applied, ignored }: RecentActivity): number {
  const rate = ignored === undefined ? perSecond : perSecond * (1 - ignored / applied);
  return rate < 10 ? Math.round(rate * 10) / 10 : Math.round(rate);
}

const activityCells = (row: RecentActivity) => ({
  "last 5 minutes": row.consumer,
  applied: row.applied - (row.ignored ?? 0),
  "per second": appliedPerSecond(row),
  ignored: row.ignored,
  duplicates: row.duplicates,
  stored: row.stored,
  failed: row.failed,
  quarantined: row.quarantined,
});

const diskCells = (sizes: readonly StorageSize[]) => ({
  disk: showBytes(sizes.reduce((sum, { bytes }) => sum + bytes, 0)),
  ...Object.fromEntries(sizes.map(({ table, bytes }) => [table, showBytes(bytes)])),
});
