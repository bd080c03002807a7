/** Keeps the name of the tables' copy when Citus moves a distributed schema to another worker. */
export const shardMoves: string = `
create function inbox.former_copy_name(copy text) returns text
language sql
return copy;
comment on function inbox.former_copy_name is
  'If the schema was distributed before release 0.4.0, it translates the name of that copy into the name that its consumers have noted.';

do $before$
begin
  perform pg_catalog.set_config('transactional_inbox.copy_name', inbox.copy_name(), true);
end
$before$;

create or replace function inbox.copy_name() returns text
language plpgsql
set jit = off
as $function$
declare
  database constant oid := (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database());
  written text;
begin
  if pg_catalog.to_regclass('pg_catalog.pg_dist_schema') is not null then
    -- A move writes all rows again on another worker, and loses nothing. Only a restore replaces or truncates the coordinator's own table.
    select 'citus/' || c.oid || '/' || c.relfilenode into written
      from pg_catalog.pg_class c join pg_catalog.pg_dist_schema s on s.schemaid = c.relnamespace
     where c.oid = 'inbox.migration'::regclass;
    if found then
      return inbox.former_copy_name(database || '/' || written);
    end if;
  end if;
  -- Nothing updates this row. Whatever loads it again, even into the same table, does so in another transaction.
  select m.tableoid::text || '/' || m.xmin::text into written from inbox.migration m order by m.version limit 1;
  return database || '/' || written;
end
$function$;

do $after$
declare
  former constant text := pg_catalog.current_setting('transactional_inbox.copy_name');
begin
  -- Running processes compare the name with the one that they last saw, so this step must not change it.
  if inbox.copy_name() <> former then
    execute pg_catalog.format(
      'create or replace function inbox.former_copy_name(copy text) returns text language sql return case copy when %L then %L else copy end',
      inbox.copy_name(), former);
  end if;
end
$after$;
`;
