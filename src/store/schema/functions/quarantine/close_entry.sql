-- Records a decision of its producer about a quarantined effect: discard or retry.
create or replace function inbox.close_entry(at_position bigint, decided text, why text)
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  entry record;
  decision bigint;
begin
  select q.id, q.queue, q.producer into entry from inbox.quarantine q
   where q.position = any (array[at_position]) and q.status = 'open' order by q.position;
  insert into inbox.decision (kind, queue, decided_by, reason, subject, matched, done, finished_at)
  values (decided, entry.queue, entry.producer, why, jsonb_build_object('id', entry.id::text), 1, 1, now_at)
  returning id into decision;
  update inbox.quarantine q
     set status = case when decided = 'discard' then 'discarded' else 'retried' end, decision_id = decision, decided_at = now_at
   where q.id = entry.id;
end
$$;
