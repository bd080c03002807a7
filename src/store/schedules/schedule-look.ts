// The part of a consumer's regular look that is about its schedules. So a schedule needs no timer and no statement of its own.
import { textArray } from "../array.ts";
import { declaredSql, isBusySql, isClaimedSql, type ScheduleKey } from "./schedule-rows.ts";

/** A schedule as one process has declared it. */
export interface OwnSchedule extends ScheduleKey {
  readonly route: string;
  /** See `declaredText`. */
  readonly declared: string;
}

/** What a look has found about schedules. */
export interface ScheduleLook {
  /** The routes whose next tick can be stored now, with spaces between them. */
  readonly ticking?: string | undefined;
  /** Whether a schedule is missing, was ended, or has another declaration from a process that is gone. */
  readonly mustDeclare?: boolean | undefined;
  /** The milliseconds until the next tick that is not due yet. */
  readonly tickInMs?: number | undefined;
}

/** One row with the columns of `ScheduleLook`, for the `scheduleLookValues` in `$4` to `$8`. One probe of `schedule_pkey` for each schedule. */
export const scheduleLookSql = `
select string_agg(own.route, ' ') filter (where case when s.declared = own.declared and s.in_ms <= 0 then not ${isBusySql} end) as ticking,
       bool_or(case when s.declared = own.declared then false else s.declared is null or not ${isClaimedSql} end) as "mustDeclare",
       min(s.in_ms) filter (where s.in_ms > 0) as "tickInMs"
  from unnest($4::text::text[], $5::text::text[], $6::text::text[], $7::text::text[]) as own (consumer, name, route, declared)
  left join lateral (
    select s.name, s.queue, s.worker_id, ${declaredSql} as declared,
           (extract(epoch from s.next_at - statement_timestamp()) * 1000)::float8 - $8::float8 as in_ms
      from inbox.schedule s where s.consumer = own.consumer and s.name = own.name offset 0) s on true`;

/** `aheadMs`: how far the consumer's clock is ahead of the database's. Only the test kit moves it. */
export const scheduleLookValues = (own: readonly OwnSchedule[], aheadMs: number): readonly unknown[] => [
  textArray(own.map(({ consumer }) => consumer)),
  textArray(own.map(({ name }) => name)),
  textArray(own.map(({ route }) => route)),
  textArray(own.map(({ declared }) => declared)),
  aheadMs,
];
