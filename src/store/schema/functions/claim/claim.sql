-- Claims messages in the current transaction. Null: all of them are new. Otherwise a JSON array with what the ledger holds for
-- the others, preceded by "parked" if the consumer has parked keys. 40001: the horizon moved in the meantime.
create or replace function inbox.claim(
  consumer_name text, version text, lock_timeout_ms int, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], sent bigint[], origins text[]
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
  claimed uuid[];
  parked boolean;
begin
  -- The "set" clause above restores the caller's own lock_timeout when the function returns.
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  if mark is not null then
    generation := pg_catalog.pg_sequence_last_value('inbox.generation'::regclass);
    -- First, because it waits for a rotation that has begun, and the rotation moves the horizon.
    if generation is not null then
      aside := inbox.in_closed(digests);
    end if;
    if mark > any (sent) then
      late := inbox.before_horizon(consumer_name, digests, producers, sent);
      aside := aside || late;
    end if;
  end if;
  with added as (
    insert into inbox.message as m
      (digest, processed_at, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version, origin)
    select c.digest, pg_catalog.now(), consumer_name, c.tenant, c.producer, c.id, c.fingerprint, c.mode, version, c.origin
      from unnest(digests, tenants, producers, ids, fingerprints, modes, origins)
        as c (digest, tenant, producer, id, fingerprint, mode, origin)
     where aside is null or c.digest <> all (aside)
     -- Everyone inserts in this order, so that overlapping batches cannot deadlock.
     order by c.digest
    on conflict (digest) do nothing
    returning m.digest
  )
  select array_agg(added.digest) into claimed from added;
  -- Deleting begins after the mark has moved. So a claim that inserts where a row was deleted sees another mark than before.
  if claimed is not null
     and pg_catalog.pg_sequence_last_value('inbox.horizon_mark'::regclass) is distinct from mark then
    perform inbox.refuse_moved(consumer_name, digests, producers, sent, claimed, generation);
  end if;
  parked := exists (select from inbox.parked_key k where k.queue = consumer_name);
  if cardinality(claimed) = cardinality(digests) then
    return case when parked then 'parked' end;
  end if;
  return concat(case when parked then 'parked' end,
                inbox.not_new(digests, fingerprints, modes, claimed, late, generation is not null));
end
$$;
