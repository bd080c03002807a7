-- Stores messages, to be handled later. Returns the same as claim, without "parked".
create or replace function inbox.accept(
  consumer_name text, version text, lock_timeout_ms int, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[],
  key_ids text[], origins text[], sent bigint[]
)
returns text
language sql
as $$
  select inbox.accept_from(
    consumer_name, version, lock_timeout_ms, digests, tenants, producers, ids, fingerprints, modes, keys, types, times,
    header_texts, payloads, key_ids, origins, null, sent)
$$;
