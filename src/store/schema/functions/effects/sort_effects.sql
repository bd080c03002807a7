-- Moves effects into the slots of their producers, as far as it can. Returns the first slot of this producer, if one is named. At read committed.
create or replace function inbox.sort_effects(queue_name text, producer_name text)
returns smallint
language plpgsql
set enable_seqscan = off
set plan_cache_mode = auto
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  new_id constant uuid := gen_random_uuid();
  notes uuid[];
  one record;
  held record;
  first smallint;
  in_hand bigint[];
  lost bigint[];
  moved bigint[];
begin
  insert into inbox.slot (queue, slot) select queue_name, generate_series(0, 63) on conflict do nothing;
  perform from inbox.slot s where s.queue = queue_name order by s.slot for no key update;
  if not exists (select from inbox.producer_slots p where p.queue = queue_name) then
    -- Releases up to 0.12.0 have stored the effects of all producers in the first 64 slots.
    insert into inbox.unsorted_queue (queue, id) values (queue_name, new_id);
  end if;
  -- Read before the effects, so that the search sees the effects of each.
  notes := array(select u.id from inbox.unsorted_queue u where u.queue = queue_name);
  for one in
    with effects as not materialized (select w.position, w.producer, w.slot, w.state from inbox.waiting w where w.queue = queue_name)
    select e.producer, e.slot / 64 * 64 as first, array_agg(e.position) as positions
      from (select * from effects where state = 'ready' union all select * from effects where state = 'scheduled'
            union all select * from effects where state = 'behind'
            union all select w.* from inbox.quarantine q cross join lateral (select * from effects where position = q.position offset 0) w
                       where q.queue = queue_name and q.status = 'open') e
     where cardinality(notes) > 0
     -- The producer with the most effects stays where it is.
     group by 1, 2 order by count(*) desc, 1
  loop
    first := inbox.add_producer(queue_name, one.producer);
    continue when first = one.first;
    -- A relay of 0.12.0 may be sending some, or may have died with them in hand.
    in_hand := '{}';
    for held in select s.slot, s.lost, s.leased_until from inbox.slot s where s.queue = queue_name loop
      in_hand := in_hand || case when held.leased_until >= now_at then inbox.hand_of(queue_name, held.slot) end;
      lost := lost || held.lost || case when held.leased_until < now_at then inbox.hand_of(queue_name, held.slot) end;
    end loop;
    moved := array(select w.position from inbox.waiting w
                    where w.position = any (one.positions[1:20000]) and w.position <> all (in_hand) for update skip locked);
    update inbox.waiting w set slot = first + w.slot % 64 where w.position = any (moved);
    update inbox.cancellation c set slot = first + c.slot % 64 where c.queue = queue_name and c.position = any (moved);
    perform inbox.deadlines(moved[1:1], array(select unnest(moved) intersect select unnest(lost)));
    update inbox.parked_key k set due_at = now_at where k.queue = queue_name and k.due_at > now_at;
    -- Failures of these effects may have caused the pauses of the first slots.
    insert into inbox.breaker select queue_name || chr(1) || first::text, b.name, b.version, b.saved_at, b.paused_until, b.state from inbox.breaker b
     where b.queue = queue_name and exists (select from inbox.waiting w where w.position = any (moved) and w.last_failed_at is not null)
    on conflict do nothing;
    perform inbox.park_keys(moved), inbox.look_again(moved);
    notes := case when cardinality(moved) = cardinality(one.positions) then notes end;
  end loop;
  delete from inbox.unsorted_queue u where u.queue = queue_name and u.id = any (notes);
  return case when producer_name is not null then inbox.add_producer(queue_name, producer_name) end;
end
$$;
