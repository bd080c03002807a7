-- The rows of a slot that a relay or worker has taken, and whose outcome it has not recorded.
create or replace function inbox.hand_of(queue_name text, slot_number smallint)
returns bigint[]
language plpgsql
set enable_seqscan = off
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
  held inbox.slot;
begin
  select s.* into held from inbox.slot s where s.queue = queue_name and s.slot = slot_number;
  if held.in_hand is null then
    return array(select w.position from inbox.waiting w
                  where w.queue = queue_name and w.slot = slot_number and (w.state = 'ready' or w.state = 'scheduled' and w.due_at <= looked_at)
                    and w.position <= greatest(held.taken_to, held.suspect_to));
  end if;
  -- Without those whose failure is recorded. Both conditions are needed if the clock went back.
  return array(select w.position from inbox.waiting w
                where w.position = any (held.in_hand) and held.leased_until is not null
                  and (w.last_failed_at >= held.taken_at and (w.state = 'quarantined' or w.due_at > looked_at)) is not true);
end
$$;
