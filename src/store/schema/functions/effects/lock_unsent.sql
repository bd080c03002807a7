-- Where an effect stands: unknown, sent, ended without a confirmation, in-hand, or locked, so that no relay can take it. unclear:
-- an attempt may have arrived. bundled_id: its id, if it may be in a bundle.
create or replace function inbox.lock_unsent(
  proof text, queue_name text, identity uuid, bundled_id text, out standing text, out unclear bool, out is_lost bool,
  out effect record
)
returns record
language plpgsql
set enable_sort = off
set enable_seqscan = off
as $$
declare
  at_position bigint;
  is_sent boolean;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  if bundled_id is not null and not exists (select from inbox.effect f where f.digest = identity) then
    perform inbox.unbundle(queue_name, identity, bundled_id);
  end if;
  select f.position into at_position from inbox.effect f where f.digest = identity;
  if not found then
    standing := 'unknown';
    return;
  end if;
  begin
    -- The first round has no lock. A relay that records its outcomes would wait for it.
    for round in 1..2 loop
      if round = 2 then
        -- In the order in which decisions lock them.
        perform from inbox.quarantine q where q.position = any (array[at_position]) and q.status = 'open' order by q.position for update;
        perform from inbox.waiting w where w.position = at_position for update;
      end if;
      select w.* into effect from inbox.waiting w where w.position = at_position and w.state <> 'discarded';
      standing := case when found then 'locked' else 'ended' end;
      exit when standing = 'ended';
      if at_position = any (inbox.hand_of(queue_name, effect.slot)) then
        standing := 'in-hand';
        raise exception 'Releases the locks.' using errcode = 'TI001';
      end if;
    end loop;
    if standing = 'locked' and (effect.state = 'ready' or effect.due_at <= clock_timestamp())
       and pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
      -- This snapshot does not show a newer lease. Locking the slot fails if there is one.
      begin
        perform from inbox.slot s where s.queue = queue_name and s.slot = effect.slot for share nowait;
        raise exception 'Releases the lock.' using errcode = 'TI001';
      exception
        when sqlstate 'TI001' then null;
        when lock_not_available then raise exception 'A relay is taking this effect.' using errcode = '40001';
      end;
    end if;
  exception when sqlstate 'TI001' then
    return;
  end;
  is_lost := exists (select from inbox.slot s where s.queue = queue_name and s.slot = effect.slot and at_position = any (s.lost));
  select bool_or(a.outcome = 'sent'), is_lost or coalesce(bool_or(inbox.is_unclear(a.outcome, a.code, a.result)), false)
    into is_sent, unclear
    from inbox.attempt a where a.digest = identity;
  if is_sent then
    standing := 'sent';
  end if;
end
$$;
