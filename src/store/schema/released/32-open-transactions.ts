/**
 * Lets the marks of a slot wait for every open transaction that may commit behind them. They wait for all that are older than the
 * one that notes them. The `xmax` of a snapshot is no such bound, because it only follows the transactions that have ended.
 */
export const openTransactions: string = `
create or replace function inbox.take_from(
  queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint,
  done_slots smallint[], done_tokens bigint[], sources text[])
returns table (
  slot smallint, token text, suspect boolean, expired boolean, waited_ms float8, "position" text, digest text, attempts integer,
  deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text, message_time text, headers text,
  payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text)
language plpgsql
set lock_timeout = 1000
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
#variable_conflict use_column
declare
  is_destination constant boolean := starts_with(queue_name, '>');
  started timestamptz;
  oldest xid8;
  -- Whoever has a position up to here has a lower number than this transaction gets. If it has one already, the marks stay.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0) else 0 end;
  bundle bigint;
  settled boolean;
  cancelled_in smallint[];
  free record;
  held record;
  work record;
  hand record;
  lease bigint;
  handed integer;
  rows_left integer := most_rows;
  bytes_left bigint := most_bytes;
  slots_taken integer := 0;
  full_hand boolean := false;
  unfinished boolean := false;
begin
  perform inbox.follow_clock(queue_name, lease_ms);
  if cardinality(done_slots) > 0 then
    perform from inbox.slot s
      where s.queue = queue_name and s.slot = any (done_slots) order by s.slot for no key update;
    update inbox.slot s set leased_until = null, worker_id = null, taken_to = null
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if most_rows < 1 then
    return;
  end if;
  started := clock_timestamp();
  oldest := pg_snapshot_xmin(pg_current_snapshot());
  if is_destination then
    cancelled_in := array(select distinct c.slot from inbox.cancellation c where c.queue = queue_name);
  end if;
  -- The second pass is for effects that were unpacked from bundles after the first one.
  for pass in 1..2 loop
    for free in
      select l.slot, l.whole
        from (select s.*, coalesce(s.whole_at < started - interval '1 minute', false) as whole,
                     inbox.marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle
                from inbox.slot s
               where s.queue = queue_name and (s.leased_until is null or s.leased_until < started)
               order by s.taken_at nulls first
              offset 0) l
       where l.whole or l.idle or l.slot = any (cancelled_in)
          or (select true from inbox.waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (l.slot, l.ready_from) and w.slot <= l.slot
               order by w.slot, w.position limit 1)
          or exists (select from inbox.waiting w
                      where w.queue = queue_name and w.slot = l.slot and w.state = 'scheduled'
                        and w.due_at >= l.due_from and w.due_at <= started)
          or exists (select from inbox.parked_key k
                      where k.queue = queue_name and k.slot = l.slot and k.due_at >= l.due_from and k.due_at <= started
                        and k.due_at < 'infinity')
    loop
      exit when slots_taken >= most_slots or rows_left < 1;
      select s.* into held from inbox.slot s
       where s.queue = queue_name and s.slot = free.slot and (s.leased_until is null or s.leased_until < started)
         for no key update skip locked;
      continue when not found;
      if is_destination and (held.leased_until is not null or held.in_hand is null) then
        held.lost := array(select w.position from inbox.waiting w where w.position = any (array(select unnest(held.lost))));
        held.lost := held.lost || inbox.hand_of(queue_name, free.slot);
        held.in_hand := '{}';
      end if;
      if free.slot = any (cancelled_in) then
        perform inbox.finish_cancellations(queue_name, free.slot, held.lost);
      end if;
      -- Before the search: what was committed behind the next marks is visible by now, or is in a bundle. Effects are
      -- requested in transactions that may be open for long. Messages are stored in short ones, and these do not wait for
      -- the long ones.
      settled := coalesce(pg_snapshot_xmin(pg_current_snapshot()) >= held.next_xmax
                          or (not is_destination and held.next_at < started - interval '2 seconds'), true);
      select b.position into bundle from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1;
      work := inbox.look_for(queue_name, free.slot, rows_left, case when free.whole then 0 else held.ready_from end,
                             case when free.whole then '-infinity' else held.due_from end, sources);
      if is_destination and cardinality(work.positions) > 0 then
        work.positions := inbox.lock_to_send(work.positions);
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
        into hand
        from (select w.position, row_number() over (order by w.position) as n,
                     sum(octet_length(w.headers) + coalesce(octet_length(w.payload), 0)) over (order by w.position) as bytes
                from inbox.waiting w where w.position = any (work.positions)) f
       where f.bytes <= bytes_left or (f.n = 1 and slots_taken = 0);
      handed := 0;
      if hand.positions is not null then
        lease := coalesce(lease, nextval('inbox.lease'));
        -- A lease that ran out was not given back: what its worker had in hand may have killed it.
        if held.leased_until is not null then
          held.suspect_to := greatest(held.suspect_to, held.taken_to);
        end if;
        return query
          select free.slot, lease::text, coalesce(w.position <= held.suspect_to, false),
                 coalesce(w.expires_at <= started, false), (extract(epoch from started - w.stored_at) * 1000)::float8,
                 w.position::text, replace(w.digest::text, '-', ''), w.attempts, w.deferrals, w.tenant, w.producer,
                 w.message_id, w.message_key, w.message_type, w.message_time, w.headers, encode(w.payload, 'hex'),
                 w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode, w.source, w.last_code
            from inbox.waiting w
           where w.position = any (hand.positions)
           order by w.position;
        get diagnostics handed = row_count;
      end if;
      -- A slot without a message to hand out is not leased.
      if handed > 0 then
        held.lease_token := lease;
        held.leased_until := clock_timestamp() + lease_ms * interval '1 millisecond';
        held.worker_id := worker;
        held.taken_at := started;
        held.taken_to := hand.last;
        held.in_hand := case when is_destination then hand.positions end;
        -- The suspects may belong to another source.
        held.suspect_to := case when hand.first <= held.suspect_to or sources is not null then held.suspect_to end;
        rows_left := rows_left - handed;
        bytes_left := bytes_left - hand.bytes;
        slots_taken := slots_taken + 1;
      end if;
      update inbox.slot s
         set lease_token = held.lease_token, leased_until = held.leased_until, worker_id = held.worker_id,
             taken_at = held.taken_at, taken_to = held.taken_to, suspect_to = held.suspect_to,
             in_hand = held.in_hand, lost = held.lost,
             ready_from = held.ready_from, due_from = held.due_from, next_ready = held.next_ready,
             next_due = held.next_due, next_at = held.next_at, next_xmax = held.next_xmax, whole_at = held.whole_at
       where s.queue = queue_name and s.slot = free.slot;
      full_hand := hand.positions is null and cardinality(work.positions) > 0;
      exit when full_hand;
    end loop;
    -- Bundles are unpacked when little is left, and thousands of effects at once. So the next hands come from a few slots
    -- each. Hands from all 64 slots took twice as long.
    exit when not is_destination or full_hand or slots_taken >= most_slots or rows_left <= most_rows / 2;
    exit when inbox.unpack(queue_name, greatest(most_rows * 4, 4096)) = 0;
  end loop;
  if unfinished then
    return query select null::smallint, null, null::boolean, null::boolean, null::float8, null, null, null::integer,
      null::integer, null, null, null, null, null, null, null, null, null, null, null, null, null;
  end if;
end
$function$;

create or replace function inbox.take_effects(
  queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint,
  done_slots smallint[], done_tokens bigint[], passed text[])
returns table (
  slot smallint, token text, suspect boolean, expired boolean, waited_ms float8, "position" text, digest text,
  attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text,
  message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text,
  source text, last_code text, may_have_deadline boolean)
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set lock_timeout = 1000
set plan_cache_mode = force_generic_plan
as $function$
#variable_conflict use_column
declare
  started timestamptz;
  minute_ago timestamptz;
  too_late timestamptz;
  oldest xid8;
  -- As in take_from.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0) else 0 end;
  seen record;
  has_unpacked boolean;
  locked bigint;
  lease bigint;
  lease_end timestamptz;
  newest xid8;
begin
  <<at_once>>
  begin
    exit at_once when passed is not null or cardinality(done_slots) > 0 or most_rows < 1;
    for pass in 1..2 loop
      started := clock_timestamp();
      minute_ago := started - interval '1 minute';
      too_late := started + interval '1 second';
      -- As in take_from, this is read before any slot is searched.
      oldest := pg_snapshot_xmin(pg_current_snapshot());
      -- One snapshot, and no lock yet. By waiting_ready: one probe for each free slot, until the hand is full.
      -- With "slot =", the planner could get the order from the primary key, and read the backlog for each slot.
      with slots as materialized (
        select s.slot, s.xmin as version, s.leased_until, s.taken_at, s.ready_from, s.due_from,
               coalesce(s.whole_at < minute_ago, false) as whole, coalesce(oldest >= s.next_xmax, true) as settled,
               inbox.marks_can_move(queue_name, s.next_at, s.next_xmax, s.taken_at, started, oldest) as idle,
               s.suspect_to is not null or s.taken_to is not null as has_suspects,
               s.leased_until < started or greatest(s.taken_at, s.next_at, s.whole_at) >= too_late as is_broken
          from inbox.slot s where s.queue = queue_name
      ), free as materialized (
        select s.slot, s.version, s.whole, s.settled, s.idle, s.has_suspects,
               case when s.whole then 0 else s.ready_from end as ready_from,
               case when s.whole then '-infinity' else s.due_from end as due_from
          from slots s where s.leased_until is null order by s.taken_at nulls first
      ), bundle as materialized (
        select b.position from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1
      ), chosen as materialized (
        -- An effect in the first bundle may have the same key as one behind it, and goes first.
        select f.slot, f.has_suspects, w.place, w.position, w.bytes
          from free f
         cross join lateral (
           select w.ctid as place, w.position, octet_length(w.headers) + coalesce(octet_length(w.payload), 0) as bytes
             from inbox.waiting w
            where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (f.slot, f.ready_from) and w.slot <= f.slot
            order by w.slot, w.position limit most_rows) w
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
             coalesce(c.bytes > most_bytes or c.has_suspects, false) or v.leases > most_slots
             or exists (select from slots s where s.is_broken)
             or exists (select from inbox.cancellation n where n.queue = queue_name)
             or case when exists (select from inbox.waiting w
                                   where w.queue = queue_name and w.state = 'scheduled'
                                     and w.due_at >= (select min(f.due_from) from free f))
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
                     bool_or(c.has_suspects) as has_suspects
                from chosen c) c,
             (select count(v.hand) as leases, array_agg(v.slot) as slots, array_agg(v.version) as versions,
                     array_agg(v.whole) as wholes, array_agg(v.settled) as settleds, array_agg(v.hand) as hands
                from visited v) v;
      exit at_once when seen.needs_care;
      -- As in take_from, bundles are unpacked when little is left, and thousands of effects at once.
      exit when pass = 2 or seen.bundle is null or seen.size > most_rows / 2;
      -- A function inherits this setting, and Citus has no generic plan for an insert that selects.
      perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
      has_unpacked := inbox.unpack(queue_name, greatest(most_rows * 4, 4096)) > 0;
      perform pg_catalog.set_config('plan_cache_mode', 'force_generic_plan', true);
      exit when not has_unpacked;
    end loop;
    if seen.slots is null then
      return;
    end if;

    -- Leasing a slot or lowering its marks writes its row. So if xmin is the same, the slot is still as this query saw it.
    select count(*) into locked
      from (select from inbox.slot s
             where s.queue = queue_name and s.xmin = (seen.versions)[array_position(seen.slots, s.slot)]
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
           -- By waiting_line. A key that is held needs look_for.
           and not exists (select from hand h
                            where h.message_key is not null
                              and (select o.position from inbox.waiting o
                                    where o.queue = queue_name and o.message_key = h.message_key and o.holds_key
                                      and o.tenant between h.tenant and h.tenant
                                    order by o.tenant, o.position limit 1) <= h.position);
      exit at_once when not found;
    end if;

    lease_end := clock_timestamp() + lease_ms * interval '1 millisecond';
    newest := pg_catalog.pg_current_xact_id();
    -- The marks move as in take_from. Nothing is due in these slots, and a hand begins with the first ready effect of its slot.
    update inbox.slot s
       set lease_token = case when v.hand is null then s.lease_token else lease end,
           leased_until = case when v.hand is not null then lease_end end,
           worker_id = case when v.hand is null then s.worker_id else worker end,
           taken_at = case when v.hand is null then s.taken_at else started end,
           taken_to = coalesce(v.hand[cardinality(v.hand)], s.taken_to),
           in_hand = coalesce(v.hand, s.in_hand),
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
     where s.queue = queue_name and s.slot = v.slot;
    return;
  end;
  perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
  return query
    select t.*, true
      from inbox.take_from(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, passed) t;
end
$function$;
`;
