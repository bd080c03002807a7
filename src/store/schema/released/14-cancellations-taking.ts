/** The relay's part of cancellations. It is in functions that relays of all releases call. */
export const cancellationsTaking: string = `
create or replace function inbox.deadlines(positions bigint[], suspects bigint[])
returns table (effect text, left_ms float8, tried_ms float8, unclear boolean)
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
set jit = off
as $function$
declare
  asked_at constant timestamptz := clock_timestamp();
begin
  if cardinality(positions) = 0 then
    return;
  end if;
  if cardinality(suspects) > 0 then
    -- Their relay recorded no attempt. This one has the earliest time at which it can have begun.
    insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code)
    select greatest(w.stored_at, w.due_at, decided.at), w.position, w.digest, w.queue, 'ambiguous', w.tenant, w.producer,
           w.message_id, 'crashed'
      from inbox.waiting w
     cross join lateral (select max(q.decided_at) as at from inbox.quarantine q where q.digest = w.digest) decided
     where w.position = any (suspects)
       and not exists (select from inbox.attempt a
                        where a.digest = w.digest and a.outcome = 'ambiguous' and a.code = 'crashed'
                          and a.at >= coalesce(decided.at, '-infinity'));
  end if;
  return query
    select w.position::text, (extract(epoch from w.expires_at - asked_at) * 1000)::float8,
           (extract(epoch from asked_at - tried.first_at) * 1000)::float8, tried.unclear
      from inbox.waiting w
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from inbox.quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)) as first_at,
                  bool_or(inbox.is_unclear(a.outcome, a.code, a.result)) as unclear
             from inbox.attempt a where a.digest = w.digest) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$function$;

create function inbox.lock_to_send(positions bigint[]) returns bigint[]
language plpgsql
set jit = off
as $function$
declare
  looked_at constant timestamptz := clock_timestamp();
  locked bigint[];
begin
  -- Whoever cancels one of these effects waits for the commit of the lease, and then sees that it is in hand.
  locked := array(select w.position from inbox.waiting w
                   where w.position = any (positions) and (w.state = 'ready' or w.due_at <= looked_at)
                     for key share skip locked);
  if cardinality(locked) = cardinality(positions) then
    return positions;
  end if;
  -- The cancellation may be rolled back, so later effects of the key must not overtake this one.
  return (select array_agg(f.position)
            from (select w.position, bool_and(w.position = any (locked))
                           over (partition by w.tenant, coalesce(w.message_key, w.digest::text) order by w.position) as free
                    from inbox.waiting w where w.position = any (positions)) f
           where f.free);
end
$function$;
comment on function inbox.lock_to_send is
  'Locks effects that are about to be handed out. Leaves out those that are being cancelled or replaced, and later ones with their keys. Null: none is left.';

create function inbox.finish_cancellations(queue_name text, slot_number smallint, lost bigint[]) returns void
language plpgsql
set jit = off
as $function$
declare
  looked_at constant timestamptz := clock_timestamp();
  one record;
begin
  for one in select c.* from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number loop
    if one.pending then
      perform from inbox.waiting w where w.position = one.position and w.state <> 'discarded' for update skip locked;
      if found then
        perform inbox.withdraw(one.position, coalesce(one.position = any (lost), false));
      else
        -- It is sent by now, unless someone else has locked it.
        continue when exists (select from inbox.waiting w where w.position = one.position and w.state <> 'discarded');
      end if;
    end if;
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.tenant = one.tenant and k.message_key = one.message_key;
    delete from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number and c.id = one.id;
  end loop;
end
$function$;
comment on function inbox.finish_cancellations is
  'In a slot that the caller has locked and nobody leases: withdraws effects that were cancelled while in hand, and lets the keys of cancelled effects go on.';

create or replace function inbox.take_from(
  queue_name text, worker uuid, lease_ms integer, most_slots integer, most_rows integer, most_bytes bigint,
  done_slots smallint[], done_tokens bigint[], sources text[])
returns table (
  slot smallint, token text, suspect boolean, expired boolean, waited_ms float8, "position" text, digest text,
  attempts integer, deferrals integer, tenant text, producer text, message_id text, message_key text, message_type text,
  message_time text, headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text,
  source text, last_code text)
language plpgsql
set jit = off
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
  -- Read before any slot is searched: a position up to here is either visible by then or not committed yet.
  arrived := coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0);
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
      if is_destination and (held.leased_until is not null or held.in_hand is null) then
        held.lost := array(select w.position from inbox.waiting w where w.position = any (held.lost));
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

create or replace function inbox.with_work(queue_names text[], from_marks boolean) returns setof text
language plpgsql
set jit = off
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
        or exists (select from inbox.cancellation c where c.queue = q.name)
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
`;
