-- Which of these queues have something to take now. from_marks: searches each slot from its marks, which takes longer but does
-- not read what was settled while an old snapshot is open. queue_names: as for own_slots.
create or replace function inbox.with_work(queue_names text[], from_marks bool)
returns setof text
language plpgsql
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at timestamptz := clock_timestamp();
  oldest xid8 := pg_snapshot_xmin(pg_current_snapshot());
begin
  return query
    select q.name
      from (select n.name, split_part(n.name, chr(1), 1) as queue, coalesce(p.first_slot, 0) as low, coalesce(p.first_slot + 63, 32767) as high
              from unnest(queue_names) as n (name)
              left join lateral (select p.first_slot from inbox.producer_slots p
                                  where p.queue = split_part(n.name, chr(1), 1) and p.producer = substr(n.name, length(p.queue) + 2) offset 0) p on true) q
     cross join lateral (select min(s.due_from) filter (where s.slot between q.low and q.high) as due_from, max(s.whole_at) as whole_at
                           from inbox.slot s where s.queue = q.queue) marks
     where exists (select from inbox.effect_bundle b where b.queue = q.queue offset 0)
        or exists (select from inbox.unsorted_queue u where u.queue = q.queue offset 0)
        or exists (select from inbox.cancellation c where c.queue = q.queue and c.slot between q.low and q.high offset 0)
        or (not from_marks
            and exists (select from inbox.waiting w where w.queue = q.queue and w.state = 'ready' and w.slot between q.low and q.high offset 0))
        -- By waiting_later, so that effects which are not due cost one probe, and not one for each slot.
        or ((from_marks or exists (select from inbox.waiting w
                                    where w.queue = q.queue and starts_with(w.queue, '>') and w.due_at between marks.due_from and looked_at offset 0)
                        or not starts_with(q.queue, '>') and exists (select from inbox.waiting w where w.queue = q.queue and w.state = 'scheduled' offset 0)
                        or exists (select from inbox.parked_key k where k.queue = q.queue and k.due_at < 'infinity' offset 0))
            and exists (
              select from inbox.slot s
               where s.queue = q.queue and s.slot between q.low and q.high
                 and (exists (select from inbox.waiting w
                               where w.queue = q.queue and w.slot = s.slot and w.state = 'scheduled'
                                 and w.due_at >= s.due_from and w.due_at <= looked_at)
                   or exists (select from inbox.parked_key k
                               where k.queue = q.queue and k.slot = s.slot and k.due_at >= s.due_from
                                 and k.due_at <= looked_at and k.due_at < 'infinity')
                   or (from_marks
                       and ((select true from inbox.waiting w
                              where w.queue = q.queue and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from)
                                and w.slot <= s.slot
                              order by w.slot, w.position limit 1)
                         or inbox.marks_can_move(q.queue, s.next_at, s.next_xmax, s.taken_at, looked_at, oldest)
                         or s.whole_at < looked_at - interval '1 minute')))))
        -- The clock went back, so nobody knows what is due.
        or marks.whole_at > looked_at;
end
$$;
