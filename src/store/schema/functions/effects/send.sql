-- Requests effects in the current transaction. Null: all of them are new. Otherwise a JSON array with digest and fingerprint of
-- those that were requested before. proof: the transaction_timestamp() that the caller saw in its transaction. strict: another
-- payload under the same id is an error. delays: with a minus sign, later effects of the key do not wait for this one.
create or replace function inbox.send(
  proof text, queues text[], digests uuid[], tenants text[], producers text[], ids text[], keys text[], types text[],
  times text[], header_texts text[], payloads bytea[], key_ids text[], fingerprints bytea[], delays bigint[], lifetimes bigint[],
  strict bool
)
returns text
language plpgsql
set enable_seqscan = off
as $$
declare
  requested_at timestamptz := clock_timestamp();
  blocks bigint[];
  added uuid[];
  conflict uuid;
  firsts jsonb;
  -- The effects that inherit their keys. They come as a setting, because the previous release calls this with the same arguments.
  heirs constant uuid[] := nullif(current_setting('transactional_inbox.inherited_keys', true), '');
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
    select jsonb_object_agg(e.queue || chr(1) || e.producer, inbox.first_slot(e.queue, e.producer)) into firsts
      from (select distinct * from unnest(queues, producers)) as e (queue, producer);
    insert into inbox.waiting
      (position, queue, slot, state, holds_key, due_at, expires_at, digest, tenant, producer, message_id, message_key,
       message_type, message_time, headers, payload, payload_key_id, inherits_key)
    select inbox.position_in(blocks, e.n), e.queue, (firsts -> (e.queue || chr(1) || e.producer))::smallint + inbox.slot_of(e.key, e.digest),
           case when e.delay is null then 'ready' else 'scheduled' end,
           e.delay is not null and e.delay >= 0 and e.key is not null and e.digest not in (select unnest(heirs)),
           requested_at + abs(e.delay) * interval '1 millisecond', requested_at + e.lifetime * interval '1 millisecond',
           e.digest, e.tenant, e.producer, e.id, e.key, e.type,
           coalesce(e.time, inbox.iso_time(requested_at + coalesce(abs(e.delay), 0) * interval '1 millisecond')),
           e.headers, e.payload, e.key_id, case when e.digest in (select unnest(heirs)) then true end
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
     where not inbox.same_payload(e.fingerprint, (select f.fingerprint from inbox.effect f where f.digest = e.digest)) limit 1;
    if conflict is not null then
      raise exception 'The effect % was requested before with another payload.', conflict
        using errcode = '23505', detail = 'effect ' || conflict;
    end if;
  end if;
  return (
    select json_agg(json_build_array(replace(e.digest::text, '-', ''), encode(substr(
             case when inbox.same_payload(e.fingerprint, f.fingerprint) then e.fingerprint else f.fingerprint end, 1, 16), 'hex')))
      from unnest(digests, fingerprints) as e (digest, fingerprint)
      left join lateral (select f.fingerprint from inbox.effect f where f.digest = e.digest offset 0) f on true
     where added is null or e.digest <> all (added));
end
$$;
