-- Stores messages behind their parked keys, which the caller has locked. claimed: this transaction has claimed them, and the
-- claims become stored messages. Otherwise they are records of a log, which have no claims.
create or replace function inbox.store_behind_from(
  consumer_name text, version text, claimed bool, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[],
  key_ids text[], origins text[], sources text[]
)
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  blocks bigint[] := inbox.new_positions(cardinality(digests));
  stored uuid[];
begin
  if claimed then
    update inbox.message m
       set processed_at = null, position = inbox.position_in(blocks, c.n), stored_at = m.processed_at, origin = c.origin
      from unnest(digests, origins) with ordinality as c (digest, origin, n)
     where m.digest = any (array[c.digest]);
  else
    -- A record that is there already was stored when the same log was read before.
    with new as (
      insert into inbox.message as m
        (digest, position, stored_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
      select c.digest, inbox.position_in(blocks, c.n), pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint,
             c.mode, version, c.origin
        from unnest(digests, tenants, producers, ids, fingerprints, modes, origins) with ordinality
          as c (digest, tenant, producer, id, fingerprint, mode, origin, n)
       order by c.digest
      on conflict (digest) do nothing
      returning m.digest
    )
    select array_agg(new.digest) into stored from new;
  end if;
  insert into inbox.waiting
      (position, state, holds_key, digest, queue, slot, tenant, producer, message_id, message_key, message_type, message_time,
       headers, payload, payload_key_id, fingerprint, fingerprint_mode, source)
    select inbox.position_in(blocks, c.n), 'behind', true, c.digest, consumer_name, inbox.slot_of(c.key, c.digest),
           c.tenant, c.producer, c.id, c.key, c.type, c.time, c.headers, c.payload, c.key_id, c.fingerprint, c.mode,
           coalesce(c.source, '')
      from unnest(digests, tenants, producers, ids, fingerprints, modes, keys, types, times, header_texts, payloads, key_ids, sources)
             with ordinality
        as c (digest, tenant, producer, id, fingerprint, mode, key, type, time, headers, payload, key_id, source, n)
   where claimed or c.digest = any (stored);
end
$$;
