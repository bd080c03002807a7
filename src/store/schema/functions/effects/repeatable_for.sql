-- For how many more milliseconds a provider will recognize a repeat of an effect that may have arrived. The window begins with the first
-- such attempt, and lasts former_ms if that attempt predates_window. Only a decision after the window's end begins another one, and only if
-- it says that the effect has not arrived. Without former_ms, any such decision does. Null: no such attempt counts.
create or replace function inbox.repeatable_for(effect bigint, window_ms bigint, former_ms bigint)
returns float8
language plpgsql
set enable_seqscan = off
as $$
declare
  w record;
  attempt record;
  decided_at timestamptz := '-infinity';
  ends_at timestamptz;
begin
  select o.digest, o.source into w from inbox.waiting o where o.position = effect;
  loop
    select u.* into attempt
      from (select a.at - coalesce(a.took_ms, 0) * interval '1 millisecond' as at, a.predates_window,
                   -- A renewal that has stored the id again stands for attempts that the cleanup has deleted.
                   a.code = 'renewed' and a.at = (select f.requested_at from inbox.effect f where f.digest = a.digest) as is_over
              from inbox.attempt a
             where a.digest = w.digest and (w.source <> '(resend)' or a.position = effect)
               and inbox.is_unclear(a.outcome, a.code, a.result) offset 0) u
     where u.at >= decided_at order by u.at limit 1;
    -- Without such an attempt, all that follows is null.
    ends_at := attempt.at + case when attempt.is_over then 0 when attempt.predates_window then coalesce(former_ms, window_ms)
                                 else window_ms end * interval '1 millisecond';
    select min(q.at) into decided_at
      from (select o.decided_at as at, o.decision_id from inbox.quarantine o where o.digest = w.digest offset 0) q
     where q.at > ends_at
       and (former_ms is null or (select d.subject -> 'notArrived' = 'true' from inbox.decision d where d.id = q.decision_id));
    exit when decided_at is null;
  end loop;
  return extract(epoch from ends_at - clock_timestamp()) * 1000;
end
$$;
