-- Whether a top-up has anything to do in a slot, beside the rows in hand. It takes no lock, so a take that finds nothing writes
-- nothing. Ready rows of busy lines count until pass_over has moved from_position past them.
create or replace function inbox.has_more(
  queue_name text, slot_number smallint, busy bigint[], hand bigint[], from_time timestamptz, from_position bigint
)
returns bool
language plpgsql
set enable_sort = off
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
begin
  -- By waiting_ready, waiting_scheduled, parked_key_due and the primary key of cancellation.
  return coalesce(
    (select true from inbox.waiting w
      where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, from_position) and w.slot <= slot_number
        and w.position <> all (hand)
      order by w.slot, w.position limit 1),
    (select true from inbox.waiting w
      where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled' and w.due_at >= from_time and w.due_at <= looked_at
        and inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy)
      order by w.due_at limit 1),
    (select true from inbox.parked_key k
      where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at and k.due_at < 'infinity'
        and inbox.line_of(substr(k.tenant, length(inbox.parked_tenant('', slot_number)) + 1), k.message_key, 0) <> all (busy)
      order by k.due_at limit 1),
    (select true from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number and c.position <> all (hand) limit 1),
    false);
end
$$;
