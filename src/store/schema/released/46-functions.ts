import { step, type Step } from "../step.ts";

/** Released with 0.11.0. */
export const functionSteps = (): readonly Step[] => [step("functions-0.11.0", [], `
create or replace function inbox.cancel_expired(queue_name text, identity uuid, who text)
returns boolean
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
begin
  -- A role needs no privileges on the history unless the destination has one.
  if not exists (select from inbox.declared_route d where d.consumer = queue_name and d.keeps_effects is not null) then
    return false;
  end if;
  update inbox.inbox_history h set outcome = 'cancelled', ended_by = who where h.digest = identity and h.outcome = 'expired';
  return found;
end
$$;

comment on function inbox.cancel_expired is 'Marks an effect that has expired as cancelled in its history, so that no renewal sends it. Returns whether there was one. A renewal may have committed just before, so look at the effect again then.';

create or replace function inbox.keep_effects(positions bigint[], outcomes text[], who text, is_lost bool)
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  ended_at timestamptz := clock_timestamp();
  e record;
begin
  -- Row by row, because Citus has no generic plan for an insert that selects.
  for e in
    select w.*, case when v.outcome = 'rejected' then 'discarded' else v.outcome end as outcome,
           case when v.outcome = 'rejected' then 'the relay, because its endpoint is gone' else who end as ended_by, keeper.source as keeper,
           coalesce(w.fingerprint, (select f.fingerprint from inbox.effect f where f.digest = w.digest), '') as print,
           (select k.shares_id from inbox.effect_key k where k.digest = w.digest) as shares_id,
           case when v.outcome = 'sent' or is_lost then true
                else exists (select from inbox.attempt a
                              where a.digest = w.digest and inbox.is_unclear(a.outcome, a.code, a.result) offset 0) end as may_have_arrived
      from unnest(positions, outcomes) as v (position, outcome)
     cross join lateral (select w.* from inbox.waiting w where w.position = v.position offset 0) w
     -- Consumers may share a destination, and each decides for its own effects and those of its corrections. The effects of a
     -- producer that is not a consumer enter the longest history.
     cross join lateral (select d.source, d.keeps_effects from inbox.declared_route d
                          where d.consumer = w.queue
                            and (d.producer in (w.producer, split_part(w.producer, '#', 1))
                                 or d.keeps_effects and not exists (select from inbox.retention r where r.consumer = w.producer offset 0))
                          order by d.producer in (w.producer, split_part(w.producer, '#', 1)) desc, d.keeps_effects desc,
                                   d.history_ms desc limit 1) keeper
     where keeper.keeps_effects and w.source <> '(resend)'
     order by w.position
  loop
    ended_at := ended_at + interval '1 microsecond';
    if e.outcome = 'expired' then
      -- A renewal may have extended it just too late. The next one must find it.
      e.expires_at := least(e.expires_at, ended_at);
    end if;
    -- The row is there if the effect was requested again after the cleanup had deleted its id. What was erased stays erased.
    insert into inbox.inbox_history as h
      (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time,
       handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id)
    values (e.digest, ended_at, e.outcome, e.queue, e.keeper, e.tenant, e.producer, e.message_id, e.message_key, e.message_type,
            e.message_time, '', coalesce(e.fingerprint_mode, ''), e.print, e.payload_key_id, e.headers, e.payload, e.expires_at, e.ended_by,
            e.may_have_arrived, e.shares_id)
    on conflict (digest, source, fingerprint) do update
       set handled_at = excluded.handled_at, outcome = excluded.outcome, expires_at = excluded.expires_at, ended_by = excluded.ended_by,
           may_have_arrived = excluded.may_have_arrived, shares_id = excluded.shares_id,
           message_key = case when h.headers is not null then excluded.message_key end,
           message_type = case when h.headers is not null then excluded.message_type end,
           message_time = case when h.headers is not null then excluded.message_time end,
           payload_key_id = case when h.headers is not null then excluded.payload_key_id end,
           headers = case when h.headers is not null then excluded.headers end,
           payload = case when h.headers is not null then excluded.payload end
     where excluded.outcome = 'sent' or h.outcome <> 'sent';
  end loop;
end
$$;

comment on function inbox.keep_effects is 'Adds effects that are ending to the histories of their destinations, in their order. Call it before their rows are deleted. Messages and resends are left out. is_lost: a relay has died with them in hand. The outcome rejected: the effect''s endpoint is gone.';

create or replace function inbox.cancel_by(proof text, queue_name text, identity uuid, bundled_id text, who text, is_person bool)
returns text
language plpgsql
set jit = off
as $$
declare
  seen record;
  effect inbox.waiting;
  new_id uuid;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  if seen.standing in ('ended', 'unknown') and inbox.cancel_expired(queue_name, identity, who) then
    seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  end if;
  effect := seen.effect;
  if effect.source = '(resend)' and not is_person then
    return 'already-sent';
  elsif seen.standing = 'in-hand' then
    new_id := gen_random_uuid();
    insert into inbox.cancellation (id, position, queue, slot, pending, tenant, message_key, cancelled_by, digest)
    values (new_id, effect.position, effect.queue, effect.slot, true, effect.tenant, effect.message_key, who, effect.digest);
  elsif seen.standing = 'locked' or effect.source = '(resend)' then
    perform inbox.withdraw_by(queue_name, effect.position, seen.is_lost, who);
    perform inbox.leave_to_relay(effect, false);
  end if;
  return case when seen.standing = 'unknown' then 'unknown'
              when seen.standing = 'sent' or effect.source = '(resend)' then 'already-sent'
              when seen.standing = 'in-hand' or seen.unclear then 'may-have-been-sent'
              else 'cancelled' end;
end
$$;

create or replace function inbox.deadlines(positions bigint[], suspects bigint[])
returns table (effect text, left_ms float8, tried_ms float8, unclear bool)
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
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
     cross join lateral (select max(r.at) as at from inbox.attempt r where r.digest = w.digest and r.code = 'renewed') renewed
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from inbox.quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)
                              and (a.at <= renewed.at) is not true) as first_at,
                  bool_or(inbox.is_unclear(a.outcome, a.code, a.result)) as unclear
             from inbox.attempt a
            -- A resend has its own time for retries.
            where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$$;

comment on function inbox.deadlines is 'For effects that were just taken: how much of their lifetime is left, how long ago their first attempt since the last decision or renewal began, and whether one may have arrived. Records an ambiguous attempt for suspects. No row: no lifetime and no attempt.';

create or replace function inbox.finish_cancellations(queue_name text, slot_number smallint, lost bigint[])
returns void
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  looked_at constant timestamptz := clock_timestamp();
  one record;
begin
  for one in select c.* from inbox.cancellation c where c.queue = queue_name and c.slot = slot_number loop
    if one.pending then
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

create or replace function inbox.replace_effect(
  proof text, queue_name text, identity uuid, bundled_id text, new_key text, new_type text, new_time text, new_headers text,
  new_payload bytea, new_key_id text, new_fingerprint bytea, delay bigint, lifetime bigint, cause uuid, own_cause uuid
)
returns text
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  seen record;
  effect inbox.waiting;
  now_at timestamptz;
  due timestamptz;
  expires timestamptz;
begin
  seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  -- The caller is told that it will never be sent, and may request another in its place.
  if seen.standing = 'ended' and not seen.unclear and inbox.cancel_expired(queue_name, identity, null) then
    seen := inbox.lock_unsent(proof, queue_name, identity, bundled_id);
  end if;
  effect := seen.effect;
  if effect.source = '(resend)' then
    return 'already-sent';
  elsif seen.standing in ('locked', 'in-hand') and new_key is not null and new_key is distinct from effect.message_key then
    return 'other-key';
  elsif seen.standing = 'unknown' then
    return 'unknown';
  elsif seen.standing = 'sent' then
    return 'already-sent';
  elsif seen.standing = 'in-hand' or seen.unclear then
    return 'may-have-been-sent';
  elsif seen.standing = 'ended'
     or exists (select from inbox.cancellation c
                 where c.queue = queue_name and c.slot = effect.slot and c.position = effect.position and c.pending) then
    return 'cancelled';
  elsif cause = any (effect.replaced_for) and own_cause <> all (effect.replaced_for) then
    -- Another version has done it for this message, and perhaps for later messages since.
    return 'replaced';
  end if;
  if cause is not null and own_cause <> all (coalesce(effect.replaced_for, '{}')) then
    effect.replaced_for := (array[cause, own_cause] || effect.replaced_for)[1:2000];
  end if;
  if effect.state = 'quarantined' then
    perform inbox.close_entry(effect.position, 'retry', 'The effect was replaced.');
  end if;
  now_at := clock_timestamp();
  due := now_at + coalesce(delay, 0) * interval '1 millisecond';
  expires := now_at + lifetime * interval '1 millisecond';
  new_time := coalesce(new_time, inbox.iso_time(due));
  -- Scheduled even without a delay: the marks of its slot may have passed its position.
  update inbox.waiting w
     set state = 'scheduled', due_at = due, expires_at = expires, holds_key = w.message_key is not null, attempts = 0,
         deferrals = 0, last_failed_at = null, last_code = null, last_error = null, message_type = new_type,
         message_time = new_time, headers = new_headers, payload = new_payload, payload_key_id = new_key_id,
         fingerprint = new_fingerprint, replaced_for = effect.replaced_for
   where w.position = effect.position;
  -- None of them has arrived. They would count against retry.maxElapsedMs of the new body.
  delete from inbox.attempt a where a.digest = identity;
  perform inbox.leave_to_relay(effect, false);
  return 'replaced';
end
$$;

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
  -- By the token as well: one relay may report outcomes of a lease that it lost and of the one it has now.
  select array_agg(l.slot), array_agg(l.lease_token) into valid_slots, valid_tokens
    from (select s.slot, s.lease_token from inbox.slot s
           where s.queue = queue_name
             and (s.slot, s.lease_token) in (select * from unnest(slots || done_slots, tokens || done_tokens))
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
     where s.queue = queue_name and s.slot = d.slot and s.lease_token = d.token;
  end if;
  if coalesce(cardinality(settled), 0) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(p.position::text) from unnest(positions) as p (position)
           where settled is null or p.position <> all (settled));
end
$$;

create or replace function inbox.restore_key(identity uuid, its_family uuid, reserved uuid, did_share bool)
returns void
language plpgsql
set jit = off
as $$
begin
  if did_share is not null then
    insert into inbox.effect_key (digest, family, reserves, shares_id)
    values (identity, its_family, case when not did_share then reserved end, did_share) on conflict do nothing;
    -- Another producer may have reserved the id since.
    insert into inbox.effect_key (digest, family, shares_id) values (identity, its_family, did_share) on conflict do nothing;
  end if;
end
$$;

comment on function inbox.restore_key is 'Gives an effect whose id the cleanup has deleted the idempotency key that it had. did_share: shares_id of its row in the history.';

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
  h inbox.inbox_history;
  w inbox.waiting;
  f inbox.effect;
  new_slot smallint;
  last_outcome text;
begin
  if lifetime is not null then
    -- As in resend_effects.
    perform from inbox.inbox_history o where o.digest = any (digests) order by o.digest for update;
    perform from inbox.effect o where o.digest = any (digests) order by o.digest for update;
  end if;
  for n in 1 .. cardinality(digests) loop
    select o.* into f from inbox.effect o where o.digest = digests[n];
    if lifetime is not null then
      perform from inbox.waiting o where o.position = f.position for no key update;
    end if;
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

comment on function inbox.renew_effects is 'Says of each of these effects whether it had expired unsent by counted_at, and can get a new lifetime: queued, erased, waiting if it has one already, reused if it has ended in another way since, or later if it had not expired by then. With a lifetime in milliseconds, it renews those that can. families and reserved: as in effect_key. At read committed.';

create or replace function inbox.resend_effects(
  digests uuid[], sources text[], prints text[], families uuid[], reserved uuid[], counted_at timestamptz, is_dry_run bool
)
returns text[]
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set plan_cache_mode = force_generic_plan
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  blocks bigint[];
  answers text[] := '{}';
  h inbox.inbox_history;
  known record;
  last_sent_at timestamptz;
  new_position bigint;
  new_slot smallint;
begin
  if not is_dry_run then
    -- An erasure or a second resend waits here, and then sees the queued effects. The cleanup of ids waits for the second lock.
    perform from inbox.inbox_history o where o.digest = any (digests) order by o.digest for update;
    perform from inbox.effect f where f.digest = any (digests) order by f.digest for update;
    blocks := inbox.new_positions(cardinality(digests));
  end if;
  for n in 1 .. cardinality(digests) loop
    select o.* into h from inbox.inbox_history o
     where o.digest = digests[n] and o.source || '' = sources[n] and o.fingerprint = decode(prints[n], 'hex') and o.outcome = 'sent';
    select f.requested_at, (select w.state from inbox.waiting w where w.position = f.position) as state,
           exists (select from inbox.attempt a where a.digest = f.digest and a.at > counted_at offset 0) as was_waiting
      into known
      from inbox.effect f where f.digest = digests[n];
    select max(o.handled_at) into last_sent_at
      from (select o.handled_at, o.outcome from inbox.inbox_history o where o.digest = digests[n] offset 0) o where o.outcome = 'sent';
    answers[n] := case when h.headers is null then 'erased'
                       when h.expires_at <= now_at then 'expired'
                       when greatest(known.requested_at, last_sent_at) > h.handled_at then 'reused'
                       when known.state <> 'discarded' or known.was_waiting then 'waiting'
                       else 'queued' end;
    continue when is_dry_run or answers[n] <> 'queued';
    new_position := inbox.position_in(blocks, n);
    new_slot := inbox.slot_of(h.message_key, h.digest);
    if known.requested_at is not null then
      update inbox.effect f set position = new_position where f.digest = h.digest;
    else
      -- The cleanup has deleted its id. It gets back what keeps it sent, and under the same idempotency key.
      insert into inbox.effect (digest, position, requested_at, fingerprint, is_declared)
      values (h.digest, new_position, h.handled_at, h.fingerprint, true);
      insert into inbox.attempt (at, position, digest, queue, outcome, tenant, producer, message_id)
      values (h.handled_at, 0, h.digest, h.consumer, 'sent', h.tenant, h.producer, h.message_id);
      perform inbox.restore_key(h.digest, families[n], reserved[n], h.shares_id);
    end if;
    insert into inbox.waiting
      (position, queue, slot, source, expires_at, digest, tenant, producer, message_id, message_key, message_type, message_time, headers,
       payload, payload_key_id, fingerprint, fingerprint_mode)
    values (new_position, h.consumer, new_slot, '(resend)', h.expires_at, h.digest, h.tenant, h.producer, h.message_id, h.message_key,
            h.message_type, h.message_time, h.headers, h.payload, h.payload_key_id, h.fingerprint, nullif(h.fingerprint_mode, ''));
  end loop;
  return answers;
end
$$;
`)];
