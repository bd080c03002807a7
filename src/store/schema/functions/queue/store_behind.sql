-- Stores messages behind their parked keys, which the caller has locked. claimed: this transaction has claimed them, and the
-- claims become stored messages. Otherwise they are records of a log, which have no claims.
create or replace function inbox.store_behind(
  consumer_name text, version text, claimed bool, digests uuid[], tenants text[], producers text[], ids text[],
  fingerprints bytea[], modes text[], keys text[], types text[], times text[], header_texts text[], payloads bytea[],
  key_ids text[], origins text[]
)
returns void
language sql
as $$
  select inbox.store_behind_from(
    consumer_name, version, claimed, digests, tenants, producers, ids, fingerprints, modes, keys, types, times,
    header_texts, payloads, key_ids, origins, null)
$$;
