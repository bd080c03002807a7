-- Drops what is left of an inbox from a schema that also holds your own tables, such as a tenant's schema.
-- Old messages that come again are then applied again. See "If tables are gone" in docs/operations/migration-tools.md.
--
-- Put your schema in place of tenant_a, and list ALL of your own objects. Whatever you leave out is dropped.
-- Afterwards, repeat your grants on the schema, and run this command, with --role if you use it:
--   npx --no-install inbox migrate --schema tenant_a
begin;
create schema kept;
alter table tenant_a.account set schema kept; -- and each other table, view, sequence, type and function of yours
drop schema tenant_a cascade;
alter schema kept rename to tenant_a;
commit;
