alter table inbox.log add column if not exists stamp text collate "C", add column if not exists settled_range int8range;
alter table inbox.source add column if not exists copy_name text collate "C";
alter table inbox.source add column if not exists usual_ids text;
do $existing$
declare
  created constant text := (select t.xmin::text from pg_catalog.pg_type t where t.oid = 'inbox.log'::regtype);
  -- What copy_name and stamp answered at this version.
  current_copy constant text := (select d.oid from pg_catalog.pg_database d where d.datname = pg_catalog.current_database()) || '/'
    || (select m.tableoid::text || '/' || m.xmin::text from inbox.migration m order by m.version limit 1);
  current_stamp constant text := current_copy || ' ' || extract(epoch from pg_catalog.pg_postmaster_start_time());
  -- An installation creates the tables and records the step in one transaction. A restore does not, unless it loads all rows in it.
  original constant boolean := current_copy like '%/' || created;
begin
  update inbox.log l set stamp = current_stamp where original and l.xmin <> created::xid;
  update inbox.source s set copy_name = case when original and s.xmin <> created::xid then current_copy else '' end
   where s.source = '';
end
$existing$;
