-- The copy of the tables, a space, and the start of the server. While stamp and history stay the same, no commit was lost.
create or replace function inbox.stamp() returns text
language sql
return inbox.copy_name() || ' ' || extract(epoch from pg_catalog.pg_postmaster_start_time());
