-- Records an ambiguous attempt for effects that a relay had in hand when it died. The attempt gets the earliest time at which it can have
-- begun. since: no call began before that, or null.
create or replace function inbox.note_lost_effects(positions bigint[], since timestamptz)
returns void
language plpgsql
set enable_seqscan = off
set plan_cache_mode = auto
as $$
begin
  insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code)
  select greatest(w.stored_at, w.due_at, decided.at, since), w.position, w.digest, w.queue, 'ambiguous', w.tenant, w.producer,
         w.message_id, 'crashed'
    from inbox.waiting w
   cross join lateral (select max(q.decided_at) as at from inbox.quarantine q where q.digest = w.digest) decided
   where w.position = any (positions)
     and not exists (select from inbox.attempt a
                      where a.digest = w.digest and a.outcome = 'ambiguous' and a.code = 'crashed'
                        and a.at >= coalesce(decided.at, '-infinity') offset 0);
end
$$;
