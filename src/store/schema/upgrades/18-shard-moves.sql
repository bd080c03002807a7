-- From this version on, copy_name gives a distributed schema another name. Its consumers have noted the former one, so that stays.
do $former$
declare
  database constant oid := (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database());
  former constant text := (select m.tableoid::text || '/' || m.xmin::text from inbox.migration m order by m.version limit 1);
  distributed text;
begin
  if pg_catalog.to_regclass('pg_catalog.pg_dist_schema') is not null then
    select 'citus/' || c.oid || '/' || c.relfilenode into distributed
      from pg_catalog.pg_class c join pg_catalog.pg_dist_schema s on s.schemaid = c.relnamespace
     where c.oid = 'inbox.migration'::regclass;
  end if;
  execute 'create or replace function inbox.former_copy_name(copy text) returns text language sql return '
    || case when distributed is null then 'copy'
            else format('case copy when %L then %L else copy end', database || '/' || distributed, database || '/' || former) end;
end
$former$;
