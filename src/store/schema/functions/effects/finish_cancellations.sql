-- In a slot that the caller has locked: withdraws effects that were cancelled while in hand, unless they are still there, and lets
-- the keys of cancelled effects go on.
create or replace function inbox.finish_cancellations(queue_name text, slot_number smallint, lost bigint[])
returns void
language plpgsql
set enable_seqscan = off
set plan_cache_mode = auto
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
  one record;
begin
  for one in select c.* from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number loop
    if one.pending then
      -- sort_effects may have moved the effect before this cancellation was committed.
      update inbox.cancellation c set slot = w.slot from inbox.waiting w
       where c.queue = queue_name and c.slot = slot_number and c.id = one.id and w.position = one.position and w.slot <> slot_number;
      continue when found;
      continue when exists (select from inbox.slot s
                             where s.queue = queue_name and s.slot = slot_number and s.leased_until is not null and one.position = any (s.in_hand));
      perform from inbox.waiting w where w.position = one.position and w.state <> 'discarded' for update skip locked;
      if found then
        perform inbox.withdraw_by(queue_name, one.position, coalesce(one.position = any (lost), false), one.cancelled_by);
      else
        -- It is sent or has expired by now, unless someone else has locked it.
        continue when exists (select from inbox.waiting w where w.position = one.position and w.state <> 'discarded');
        perform inbox.cancel_expired(queue_name, one.digest, one.cancelled_by);
      end if;
    end if;
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.tenant = inbox.parked_tenant(one.tenant, slot_number) and k.message_key = one.message_key;
    delete from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number and c.id = one.id;
  end loop;
end
$$;
