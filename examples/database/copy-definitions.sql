-- Prints the inbox's views and functions, so that you can copy them into a database that has lost them.
-- See "If views or functions are gone" in docs/operations/migration-tools.md.
--
-- 1. Migrate an empty database with the same release and the same --schema.
-- 2. Put your schema in place of inbox below.
-- 3. As the owner of the tables, run:
--      psql "$EMPTY_URL" -XqAt -f copy-definitions.sql | psql "$DATABASE_URL" -1 -v ON_ERROR_STOP=1 -f -
-- 4. Repeat your grants, or inbox migrate --role.
set search_path = '';
select 'set check_function_bodies = off;';
select format('create or replace view %s as %s', oid::regclass, pg_get_viewdef(oid))
  from pg_class where relnamespace = 'inbox'::regnamespace and relkind = 'v' order by relname;
select pg_get_functiondef(oid) || ';' from pg_proc where pronamespace = 'inbox'::regnamespace order by oid;
