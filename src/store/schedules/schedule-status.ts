// Judges each schedule for people. Health, status, doctor, metrics and console all get their answer here.
import type { Identity } from "../../message/message.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { lastPartDecisions } from "../queue/part-pauses.ts";
import type { Taker } from "../queue/routes.ts";
import { runningTakers } from "../queue/unrouted.ts";
import { callsOfPatience, listSchedules as listCalls } from "../workers/schedule.ts";
import { isBusySql, isClaimedSql, type ScheduleKey } from "./schedule-rows.ts";

/** The newest tick that a schedule has stored. */
export interface LastTick {
  /** Its scheduled time. */
  readonly at: Date;
  /** What became of it. `failing`: it waits for another attempt. */
  readonly state: "applied" | "waiting" | "failing" | "quarantined" | "discarded";
  /** Its message, for `explain`. `undefined` once the cleanup has deleted its id. */
  readonly message: Identity | undefined;
}

/** How the schedule of a route is doing. */
export interface ScheduleStatus {
  /** The consumer that has stored the last tick, or else has declared the schedule first. */
  readonly consumer: string;
  /** The route's name. */
  readonly route: string;
  /** The cron expression. */
  readonly cron: string;
  /** The time zone of the expression. */
  readonly timeZone: string;
  /**
   * `running`: a process or a regular call of `runDue` declares it. `stopped`: none does, but no tick is overdue yet. `paused`: someone has
   * paused its route or its consumer. `catching-up`: a tick is due, and waits for an earlier one. `overdue`: a tick has been due for a
   * minute, and nothing has stored it. With `runDue`, two calls in a row must be missing too.
   */
  readonly state: "running" | "stopped" | "paused" | "catching-up" | "overdue";
  /** `undefined` before the first tick. */
  readonly lastTick: LastTick | undefined;
  /** The time of the first tick that is not stored yet. It is in the past if ticks were missed. */
  readonly nextAt: Date;
  /** With `overdue`: for how long, in milliseconds. A pause, and a wait for earlier ticks, do not count. */
  readonly overdueMs: number | undefined;
}

/** A row of the table, as people see it. */
export interface KnownSchedule extends Pick<ScheduleStatus, "consumer" | "route"> {
  readonly key: ScheduleKey;
  /** Whether a running process, or a regular call of `runDue`, declares it. */
  readonly isDeclared: boolean;
  /** `undefined`: it was ended. */
  readonly status: ScheduleStatus | undefined;
}

interface Row extends Pick<ScheduleStatus, "consumer" | "route" | "cron" | "timeZone">, Partial<Identity> {
  readonly firstConsumer: string;
  readonly name: string;
  readonly nextAt: Date | undefined;
  readonly lastAt: Date | undefined;
  readonly lastState: LastTick["state"] | undefined;
  /** Since when the next tick could have been stored. Negative before its time. */
  readonly lateMs: number;
  readonly isPaused: boolean;
  readonly isBusy: boolean;
  readonly isClaimed: boolean;
}

/**
 * A scan of a small table, and probes of the primary keys, quarantine_digest, decided_entry_digest and decision_pause. A stored tick
 * that no longer waits was applied or discarded, and a discard is remembered for good. So the answer outlasts the tick's id.
 */
const listSql = `
select s.queue as consumer, s.consumer as "firstConsumer", s.name, s.route, s.cron, s.time_zone as "timeZone", s.next_at as "nextAt",
       s.last_at as "lastAt", m.tenant, m.producer, m.message_id as id,
       case when s.last_digest is null then null
            when w.state in ('quarantined', 'discarded') then w.state
            when w.state = 'scheduled' and w.last_code <> 'handler-deferred' then 'failing'
            when w.state is not null then 'waiting'
            when e.status = 'discarded' then 'discarded'
            else 'applied' end as "lastState",
       (extract(epoch from statement_timestamp() - greatest(s.next_at, p.decided_at, m.processed_at, w.last_failed_at, e.decided_at))
          * 1000)::float8 as "lateMs",
       coalesce(p.kind = 'pause', false) as "isPaused", ${isBusySql} as "isBusy", ${isClaimedSql} as "isClaimed"
  from inbox.schedule s
  left join lateral (select m.* from inbox.ledger m where m.digest = s.last_digest limit 1) m on true
  left join lateral (select e.status, e.position, e.decided_at from inbox.any_entry e
                      where e.digest = s.last_digest and e.code <> 'payload-conflict' order by e.id + 0 desc limit 1) e on true
  left join lateral (select w.state, w.last_code, w.last_failed_at from inbox.waiting w
                      where w.position = coalesce(m.position, e.position) offset 0) w on true
  left join lateral (select d.kind, d.decided_at from inbox.decision d
                      where d.queue = s.queue and d.kind in ('pause', 'resume') order by d.id desc limit 1) p on true
 order by s.queue, s.route`;

/** Reads all schedules, also those that were ended. `afterMs`: how long a tick may be due before it is overdue. */
export async function readSchedules(store: StoreCore, afterMs: number): Promise<readonly KnownSchedule[]> {
  const rows = await queryByIndex<Row>(store, listSql);
  if (rows.length === 0) return [];
  const decisions = await lastPartDecisions(store);
  const calls = await listCalls(store);
  const takers = [...(await runningTakers(store))];
  return rows.map((row) => {
    const { consumer, route, firstConsumer, name } = row;
    const declares = (queue: string, { schedules = [] }: Taker): boolean =>
      [firstConsumer, consumer].includes(queue) && schedules.includes(route);
    const isDeclared = takers.some(([queue, all]) => all.some((taker) => declares(queue, taker)));
    const pause = decisions.find((one) => one.consumer === consumer && one.route === route);
    const everyMs = calls.find((call) => declares(call.queue, call))?.everyMs ?? 0;
    const facts = {
      ...row,
      isPaused: row.isPaused || pause?.isOn === true,
      lateMs: Math.min(row.lateMs, pause?.ageMs ?? Infinity),
      isDeclared: isDeclared || row.isClaimed,
    };
    const status = statusOf(facts, afterMs + callsOfPatience * everyMs);
    return { consumer, route, key: { consumer: firstConsumer, name }, isDeclared: facts.isDeclared, status };
  });
}

type Facts = Row & Pick<KnownSchedule, "isDeclared">;

function statusOf(facts: Facts, patienceMs: number): ScheduleStatus | undefined {
  const {
    consumer,
    route,
    cron,
    timeZone,
    nextAt,
    lastAt,
    lastState,
    id,
    tenant = "",
    producer = "",
  } = facts;
  if (nextAt === undefined) return undefined;
  const state = stateOf(facts, patienceMs);
  const message = id === undefined ? undefined : { tenant, producer, id };
  const lastTick = lastState && { at: lastAt!, state: lastState, message };
  const overdueMs = state === "overdue" ? facts.lateMs : undefined;
  return { consumer, route, cron, timeZone, state, lastTick, nextAt, overdueMs };
}

/** While a tick waits, no later one is stored. If that lasts, the waiting tick is what is stuck. */
function stateOf(
  { isPaused, isBusy, isDeclared, lateMs }: Facts,
  patienceMs: number,
): ScheduleStatus["state"] {
  if (isPaused) return "paused";
  if (!isBusy && lateMs > patienceMs) return "overdue";
  if (!isDeclared) return "stopped";
  return isBusy && lateMs > 0 ? "catching-up" : "running";
}

/** The schedules that were not ended. */
export const scheduleStatus = async (store: StoreCore, afterMs: number): Promise<readonly ScheduleStatus[]> =>
  (await readSchedules(store, afterMs)).flatMap(({ status }) => status ?? []);
