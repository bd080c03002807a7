-- As take_spread_more, for a destination and without top-ups. Takes the ready effects of all slots with four statements.
-- Calls take_spread_more if it meets anything else: a retry or delay that is due, a held key, a cancellation, a lease that ran out, or another relay.
-- queue_name and only_slot: as for own_slots. may_have_deadline: if false, deadlines has no row for the effect.
create or replace function inbox.take_effects_spread_in(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], passed text[], slot_rows int, oldest_first bool, only_slot smallint
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text,
  may_have_deadline bool
)
language plpgsql
set enable_seqscan = off
set lock_timeout = 1000
set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  started timestamptz;
  minute_ago timestamptz;
  too_late timestamptz;
  oldest xid8;
  -- As in take_spread_more.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0) else 0 end;
  taker constant text := queue_name;
  producer_name constant text := nullif(substr(taker, length(split_part(taker, chr(1), 1)) + 2), '');
  low smallint;
  high smallint;
  seen record;
  locked bigint;
  lease bigint;
  lease_end timestamptz;
  newest xid8;
begin
  queue_name := split_part(taker, chr(1), 1);
  <<at_once>>
  begin
    exit at_once when passed is not null or cardinality(done_slots) > 0 or most_rows < 1;
    select * into low, high from inbox.own_slots(taker, only_slot);
    for pass in 1..2 loop
      started := clock_timestamp();
      minute_ago := started - interval '1 minute';
      too_late := started + interval '1 second';
      -- As in take_spread_more, this is read before any slot is searched.
      oldest := pg_snapshot_xmin(pg_current_snapshot());
      -- One snapshot, and no lock yet. By waiting_ready: one probe for each free slot, until the hand is full.
      -- With "slot =", the planner could get the order from the primary key, and read the backlog for each slot.
      with slots as materialized (
        select s.slot, s.xmin as version, s.leased_until, s.taken_at, s.ready_from, s.due_from,
               coalesce(s.whole_at < minute_ago, false) as whole, coalesce(oldest >= s.next_xmax, true) as settled,
               inbox.marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle,
               s.suspect_to is not null or s.taken_to is not null as has_suspects,
               s.leased_until < started or greatest(s.taken_at, s.next_at, s.whole_at) >= too_late as is_broken
          from inbox.slot s where s.queue = queue_name and s.slot between low and high
      ), free as materialized (
        select s.slot, s.version, s.whole, s.settled, s.idle, s.has_suspects,
               case when s.whole then 0 else s.ready_from end as ready_from,
               case when s.whole then '-infinity' else s.due_from end as due_from
          from slots s where s.leased_until is null
         order by case when oldest_first then
                    (select w.position from inbox.waiting w
                      where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from) and w.slot <= s.slot
                      order by w.slot, w.position limit 1) end,
                  s.taken_at nulls first
      ), bundle as materialized (
        select b.position from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1
      ), chosen as materialized (
        -- An effect in the first bundle may have the same key as one behind it, and goes first.
        select f.slot, f.has_suspects, w.place, w.position, w.producer, w.bytes
          from free f
         cross join lateral (
           select w.ctid as place, w.position, w.producer, octet_length(w.headers) + coalesce(octet_length(w.payload), 0) as bytes
             from inbox.waiting w
            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from) and w.slot <= f.slot
            order by w.slot, w.position limit least(most_rows, slot_rows)) w
         where w.position < coalesce((select b.position from bundle b), 9223372036854775807)
         limit most_rows
      ), visited as materialized (
        select f.slot, f.version, f.whole, f.settled, h.hand
          from (select c.slot, array_agg(c.position order by c.position)::text as hand from chosen c group by c.slot) h
          join free f on f.slot = h.slot
        union all
        -- Empty slots whose marks must move.
        select f.slot, f.version, f.whole, f.settled, null from free f
         where (f.whole or f.idle)
           and (select w.position from inbox.waiting w
                 where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from)
                   and w.slot <= f.slot
                 order by w.slot, w.position limit 1) is null
      )
      select c.size, c.places, c.positions, v.slots, v.versions, v.wholes, v.settleds, v.hands,
             (select b.position from bundle b) as bundle,
             coalesce(c.bytes > most_bytes or c.has_suspects or c.has_others, false) or v.leases > most_slots
             or exists (select from slots s where s.is_broken)
             or exists (select from inbox.cancellation n where n.queue = queue_name and n.slot / 64 between low / 64 and high / 64)
             or exists (select from inbox.unsorted_queue u where u.queue = queue_name)
             or case when exists (select from inbox.waiting w
                                   where w.queue = queue_name and starts_with(w.queue, '>')
                                     and w.due_at between (select min(f.due_from) from free f) and started)
                     then exists (select from free f
                                   where (select w.due_at from inbox.waiting w
                                           where w.queue = queue_name and w.slot = f.slot and w.state = 'scheduled'
                                             and w.due_at >= f.due_from and w.due_at <= started
                                           order by w.due_at limit 1) is not null)
                     else false end
             or case when exists (select from inbox.parked_key k
                                   where k.queue = queue_name and k.due_at < 'infinity'
                                     and k.due_at >= (select min(f.due_from) from free f))
                     then exists (select from free f
                                   where (select k.due_at from inbox.parked_key k
                                           where k.queue = queue_name and k.slot = f.slot and k.due_at >= f.due_from
                                             and k.due_at <= started and k.due_at < 'infinity'
                                           order by k.due_at limit 1) is not null)
                     else false end as needs_care
        into seen
        from (select count(*) as size, array_agg(c.place) as places, array_agg(c.position) as positions, sum(c.bytes) as bytes,
                     bool_or(c.has_suspects) as has_suspects, bool_or(c.producer <> producer_name) as has_others
                from chosen c) c,
             (select count(v.hand) as leases, array_agg(v.slot) as slots, array_agg(v.version) as versions,
                     array_agg(v.whole) as wholes, array_agg(v.settled) as settleds, array_agg(v.hand) as hands
                from visited v) v;
      exit at_once when seen.needs_care;
      -- As in take_spread_more, bundles are unpacked when little is left, and thousands of effects at once.
      exit when pass = 2 or seen.bundle is null or seen.size > most_rows / 2;
      exit when inbox.unpack(queue_name, greatest(most_rows * 4, 4096)) = 0;
    end loop;
    if seen.slots is null then
      return;
    end if;

    -- Leasing a slot or lowering its marks writes its row. So if xmin is the same, the slot is still as this query saw it.
    select count(*) into locked
      from (select from inbox.slot s
             where s.queue = queue_name and s.slot between low and high and s.xmin = (seen.versions)[array_position(seen.slots, s.slot)]
               for no key update skip locked) l;
    exit at_once when locked < cardinality(seen.slots);

    if seen.size > 0 then
      lease := nextval('inbox.lease');
      -- All or none. As in lock_to_send, a cancellation waits for the commit, and then sees that its effect is in hand.
      return query
        with hand as materialized (
          select w.*
            from (select * from unnest(seen.places, seen.positions) offset 0) as c (place, position)
           cross join lateral (select o.* from inbox.waiting o where o.ctid = c.place offset 0 for key share skip locked) w
           where w.position = c.position and w.state = 'ready'
        )
        select w.slot, lease::text, false, coalesce(w.expires_at <= started, false),
               (extract(epoch from started - w.stored_at) * 1000)::float8, w.position::text, replace(w.digest::text, '-', ''),
               w.attempts, w.deferrals, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, w.message_time,
               w.headers, encode(w.payload, 'hex'), w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode,
               w.source, w.last_code,
               w.expires_at is not null or (select true from inbox.attempt a where a.digest = w.digest limit 1) is not null
          from hand w
         where (select count(*) from hand) = seen.size
           -- By waiting_line. A key that is held needs look_past.
           and not exists (select from hand h
                            where h.message_key is not null
                              and (select o.position from inbox.waiting o
                                    where o.queue = queue_name and o.message_key = h.message_key and o.holds_key
                                      and o.tenant between h.tenant and h.tenant and o.slot + 0 = h.slot
                                    order by o.tenant, o.position limit 1) <= h.position);
      exit at_once when not found;
    end if;

    lease_end := clock_timestamp() + lease_ms * interval '1 millisecond';
    newest := pg_catalog.pg_current_xact_id();
    -- The marks move as in take_spread_more. Nothing is due in these slots, and a hand begins with the first ready effect of its slot.
    update inbox.slot s
       set lease_token = case when v.hand is null then s.lease_token else lease end,
           leased_until = case when v.hand is not null then lease_end end,
           worker_id = case when v.hand is null then s.worker_id else worker end,
           taken_at = case when v.hand is null then s.taken_at else started end,
           taken_to = coalesce(v.hand[cardinality(v.hand)], s.taken_to),
           in_hand = coalesce(v.hand, s.in_hand), first_taken_at = null,
           whole_at = case when v.whole or s.whole_at is null then started else s.whole_at end,
           ready_from = least(v.hand[1], greatest(s.ready_from, case when v.settled then least(s.next_ready, seen.bundle) end)),
           due_from = greatest(s.due_from, case when v.settled then s.next_due end),
           next_ready = case when v.settled then least(v.hand[1], arrived) else s.next_ready end,
           next_due = case when v.settled then started else s.next_due end,
           next_at = case when v.settled then started else s.next_at end,
           next_xmax = case when v.settled then newest else s.next_xmax end
      from (select u.slot, u.whole, u.settled, u.hand::bigint[]
              from unnest(seen.slots, seen.wholes, seen.settleds, seen.hands) as u (slot, whole, settled, hand)
            offset 0) v
     where s.queue = queue_name and s.slot between low and high and s.slot = v.slot;
    return;
  end;
  return query
    select t.*, true
      from inbox.take_spread_more(taker, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, passed,
                                  slot_rows, oldest_first, '{}', '{}', 0, '{}', '{}', '{}', null, null) t;
end
$$;
