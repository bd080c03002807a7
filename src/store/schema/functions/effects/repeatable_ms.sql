-- How much longer a provider will recognize a repeat of an effect that may have arrived. Many forget an idempotency key after a day.
-- Only a decision after that time starts it again: before, the operator may have relied on the key. Null: no such attempt counts.
create or replace function inbox.repeatable_ms(effect bigint)
returns float8
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  lasts constant interval := '23 hours';
  asked_at constant timestamptz := clock_timestamp();
begin
  return (
    select extract(epoch from case when decided.at > min(u.at) + lasts then min(u.at) filter (where u.at >= decided.at)
                                   else min(u.at) end + lasts - asked_at) * 1000
      from inbox.waiting w
     cross join lateral (select max(q.decided_at) as at from inbox.quarantine q where q.digest = w.digest) decided
     cross join lateral (
           -- A renewal that has stored the id again stands for attempts that the cleanup has deleted.
           select a.at - case when a.code = 'renewed' and a.at = (select f.requested_at from inbox.effect f where f.digest = a.digest)
                              then lasts else coalesce(a.took_ms, 0) * interval '1 millisecond' end as at
             from inbox.attempt a
            where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)
              and inbox.is_unclear(a.outcome, a.code, a.result) offset 0) u
     where w.position = effect group by decided.at);
end
$$;
