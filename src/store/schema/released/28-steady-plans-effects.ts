/** The functions of the step `steady-plans` that request, unpack and settle effects. */
export const steadyEffects: string = `
create or replace function inbox.send(
  proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[],
  times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[],
  lifetimes bigint[], strict boolean)
returns text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  requested_at timestamptz := clock_timestamp();
  blocks bigint[];
  added uuid[];
  conflict uuid;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  blocks := inbox.new_positions(cardinality(digests));
  with new as (
    insert into inbox.effect as f (digest, position, fingerprint)
    select e.digest, inbox.position_in(blocks, e.n), e.fingerprint
      from unnest(digests, fingerprints) with ordinality as e (digest, fingerprint, n)
     order by e.digest
    on conflict (digest) do nothing
    returning f.digest
  )
  select array_agg(new.digest) into added from new;
  if added is not null then
    insert into inbox.waiting
      (position, queue, slot, state, holds_key, due_at, expires_at, digest, tenant, producer, message_id, message_key,
       message_type, message_time, headers, payload, payload_key_id)
    select inbox.position_in(blocks, e.n), e.queue, inbox.slot_of(e.key, e.digest),
           case when e.delay is null then 'ready' else 'scheduled' end, e.delay is not null and e.key is not null,
           requested_at + e.delay * interval '1 millisecond', requested_at + e.lifetime * interval '1 millisecond',
           e.digest, e.tenant, e.producer, e.id, e.key, e.type,
           coalesce(e.time, inbox.iso_time(requested_at + coalesce(e.delay, 0) * interval '1 millisecond')),
           e.headers, e.payload, e.key_id
      from unnest(queues, digests, tenants, producers, ids, keys, types, times, header_texts, payloads, key_ids, delays,
                  lifetimes) with ordinality
        as e (queue, digest, tenant, producer, id, key, type, time, headers, payload, key_id, delay, lifetime, n)
     where cardinality(added) = cardinality(digests) or e.digest = any (added);
    if cardinality(added) = cardinality(digests) then
      return null;
    end if;
  end if;
  if strict then
    select e.digest into conflict
      from unnest(digests, fingerprints) as e (digest, fingerprint)
     where e.fingerprint <> (select f.fingerprint from inbox.effect f where f.digest = e.digest) limit 1;
    if conflict is not null then
      raise exception 'An effect was requested before with another payload.'
        using errcode = '23505', detail = 'effect ' || conflict;
    end if;
  end if;
  return (
    select json_agg(json_build_array(replace(e.digest::text, '-', ''), encode(f.fingerprint, 'hex')))
      from unnest(digests) as e (digest)
      left join lateral (select f.fingerprint from inbox.effect f where f.digest = e.digest offset 0) f on true
     where added is null or e.digest <> all (added));
end
$function$;

create or replace function inbox.unpack(queue_name text, most integer)
returns integer
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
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
$function$;

create or replace function inbox.deadlines(positions bigint[], suspects bigint[])
returns table (effect text, left_ms float8, tried_ms float8, unclear boolean)
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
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
                          and a.at >= coalesce(decided.at, '-infinity') offset 0);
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

create or replace function inbox.quarantine_effects(positions bigint[], groups text[], shapes text[])
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  -- Taken first: on Citus the statement below runs on another server, which has numbers of its own.
  ids bigint[] := array(select nextval('inbox.quarantine_id_seq') from generate_series(1, cardinality(positions)));
begin
  insert into inbox.quarantine as q
    (id, position, digest, first_failed_at, attempts, payload_bytes, queue, tenant, producer, message_id, message_key,
     message_type, fingerprint, fingerprint_mode, code, error, error_shape, error_group, previous_id)
  overriding system value
  select v.id, w.position, w.digest, coalesce(tried.first_at, clock_timestamp()), tried.attempts,
         greatest(coalesce(octet_length(w.payload), 0) - case when w.payload_key_id is null then 0 else 29 end, 0),
         w.queue, w.tenant, w.producer, w.message_id, w.message_key, w.message_type, coalesce(w.fingerprint, f.fingerprint, ''),
         'b', coalesce(w.last_code, ''), coalesce(w.last_error, ''), v.shape, v.name,
         (select max(p.id + 0) from inbox.quarantine p where p.digest = w.digest and p.position = w.position)
    from unnest(ids, positions, groups, shapes) as v (id, position, name, shape)
   cross join lateral (select w.* from inbox.waiting w where w.position = v.position offset 0) w
    left join lateral (select f.fingerprint from inbox.effect f where f.digest = w.digest offset 0) f on true
    left join lateral (select count(*)::int as attempts, min(a.at) as first_at from inbox.attempt a
                        where a.digest = w.digest and a.position = w.position) tried on true
   order by w.position
  on conflict (digest, fingerprint) where status = 'open' and digest is not null
  do update set deliveries = least(q.deliveries, 2147483646) + 1, last_failed_at = excluded.last_failed_at;
  -- What was quarantined before with the same body needs no second one.
  delete from inbox.waiting w
   where w.position = any (positions)
     and not exists (select from inbox.quarantine q where q.position = any (array[w.position]) and q.status = 'open'
                      order by q.position offset 0);
end
$function$;

create or replace function inbox.close_entry(at_position bigint, decided text, why text)
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  now_at constant timestamptz := clock_timestamp();
  entry record;
  decision bigint;
begin
  select q.id, q.queue, q.producer into entry from inbox.quarantine q
   where q.position = any (array[at_position]) and q.status = 'open' order by q.position;
  insert into inbox.decision (kind, queue, decided_by, reason, subject, matched, done, finished_at)
  values (decided, entry.queue, entry.producer, why, jsonb_build_object('id', entry.id::text), 1, 1, now_at)
  returning id into decision;
  update inbox.quarantine q
     set status = case when decided = 'discard' then 'discarded' else 'retried' end, decision_id = decision, decided_at = now_at
   where q.id = entry.id;
end
$function$;

create or replace function inbox.lock_unsent(
  proof text, queue_name text, identity uuid, bundled_id text, out standing text, out unclear boolean, out is_lost boolean,
  out effect record)
returns record
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  at_position bigint;
  is_sent boolean;
begin
  if proof <> transaction_timestamp()::text then
    raise exception 'Two statements ran in two transactions.' using errcode = '25P01';
  end if;
  if bundled_id is not null and not exists (select from inbox.effect f where f.digest = identity) then
    perform inbox.unbundle(queue_name, identity, bundled_id);
  end if;
  select f.position into at_position from inbox.effect f where f.digest = identity;
  if not found then
    standing := 'unknown';
    return;
  end if;
  begin
    -- The first round has no lock. A relay that records its outcomes would wait for it.
    for round in 1..2 loop
      if round = 2 then
        -- In the order in which decisions lock them.
        perform from inbox.quarantine q where q.position = any (array[at_position]) and q.status = 'open' order by q.position for update;
        perform from inbox.waiting w where w.position = at_position for update;
      end if;
      select w.* into effect from inbox.waiting w where w.position = at_position and w.state <> 'discarded';
      standing := case when found then 'locked' else 'ended' end;
      exit when standing = 'ended';
      if at_position = any (inbox.hand_of(queue_name, effect.slot)) then
        standing := 'in-hand';
        raise exception 'Releases the locks.' using errcode = 'TI001';
      end if;
    end loop;
    if standing = 'locked' and (effect.state = 'ready' or effect.due_at <= clock_timestamp())
       and pg_catalog.current_setting('transaction_isolation') not in ('read committed', 'read uncommitted') then
      -- This snapshot does not show a newer lease. Locking the slot fails if there is one.
      begin
        perform from inbox.slot s where s.queue = queue_name and s.slot = effect.slot for share nowait;
        raise exception 'Releases the lock.' using errcode = 'TI001';
      exception
        when sqlstate 'TI001' then null;
        when lock_not_available then raise exception 'A relay is taking this effect.' using errcode = '40001';
      end;
    end if;
  exception when sqlstate 'TI001' then
    return;
  end;
  is_lost := exists (select from inbox.slot s where s.queue = queue_name and s.slot = effect.slot and at_position = any (s.lost));
  select bool_or(a.outcome = 'sent'), is_lost or coalesce(bool_or(inbox.is_unclear(a.outcome, a.code, a.result)), false)
    into is_sent, unclear
    from inbox.attempt a where a.digest = identity;
  if is_sent then
    standing := 'sent';
  end if;
end
$function$;

create or replace function inbox.settle(
  queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[],
  states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[], errors text[],
  statuses integer[], results text[], took integer[], groups text[], shapes text[])
returns text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  valid_slots smallint[];
  valid_tokens bigint[];
  settled bigint[];
  removed_position bigint;
  failed_at timestamptz;
  due timestamptz[];
  failed record;
begin
  -- By the token as well: one relay may report outcomes of a lease that it lost and of the one it has now.
  select array_agg(l.slot), array_agg(l.lease_token) into valid_slots, valid_tokens
    from (select s.slot, s.lease_token from inbox.slot s
           where s.queue = queue_name
             and (s.slot, s.lease_token) in (select * from unnest(slots || done_slots, tokens || done_tokens))
           order by s.slot
             for no key update) l;
  if cardinality(positions) > 0 then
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
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if coalesce(cardinality(settled), 0) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(p.position::text) from unnest(positions) as p (position)
           where settled is null or p.position <> all (settled));
end
$function$;
`;
