-- The time of an effect that was given none. It tells a receiver that has deleted the effect's id that a copy is late.
create or replace function inbox.iso_time(at timestamptz) returns text
language sql
stable
return to_char(at at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"');
