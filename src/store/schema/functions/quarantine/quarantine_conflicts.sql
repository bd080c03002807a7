-- Quarantines effects whose id was used before with another payload. Later effects with the same key do not wait for them.
create or replace function inbox.quarantine_conflicts(positions bigint[])
returns void
language plpgsql
set enable_seqscan = off
as $$
declare
  now_at timestamptz := clock_timestamp();
begin
  update inbox.waiting w
     set state = 'quarantined', fingerprint = coalesce(substr(sha256(w.payload), 1, 16), ''), last_failed_at = now_at,
         last_code = 'effect-conflict', last_error = 'The effect was requested before with another payload.'
   where w.position = any (positions);
  perform inbox.quarantine_effects(
    positions, array_fill('1658ad98369d68f8'::text, array[cardinality(positions)]),
    array_fill('The effect was requested before with another payload.'::text, array[cardinality(positions)]));
end
$$;
