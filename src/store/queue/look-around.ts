import { queryOften, type StoreCore } from "../connection.ts";
import { scheduleLookSql, type ScheduleLook } from "../schedules/schedule-look.ts";
import { backlogSql, type Backlog } from "./backlog.ts";
import { pauseColumns, pauseValues, type Pauses } from "./pauses.ts";

/** All that an idle consumer must notice. */
export interface Look extends Pick<Backlog, "dueInMs">, Pauses, ScheduleLook {
  /** Whether someone has retried a delivery that could not be read. */
  readonly hasUnread: boolean;
}

/**
 * A message in hand is no reason to search. But while a slow handler keeps the lease, the slot may still list a message that has failed and
 * left the hand. If someone retries that message, it must be found. By `slot_pkey`.
 */
const notInHand = `
and (select s.leased_until > statement_timestamp() and w.position = any (s.in_hand) and w.last_failed_at is null
       from inbox.slot s where s.queue = w.queue and s.slot = w.slot) is not true`;

/** Besides the probes of the backlog and of the pauses, one of `quarantine_reread`. */
const lookSql = `
select b."dueInMs", ${pauseColumns},
       exists (select from inbox.quarantine q
                where q.queue = $1::text and q.status = 'open' and q.reread_by is not null) as "hasUnread"
  from (${backlogSql("(select $1::text as name, $1::text as queue, 0 as low, 63 as high) q", notInHand)}) b`;

const lookWithSchedulesSql = `select l.*, t.* from (${lookSql}) l, (${scheduleLookSql}) t`;

/** Finds out with one statement whether a consumer has anything to do. `schedules`: its `scheduleLookValues`, if it has any. */
export async function lookAround(
  store: StoreCore,
  consumer: string,
  schedules?: readonly unknown[],
): Promise<Look> {
  const values = [...pauseValues({ consumer, routes: store.routes }), ...(schedules ?? [])];
  return (
    await queryOften<Look>(store, schedules === undefined ? lookSql : lookWithSchedulesSql, values)
  )[0]!;
}
