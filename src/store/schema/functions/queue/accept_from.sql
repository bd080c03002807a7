-- Stores messages with their sources, to be handled later. Returns the same as claim, without "parked".
create or replace function inbox.accept_from(
  consumer_name text, version text, lock_timeout_ms int, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[],
  key_ids text[], origins text[], sources text[], sent bigint[]
)
returns text
language plpgsql
set lock_timeout = 0
set enable_seqscan = off
as $$
declare
  mark bigint := pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass);
  generation bigint;
  late uuid[];
  aside uuid[];
  added uuid[];
  blocks bigint[];
  heirs bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- The order of these steps is that of claim, for the same reasons.
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('inbox.generation'::regclass);
    if generation is not null then
      aside := inbox.in_closed(digests);
    end if;
    if mark > any (sent) then
      late := inbox.before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  blocks := inbox.new_positions(cardinality(digests));
  with new as (
    insert into inbox.message as m
      (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    select c.digest, inbox.position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
           c.mode, version, c.origin
      from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
     where aside is null or c.digest <> all (aside)
     order by c.digest
    on conflict (digest) do nothing
    returning m.digest
  )
  select array_agg(new.digest) into added from new;
  if added is not null then
    if pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from mark then
      perform inbox.refuse_moved(consumer_name, digests, producers, sent, added, generation);
    end if;
    insert into inbox.waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select inbox.position_in(blocks, c.n), 'ready', false, c.digest, consumer_name, inbox.slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
     where cardinality(added) = cardinality(digests) or c.digest = any (added);
    if starts_with(producers[1], '>') then
      -- These come from the consumer's own outbox, where their effects still wait. Each producer is a queue, "@" and a name.
      heirs := array(
        select inbox.position_in(blocks, c.n)
          from unnest(tenants, producers, ids, keys) with ordinality as c (tenant, producer, id, key, n)
         cross join generate_series(1, length(c.producer)) as sign
         cross join lateral (select f.position from inbox.effect f
                              where f.digest = inbox.digest_of(left(c.producer, sign - 1), c.tenant, substr(c.producer, sign + 1), c.id)
                                and substr(c.producer, sign, 1) = '@' offset 0) f
         where c.key is not null and (select e.inherits_key from inbox.waiting e where e.position = f.position));
      update inbox.waiting w set inherits_key = true where w.position = any (array(select unnest(heirs)));
    end if;
    if cardinality(added) = cardinality(digests) then
      return null;
    end if;
  end if;
  return inbox.not_new(digests, fingerprints, modes, added, late, generation is not null);
end
$$;
