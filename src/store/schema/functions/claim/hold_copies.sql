-- Locks the copies of these webhooks, and returns them as JSON. Null: there are none.
create or replace function inbox.hold_copies(digests uuid[])
returns text
language plpgsql
set enable_seqscan = off
as $$
declare
  places bigint[] := array(select m.position from inbox.message m where m.digest = any (digests) and m.position is not null);
begin
  if cardinality(places) = 0 then
    return null;
  end if;
  -- A copy that is locked is being applied already. Only the worker of its slot may take a message out of the line of a key.
  return (select json_agg(json_build_array(c.digest, c.position::text, encode(c.fingerprint, 'hex'), c.fingerprint_mode,
                                           greatest(c.attempts - c.failed_deliveries, 0), c.source))
            from (select w.digest, w.position, w.fingerprint, w.fingerprint_mode, w.attempts, w.failed_deliveries, w.source
                    from inbox.waiting w
                   where w.position = any (places) and w.failed_deliveries is not null
                     and w.state <> all ('{behind,quarantined,discarded}') and not w.holds_key
                     for update skip locked) c);
end $$;
