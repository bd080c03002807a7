-- Gives slots back, leases free ones that have work of these sources or of any (null), and returns what can be handled in them,
-- in order within each slot, and at most slot_rows of each. The slots take turns, or with oldest_first, the slot with the oldest
-- ready message comes first. A row of nulls: there is more to look through.
--
-- It also tops up the slots that the worker leases and names as its own, with rows of lines that are not busy. hand: all its rows in
-- these slots. busy_keys: tenant, chr(1) and key of each busy line, in busy_slots. served: the sources of all routes that share these
-- leases. With null, the worker never gives way to the process of another route. only_slot: it searches no other slot. Null: all.
-- For a destination, queue_name is as for own_slots.
create or replace function inbox.take_spread_more(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], sources text[], slot_rows int, oldest_first bool, own_slots smallint[], own_tokens bigint[],
  take_number bigint, hand bigint[], busy_slots smallint[], busy_keys text[], served text[], only_slot smallint
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text
)
language plpgsql
set lock_timeout = 1000
set enable_seqscan = off
set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  is_destination constant boolean := starts_with(queue_name, '>');
  started timestamptz;
  oldest xid8;
  -- Whoever has a position up to here has a lower number than this transaction gets. If it has one already, the marks stay.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0) else 0 end;
  -- Ranges, because with "= any" the planner may read all slots, and under an old snapshot all their versions.
  low smallint := coalesce(only_slot, 0);
  high smallint := coalesce(only_slot, 63);
  done_low smallint;
  done_high smallint;
  bundle bigint;
  settled boolean;
  cancelled_in smallint[];
  others_in smallint[];
  kept bigint[];
  busy bigint[];
  skip_to bigint;
  kept_until timestamptz;
  free record;
  held record;
  work record;
  given record;
  lease bigint;
  handed integer;
  rows_left integer := most_rows;
  bytes_left bigint := most_bytes;
  slots_taken integer := 0;
  full_hand boolean := false;
  unfinished boolean := false;
begin
  if is_destination then
    select * into low, high from inbox.own_slots(queue_name, only_slot);
    queue_name := split_part(queue_name, chr(1), 1);
  end if;
  if most_rows > 0 and only_slot is null then
    perform inbox.follow_clock(queue_name, lease_ms);
  end if;
  if cardinality(done_slots) > 0 then
    select min(n), max(n) into done_low, done_high from unnest(done_slots) as n;
    perform from inbox.slot s
      where s.queue = queue_name and s.slot between done_low and done_high and s.slot = any (done_slots) order by s.slot for no key update;
    kept_until := clock_timestamp() + interval '1 second';
    update inbox.slot s
       set leased_until = null, worker_id = null, taken_to = null, wanted_until = kept_until,
           wanted_for = case when not s.wanted_for <@ served then array(select unnest(s.wanted_for) except select unnest(served)) end
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot between done_low and done_high and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if most_rows < 1 then
    return;
  end if;
  started := clock_timestamp();
  oldest := pg_snapshot_xmin(pg_current_snapshot());
  if is_destination then
    cancelled_in := array(select distinct c.slot from inbox.cancellation c where c.queue = queue_name);
  end if;
  if is_destination and sources is not null then
    others_in := inbox.slots_of_others(queue_name, sources);
  end if;
  -- The second pass is for effects that were unpacked from bundles after the first one.
  for pass in 1..2 loop
    for free in
      select l.slot, l.whole, coalesce(l.leased_until >= started, false) as is_own
        from (select s.*, coalesce(s.whole_at < started - interval '1 minute', false) as whole,
                     inbox.marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle
                from inbox.slot s
               where s.queue = queue_name and s.slot between low and high
                 -- If the clock went back, the slot is left to a take of all slots, which follows the clock first.
                 and (only_slot is not null and greatest(s.taken_at, s.next_at, s.whole_at) >= started + interval '1 second') is not true
                 and case when s.leased_until >= started
                          then pass = 1 and s.lease_token = own_tokens[array_position(own_slots, s.slot)]
                               and (coalesce(s.wanted_for <@ served, true) or s.wanted_after && hand)
                          else most_slots > 0 and (s.wanted_until > started and not s.wanted_for && served) is not true end
               order by case when oldest_first then
                          (select w.position from inbox.waiting w
                            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from) and w.slot <= s.slot
                            order by w.slot, w.position limit 1) end,
                        s.taken_at nulls first
              offset 0) l
       where l.whole or l.idle or l.slot = any (cancelled_in)
          or ((select true from inbox.waiting w
                where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
                order by w.slot, w.position limit 1)
              or exists (select from inbox.waiting w
                          where w.queue = queue_name and w.slot = l.slot and w.state = 'scheduled'
                            and w.due_at >= l.due_from and w.due_at <= started))
             -- By waiting_source. The backlog of a paused route is in every slot, and is no reason to search one.
             -- Such a backlog holds the mark back, so the mark only helps if the first ready row is the worker's own.
             and (sources is null or l.slot = any (others_in) or not is_destination and (
                     (select w.source = any (sources) from inbox.waiting w
                       where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
                       order by w.slot, w.position limit 1)
                  or (select true from unnest(sources) as n (name) cross join lateral (
                        (select from inbox.waiting w
                          where w.queue = queue_name and w.source = n.name and w.slot = l.slot and w.state in ('ready', 'scheduled')
                            and not starts_with(w.queue, '>') and w.due_at is null
                          order by w.due_at, w.position limit 1)
                        union all
                        (select from inbox.waiting w
                          where w.queue = queue_name and w.source = n.name and w.slot = l.slot and w.state in ('ready', 'scheduled')
                            and not starts_with(w.queue, '>') and w.due_at >= l.due_from and w.due_at <= started
                          order by w.due_at limit 1)) own limit 1)))
          or exists (select from inbox.parked_key k
                      where k.queue = queue_name and k.slot = l.slot and k.due_at >= l.due_from and k.due_at <= started
                        and k.due_at < 'infinity')
    loop
      exit when rows_left < 1 or slots_taken >= most_slots and cardinality(own_slots) = 0;
      continue when slots_taken >= most_slots and not free.is_own;
      kept := null;
      busy := null;
      skip_to := null;
      if free.is_own then
        select s.* into held from inbox.slot s where s.queue = queue_name and s.slot = free.slot;
        kept := array(select unnest(held.in_hand) intersect select unnest(hand));
        busy := kept || array(select hashtextextended(b.name collate "C", 0) from unnest(busy_slots, busy_keys) as b (slot, name)
                               where b.slot = free.slot);
        continue when not free.whole
                  and not inbox.has_more(queue_name, free.slot, busy, kept, held.due_from,
                                         greatest(held.ready_from, inbox.passed_from(held.passed_to, held.passed_lines, held.passed_at, busy)));
      end if;
      -- A take that was given up for lost may still arrive. It does not know the rows of later takes, and must not forget them.
      select s.* into held from inbox.slot s
       where s.queue = queue_name and s.slot = free.slot
         and case when free.is_own
                  then s.leased_until is not null and s.lease_token = own_tokens[array_position(own_slots, s.slot)]
                       and coalesce(s.last_top_up < array[s.lease_token, take_number], true)
                  else s.leased_until is null or s.leased_until < started end
         for no key update skip locked;
      continue when not found;
      if free.is_own then
        kept := array(select unnest(held.in_hand) intersect select unnest(hand));
        held.last_top_up := array[held.lease_token, take_number];
        held.first_taken_at := case when held.in_hand[1] = any (hand) then coalesce(held.first_taken_at, held.taken_at) else started end;
        held.in_hand := array(select unnest(kept) order by 1);
      elsif held.leased_until is not null or held.in_hand is null then
        held.lost := array(select w.position from inbox.waiting w where w.position = any (array(select unnest(held.lost))));
        held.lost := held.lost || inbox.hand_of(queue_name, free.slot);
        if is_destination and held.leased_until is not null then
          -- A call may have been running when a top-up set first_taken_at.
          perform inbox.note_lost_effects(inbox.hand_of(queue_name, free.slot),
                                          coalesce(held.first_taken_at - interval '10 minutes', held.taken_at));
        end if;
        held.in_hand := '{}';
      end if;
      if free.slot = any (cancelled_in) then
        update inbox.slot s set in_hand = held.in_hand where s.queue = queue_name and s.slot = free.slot;
        perform inbox.finish_cancellations(queue_name, free.slot, held.lost);
      end if;
      -- Before the search: what was committed behind the next marks is visible by now, or is in a bundle.
      settled := coalesce(pg_snapshot_xmin(pg_current_snapshot()) >= held.next_xmax, true);
      if not settled and held.next_at < started - interval '2 seconds' then
        settled := not inbox.is_adding_rows(held.next_xmax);
        held.next_at := started;
      end if;
      select b.position into bundle from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1;
      if free.whole and held.passed_to is not null then
        update inbox.slot s set passed_to = null where s.queue = queue_name and s.slot = free.slot;
      end if;
      if free.is_own then
        skip_to := inbox.pass_over(queue_name, free.slot, busy, case when free.whole then 0 else held.ready_from end, arrived);
      end if;
      work := inbox.look_past(queue_name, free.slot, least(rows_left, slot_rows),
                              case when free.whole then 0 else held.ready_from end,
                              case when free.whole then '-infinity' else held.due_from end, sources, busy, kept, skip_to);
      if is_destination and cardinality(work.positions) > 0 then
        -- Earlier effects of these keys may still be in the first 64 slots. This follows the search, so that it sees their note.
        -- A request that ran during the migration has left none.
        if free.slot >= 64 and exists (select from inbox.unsorted_queue u where u.queue = queue_name)
           or exists (select from inbox.waiting w
                       where w.position = any (work.positions)
                         and (select p.first_slot from inbox.producer_slots p
                               where p.queue = queue_name and p.producer = w.producer) is distinct from free.slot / 64 * 64) then
          insert into inbox.unsorted_queue (queue, id) values (queue_name, worker) on conflict do nothing;
          work.positions := '{}';
        end if;
        work.positions := nullif(inbox.lock_to_send(work.positions), '{}');
      end if;
      if free.whole or held.whole_at is null then
        held.whole_at := started;
      end if;
      if settled then
        held.ready_from := greatest(held.ready_from, least(held.next_ready, bundle));
        held.due_from := greatest(held.due_from, held.next_due);
        held.next_ready := least(work.first_ready, arrived);
        held.next_due := coalesce(work.first_due, started);
        held.next_at := started;
        held.next_xmax := pg_catalog.pg_current_xact_id();
      end if;
      held.ready_from := least(held.ready_from, work.first_ready);
      held.due_from := least(held.due_from, work.first_due);
      unfinished := unfinished or cardinality(work.positions) = 0;
      -- As many as fit. The first one always does, or it would never be handed out.
      select array_agg(f.position order by f.position) as positions, min(f.position) as first, max(f.position) as last,
             max(f.bytes) as bytes
        into given
        from (select w.position, row_number() over (order by w.position) as n,
                     sum(octet_length(w.headers) + coalesce(octet_length(w.payload), 0)) over (order by w.position) as bytes
                from inbox.waiting w where w.position = any (work.positions)) f
       where f.bytes <= bytes_left or (f.n = 1 and rows_left = most_rows);
      handed := 0;
      if given.positions is not null then
        if not free.is_own then
          lease := coalesce(lease, nextval('inbox.lease'));
          -- A lease that ran out was not given back: what its worker had in hand may have killed it.
          if held.leased_until is not null then
            held.suspect_to := greatest(held.suspect_to, held.taken_to);
          end if;
        end if;
        return query
          select free.slot, case when free.is_own then held.lease_token else lease end::text,
                 coalesce(w.position <= held.suspect_to and w.position = any (held.lost), false),
                 coalesce(w.expires_at <= started, false), (extract(epoch from started - w.stored_at) * 1000)::float8,
                 w.position::text, replace(w.digest::text, '-', ''), w.attempts, w.deferrals, w.tenant, w.producer,
                 w.message_id, w.message_key, w.message_type, w.message_time, w.headers, encode(w.payload, 'hex'),
                 w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode, w.source, w.last_code
            from inbox.waiting w
           where w.position = any (given.positions)
           order by w.position;
        get diagnostics handed = row_count;
      end if;
      -- A slot without a message to hand out is not leased.
      if handed > 0 then
        if free.is_own then
          held.taken_to := greatest(held.taken_to, given.last);
          held.in_hand := array(select unnest(held.in_hand || given.positions) order by 1);
        else
          held.lease_token := lease;
          held.worker_id := worker;
          held.taken_to := given.last;
          held.in_hand := given.positions;
          held.first_taken_at := null;
          held.wanted_for := null;
          -- The suspects may belong to another source.
          held.suspect_to := case when given.first <= held.suspect_to or sources is not null then held.suspect_to end;
          slots_taken := slots_taken + 1;
        end if;
        held.leased_until := clock_timestamp() + lease_ms * interval '1 millisecond';
        held.taken_at := started;
        rows_left := rows_left - handed;
        bytes_left := bytes_left - given.bytes;
      end if;
      update inbox.slot s
         set lease_token = held.lease_token, leased_until = held.leased_until, worker_id = held.worker_id,
             taken_at = held.taken_at, taken_to = held.taken_to, suspect_to = held.suspect_to,
             in_hand = held.in_hand, lost = held.lost, last_top_up = held.last_top_up, first_taken_at = held.first_taken_at,
             wanted_for = held.wanted_for,
             ready_from = held.ready_from, due_from = held.due_from, next_ready = held.next_ready,
             next_due = held.next_due, next_at = held.next_at, next_xmax = held.next_xmax, whole_at = held.whole_at
       where s.queue = queue_name and s.slot = free.slot;
      full_hand := given.positions is null and cardinality(work.positions) > 0;
      exit when full_hand;
    end loop;
    -- Bundles are unpacked when little is left, and thousands of effects at once. So the next hands come from a few slots
    -- each. Hands from all 64 slots took twice as long.
    exit when not is_destination or full_hand or slots_taken >= most_slots or rows_left <= most_rows / 2;
    exit when inbox.unpack(queue_name, greatest(most_rows * 4, 4096)) = 0;
  end loop;
  if not is_destination and only_slot is null and sources is not null and rows_left > 0 and slots_taken < most_slots then
    perform inbox.ask_for_slots(queue_name, sources, own_slots, started);
  end if;
  if unfinished then
    return query select null::smallint, null, null::boolean, null::boolean, null::float8, null, null, null::integer,
      null::integer, null, null, null, null, null, null, null, null, null, null, null, null, null;
  end if;
end
$$;
