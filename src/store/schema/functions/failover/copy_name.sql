-- Names this copy of the tables. It changes with a restored dump, a copied database and logical replication, which all keep the
-- history of their target server.
create or replace function inbox.copy_name()
returns text
language plpgsql
as $$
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
$$;
