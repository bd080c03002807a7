-- Takes an effect that the caller has locked out of its queue for good, and tells its destination's history who has cancelled it. Its row
-- in effect stays, so requesting it again adds nothing. If a resultRoute waits for its fate and it may have arrived, it goes to quarantine.
create or replace function inbox.withdraw_by(queue_name text, at_position bigint, is_lost bool, who text)
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  effect inbox.waiting;
begin
  select w.* into effect from inbox.waiting w where w.position = at_position;
  insert into inbox.attempt (position, digest, queue, outcome, tenant, producer, message_id, code)
  values (at_position, effect.digest, effect.queue, case when is_lost then 'ambiguous' else 'rejected' end, effect.tenant,
          effect.producer, effect.message_id, 'cancelled');
  if not inbox.report_effect(at_position, 'cancelled', false, null) then
    -- Its lifetime ends, so that not even a retry sends it.
    update inbox.waiting w
       set state = 'quarantined', due_at = null, holds_key = false, expires_at = statement_timestamp(),
           last_code = 'destination-unclear', last_error = 'The effect was cancelled. An earlier attempt may have arrived.'
     where w.position = at_position;
    if effect.state <> 'quarantined' then
      perform inbox.quarantine_effects(array[at_position], '{9f0695aca6e31b2a}',
                                       array['The effect was cancelled, but it may have arrived.']);
    end if;
    return;
  end if;
  if inbox.keeps_effects(queue_name) then
    perform inbox.keep_effects(array[at_position], array['cancelled'], who, is_lost);
  end if;
  if effect.state = 'quarantined' then
    perform inbox.close_entry(at_position, 'discard', 'The effect was cancelled.');
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = at_position;
  else
    delete from inbox.waiting w where w.position = at_position;
  end if;
end
$$;
