-- Records the outcome of effects under the leases of their slots, and gives slots back. A null state: the effect is settled.
-- Null: everything was written. Otherwise a JSON array of effects that this worker no longer leases.
create or replace function inbox.settle(
  queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[], positions bigint[],
  states text[], holds bool[], delays bigint[], counts bool[], outcomes text[], codes text[], errors text[], statuses int[],
  results text[], took int[], groups text[], shapes text[]
)
returns text
language plpgsql
set enable_seqscan = off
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
  -- The relay's terms for the destination. They come as settings, because the previous release calls this with the same arguments.
  its_window constant bigint := nullif(current_setting('transactional_inbox.window_ms', true), '');
  its_forms constant text := nullif(current_setting('transactional_inbox.key_forms', true), '');
  ending record;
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
    for ending in
      select distinct on (v.position) v.position, v.outcome, v.n
        from unnest(slots, tokens, positions, states, outcomes) with ordinality as v (slot, token, position, state, outcome, n)
       where v.state is null and v.token = valid_tokens[array_position(valid_slots, v.slot)]
         and exists (select from inbox.result_route r where r.queue = queue_name)
       order by v.position
    loop
      -- The outcome rejected: its endpoint is gone.
      continue when inbox.report_effect(ending.position, replace(ending.outcome, 'rejected', 'expired'), ending.outcome = 'sent',
                                        results[ending.n]);
      -- It may have arrived, so it waits for an operator.
      states[ending.n] := 'quarantined';
      outcomes[ending.n] := 'rejected';
      codes[ending.n] := 'destination-unclear';
      groups[ending.n] := '42bd574b6f8455dd';
      shapes[ending.n] := 'The effect will not be sent again, but it may have arrived.';
      if ending.outcome = 'expired' then
        errors[ending.n] := 'An earlier attempt may have arrived. The lifetime of the effect is over.';
      end if;
    end loop;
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
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms, window_ms, key_forms)
      select r.position, r.digest, queue_name, v.outcome, r.tenant, r.producer, r.message_id, v.code, v.error, v.status,
             v.result, v.took_ms, its_window, its_forms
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
      -- A wait ends with the lifetime, so that the expiry is known in time. One that is put off after that must not come back at once.
      due := array(select case when d.state = 'scheduled'
                               then least(failed_at + d.delay * interval '1 millisecond',
                                          (select greatest(w.expires_at, failed_at) from inbox.waiting w
                                            where w.position = d.position and w.expires_at is not null
                                              and (w.expires_at > failed_at or d.outcome is not null))) end
                     from unnest(states, delays, positions, outcomes) with ordinality as d (state, delay, position, outcome, n) order by d.n);
      with kept as (
        update inbox.waiting w
           set state = v.state, due_at = v.due_at, holds_key = v.holds and w.message_key is not null and w.inherits_key is not true,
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
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms, window_ms, key_forms)
      select w.position, w.digest, queue_name, v.outcome, w.tenant, w.producer, w.message_id, v.code, v.error, v.status,
             v.result, v.took_ms, its_window, its_forms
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
