-- The tenant of a row of parked_key. Two producers may have the same tenant and key at one destination, and each needs its own row.
create or replace function inbox.parked_tenant(tenant text, slot smallint) returns text
language sql immutable parallel safe
return case when slot < 64 then tenant else chr(1) || slot::text || chr(1) || tenant end;
