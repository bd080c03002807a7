/** The functions that hand out waiting messages and effects, and finish messages. */
export const takingSchema = `
create function inbox.marks_can_move(
  queue_name text, next_at timestamptz, next_xmax xid8, taken_at timestamptz, looked_at timestamptz, oldest xid8)
returns boolean
language sql stable
return next_at < looked_at - interval '2 seconds' and next_at < taken_at + interval '4 seconds'
       and (not starts_with(queue_name, '>') or next_xmax <= oldest);
comment on function inbox.marks_can_move is
  'Whether an idle slot should be searched so that its marks move past everything that was settled. This is so twice after it was last taken.';

create function inbox.look(
  queue_name text, slot_number smallint, most integer, from_position bigint, from_time timestamptz,
  out positions bigint[], out first_ready bigint, out first_due timestamptz)
language plpgsql
as $function$
declare
  looked_at timestamptz := clock_timestamp();
  start bigint := from_position;
  keys integer := 0;
  parked record;
  seen record;
  blocked bigint[];
begin
  for parked in
    select k.tenant, k.message_key, k.due_at from inbox.parked_key k
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
       and k.due_at < 'infinity'
     order by k.due_at limit 500
  loop
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    start := least(start, inbox.advance_key(queue_name, parked.tenant, parked.message_key));
  end loop;
  if keys = 500 then
    -- Keys that could not move on make room for others.
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= parked.due_at;
  end if;
  if start < from_position then
    first_ready := start;
  end if;
  for round in 1..20 loop
    -- In one snapshot with the first bundle, because an effect in it may have the same key, and goes first.
    with due as materialized (
      select w.position, w.due_at from inbox.waiting w
       where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
         and w.due_at >= from_time and w.due_at <= looked_at
       order by w.due_at limit most
    ), ready as materialized (
      select w.position from inbox.waiting w
       where w.queue = queue_name and w.slot = slot_number and w.state = 'ready' and w.position >= start
       order by w.position limit most
    ), chosen as (
      select c.position from (select due.position from due union all select ready.position from ready) c
       where c.position < coalesce((select b.position from inbox.effect_bundle b where b.queue = queue_name
                                     order by b.position limit 1), 9223372036854775807)
       order by 1 limit most
    )
    select (select array_agg(c.position) from chosen c) as positions, (select min(r.position) from ready r) as ready,
           (select min(d.due_at) from due d) as due
      into seen;
    positions := seen.positions;
    first_ready := least(first_ready, seen.ready);
    first_due := least(first_due, seen.due);
    -- One probe of an index that is empty while nothing fails.
    if positions is null or not exists (select from inbox.waiting w where w.queue = queue_name and w.holds_key) then
      return;
    end if;
    select array_agg(o.position) into blocked
      from inbox.waiting o
     where o.position = any (positions) and o.message_key is not null
       and exists (select from inbox.waiting w
                    where w.queue = queue_name and w.message_key = o.message_key and w.tenant = o.tenant and w.holds_key
                      and w.state <> 'ready' and w.position < o.position and w.position <> all (positions));
    if blocked is null then
      return;
    end if;
    -- Rows that a worker with an earlier lease still has in its transaction are left out, not waited for.
    with free as (
      select b.position from inbox.waiting b where b.position = any (blocked) for update skip locked
    ), turned as (
      update inbox.waiting w set state = 'behind', due_at = null, holds_key = true
        from free where w.position = free.position
      returning w.tenant, w.message_key
    )
    insert into inbox.parked_key (queue, tenant, message_key, slot, due_at)
    select distinct queue_name, t.tenant, t.message_key, slot_number, looked_at from turned t
    on conflict (queue, tenant, message_key) do nothing;
    positions := array(select unnest(positions) except select unnest(blocked));
    if cardinality(positions) > 0 then
      return;
    end if;
  end loop;
end
$function$;
comment on function inbox.look is
  'What can be handled now in a slot that the caller has locked. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once.';

create function inbox.take(
  queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint,
  done_slots smallint[], done_tokens bigint[])
returns table (
  slot smallint, token text, suspect boolean, expired boolean, waited_ms float8, "position" text, digest text,
  attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text,
  message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set lock_timeout = 1000
as $function$
#variable_conflict use_column
declare
  is_destination constant boolean := starts_with(queue_name, '>');
  started timestamptz;
  oldest xid8;
  arrived bigint;
  bundle bigint;
  settled boolean;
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
  -- Read before any slot is searched: a position up to here is either visible by then or not committed yet.
  arrived := coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0);
  oldest := pg_snapshot_xmin(pg_current_snapshot());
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
       where l.whole or l.idle
          or exists (select from inbox.waiting w
                      where w.queue = queue_name and w.slot = l.slot and w.state = 'ready' and w.position >= l.ready_from)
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
      -- Before the search: what was committed behind the next marks is visible by now, or is in a bundle. Effects are
      -- requested in transactions that may be open for long. Messages are stored in short ones, and these do not wait for
      -- the long ones.
      settled := coalesce(pg_snapshot_xmin(pg_current_snapshot()) >= held.next_xmax
                          or (not is_destination and held.next_at < started - interval '2 seconds'), true);
      select b.position into bundle from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1;
      work := inbox.look(queue_name, free.slot, rows_left, case when free.whole then 0 else held.ready_from end,
                         case when free.whole then '-infinity' else held.due_from end);
      if free.whole or held.whole_at is null then
        held.whole_at := started;
      end if;
      if settled then
        held.ready_from := greatest(held.ready_from, least(held.next_ready, bundle));
        held.due_from := greatest(held.due_from, held.next_due);
        held.next_ready := coalesce(work.first_ready, arrived);
        held.next_due := coalesce(work.first_due, started);
        held.next_at := started;
        held.next_xmax := pg_snapshot_xmax(pg_current_snapshot());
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
                 w.payload_key_id, encode(w.fingerprint, 'hex'), w.fingerprint_mode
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
        held.suspect_to := case when hand.first <= held.suspect_to then held.suspect_to end;
        rows_left := rows_left - handed;
        bytes_left := bytes_left - hand.bytes;
        slots_taken := slots_taken + 1;
      end if;
      update inbox.slot s
         set lease_token = held.lease_token, leased_until = held.leased_until, worker_id = held.worker_id,
             taken_at = held.taken_at, taken_to = held.taken_to, suspect_to = held.suspect_to,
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
      null::integer, null, null, null, null, null, null, null, null, null, null, null;
  end if;
end
$function$;
comment on function inbox.take is
  'Gives slots back, leases free ones that have work, and returns what can be handled in them, in order within each slot. A row of nulls: there is more to look through.';

create function inbox.with_work(queue_names text[], from_marks boolean) returns setof text
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  looked_at timestamptz := clock_timestamp();
  oldest xid8 := pg_snapshot_xmin(pg_current_snapshot());
begin
  return query
    select q.name
      from unnest(queue_names) as q (name)
     where exists (select from inbox.effect_bundle b where b.queue = q.name)
        or (not from_marks and exists (select from inbox.waiting w where w.queue = q.name and w.state = 'ready'))
        or ((from_marks or exists (select from inbox.waiting w where w.queue = q.name and w.state = 'scheduled')
                        or exists (select from inbox.parked_key k where k.queue = q.name and k.due_at < 'infinity'))
            and exists (
              select from inbox.slot s
               where s.queue = q.name
                 and (exists (select from inbox.waiting w
                               where w.queue = q.name and w.slot = s.slot and w.state = 'scheduled'
                                 and w.due_at >= s.due_from and w.due_at <= looked_at)
                   or exists (select from inbox.parked_key k
                               where k.queue = q.name and k.slot = s.slot and k.due_at >= s.due_from
                                 and k.due_at <= looked_at and k.due_at < 'infinity')
                   or (from_marks
                       and (exists (select from inbox.waiting w
                                     where w.queue = q.name and w.slot = s.slot and w.state = 'ready'
                                       and w.position >= s.ready_from)
                         or inbox.marks_can_move(q.name, s.next_at, s.next_xmax, s.taken_at, looked_at, oldest)
                         or s.whole_at < looked_at - interval '1 minute')))))
        -- The clock went back, so nobody knows what is due.
        or exists (select from inbox.slot s where s.queue = q.name and s.whole_at > looked_at);
end
$function$;
comment on function inbox.with_work is
  'Which of these queues have something to take now. from_marks: searches each slot from its marks, which takes longer but does not read what was settled while an old snapshot is open.';

create function inbox.hold(
  queue_name text, lock_timeout_ms integer, positions bigint[], slots smallint[], tokens bigint[]) returns text
language plpgsql
set lock_timeout = 0
as $function$
declare
  started timestamptz := clock_timestamp();
  held bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- "For key share" lets the lease be renewed meanwhile. The rows are waited for and never skipped: an earlier owner may
  -- hold one, and later messages must not overtake it.
  with valid as materialized (
    select s.slot, s.lease_token from inbox.slot s
     where s.queue = queue_name and s.leased_until > started
       and (s.slot, s.lease_token) in (select * from unnest(slots, tokens))
       for key share
  ), locked as materialized (
    select w.position
      from unnest(positions, slots, tokens) as c (position, slot, token)
      join valid v on v.slot = c.slot and v.lease_token = c.token
      join inbox.waiting w on w.position = c.position and w.state in ('ready', 'scheduled')
     order by w.position
       for update of w
  )
  select array_agg(locked.position) into held from locked;
  if cardinality(held) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(c.position::text) from unnest(positions) as c (position)
           where held is null or c.position <> all (held));
end
$function$;
comment on function inbox.hold is
  'Locks waiting messages at the start of the transaction that handles them. Null: all of them. Otherwise a JSON array of those that this worker no longer leases.';

create function inbox.finish(version text, positions bigint[]) returns void
language plpgsql
as $function$
declare
  marked integer;
begin
  with gone as (
    delete from inbox.waiting w where w.position = any (positions) returning w.digest
  ), done as (
    update inbox.message m set processed_at = pg_catalog.now(), position = null, handler_version = version
      from gone where m.digest = gone.digest and m.processed_at is null
    returning 1
  )
  select count(*) into marked from done;
  if marked <> cardinality(positions) then
    -- A rotation moves stored messages to another table, where an older snapshot does not see them.
    if pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted')
       and pg_catalog.pg_sequence_last_value('inbox.generation'::regclass) is not null then
      raise exception using errcode = 'serialization_failure',
        message = 'The ledger was rotated after this snapshot. Roll back and try again.';
    end if;
    raise exception 'Only % of % waiting messages could be marked as applied: the others have changed.',
      marked, cardinality(positions);
  end if;
end
$function$;
comment on function inbox.finish is
  'Marks messages as applied, right before the COMMIT of the transaction that handled them. All of them, or an error.';
`;
