-- Locks waiting messages at the start of the transaction that handles them. Null: all of them. Otherwise a JSON array of those
-- that this worker no longer leases.
create or replace function inbox.hold(
  queue_name text, lock_timeout_ms int, positions bigint[], slots smallint[], tokens bigint[]
)
returns text
language plpgsql
set lock_timeout = 0
set enable_seqscan = off
as $$
declare
  started timestamptz := clock_timestamp();
  held bigint[];
begin
  perform pg_catalog.set_config('lock_timeout', lock_timeout_ms::text, true);
  -- "For key share" lets the lease be renewed meanwhile. The rows are waited for and never skipped: an earlier owner may
  -- hold one, and later messages must not overtake it.
  with valid as materialized (
    select s.slot, s.lease_token from inbox.slot s
     where s.queue = queue_name and s.leased_until > started
       and s.slot between (select min(n) from unnest(slots) as n) and (select max(n) from unnest(slots) as n)
       and (s.slot, s.lease_token) in (select * from unnest(slots, tokens))
       for key share
  ), locked as materialized (
    select w.position from inbox.waiting w
     where w.position = any (array(select c.position from unnest(positions, slots, tokens) as c (position, slot, token)
                                     join valid v on v.slot = c.slot and v.lease_token = c.token))
       and w.state || '' in ('ready', 'scheduled')
     order by w.position
       for update of w
  )
  select array_agg(locked.position) into held from locked;
  if cardinality(held) = cardinality(positions) then
    return null;
  end if;
  return (select json_agg(c.position::text) from unnest(positions) as c (position)
           where held is null or c.position <> all (held));
end
$$;
