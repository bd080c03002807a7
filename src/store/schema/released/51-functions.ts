import { step, type Step } from "../step.ts";

/** Released with 0.12.0. */
export const functionSteps = (): readonly Step[] => [step("functions-0.12.0", [], `
create or replace function inbox.meet_copy(digests uuid[])
returns text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set lock_timeout = 1000
as $$
declare
  places bigint[] := array(select m.position from inbox.message m where m.digest = any (digests) and m.position is not null);
  now_at timestamptz := clock_timestamp();
  later timestamptz := now_at + interval '10 minutes';
  entry record;
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- An operator who decides about the entry locks it too, so only one of the two finds it open.
  select q.id, q.position, q.attempts, q.failed_deliveries into entry from inbox.quarantine q
   where q.digest = any (digests) and q.position + 0 = any (places) and q.status || '' = 'open'
     and q.failed_deliveries is not null and q.decision_id is null
   order by q.id + 0 limit 1 for update;
  if found then
    delete from inbox.quarantine q where q.id = entry.id;
    update inbox.waiting w
       set state = 'scheduled', due_at = later, attempts = entry.attempts, failed_deliveries = entry.failed_deliveries,
           last_code = 'webhook-failing'
     where w.position = entry.position;
    return 'reopened';
  end if;
  -- A worker is applying a copy if it has it in hand. A probe of a handler that fails or refuses everything promises nothing.
  return (select 'awaited' from inbox.waiting w
           where w.position = any (places) and w.failed_deliveries is not null and w.state || '' in ('ready', 'scheduled')
             and not exists (select from inbox.parked_key k
                              where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key offset 0)
             and (w.last_code || '' = 'consumer-failing'
                  or not exists (select from inbox.slot s
                                  where s.queue = w.queue and s.slot = w.slot and s.leased_until > now_at
                                    and coalesce(w.position = any (s.in_hand), true) offset 0))
           limit 1);
end
$$;

comment on function inbox.hand_of is 'The rows of a slot that a relay or worker has taken, and whose outcome it has not recorded.';

create or replace function inbox.finish_cancellations(queue_name text, slot_number smallint, lost bigint[])
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = auto
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
  one record;
begin
  for one in select c.* from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number loop
    if one.pending then
      continue when exists (select from inbox.slot s
                             where s.queue = queue_name and s.slot = slot_number and s.leased_until is not null and one.position = any (s.in_hand));
      perform from inbox.waiting w where w.position = one.position and w.state <> 'discarded' for update skip locked;
      if found then
        perform inbox.withdraw_by(queue_name, one.position, coalesce(one.position = any (lost), false), one.cancelled_by);
      else
        -- It is sent or has expired by now, unless someone else has locked it.
        continue when exists (select from inbox.waiting w where w.position = one.position and w.state <> 'discarded');
        perform inbox.cancel_expired(queue_name, one.digest, one.cancelled_by);
      end if;
    end if;
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.tenant = one.tenant and k.message_key = one.message_key;
    delete from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number and c.id = one.id;
  end loop;
end
$$;

comment on function inbox.finish_cancellations is 'In a slot that the caller has locked: withdraws effects that were cancelled while in hand, unless they are still there, and lets the keys of cancelled effects go on.';

create or replace function inbox.settle(
  queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[],
  states text[], holds bool[], delays bigint[], counts bool[], outcomes text[], codes text[], errors text[], statuses int[],
  results text[], took int[], groups text[], shapes text[]
)
returns text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  -- With "= any", the planner may read all slots of the queue, and under an old snapshot all their versions.
  low smallint;
  high smallint;
  valid_slots smallint[];
  valid_tokens bigint[];
  alive_at timestamptz;
  renewed bigint[];
  settled bigint[];
  removed_position bigint;
  failed_at timestamptz;
  due timestamptz[];
  failed record;
begin
  -- Each lease once, or the next statement would compare each slot with each verdict.
  select min(n.slot), max(n.slot), array_agg(n.slot), array_agg(n.token) into low, high, valid_slots, valid_tokens
    from (select distinct u.slot, u.token from unnest(slots || done_slots, tokens || done_tokens) as u (slot, token)) n;
  -- By the token as well: one relay may report outcomes of a lease that it lost and of the one it has now.
  select array_agg(l.slot), array_agg(l.lease_token) into valid_slots, valid_tokens
    from (select s.slot, s.lease_token from inbox.slot s
           where s.queue = queue_name and s.slot between low and high
             and (s.slot, s.lease_token) in (select * from unnest(valid_slots, valid_tokens))
           order by s.slot
             for no key update) l;
  if 'expired' = any (outcomes) then
    -- A renewal has extended the lifetime since the relay took the effect. That verdict is void, and the effect is taken again.
    perform from inbox.waiting w where w.position = any (positions) order by w.position for no key update;
    alive_at := clock_timestamp() + interval '1 second';
    renewed := array(select w.position from inbox.waiting w where w.position = any (positions) and w.expires_at > alive_at);
    tokens := array(select case when (v.outcome = 'expired' and v.position = any (renewed)) is not true then v.token end
                      from unnest(tokens, positions, outcomes) with ordinality as v (token, position, outcome, n) order by v.n);
  end if;
  if cardinality(positions) > 0 then
    if inbox.keeps_effects(queue_name) then
      perform inbox.keep_effects(array_agg(v.position), array_agg(v.outcome), null, false)
         from unnest(slots, tokens, positions, states, outcomes) as v (slot, token, position, state, outcome)
        where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)];
    end if;
    for removed_position in
      with verdicts as materialized (
        select distinct on (v.position) v.*
          from unnest(slots, tokens, positions, states, outcomes, codes, errors, statuses, results, took)
            as v (slot, token, position, state, outcome, code, error, status, result, took_ms)
         where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)]
      ), removed as (
        delete from inbox.waiting w
         where w.queue = queue_name and w.position = any (array(select v.position from verdicts v))
        returning w.position, w.digest, w.tenant, w.producer, w.message_id
      )
      insert into inbox.attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select r.position, r.digest, queue_name, v.outcome, r.tenant, r.producer, r.message_id, v.code, v.error, v.status,
             v.result, v.took_ms
        -- An inner join in effect. But a full join is never a nested loop, which would compare each row with each verdict.
        from removed r full join verdicts v on v.position = r.position
       where num_nulls(r.position, v.position) = 0
      returning position
    loop
      settled := array_append(settled, removed_position);
    end loop;
    if coalesce(cardinality(settled), 0) < cardinality(positions) then
      -- The others are scheduled or quarantined, and their keys are parked. Without an outcome there was no attempt.
      failed_at := clock_timestamp();
      due := array(select case when d.state = 'scheduled' then failed_at + d.delay * interval '1 millisecond' end
                     from unnest(states, delays) with ordinality as d (state, delay, n) order by d.n);
      with kept as (
        update inbox.waiting w
           set state = v.state, due_at = v.due_at, holds_key = v.holds and w.message_key is not null,
               put_off_until = case when v.outcome is null then v.due_at end,
               attempts = w.attempts + (v.outcome is not null and v.counts)::int,
               deferrals = case when v.outcome is null then w.deferrals when v.counts then 0 else w.deferrals + 1 end,
               last_failed_at = case when v.outcome is null then w.last_failed_at else failed_at end,
               last_code = case when v.outcome is null then w.last_code else v.code end,
               last_error = case when v.outcome is null then w.last_error else v.error end
          from unnest(slots, tokens, positions, states, due, holds, counts, outcomes, codes, errors) with ordinality
            as v (slot, token, position, state, due_at, holds, counts, outcome, code, error, n)
          join unnest(valid_slots, valid_tokens) as held (slot, token) on held.slot = v.slot and held.token = v.token
         where v.state is not null and w.position = any (array[v.position]) and w.queue = queue_name
           and w.state in ('ready', 'scheduled')
        returning w.position, w.state, v.n
      )
      select array_agg(k.position) as positions, array_agg(k.n) as verdicts,
             array_agg(k.position) filter (where k.state = 'quarantined') as quarantined,
             array_agg(groups[k.n]) filter (where k.state = 'quarantined') as groups,
             array_agg(shapes[k.n]) filter (where k.state = 'quarantined') as shapes
        into failed from kept k;
      insert into inbox.attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select w.position, w.digest, queue_name, v.outcome, w.tenant, w.producer, w.message_id, v.code, v.error, v.status,
             v.result, v.took_ms
        from unnest(positions, outcomes, codes, errors, statuses, results, took) with ordinality
          as v (position, outcome, code, error, status, result, took_ms, n)
       cross join lateral (select w.* from inbox.waiting w where w.position = v.position offset 0) w
       where v.n = any (failed.verdicts) and v.outcome is not null;
      if failed.quarantined is not null then
        perform inbox.quarantine_effects(failed.quarantined, failed.groups, failed.shapes);
      end if;
      perform inbox.park_keys(failed.positions);
      settled := settled || failed.positions;
    end if;
  end if;
  if cardinality(done_slots) > 0 then
    update inbox.slot s set leased_until = null, worker_id = null, taken_to = null
      from unnest(done_slots, done_tokens) as d (slot, token)
     where s.queue = queue_name and s.slot between low and high and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if coalesce(cardinality(settled), 0) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(p.position::text) from unnest(positions) as p (position)
           where settled is null or p.position <> all (settled));
end
$$;

create or replace function inbox.slots_of_others(queue_name text, passed text[])
returns smallint[]
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
begin
  -- By waiting_tenant, in the gaps between the passed names, as in look_past.
  return array(
    with effects as not materialized (
      select w.slot, w.tenant, coalesce(w.due_at, '-infinity') as due from inbox.waiting w
       where w.queue = queue_name and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
    ), gaps as materialized (
      select lag(p.name || chr(1), 1, '') over (order by p.name collate "C") as low, p.name as high
        from unnest(array_append(passed, null)) as p (name)
    )
    select n.slot::smallint from generate_series(0, 63) as n (slot)
     where (select true from gaps g
             where case when g.high is null
                        then (select true from effects e where e.slot = n.slot and e.tenant >= g.low and e.due <= looked_at
                               order by e.tenant, e.due limit 1)
                        else (select true from effects e where e.slot = n.slot and e.tenant >= g.low and e.tenant < g.high and e.due <= looked_at
                               order by e.tenant, e.due limit 1) end
             limit 1));
end
$$;

comment on function inbox.slots_of_others is 'The slots in which a tenant that is not passed over has an effect that is ready or due. Without this, a take would lock and search all 64 slots for as long as one tenant has a backlog.';

create or replace function inbox.unpack(queue_name text, most int)
returns int
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = auto
as $$
declare
  bundle record;
  digests uuid[];
  added uuid[];
  conflicts uuid[];
  in_conflict bigint[];
  unpacked integer := 0;
begin
  while unpacked < most loop
    -- Two relays may unpack at once. Nothing behind a bundle that is still there is handed out: see look.
    delete from inbox.effect_bundle b
     where b.queue = queue_name
       and b.position = (select f.position from inbox.effect_bundle f
                          where f.queue = queue_name order by f.position limit 1 for update skip locked)
    returning b.* into bundle;
    exit when not found;
    unpacked := unpacked + bundle.size;
    digests := array(
      select inbox.digest_of(queue_name, e.tenant, e.producer, e.id)
        from unnest(bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[])
             with ordinality as e (tenant, producer, id, n)
       order by e.n);
    with new as (
      insert into inbox.effect as f (digest, position, requested_at, fingerprint)
      select e.digest, bundle.position + e.n - 1, bundle.requested_at, coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), '')
        from unnest(digests, bundle.payloads::text[]) with ordinality as e (digest, payload, n)
       order by e.digest
      on conflict (digest) do nothing
      returning f.digest
    )
    select array_agg(new.digest) into added from new;
    conflicts := null;
    if cardinality(added) is distinct from bundle.size then
      -- Someone wrote such an id by hand. The same payload is the same effect, another one is not.
      conflicts := array(
        select e.digest from unnest(digests, bundle.payloads::text[]) as e (digest, payload)
         cross join lateral (select f.fingerprint from inbox.effect f where f.digest = e.digest offset 0) f
         where f.fingerprint <> coalesce(substr(sha256(decode(e.payload, 'base64')), 1, 16), ''));
    end if;
    insert into inbox.waiting
      (position, stored_at, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload)
    select bundle.position + e.n - 1, bundle.requested_at, e.digest, queue_name, inbox.slot_of(e.key, e.digest), e.tenant,
           e.producer, e.id, e.key, e.type, coalesce(e.time, inbox.iso_time(bundle.requested_at)), e.headers,
           decode(e.payload, 'base64')
      from unnest(digests, bundle.tenants::text[], bundle.producers::text[], bundle.ids::text[], bundle.keys::text[],
                  bundle.types::text[], bundle.times::text[], bundle.headers::text[], bundle.payloads::text[])
             with ordinality as e (digest, tenant, producer, id, key, type, time, headers, payload, n)
     where cardinality(added) = bundle.size or e.digest = any (added) or e.digest = any (conflicts);
    if cardinality(conflicts) > 0 then
      in_conflict := array(
        select w.position from inbox.waiting w
         where w.position between bundle.position and bundle.position + bundle.size - 1 and w.digest = any (conflicts));
      perform inbox.quarantine_conflicts(in_conflict);
    end if;
  end loop;
  return unpacked;
end
$$;

create or replace function inbox.follow_clock(queue_name text, lease_ms int)
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  looked_at timestamptz;
  gone_back interval;
  latest timestamptz;
begin
  for round in 1..2 loop
    looked_at := clock_timestamp();
    select max(greatest(s.taken_at, s.next_at, s.whole_at)) - looked_at into gone_back
      from inbox.slot s where s.queue = queue_name;
    if coalesce(gone_back, '0') < interval '1 second' then
      return;
    end if;
    -- Another worker may have done the rest in the meantime, so look once more under the lock.
    perform from inbox.slot s where s.queue = queue_name order by s.slot for no key update;
  end loop;
  -- Citus may have no generic plan for the rest.
  perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
  -- Leases that were taken after the clock went back are not longer than they should be.
  latest := looked_at + lease_ms * interval '1 millisecond';
  update inbox.slot s set leased_until = b.leased_until
    from (select o.slot, o.leased_until - gone_back as leased_until from inbox.slot o
           where o.queue = queue_name and o.leased_until > latest offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update inbox.slot s
     set taken_at = b.taken_at, whole_at = '-infinity', due_from = '-infinity', next_due = '-infinity', next_at = looked_at
    from (select o.slot, o.taken_at - gone_back as taken_at from inbox.slot o where o.queue = queue_name offset 0) b
   where s.queue = queue_name and s.slot = b.slot;
  update inbox.waiting w set due_at = b.due_at
    from (select o.position, o.due_at - gone_back as due_at from inbox.waiting o
           where o.queue = queue_name and o.state = 'scheduled' for update skip locked) b
   where w.position = b.position;
  update inbox.parked_key k set due_at = b.due_at
    from (select o.tenant, o.message_key, o.due_at - gone_back as due_at from inbox.parked_key o
           where o.queue = queue_name and o.due_at < 'infinity' for no key update) b
   where k.queue = queue_name and k.tenant = b.tenant and k.message_key = b.message_key;
  update inbox.worker w set lease_until = b.lease_until
    from (select o.id, o.source, o.lease_until - gone_back as lease_until from inbox.worker o
           where o.queue = queue_name and o.lease_until > latest for no key update) b
   where w.queue = queue_name and w.id = b.id and w.source = b.source;
end
$$;

create or replace function inbox.line_of(tenant text, message_key text, at_position bigint) returns bigint
language sql immutable parallel safe
return coalesce(hashtextextended((tenant || chr(1) || message_key) collate "C", 0), at_position);

comment on function inbox.line_of is 'Names the rows that must stay in order: those of one tenant and key. A row without a key is a line of its own. It is a hash, so that a slot keeps no key that an erasure would have to find.';

create or replace function inbox.has_more(
  queue_name text, slot_number smallint, busy bigint[], hand bigint[], from_time timestamptz, from_position bigint
)
returns bool
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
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
        and inbox.line_of(k.tenant, k.message_key, 0) <> all (busy)
      order by k.due_at limit 1),
    (select true from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number and c.position <> all (hand) limit 1),
    false);
end
$$;

comment on function inbox.has_more is 'Whether a top-up has anything to do in a slot, beside the rows in hand. It takes no lock, so a take that finds nothing writes nothing. Ready rows of busy lines count until pass_over has moved from_position past them.';

create or replace function inbox.passed_from(passed_to bigint, passed_lines bigint[], passed_at bigint[], busy bigint[])
returns bigint
language plpgsql immutable
set jit = off
as $$
begin
  return least(coalesce(passed_to, 0), (select min(p.at) from unnest(passed_lines, passed_at) as p (line, at) where p.line <> all (busy)));
end
$$;

comment on function inbox.passed_from is 'The first position at which a slot can have a ready row of a line that is not busy, by the marks that pass_over keeps.';

create or replace function inbox.pass_over(
  queue_name text, slot_number smallint, busy bigint[], from_position bigint, arrived bigint
)
returns bigint
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  own_xid constant xid8 := pg_catalog.pg_current_xact_id();
  most_rows constant integer := 100000;
  held inbox.slot;
  passed record;
  settled boolean;
  bundle bigint;
  rest bigint;
  start bigint;
  reach bigint;
begin
  select s.* into held from inbox.slot s where s.queue = queue_name and s.slot = slot_number;
  -- An open transaction may still commit a row behind a mark, and the next row of its key would then overtake it.
  settled := pg_snapshot_xmin(pg_current_snapshot()) >= held.next_passed_xmax;
  -- After that, because one of those transactions may have just committed a bundle, whose effects are not rows yet.
  select b.position into bundle from inbox.effect_bundle b where b.queue = queue_name order by b.position limit 1;
  rest := greatest(held.passed_to, from_position);
  start := greatest(inbox.passed_from(held.passed_to, held.passed_lines, held.passed_at, busy), from_position);
  reach := greatest(rest, case when settled then least(held.next_passed, bundle) end);
  -- Both by waiting_ready.
  reach := least(reach, (select w.position from inbox.waiting w
                          where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start)
                            and (w.slot, w.position) < (slot_number, reach)
                            and w.slot <= slot_number and inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy)
                          order by w.slot, w.position limit 1));
  select array_agg(l.line) as lines, array_agg(l.first) as firsts, sum(l.size) as size, max(l.last) as last into passed
    from (select r.line, min(r.position) as first, max(r.position) as last, count(*) as size
            from (select inbox.line_of(w.tenant, w.message_key, w.position) as line, w.position from inbox.waiting w
                   where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start)
                     and (w.slot, w.position) < (slot_number, reach) and w.slot <= slot_number
                   order by w.slot, w.position limit most_rows) r
           group by r.line) l;
  if passed.size = most_rows then
    reach := passed.last + 1;
  end if;
  -- A line that begins before the search keeps its mark. Any other begins where it was seen, or else not before the end of the search.
  with known as (
    select p.line, greatest(least(p.at, rest), from_position) as at from unnest(held.passed_lines, held.passed_at) as p (line, at)
  ), seen as (
    select p.line, p.at from unnest(passed.lines, passed.firsts) as p (line, at)
  ), marks as (
    select line, case when known.at < start then known.at else coalesce(seen.at, greatest(known.at, reach)) end as at
      from known full join seen using (line)
  )
  select array_agg(m.line), array_agg(m.at) into held.passed_lines, held.passed_at from marks m where m.at < greatest(rest, reach);
  -- A number above our own is from the server of a dump. Each value of the sequence stands for 1,024 positions.
  if arrived > 0 and coalesce(settled or held.next_passed_xmax > own_xid, true) then
    held.next_passed := arrived + 1024;
    held.next_passed_xmax := own_xid;
  end if;
  update inbox.slot s
     set passed_to = greatest(rest, reach), passed_lines = held.passed_lines, passed_at = held.passed_at,
         next_passed = held.next_passed, next_passed_xmax = held.next_passed_xmax
   where s.queue = queue_name and s.slot = slot_number;
  return reach;
end
$$;

comment on function inbox.pass_over is 'Where to begin the search for ready rows of lines that are not busy, in a slot that the caller has locked. It remembers how far it has come, and where each busy line begins. So the backlog of a key is not read at each take, and is found again once the key is free. arrived: as in take_spread_more.';

create or replace function inbox.advance_key(queue_name text, tenant_name text, key_name text)
returns bigint
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  looked_at timestamptz := clock_timestamp();
  head record;
  freed bigint;
begin
  -- Whoever changes a message of this key updates this row after it. Locked here, what is read below is still true when the
  -- row is written.
  perform from inbox.parked_key k
    where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for no key update skip locked;
  if not found then
    return null;
  end if;
  select w.state, w.due_at, w.source into head
    from inbox.waiting w
   where w.queue = queue_name and w.message_key = key_name and w.tenant between tenant_name and tenant_name
     and w.holds_key and w.state <> 'ready'
   order by w.tenant, w.position limit 1;
  if head.state = 'behind' then
    -- Up to the first message of another source, which another worker may have to take.
    with turned as (
      update inbox.waiting w set state = 'ready'
       where w.state || '' = 'behind' and w.position = any (array(
         select next.position
           from (select l.position, bool_and(l.state in ('behind', 'ready') and l.source = head.source) over (order by l.position) as free
                   from (select o.position, o.state, o.source from inbox.waiting o
                          where o.queue = queue_name and o.message_key = key_name and o.holds_key
                            and o.tenant between tenant_name and tenant_name
                          order by o.tenant, o.position limit 500) l) next
          where next.free))
      returning w.position
    )
    select min(turned.position) into freed from turned;
    update inbox.slot s set passed_to = freed
     where s.queue = queue_name and s.slot = inbox.slot_of(key_name, null) and s.passed_to > freed;
  elsif head.state is not null then
    update inbox.parked_key k set due_at = coalesce(head.due_at, 'infinity')
     where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name
       and (head.due_at is null or head.due_at > looked_at);
  elsif not exists (select from inbox.waiting w
                     where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
    -- Whoever stores a message behind the key holds the row "for key share" until the commit.
    perform from inbox.parked_key k
      where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name for update skip locked;
    if found and not exists (
      select from inbox.waiting w
       where w.queue = queue_name and w.message_key = key_name and w.tenant = tenant_name and w.holds_key) then
      delete from inbox.parked_key k
       where k.queue = queue_name and k.tenant = tenant_name and k.message_key = key_name;
    end if;
  end if;
  return freed;
end
$$;

create or replace function inbox.look_past(
  queue_name text, slot_number smallint, most int, from_position bigint, from_time timestamptz, sources text[],
  busy bigint[], hand bigint[], skip_to bigint,
  out positions bigint[], out first_ready bigint, out first_due timestamptz
)
returns record
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at timestamptz := clock_timestamp();
  later timestamptz := looked_at + interval '10 seconds';
  start bigint := from_position;
  free_from bigint := coalesce(skip_to, from_position);
  freed bigint;
  keys integer := 0;
  -- Each parked key costs three statements, so not many more are moved on than can be taken.
  most_keys constant integer := least(500, greatest(32, 2 * most));
  parked record;
  seen record;
  blocked bigint[];
  passed text[];
begin
  -- Effects have no sources. For them, the list names the tenants to pass over.
  if starts_with(queue_name, '>') then
    passed := sources;
    sources := null;
  end if;
  for parked in
    select k.tenant, k.message_key, k.due_at from inbox.parked_key k
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
       and k.due_at < 'infinity' and (busy is null or inbox.line_of(k.tenant, k.message_key, 0) <> all (busy))
     order by k.due_at limit most_keys
  loop
    -- Citus has no generic plan for some of the statements that move keys. The setting ends with this function.
    perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    freed := inbox.advance_key(queue_name, parked.tenant, parked.message_key);
    start := least(start, freed);
    free_from := least(free_from, freed);
    if sources is not null then
      -- It is the turn of another handler, which may not be running. The key is due again once that one takes the message.
      update inbox.parked_key k set due_at = later
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at <= looked_at
         and (select w.source <> all (sources) and w.state in ('ready', 'scheduled') from inbox.waiting w
               where w.queue = queue_name and w.message_key = parked.message_key and w.holds_key
                 and w.tenant between parked.tenant and parked.tenant
               order by w.tenant, w.position limit 1);
    end if;
  end loop;
  if keys = most_keys then
    -- Keys that could not move on make room for others.
    update inbox.parked_key k set due_at = looked_at
     where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= parked.due_at
       and k.due_at < 'infinity';
  end if;
  if start < from_position then
    first_ready := start;
  end if;
  if busy is not null then
    -- The marks must not pass the rows and the parked keys of busy lines, which the search leaves out.
    select least(first_ready, (select w.position from inbox.waiting w
                                where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start)
                                  and w.slot <= slot_number
                                order by w.slot, w.position limit 1)),
           least(first_due, (select w.due_at from inbox.waiting w
                              where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                                and w.due_at >= from_time and w.due_at <= looked_at
                              order by w.due_at limit 1),
                            (select k.due_at from inbox.parked_key k
                              where k.queue = queue_name and k.slot = slot_number and k.due_at >= from_time and k.due_at <= looked_at
                                and k.due_at < 'infinity'
                              order by k.due_at limit 1))
      into first_ready, first_due;
  end if;
  for round in 1..20 loop
    if passed is not null then
      -- As the next case. A key belongs to one tenant, so no effect overtakes another of its key. The marks are those of all tenants.
      -- By waiting_tenant, in the gaps between the passed names, so that their effects are not read. name || chr(1) is the next name.
      with effects as not materialized (
        select w.tenant, coalesce(w.due_at, '-infinity') as due, w.position from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
           and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
      ), gaps as (
        select lag(p.name || chr(1), 1, '') over (order by p.name collate "C") as low, p.name as high
          from unnest(array_append(passed, null)) as p (name)
      ), tenants as (
        select distinct t.tenant from gaps g
         cross join lateral (
           (select e.tenant from effects e where e.tenant >= g.low and e.tenant < g.high and e.due <= looked_at
             order by e.tenant, e.due limit most)
           union all
           (select e.tenant from effects e where e.tenant >= g.low and g.high is null and e.due <= looked_at
             order by e.tenant, e.due limit most)) t
      ), chosen as (
        select c.position from tenants t
         cross join lateral (
           (select e.position from effects e
             where e.tenant = t.tenant and e.due > '-infinity' and e.due >= from_time and e.due <= looked_at
             order by e.due, e.position limit most)
           union all
           -- The ready ones. With "due =", the planner could get the order from the primary key, and read the backlog.
           (select e.position from effects e where e.tenant = t.tenant and e.due <= '-infinity' and e.position >= free_from
             order by e.due, e.position limit most)) c
         where c.position < coalesce((select b.position from inbox.effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from inbox.waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
    elsif sources is null then
      -- In one snapshot with the first bundle, because an effect in it may have the same key, and goes first.
      with due as materialized (
        select w.position, w.due_at from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
           and w.due_at >= from_time and w.due_at <= looked_at
           and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
         order by w.due_at limit most
      ), ready as materialized (
        select w.position from inbox.waiting w
         where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, free_from) and w.slot <= slot_number
           and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
         order by w.slot, w.position limit most
      ), chosen as (
        select c.position from (select due.position from due union all select ready.position from ready) c
         where c.position < coalesce((select b.position from inbox.effect_bundle b where b.queue = queue_name
                                       order by b.position limit 1), 9223372036854775807)
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions, (select min(r.position) from ready r) as ready,
             (select min(d.due_at) from due d) as due
        into seen;
    else
      -- By waiting_source, so that the backlog of another source is not read. The marks are those of all sources.
      with chosen as (
        select c.position from unnest(sources) as s (name)
         cross join lateral (
           (select w.position from inbox.waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at >= from_time and w.due_at <= looked_at
               and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
             order by w.due_at limit most)
           union all
           (select w.position from inbox.waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at is null and w.position >= free_from
               and (busy is null or inbox.line_of(w.tenant, w.message_key, w.position) <> all (busy) and w.position <> all (hand))
             order by w.due_at, w.position limit most)) c
         order by 1 limit most
      )
      select (select array_agg(c.position) from chosen c) as positions,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
               order by w.slot, w.position limit 1) as ready,
             (select w.due_at from inbox.waiting w
               where w.queue = queue_name and w.slot = slot_number and w.state = 'scheduled'
                 and w.due_at >= from_time and w.due_at <= looked_at
               order by w.due_at limit 1) as due
        into seen;
      -- An earlier message of another source goes first, even if nothing has failed. So it begins to hold its key.
      -- One probe of waiting_key for each key. Only that index has "position + 0".
      update inbox.waiting w set holds_key = true
       where w.position = any (array(
         select e.position
           from (select o.tenant, o.message_key, max(o.position) as last from inbox.waiting o
                  where o.position = any (seen.positions) and o.state || '' = 'ready' and o.message_key || '' is not null
                  group by o.tenant, o.message_key) k
          cross join lateral (
            select o.position from inbox.waiting o
             where o.queue = queue_name and o.message_key = k.message_key and o.tenant = k.tenant
               and o.position + 0 >= start and o.position + 0 < k.last
               and o.state in ('ready', 'scheduled') and not starts_with(o.queue, '>')
               and o.state || '' = 'ready' and o.source <> all (sources) and not o.holds_key
             order by o.position + 0 offset 0) e))
         and not w.holds_key;
    end if;
    positions := seen.positions;
    first_ready := least(first_ready, seen.ready);
    first_due := least(first_due, seen.due);
    -- One probe of an index that is empty while nothing fails.
    if positions is null or not exists (select from inbox.waiting w where w.queue = queue_name and w.holds_key) then
      return;
    end if;
    perform pg_catalog.set_config('plan_cache_mode', 'auto', true);
    -- One probe of waiting_line for each key, which ends at the last chosen message, however long the line is.
    with lines as materialized (
      select o.tenant, o.message_key, array_agg(o.position) as chosen, max(o.position) as last
        from inbox.waiting o
       where o.position = any (positions) and o.message_key is not null
       group by o.tenant, o.message_key
    ), obstacles as materialized (
      select l.chosen,
             (select w.position from inbox.waiting w
               where w.queue = queue_name and w.message_key = l.message_key and w.holds_key
                 and w.tenant >= l.tenant and (w.tenant, w.position) < (l.tenant, l.last)
                 and (w.state <> 'ready' or w.source <> all (sources)) and w.position <> all (l.chosen)
               order by w.tenant, w.position limit 1) as position
        from lines l
    )
    select array_agg(c.position) into blocked
      from obstacles o cross join unnest(o.chosen) as c (position)
     where c.position > o.position;
    for parked in
      select distinct o.tenant, o.message_key from inbox.waiting o where o.position = any (positions) and o.holds_key::int = 1
    loop
      update inbox.parked_key k set due_at = looked_at
       where k.queue = queue_name and k.tenant = parked.tenant and k.message_key = parked.message_key
         and k.due_at > looked_at;
    end loop;
    if blocked is null then
      return;
    end if;
    -- Rows that a worker with an earlier lease still has in its transaction are left out, not waited for.
    with free as (
      select b.position from inbox.waiting b where b.position = any (blocked) for update skip locked
    ), turned as (
      update inbox.waiting w set state = 'behind', due_at = null, holds_key = true
       where w.position = any (array(select free.position from free))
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
$$;

comment on function inbox.look_past is 'What can be handled now in a slot that the caller has locked, of these sources or of all (null). For a destination, sources names the tenants to pass over. Null: nothing. Empty: there is more to look through. Messages whose key waits are moved behind it, once. If the caller leases the slot already, it names the lines that are busy and the rows in hand, and skip_to is the answer of pass_over. Otherwise these three are null.';

create or replace function inbox.ask_for_slots(queue_name text, sources text[], own_slots smallint[], taken_before timestamptz)
returns void
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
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

comment on function inbox.ask_for_slots is 'Marks the slots that another worker leases, and in which a message of these sources has waited for two seconds. That worker may not run their route, and its top-ups could keep the slot for good.';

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
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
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
  low constant smallint := coalesce(only_slot, 0);
  high constant smallint := coalesce(only_slot, 63);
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
        held.in_hand := '{}';
      end if;
      if free.slot = any (cancelled_in) then
        update inbox.slot s set in_hand = held.in_hand where s.queue = queue_name and s.slot = free.slot;
        perform inbox.finish_cancellations(queue_name, free.slot, held.lost);
      end if;
      -- Before the search: what was committed behind the next marks is visible by now, or is in a bundle. Effects are
      -- requested in transactions that may be open for long. Messages are stored in short ones, and these do not wait for
      -- the long ones.
      settled := coalesce(pg_snapshot_xmin(pg_current_snapshot()) >= held.next_xmax
                          or (not is_destination and held.next_at < started - interval '2 seconds'), true);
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

comment on function inbox.take_spread_more is 'Gives slots back, leases free ones that have work of these sources or of any (null), and returns what can be handled in them, in order within each slot, and at most slot_rows of each. The slots take turns, or with oldest_first, the slot with the oldest ready message comes first. A row of nulls: there is more to look through. It also tops up the slots that the worker leases and names as its own, with rows of lines that are not busy. hand: all its rows in these slots. busy_keys: tenant, chr(1) and key of each busy line, in busy_slots. served: the sources of all routes that share these leases. With null, the worker never gives way to the process of another route. only_slot: it searches no other slot. Null: all.';

create or replace function inbox.take_spread(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], sources text[], slot_rows int, oldest_first bool
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text
)
language plpgsql
set jit = off
as $$
begin
  return query
    select * from inbox.take_spread_more(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, sources,
                                         slot_rows, oldest_first, '{}', '{}', 0, '{}', '{}', '{}', null, null);
end
$$;

comment on function inbox.take_spread is 'As take_spread_more, without top-ups.';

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
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set lock_timeout = 1000
set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  started timestamptz;
  minute_ago timestamptz;
  too_late timestamptz;
  oldest xid8;
  -- As in take_spread.
  arrived constant bigint := case when pg_catalog.pg_current_xact_id_if_assigned() is null
                                  then coalesce(pg_catalog.pg_sequence_last_value('inbox.position'::regclass), 0) else 0 end;
  low constant smallint := coalesce(only_slot, 0);
  high constant smallint := coalesce(only_slot, 63);
  seen record;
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
      -- As in take_spread, this is read before any slot is searched.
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
        select f.slot, f.has_suspects, w.place, w.position, w.bytes
          from free f
         cross join lateral (
           select w.ctid as place, w.position, octet_length(w.headers) + coalesce(octet_length(w.payload), 0) as bytes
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
      -- As in take_spread, bundles are unpacked when little is left, and thousands of effects at once.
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
    -- The marks move as in take_spread. Nothing is due in these slots, and a hand begins with the first ready effect of its slot.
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
      from inbox.take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, passed,
                             slot_rows, oldest_first) t;
end
$$;

comment on function inbox.take_effects_spread_in is 'As take_spread, for a destination. Takes the ready effects of all slots with four statements. Calls take_spread if it meets anything else: a retry or delay that is due, a held key, a cancellation, a lease that ran out, or another relay. only_slot: the four statements read no other slot. Null: all. may_have_deadline: if false, deadlines has no row for the effect.';

create or replace function inbox.take_effects_spread(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], passed text[], slot_rows int, oldest_first bool
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text,
  may_have_deadline bool
)
language plpgsql
set jit = off
as $$
begin
  return query
    select * from inbox.take_effects_spread_in(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                               passed, slot_rows, oldest_first, null);
end
$$;

comment on function inbox.take_effects_spread is 'As take_effects_spread_in, in all slots.';

create or replace function inbox.take_effects_spread_more(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], passed text[], slot_rows int, oldest_first bool, own_slots smallint[], own_tokens bigint[],
  take_number bigint, hand bigint[], busy_slots smallint[], busy_keys text[], in_turn bool
)
returns table (
  slot smallint, token text, suspect bool, expired bool, waited_ms float8, "position" text, digest text, attempts int,
  deferrals int, tenant text, producer text, message_id text, message_key text, message_type text, message_time text,
  headers text, payload_hex text, payload_key_id text, fingerprint text, fingerprint_mode text, source text, last_code text,
  may_have_deadline bool
)
language plpgsql
set jit = off
as $$
declare
  handed integer := 0;
begin
  if not in_turn then
    return query
      select * from inbox.take_effects_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                              passed, slot_rows, oldest_first);
    get diagnostics handed = row_count;
  end if;
  return query
    select t.*, true
      from inbox.take_spread_more(queue_name, worker, lease_ms, case when in_turn then most_slots else 0 end, most_rows - handed, most_bytes,
                                  done_slots, done_tokens, passed, slot_rows, oldest_first, own_slots, own_tokens, take_number, hand,
                                  busy_slots, busy_keys, null, null) t;
end
$$;

comment on function inbox.take_effects_spread_more is 'As take_spread_more, for a destination. With in_turn, free and leased slots take turns. Otherwise the free ones come first, because take_effects_spread takes from them with fewer statements.';

create or replace function inbox.raise_sequences()
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  newest_xid constant xid8 := pg_catalog.pg_snapshot_xmax(pg_catalog.pg_current_snapshot());
  foreign_xid constant xid8 := (newest_xid::text::numeric + 100000)::text::xid8;
  last_position bigint;
  used record;
begin
  -- A role without the documented rights must still get to inbox doctor, which names the missing ones.
  if pg_catalog.current_setting('transaction_read_only')::boolean
     or not pg_catalog.has_table_privilege('inbox.waiting', 'insert')
     or not (select bool_and(pg_catalog.has_table_privilege('inbox.' || name, 'select'))
               from unnest(array['retention_guard', 'slot', 'waiting', 'effect', 'effect_bundle', 'quarantine', 'decision', 'replay',
                                 'position', 'lease', 'quarantine_id_seq', 'decision_id_seq', 'replay_id_seq']) as name) then
    return;
  end if;
  -- Small tables, and the ends of primary keys.
  select g.mark, case when g.closed_at is not null then 1 end as generation, s.lease, s.next_xmax,
         greatest(s.position, (select max(w.position) from inbox.waiting w),
                  (select max(b.position) from inbox.effect_bundle b)) as position,
         (select max(q.id) from inbox.quarantine q) as quarantine, (select max(d.id) from inbox.decision d) as decision,
         (select max(r.id) from inbox.replay r) as replay
    into used
    from inbox.retention_guard g,
         (select max(l.lease_token) as lease, max(l.next_xmax::text::numeric)::text::xid8 as next_xmax,
                 nullif(max(greatest(l.ready_from, l.next_ready, l.taken_to, l.suspect_to, l.next_passed - 1)), 0) as position
            from inbox.slot l) s;
  -- Before the mark: a claim reads the generation only if there is a mark.
  perform inbox.raise_sequence('inbox.generation', used.generation);
  if used.mark > coalesce(pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass), 0) then
    -- Locked as in publish_horizon.
    select g.mark into used.mark from inbox.retention_guard g for share;
    perform inbox.raise_sequence('inbox.horizon_mark', used.mark);
  end if;
  -- Each value of the sequence stands for 1,024 positions.
  last_position := pg_catalog.pg_sequence_last_value('inbox.position'::regclass) + 1023;
  if last_position is null or used.position > last_position then
    select greatest(used.position, (select max(e.position) from inbox.effect e), (select max(q.position) from inbox.quarantine q))
      into last_position;
    perform inbox.raise_sequence('inbox.position', (last_position - 1) / 1024 * 1024 + 1);
  end if;
  perform inbox.raise_sequence('inbox.lease', used.lease), inbox.raise_sequence('inbox.quarantine_id_seq', used.quarantine),
          inbox.raise_sequence('inbox.decision_id_seq', used.decision), inbox.raise_sequence('inbox.replay_id_seq', used.replay);
  -- Transaction ids of the old server: the marks of these slots would not move until this server has come as far.
  if used.next_xmax > foreign_xid then
    update inbox.slot s set next_xmax = newest_xid where s.next_xmax > foreign_xid;
  end if;
end
$$;

create or replace function inbox.look_again(positions bigint[])
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  looked_at timestamptz;
  parked record;
begin
  -- Everyone who locks several slots does so in this order.
  perform from inbox.slot s
    where (s.queue, s.slot) in (select w.queue, w.slot from inbox.waiting w where w.position = any (positions))
    order by s.queue, s.slot for no key update;
  looked_at := clock_timestamp();
  update inbox.slot s
     set ready_from = least(s.ready_from, moved.first), next_ready = least(s.next_ready, moved.first),
         due_from = least(s.due_from, moved.due), next_due = least(s.next_due, moved.due),
         passed_to = case when s.passed_to > moved.first then moved.first else s.passed_to end
    from (select w.queue, w.slot, min(w.position) filter (where w.state = 'ready') as first, min(w.due_at) as due
            from inbox.waiting w where w.position = any (positions) group by w.queue, w.slot) moved
   where s.queue = moved.queue and s.slot = moved.slot;
  for parked in
    select distinct w.queue, w.tenant, w.message_key from inbox.waiting w
     where w.position = any (positions)
       and (select k.due_at from inbox.parked_key k
             where k.queue = w.queue and k.tenant = w.tenant and k.message_key = w.message_key) > looked_at
  loop
    update inbox.parked_key k set due_at = looked_at
     where k.queue = parked.queue and k.tenant = parked.tenant and k.message_key = parked.message_key and k.due_at > looked_at;
  end loop;
end
$$;

create or replace function inbox.renew_effects(digests uuid[], families uuid[], reserved uuid[], counted_at timestamptz, lifetime bigint)
returns text[]
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  expires constant timestamptz := now_at + lifetime * interval '1 millisecond';
  answers text[] := '{}';
  queued bigint[] := '{}';
  positions bigint[];
  h inbox.inbox_history;
  w inbox.waiting;
  f inbox.effect;
  new_slot smallint;
  last_outcome text;
begin
  while lifetime is not null loop
    begin
      -- A relay locks slots and then rows. In the other order, look_again below would deadlock with it.
      perform from inbox.slot s
        where (s.queue, s.slot) in (select o.consumer, inbox.slot_of(o.message_key, o.digest) from inbox.inbox_history o where o.digest = any (digests)
                                    union all
                                    select o.queue, o.slot from inbox.waiting o
                                     where o.position = any (array(select e.position from inbox.effect e where e.digest = any (digests))))
        order by s.queue, s.slot for no key update;
      -- The first two as in resend_effects.
      perform from inbox.inbox_history o where o.digest = any (digests) for update nowait;
      perform from inbox.effect o where o.digest = any (digests) for update nowait;
      positions := array(select o.position from inbox.effect o where o.digest = any (digests));
      perform from inbox.waiting o where o.position = any (positions) for no key update nowait;
      exit;
    exception when lock_not_available then
      -- An application's open transaction may have cancelled one of them. All locks are released here, so that no relay waits for it too.
      perform pg_sleep(0.2);
    end;
  end loop;
  for n in 1 .. cardinality(digests) loop
    select o.* into f from inbox.effect o where o.digest = digests[n];
    select o.* into w from inbox.waiting o where o.position = f.position;
    select o.* into h from (select * from inbox.inbox_history o where o.digest = digests[n] offset 0) o order by o.handled_at desc limit 1;
    select a.outcome into last_outcome from inbox.attempt a where a.digest = digests[n] order by a.at desc limit 1;
    answers[n] := case when w.state in ('ready', 'scheduled', 'behind') and w.expires_at <= counted_at and w.source = '' then 'queued'
                       when w.state <> 'discarded' then 'waiting'
                       when h.outcome is distinct from 'expired' or f.requested_at > h.handled_at or last_outcome <> 'expired' then 'reused'
                       when h.expires_at > counted_at then 'later'
                       when h.headers is null then 'erased'
                       else 'queued' end;
    continue when lifetime is null or answers[n] <> 'queued';
    if w.position is not null then
      update inbox.waiting o set expires_at = expires where o.position = w.position;
      insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code, result)
      values (now_at, w.position, w.digest, w.queue, 'failed', w.tenant, w.producer, w.message_id, 'renewed', 'not accepted');
      continue;
    end if;
    if f.position is null then
      -- The cleanup has deleted its id.
      f.position := inbox.position_in(inbox.new_positions(1), 1);
      insert into inbox.effect (digest, position, requested_at, fingerprint, is_declared) values (h.digest, f.position, now_at, h.fingerprint, true);
      perform inbox.restore_key(h.digest, families[n], reserved[n], h.shares_id);
    end if;
    -- A cancellation whose snapshot is older than this renewal fails on that row.
    update inbox.inbox_history o set outcome = o.outcome where o.digest = h.digest;
    -- Every release takes an effect with such an attempt for ended.
    delete from inbox.attempt a where a.digest = h.digest and a.outcome = 'expired';
    last_outcome := case when h.may_have_arrived then 'ambiguous' else 'failed' end;
    insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id, code, result)
    values (now_at, f.position, h.digest, h.consumer, last_outcome, h.tenant, h.producer, h.message_id, 'renewed', 'not accepted');
    new_slot := inbox.slot_of(h.message_key, h.digest);
    -- It gets its old position and holds its key, so that it goes before the later effects that still wait.
    insert into inbox.waiting
      (position, queue, slot, state, holds_key, due_at, expires_at, digest, tenant, producer, message_id, message_key, message_type,
       message_time, headers, payload, payload_key_id, fingerprint, fingerprint_mode)
    values (f.position, h.consumer, new_slot, 'scheduled', h.message_key is not null, now_at, expires, h.digest, h.tenant, h.producer,
            h.message_id, h.message_key, h.message_type, h.message_time, h.headers, h.payload, h.payload_key_id, h.fingerprint,
            nullif(h.fingerprint_mode, ''));
    queued := queued || f.position;
  end loop;
  if cardinality(queued) > 0 then
    perform inbox.look_again(queued);
    perform inbox.park_keys(queued);
  end if;
  return answers;
end
$$;

create or replace function inbox.hold(
  queue_name text, lock_timeout_ms int, positions bigint[], slots smallint[], tokens bigint[]
)
returns text
language plpgsql
set lock_timeout = 0
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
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
       and s.slot between (select min(n) from unnest(slots) as n) and (select max(n) from unnest(slots) as n)
       and (s.slot, s.lease_token) in (select * from unnest(slots, tokens))
       for key share
  ), locked as materialized (
    select w.position from inbox.waiting w
     where w.position = any (array(select c.position from unnest(positions, slots, tokens) as c (position, slot, token)
                                     join valid v on v.slot = c.slot and v.lease_token = c.token))
       and w.state || '' in ('ready', 'scheduled')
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
$$;

create or replace function inbox.look_for(
  queue_name text, slot_number smallint, most int, from_position bigint, from_time timestamptz, sources text[],
  out positions bigint[], out first_ready bigint, out first_due timestamptz
)
returns record
language sql
as $$
  select * from inbox.look_past(queue_name, slot_number, most, from_position, from_time, sources, null, null, null)
$$;

comment on function inbox.look_for is 'As look_past, for a slot of which nothing is in hand.';

create or replace function inbox.with_work(queue_names text[], from_marks bool)
returns setof text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  looked_at timestamptz := clock_timestamp();
  oldest xid8 := pg_snapshot_xmin(pg_current_snapshot());
begin
  return query
    select q.name
      from unnest(queue_names) as q (name)
     where exists (select from inbox.effect_bundle b where b.queue = q.name offset 0)
        or exists (select from inbox.cancellation c where c.queue = q.name offset 0)
        or (not from_marks and exists (select from inbox.waiting w where w.queue = q.name and w.state = 'ready' offset 0))
        or ((from_marks or exists (select from inbox.waiting w where w.queue = q.name and w.state = 'scheduled' offset 0)
                        or exists (select from inbox.parked_key k where k.queue = q.name and k.due_at < 'infinity' offset 0))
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
                       and ((select true from inbox.waiting w
                              where w.queue = q.name and w.state = 'ready' and (w.slot, w.position) >= (s.slot, s.ready_from)
                                and w.slot <= s.slot
                              order by w.slot, w.position limit 1)
                         or inbox.marks_can_move(q.name, s.next_at, s.next_xmax, s.taken_at, looked_at, oldest)
                         or s.whole_at < looked_at - interval '1 minute')))))
        -- The clock went back, so nobody knows what is due.
        or exists (select from inbox.slot s where s.queue = q.name and s.whole_at > looked_at);
end
$$;
`)];
