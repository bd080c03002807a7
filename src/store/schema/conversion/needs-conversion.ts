/** A condition: whether the table is that of commit 1416288. It reads the catalog only. `name`: the schema's name, as an SQL value. */
export const needsConversion = (name: string): string => `exists (
  select from pg_class c join pg_namespace n on n.oid = c.relnamespace
   where n.nspname = ${name} and c.relname = 'migration'
     and exists (select from pg_class q where q.relnamespace = n.oid and q.relname = 'quarantine')
     and not exists (select from pg_attribute a where a.attrelid = c.oid and a.attname = 'oldest_release'))`;
