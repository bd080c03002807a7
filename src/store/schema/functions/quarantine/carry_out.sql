-- Carries out the next part of a decision about many entries. True: nothing is left. Any number of processes may call it at once.
-- Whoever finds an unfinished decision does so: the command that asked, or a worker or relay. At read committed.
create or replace function inbox.carry_out(decision bigint, most int)
returns bool
language plpgsql
set enable_seqscan = off
as $$
declare
  decided text;
  chosen bigint[];
  reached integer;
  now_at timestamptz;
begin
  select d.kind into decided from inbox.decision d where d.id = decision and d.finished_at is null;
  if not found then
    return true;
  end if;
  select array_agg(c.id) into chosen
    from (select q.id from inbox.quarantine q
           where q.decision_id = decision and q.status = 'open' order by q.id limit most for update skip locked) c;
  if chosen is null then
    -- Another process may be carrying out the last part. Wait for it.
    perform from inbox.quarantine q
      where q.decision_id = decision and q.status = 'open' order by q.id limit 1 for update;
    now_at := clock_timestamp();
    update inbox.decision d set finished_at = now_at, skipped = d.matched - d.done
     where d.id = decision and d.finished_at is null
       and (select q.id from inbox.quarantine q where q.decision_id = decision and q.status = 'open' order by q.id limit 1) is null;
    return found;
  end if;
  reached := cardinality(inbox.decide(decision, decided, chosen));
  -- What could not be retried stays open, for another decision.
  update inbox.quarantine q set decision_id = null where q.id = any (chosen) and q.status || '' = 'open';
  update inbox.decision d set done = d.done + reached where d.id = decision;
  return false;
end
$$;
