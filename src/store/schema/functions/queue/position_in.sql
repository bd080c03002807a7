-- The nth position in blocks of 1,024, counted from 1.
create or replace function inbox.position_in(blocks bigint[], n bigint) returns bigint
language sql immutable parallel safe
return blocks[((n - 1) / 1024 + 1)::integer] + (n - 1) % 1024;
