-- Takes an effect that the caller has locked out of its queue for good, and tells its destination's history who has cancelled it. Its row
-- in effect stays, so requesting it again adds nothing.
create or replace function inbox.withdraw_by(queue_name text, at_position bigint, is_lost bool, who text)
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  effect inbox.waiting;
begin
  if inbox.keeps_effects(queue_name) then
    perform inbox.keep_effects(array[at_position], array['cancelled'], who, is_lost);
  end if;
  select w.* into effect from inbox.waiting w where w.position = at_position;
  if effect.state = 'quarantined' then
    perform inbox.close_entry(at_position, 'discard', 'The effect was cancelled.');
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = at_position;
  else
    delete from inbox.waiting w where w.position = at_position;
  end if;
  insert into inbox.attempt (position, digest, queue, outcome, tenant, producer, message_id, code)
  values (at_position, effect.digest, effect.queue, case when is_lost then 'ambiguous' else 'rejected' end, effect.tenant,
          effect.producer, effect.message_id, 'cancelled');
end
$$;
