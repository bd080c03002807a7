-- For effects that were just taken: how much of their lifetime is left, how long ago their first attempt since the last decision or
-- renewal began, and whether one may have arrived. Records an ambiguous attempt for suspects. No row: no lifetime and no attempt.
create or replace function inbox.deadlines(positions bigint[], suspects bigint[])
returns table (effect text, left_ms float8, tried_ms float8, unclear bool)
language plpgsql
set enable_seqscan = off
as $$
declare
  asked_at constant timestamptz := clock_timestamp();
begin
  if cardinality(positions) = 0 then
    return;
  end if;
  if cardinality(suspects) > 0 then
    perform inbox.note_lost_effects(suspects, null);
  end if;
  return query
    select w.position::text, (extract(epoch from w.expires_at - asked_at) * 1000)::float8,
           (extract(epoch from asked_at - tried.first_at) * 1000)::float8, tried.unclear
      from inbox.waiting w
     cross join lateral (select max(r.at) as at from inbox.attempt r where r.digest = w.digest and r.code = 'renewed') renewed
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from inbox.quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)
                              and (a.at <= renewed.at) is not true) as first_at,
                  bool_or(inbox.is_unclear(a.outcome, a.code, a.result)) as unclear
             from inbox.attempt a
            -- A resend has its own time for retries.
            where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$$;
