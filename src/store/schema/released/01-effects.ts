/** Effects that were ever requested, and the functions that request and settle them. */
export const effectsSchema = `
create table inbox.effect (
  digest        uuid not null,
  position      bigint not null,
  requested_at  timestamptz not null default now(),
  fingerprint   bytea not null,
  constraint effect_pkey primary key (digest)
);
create index effect_requested on inbox.effect using brin (requested_at);
comment on table inbox.effect is
  'One narrow row for each effect that was ever requested, so that an id always means the same effect. Not sent yet: it is in waiting, or in a bundle. Sent: see attempt.';
comment on column inbox.effect.digest is
  'The first 16 bytes of SHA-256 over queue, tenant, producer and id, each preceded by its length. See digest_of.';
comment on column inbox.effect.fingerprint is 'The first 16 bytes of SHA-256 of the payload. Empty without a payload.';

create table inbox.effect_bundle (
  position      bigint not null,
  requested_at  timestamptz not null default now(),
  queue         text collate "C" not null,
  size          integer not null,
  tenants       text not null,
  producers     text not null,
  ids           text not null,
  keys          text not null,
  types         text not null,
  times         text not null,
  headers       text not null,
  payloads      text not null,
  constraint effect_bundle_pkey primary key (queue, position),
  constraint effect_bundle_size check (size between 1 and 1024)
);
alter table inbox.effect_bundle
  alter column ids set storage external, alter column keys set storage external,
  alter column headers set storage external, alter column payloads set storage external;
comment on table inbox.effect_bundle is
  'The effects of one transaction for one destination, stored as a single row. The relay unpacks it into effect and waiting. This is what makes an effect cheap for the handler that requests it.';
comment on column inbox.effect_bundle.ids is 'Like the columns after it: an array in its text form. Payloads are in base64.';

create function inbox.send_bundle(
  queue_name text, tenants text, producers text, ids text, keys text, types text, times text, headers text, payloads text,
  size integer)
returns void
language plpgsql
as $function$
begin
  insert into inbox.effect_bundle (position, queue, size, tenants, producers, ids, keys, types, times, headers, payloads)
  values ((inbox.new_positions(1))[1], queue_name, size, tenants, producers, ids, keys, types, times, headers, payloads);
end
$function$;
comment on function inbox.send_bundle is
  'Requests up to 1,024 effects whose ids follow from messages that this transaction has claimed.';

create function inbox.iso_time(at timestamptz) returns text
language sql
stable
return to_char(at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');
comment on function inbox.iso_time is
  'The time of an effect that was given none. It tells a receiver that has deleted the effect''s id that a copy is late.';

create function inbox.send(
  proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[],
  times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[],
  lifetimes bigint[], strict boolean)
returns text
language plpgsql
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
      join inbox.effect f on f.digest = e.digest
     where f.fingerprint <> e.fingerprint limit 1;
    if conflict is not null then
      raise exception 'An effect was requested before with another payload.'
        using errcode = '23505', detail = 'effect ' || conflict;
    end if;
  end if;
  return (
    select json_agg(json_build_array(replace(e.digest::text, '-', ''), encode(f.fingerprint, 'hex')))
      from unnest(digests) as e (digest)
      left join inbox.effect f on f.digest = e.digest
     where added is null or e.digest <> all (added));
end
$function$;
comment on function inbox.send is
  'Requests effects in the current transaction. Null: all of them are new. Otherwise a JSON array with digest and fingerprint of those that were requested before. proof: the transaction_timestamp() that the caller saw in its transaction. strict: another payload under the same id is an error.';

create function inbox.unpack(queue_name text, most integer) returns integer
language plpgsql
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
          join inbox.effect f on f.digest = e.digest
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
comment on function inbox.unpack is
  'Turns bundles into waiting effects, until there are at least so many. An effect that was requested before with another payload is quarantined. Returns how many.';

create function inbox.settle(
  queue_name text, done_slots smallint[], done_tokens bigint[], slots smallint[], tokens bigint[],
  positions bigint[], states text[], holds boolean[], delays bigint[], counts boolean[], outcomes text[], codes text[],
  errors text[], statuses integer[], results text[], took integer[], groups text[], shapes text[])
returns text
language plpgsql
set enable_seqscan = off
set enable_bitmapscan = off
as $function$
declare
  valid_slots smallint[];
  valid_tokens bigint[];
  settled bigint[];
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
    with removed as (
      delete from inbox.waiting w
       using unnest(slots, tokens, positions, states, outcomes, codes, errors, statuses, results, took)
          as v (slot, token, position, state, outcome, code, error, status, result, took_ms)
        join unnest(valid_slots, valid_tokens) as held (slot, token) on held.slot = v.slot and held.token = v.token
       where v.state is null and w.position = v.position and w.queue = queue_name
      returning w.position, w.digest, w.tenant, w.producer, w.message_id, v.outcome, v.code, v.error, v.status, v.result,
                v.took_ms
    ), written as (
      insert into inbox.attempt
        (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
      select r.position, r.digest, queue_name, r.outcome, r.tenant, r.producer, r.message_id, r.code, r.error, r.status,
             r.result, r.took_ms
        from removed r
      returning position
    )
    select array_agg(w.position) into settled from written w;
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
          from unnest(slots, tokens, positions, states, due, holds, counts, outcomes, codes, errors, statuses, results, took,
                      groups, shapes)
            as v (slot, token, position, state, due_at, holds, counts, outcome, code, error, status, result, took_ms,
                  error_group, shape)
          join unnest(valid_slots, valid_tokens) as held (slot, token) on held.slot = v.slot and held.token = v.token
         where v.state is not null and w.position = v.position and w.queue = queue_name
           and w.state in ('ready', 'scheduled')
        returning w.position, w.state, w.digest, w.tenant, w.producer, w.message_id, v.outcome, v.code, v.error, v.status,
                  v.result, v.took_ms, v.error_group, v.shape
      ), written as (
        insert into inbox.attempt
          (position, digest, queue, outcome, tenant, producer, message_id, code, error, status, result, took_ms)
        select k.position, k.digest, queue_name, k.outcome, k.tenant, k.producer, k.message_id, k.code, k.error, k.status,
               k.result, k.took_ms
          from kept k where k.outcome is not null
      )
      select array_agg(k.position) as positions,
             array_agg(k.position) filter (where k.state = 'quarantined') as quarantined,
             array_agg(k.error_group) filter (where k.state = 'quarantined') as groups,
             array_agg(k.shape) filter (where k.state = 'quarantined') as shapes
        into failed from kept k;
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
comment on function inbox.settle is
  'Records the outcome of effects under the leases of their slots, and gives slots back. A null state: the effect is settled. Null: everything was written. Otherwise a JSON array of effects that this worker no longer leases.';
`;
