-- Marks the slots that another worker leases, and in which a message of these sources has waited for two seconds. That worker may not
-- run their route, and its top-ups could keep the slot for good.
create or replace function inbox.ask_for_slots(queue_name text, sources text[], own_slots smallint[], taken_before timestamptz)
returns void
language plpgsql
set enable_sort = off
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  too_long constant timestamptz := taken_before - interval '2 seconds';
  one record;
begin
  -- Two probes of waiting_source for each leased slot and source.
  for one in
    select s.slot, n.name
      from (select o.slot, o.ready_from, o.due_from, o.wanted_for from inbox.slot o
             where o.queue = queue_name and o.leased_until > taken_before and o.taken_at < taken_before and o.slot <> all (own_slots)
            offset 0) s
     cross join unnest(sources) as n (name)
     where (n.name = any (s.wanted_for)) is not true
       and ((select w.stored_at from inbox.waiting w
              where w.queue = queue_name and w.source = n.name and w.slot = s.slot and w.state in ('ready', 'scheduled')
                and not starts_with(w.queue, '>') and w.due_at is null and w.position >= s.ready_from
              order by w.due_at, w.position limit 1) < too_long
         or (select true from inbox.waiting w
              where w.queue = queue_name and w.source = n.name and w.slot = s.slot and w.state in ('ready', 'scheduled')
                and not starts_with(w.queue, '>') and w.due_at >= s.due_from and w.due_at < too_long
              order by w.due_at limit 1))
  loop
    perform from inbox.slot s where s.queue = queue_name and s.slot = one.slot and s.leased_until is not null for no key update skip locked;
    continue when not found;
    -- The rows in hand keep the lease anyway, so top-ups go on beside them.
    update inbox.slot s
       set wanted_for = s.wanted_for || one.name, wanted_after = case when s.wanted_for is null then s.in_hand else s.wanted_after end
     where s.queue = queue_name and s.slot = one.slot;
  end loop;
end
$$;
