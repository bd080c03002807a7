// Only a consumer's module knows its destinations. Each start records them, so that the doctor can tell a destination that is gone
// from a service that is stopped.
import { queryByIndex, queryCommitted, type StoreCore } from "../connection.ts";
import type { DeclaredDestinations } from "../effects/declared-destinations.ts";

/** The destinations of the process that has started last. */
export interface RecordedDestinations extends DeclaredDestinations {
  /** When the list last changed, in milliseconds since 1970. */
  readonly changedAt: number;
}

/** By primary key. The row is closed and belongs to no consumer's queue, so no release takes it for a process, or deletes it. */
const recordSql = `
insert into inbox.worker as w (id, queue, source, started_at, lease_until, closed_at, report)
values (md5($1::text)::uuid, '>', '(destinations)', statement_timestamp(), statement_timestamp(), statement_timestamp(), $2::text::jsonb)
on conflict (id, queue, source) do update
   set started_at = case when w.report -> 'destinations' = excluded.report -> 'destinations' then w.started_at else excluded.started_at end,
       report = excluded.report
 where w.report <> excluded.report`;

/** Replaces what is recorded about a consumer's destinations. */
export async function recordDestinations(store: StoreCore, declared: DeclaredDestinations): Promise<void> {
  await queryCommitted(store, recordSql, [declared.consumer, JSON.stringify(declared)]);
}

/** A scan of a small table, and `decision_retired`. */
const listSql = `
select (w.report || jsonb_build_object('changedAt', extract(epoch from w.started_at) * 1000))::text as declared
  from inbox.worker w
 where w.source = '(destinations)'
   and not exists (select from inbox.decision d where d.kind = 'retire' and d.queue = w.report ->> 'consumer' offset 0)`;

/** What is recorded about the consumers that are not retired. */
export const recordedDestinations = async (store: StoreCore): Promise<readonly RecordedDestinations[]> =>
  (await queryByIndex<{ readonly declared: string }>(store, listSql)).map(
    ({ declared }) => JSON.parse(declared) as RecordedDestinations,
  );
