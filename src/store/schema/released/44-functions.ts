import { step, type Step } from "../step.ts";

/** Released with 0.10.0. */
export const functionSteps = (): readonly Step[] => [step("functions-0.10.0", [], `
create or replace function inbox.webhooks_ahead(queue_name text, sources text[], tenants text[], keys text[])
returns text
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
set lock_timeout = 100
as $$
declare
  stored record;
  state_now text;
  kind text;
  kinds text[];
  seen integer;
  ahead json[];
begin
  for n in 1..cardinality(keys) loop
    kinds := '{}';
    seen := 0;
    -- By waiting_key, which alone has this order. A parked key has its own line.
    for stored in
      select w.position, w.message_type, w.last_code, w.deferrals, w.attempts, w.failed_deliveries, w.overtaken_as
        from inbox.waiting w
       where w.queue = queue_name and w.source || '' = any (sources)
         and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
         and w.message_key = keys[n] and w.tenant = tenants[n] and w.holds_key::int = 0
       order by w.position + 0
    loop
      seen := seen + 1;
      state_now := case when seen = 100 then 'untried'
                        else inbox.webhook_state(stored.last_code, stored.deferrals, stored.attempts, stored.failed_deliveries,
                                                 stored.overtaken_as, true) end;
      kind := concat_ws(' ', state_now, stored.failed_deliveries is null, stored.message_type);
      continue when cardinality(array_positions(kinds, kind)) = 2;
      kinds := kinds || kind;
      ahead := ahead || json_build_array(n, stored.position::text, stored.message_type, state_now, stored.failed_deliveries is not null, 0);
      exit when state_now = 'untried';
    end loop;
  end loop;
  return array_to_json(ahead)::text;
end
$$;

comment on function inbox.webhooks_ahead is 'For each key, the stored webhooks that a new one may have to wait for, as JSON: the oldest two of each type and state, up to the first untried one. The 100th of a key counts as untried, so that a worker decides behind a longer line. Null: no key has any.';

create or replace function inbox.keeps_effects(queue_name text)
returns bool
language plpgsql
set jit = off
as $$
begin
  -- A role that was made for an early release may have rights on only some tables.
  if not pg_catalog.has_table_privilege('inbox.declared_route', 'select') then
    return false;
  end if;
  return exists (select from inbox.declared_route d where d.keeps_effects and d.consumer = coalesce(queue_name, d.consumer));
end
$$;

comment on function inbox.keeps_effects is 'Whether a destination has a history, or with null, whether any has.';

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
    select w.*, v.outcome, keeper.source as keeper,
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
    -- The row is there if the effect was requested again after the cleanup had deleted its id. What was erased stays erased.
    insert into inbox.inbox_history as h
      (digest, handled_at, outcome, consumer, source, tenant, producer, message_id, message_key, message_type, message_time,
       handler_version, fingerprint_mode, fingerprint, payload_key_id, headers, payload, expires_at, ended_by, may_have_arrived, shares_id)
    values (e.digest, ended_at, e.outcome, e.queue, e.keeper, e.tenant, e.producer, e.message_id, e.message_key, e.message_type,
            e.message_time, '', coalesce(e.fingerprint_mode, ''), e.print, e.payload_key_id, e.headers, e.payload, e.expires_at, who,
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

comment on function inbox.keep_effects is 'Adds effects that are ending to the histories of their destinations, in their order. Call it before their rows are deleted. Messages and resends are left out. is_lost: a relay has died with them in hand.';

create or replace function inbox.withdraw_by(queue_name text, at_position bigint, is_lost bool, who text)
returns void
language plpgsql
set jit = off
as $$
begin
  if inbox.keeps_effects(queue_name) then
    perform inbox.keep_effects(array[at_position], array['cancelled'], who, is_lost);
  end if;
  perform inbox.withdraw(at_position, is_lost);
end
$$;

comment on function inbox.withdraw_by is 'As withdraw, and tells the history of the effect''s destination who has cancelled it.';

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
  effect := seen.effect;
  if effect.source = '(resend)' and not is_person then
    return 'already-sent';
  elsif seen.standing = 'in-hand' then
    new_id := gen_random_uuid();
    insert into inbox.cancellation (id, position, queue, slot, pending, tenant, message_key, cancelled_by)
    values (new_id, effect.position, effect.queue, effect.slot, true, effect.tenant, effect.message_key, who);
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

comment on function inbox.cancel_by is 'Cancels an effect in the current transaction. After the commit no relay takes it again. Returns cancelled only if it has never arrived and never will. proof: as for send. A resend is a person''s decision, so only a person stops it.';

create or replace function inbox.cancel(proof text, queue_name text, identity uuid, bundled_id text)
returns text
language plpgsql
set jit = off
as $$
begin
  return inbox.cancel_by(proof, queue_name, identity, bundled_id, null, false);
end
$$;

comment on function inbox.cancel is 'For releases before 0.10.0. See cancel_by.';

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
     cross join lateral (
           select min(a.at - coalesce(a.took_ms, 0) * interval '1 millisecond')
                    filter (where a.at >= all (select q.decided_at from inbox.quarantine q
                                                where q.digest = a.digest and q.decided_at is not null)) as first_at,
                  bool_or(inbox.is_unclear(a.outcome, a.code, a.result)) as unclear
             from inbox.attempt a
            -- A resend has its own time for retries.
            where a.digest = w.digest and (w.source <> '(resend)' or a.position = w.position)) tried
     where w.position = any (positions) and (w.expires_at is not null or tried.unclear is not null);
end
$$;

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
        -- It is sent by now, unless someone else has locked it.
        continue when exists (select from inbox.waiting w where w.position = one.position and w.state <> 'discarded');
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

create or replace function inbox.look_for(
  queue_name text, slot_number smallint, most int, from_position bigint, from_time timestamptz, sources text[],
  out positions bigint[], out first_ready bigint, out first_due timestamptz
)
returns record
language plpgsql
set enable_sort = off
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  looked_at timestamptz := clock_timestamp();
  later timestamptz := looked_at + interval '10 seconds';
  start bigint := from_position;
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
       and k.due_at < 'infinity'
     order by k.due_at limit most_keys
  loop
    keys := keys + 1;
    first_due := coalesce(first_due, parked.due_at);
    start := least(start, inbox.advance_key(queue_name, parked.tenant, parked.message_key));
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
  for round in 1..20 loop
    if passed is not null then
      -- As the next case. A key belongs to one tenant, so no effect overtakes another of its key. The marks are those of all tenants.
      -- By waiting_tenant, in the gaps between the passed names, so that their effects are not read. name || chr(1) is the next name.
      with effects as not materialized (
        select w.tenant, coalesce(w.due_at, '-infinity') as due, w.position from inbox.waiting w
         where w.queue = queue_name and w.slot = slot_number and w.state in ('ready', 'scheduled') and starts_with(w.queue, '>')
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
           (select e.position from effects e where e.tenant = t.tenant and e.due <= '-infinity' and e.position >= start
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
         order by w.due_at limit most
      ), ready as materialized (
        select w.position from inbox.waiting w
         where w.queue = queue_name and w.state = 'ready' and (w.slot, w.position) >= (slot_number, start) and w.slot <= slot_number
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
             order by w.due_at limit most)
           union all
           (select w.position from inbox.waiting w
             where w.queue = queue_name and w.source = s.name and w.slot = slot_number and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
               and w.due_at is null and w.position >= start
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
set lock_timeout = 1000
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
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
             and (sources is null or is_destination
                  or (select w.source = any (sources) from inbox.waiting w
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
                          order by w.due_at limit 1)) own limit 1))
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
      work := inbox.look_for(queue_name, free.slot, least(rows_left, slot_rows),
                             case when free.whole then 0 else held.ready_from end,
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
$$;

comment on function inbox.take_spread is 'Gives slots back, leases free ones that have work of these sources or of any (null), and returns what can be handled in them, in order within each slot, and at most slot_rows of each. The slots take turns, or with oldest_first, the slot with the oldest ready message comes first. A row of nulls: there is more to look through.';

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
          from inbox.slot s where s.queue = queue_name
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
    -- The marks move as in take_spread. Nothing is due in these slots, and a hand begins with the first ready effect of its slot.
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
      from inbox.take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, passed,
                             slot_rows, oldest_first) t;
end
$$;

comment on function inbox.take_effects_spread is 'As take_spread, for a destination. Takes the ready effects of all slots with four statements. Calls take_spread if it meets anything else: a retry or delay that is due, a held key, a cancellation, a lease that ran out, or another relay. may_have_deadline: if false, deadlines has no row for the effect.';

create or replace function inbox.take_effects(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], passed text[]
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
    select * from inbox.take_effects_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens,
                                            passed, most_rows, false);
end
$$;

comment on function inbox.take_effects is 'Only releases before 0.10.0 call this. As take_effects_spread, but one slot may fill the whole hand.';

create or replace function inbox.declare_history(queue_name text, consumer_name text, window_ms bigint, producer_name text, overrides bool)
returns text
language plpgsql
set jit = off
as $$
declare
  now_at constant timestamptz := clock_timestamp();
  is_current boolean;
begin
  if consumer_name is null or window_ms is null and not pg_catalog.has_table_privilege('inbox.declared_route', 'update') then
    return queue_name;
  end if;
  -- Null: nobody has ever kept a history of this destination.
  select bool_or(d.source = consumer_name
                 and (not overrides
                      or d.producer = producer_name and case when d.keeps_effects then d.history_ms end is not distinct from window_ms))
    into is_current from inbox.declared_route d where d.consumer = queue_name;
  if not coalesce(is_current, window_ms is null) then
    insert into inbox.declared_route as d (consumer, source, route, history_ms, keeps_effects, history_since, producer)
    values (queue_name, consumer_name, substr(queue_name, 2), window_ms, window_ms is not null, now_at, producer_name)
    on conflict (consumer, source) do update
       set history_ms = coalesce(excluded.history_ms, d.history_ms), keeps_effects = excluded.keeps_effects, producer = excluded.producer,
           history_since = case when d.keeps_effects and excluded.keeps_effects then d.history_since else excluded.history_since end;
  end if;
  return queue_name;
end
$$;

comment on function inbox.declare_history is 'Records for how long a consumer keeps the history of a destination, or with null, that it keeps none. The last window then stays, so that the rows still expire. Without overrides, an earlier declaration stands. Returns the queue, so that a call of settle can contain it.';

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
      if h.shares_id is not null then
        insert into inbox.effect_key (digest, family, reserves, shares_id)
        values (h.digest, families[n], case when not h.shares_id then reserved[n] end, h.shares_id) on conflict do nothing;
        -- Another producer may have reserved the id since.
        insert into inbox.effect_key (digest, family, shares_id) values (h.digest, families[n], h.shares_id) on conflict do nothing;
      end if;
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

comment on function inbox.resend_effects is 'Says of each of these rows of a destination''s history whether it can be sent again: queued, erased, expired, waiting, or reused if a later request has its id. Unless it is a dry run, it queues those that can, in their order. families and reserved: as in effect_key. At read committed.';

create or replace function inbox.decide(decision bigint, decided text, entry_ids bigint[])
returns bigint[]
language plpgsql
set jit = off
set enable_seqscan = off
set enable_bitmapscan = off
as $$
declare
  now_at timestamptz;
  ids bigint[];
  positions bigint[];
  unread bigint[];
  who text;
begin
  -- Everyone locks entries in this order. Whoever else decides about one of them waits here, and then finds it decided.
  perform from inbox.quarantine q where q.id = any (entry_ids) and q.status || '' = 'open' order by q.id for update;
  now_at := clock_timestamp();
  if decided = 'discard' then
    with gone as (
      update inbox.quarantine q set status = 'discarded', decision_id = decision, decided_at = now_at
       where q.id = any (entry_ids) and q.status || '' = 'open'
      returning q.id, q.position
    )
    select array_agg(g.id), array_agg(g.position) into ids, positions from gone g;
    if positions is not null and inbox.keeps_effects(null) then
      select d.decided_by into who from inbox.decision d where d.id = decision;
      perform inbox.keep_effects(positions, array_fill('discarded'::text, array[cardinality(positions)]), who, false);
    end if;
    update inbox.waiting w set state = 'discarded', holds_key = false where w.position = any (positions);
  else
    -- Nobody applies or repairs one of these messages until this transaction ends.
    perform from inbox.message m
      where m.digest = any (array(select q.digest from inbox.quarantine q where q.id = any (entry_ids)))
      order by m.digest for update;
    with fit as materialized (
      -- Of several bodies of one message one goes back, and a conflicting one only if there is no other.
      select distinct on (q.digest) q.id
        from (select q.id, q.digest, q.status, q.code, q.queue from inbox.quarantine q where q.id = any (entry_ids) offset 0) q
        left join lateral (select m.* from inbox.message m where m.digest = q.digest offset 0) m on true
        left join lateral (select o.position from inbox.waiting o
                            where o.position = m.position and o.state in ('ready', 'scheduled', 'behind') offset 0) o on true
       where q.status = 'open' and q.digest is not null
         and (q.code = 'late') = (decided = 'apply')
         and (starts_with(q.queue, '>') or (m.digest is not null and m.processed_at is null and o.position is null))
       order by q.digest, q.code in ('payload-conflict', 'effect-conflict'), q.id
    ), back as (
      update inbox.quarantine q set status = 'retried', decision_id = decision, decided_at = now_at
       where q.id = any (array(select fit.id from fit))
      returning q.id, q.position
    )
    select array_agg(b.id), array_agg(b.position) into ids, positions from back b;
    update inbox.waiting w set state = 'ready', attempts = 0, deferrals = 0 where w.position = any (positions);
    -- The ledger names the body that goes back, so that its redelivery is known. Bodies of repairs are known anyway.
    update inbox.message m
       set position = w.position,
           fingerprint = case when r.known then m.fingerprint else w.fingerprint end,
           fingerprint_mode = case when r.known then m.fingerprint_mode else w.fingerprint_mode end
      from inbox.waiting w
     cross join lateral (
       select exists (select from inbox.quarantine q
                       where q.repaired_digest = w.digest and q.repaired_fingerprint = w.fingerprint offset 0) as known) r
     where w.position = any (positions) and m.digest = any (array[w.digest]);
    with asked as (
      update inbox.quarantine q set reread_by = decision
       where q.id = any (entry_ids) and q.status || '' = 'open' and q.digest is null and q.code = 'malformed' and decided = 'retry'
      returning q.id
    )
    select array_agg(a.id) into unread from asked a;
  end if;
  perform inbox.look_again(positions);
  return coalesce(ids || unread, '{}');
end
$$;

create or replace function inbox.take_from(
  queue_name text, worker uuid, lease_ms int, most_slots int, most_rows int, most_bytes bigint, done_slots smallint[],
  done_tokens bigint[], sources text[]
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
    select * from inbox.take_spread(queue_name, worker, lease_ms, most_slots, most_rows, most_bytes, done_slots, done_tokens, sources,
                                    most_rows, false);
end
$$;

comment on function inbox.take_from is 'Only releases before 0.10.0 call this. As take_spread, but one slot may fill the whole hand.';
`)];
