import { transaction, type StoreCore } from "../connection.ts";
import { insertDecision, type Decider } from "../quarantine/decision.ts";
import type { KnownSchedule } from "./schedule-status.ts";

/** By primary key. The row stays, so that a date that has had its tick gets no second one if the schedule comes back. */
const endSql = `
update inbox.schedule set next_at = null, periods = null
 where consumer = $1::text and name = $2::text and next_at is not null
returning name`;

/** Ends a schedule, and records who did. Resolves with false, and records nothing, if it was ended already. */
export const recordEnd = (
  store: StoreCore,
  { key, consumer, route, status }: KnownSchedule,
  decider: Decider,
): Promise<boolean> =>
  transaction(store, async (tx) => {
    if ((await tx.rows(endSql, [key.consumer, key.name])).length === 0) return false;
    const subject = { consumer, route, cron: status?.cron, next: status?.nextAt.toISOString() };
    await insertDecision(tx, decider, { kind: "end-schedule", queue: consumer, subject });
    return true;
  });
