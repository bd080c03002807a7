-- What the ledger holds for messages that could not be claimed, and whether they are late: a JSON array of rows.
create or replace function inbox.not_new(
  digests uuid[], fingerprints bytea[], modes text[], claimed uuid[], late uuid[], closed bool
)
returns text
language plpgsql
set enable_seqscan = off
as $$
begin
  -- A function of its own: its statement has a newer snapshot, which sees what the insert waited for.
  if closed then
    return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join lateral (select m.* from inbox.ledger m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from inbox.quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));
  else
    return (
      select json_agg(json_build_array(
               c.digest, m.tenant, m.producer, m.message_id,
               encode(coalesce(r.repaired_fingerprint, m.fingerprint), 'hex'), coalesce(r.repaired_mode, m.fingerprint_mode),
               m.processed_at is not null, m.digest is null and c.digest = any (late) is true))
        from unnest(digests, fingerprints, modes) as c (digest, fingerprint, mode)
        left join lateral (select m.* from inbox.message m where m.digest = c.digest offset 0) m on true
        left join lateral (
          select q.repaired_fingerprint, q.repaired_mode from inbox.quarantine q
           where m.fingerprint <> c.fingerprint and q.repaired_digest = c.digest
             and q.repaired_fingerprint = c.fingerprint and q.repaired_mode = c.mode
           limit 1) r on true
       where claimed is null or c.digest <> all (claimed));
  end if;
end
$$;
